import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GroupCommandFailure } from '#cli/kafka/consumer-groups/failure.ts';
import { offsetsToCsv, readOffsetsFile } from '#cli/kafka/consumer-groups/offsets-csv.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

test('exported offsets round-trip, even with commas and quotes in group names', (t) => {
  const file = join(tempDirFor(t), 'offsets.csv');
  const offsets = [{ topic: 'orders', partition: 1, offset: 7 }];
  for (const groups of [['one'], ['a,b', 'say "so"']]) {
    const plans = new Map(groups.map((group) => [group, offsets]));
    writeFileSync(file, offsetsToCsv(plans));
    assert.deepEqual(readOffsetsFile(file, groups), plans);
  }
});

test('malformed lines are rejected', (t) => {
  const file = join(tempDirFor(t), 'offsets.csv');
  for (const line of ['orders,1', 'orders,x,1', 'orders,1,-1', ',1,1', 'a,b,c,d,e']) {
    writeFileSync(file, `${line}\n`);
    assert.throws(() => readOffsetsFile(file, ['one']), GroupCommandFailure, line);
  }
});
