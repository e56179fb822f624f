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
  for (const line of ['orders,1', 'orders,x,1', 'orders,1,-1', ',1,1', 'a,b,c,d,e', 'orders,1,', '"orders,1,1']) {
    writeFileSync(file, `${line}\n`);
    assert.throws(() => readOffsetsFile(file, ['one']), GroupCommandFailure, line);
  }
});

test('a file that a spreadsheet saved reads like a clean one, and another encoding is refused', (t) => {
  const file = join(tempDirFor(t), 'offsets.csv');
  const wanted = new Map([['one', [{ topic: 'orders', partition: 0, offset: 5 }]]]);
  for (const text of ['orders,0,5,\n', 'one,orders,0,5,,\r\n,,,,,\r\n', '\ufeff"orders", "0", 5\r\r']) {
    writeFileSync(file, text);
    assert.deepEqual(readOffsetsFile(file, ['one']), wanted, text);
  }
  writeFileSync(file, 'größe,orders,0,5', 'latin1');
  assert.throws(() => readOffsetsFile(file, ['größe']), /offsets\.csv is not UTF-8/);
});

test('a quote inside a field without quotes is part of the name', (t) => {
  const file = join(tempDirFor(t), 'offsets.csv');
  writeFileSync(file, 'say "so",orders,0,5\n');
  assert.deepEqual([...readOffsetsFile(file, ['say "so"']).keys()], ['say "so"']);
});
