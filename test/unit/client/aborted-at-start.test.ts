import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecords } from '#client/read-records.ts';
import { testBatch, testMarker } from '../../support/worlds/log-fixture.ts';

test("a fetch that starts at an abort marker returns the producer's next transaction", () => {
  const producer = { producerId: 5n, producerEpoch: 0, isTransactional: true };
  const bytes = Buffer.concat([
    testMarker('abort', 0, { ...producer, baseOffset: 31 }),
    testBatch({ ...producer, baseOffset: 32, baseSequence: 0 }),
    testMarker('commit', 0, { ...producer, baseOffset: 33 }),
  ]);
  const aborted = [{ producerId: 5n, firstOffset: 25n, unknownTaggedFields: [] }];
  const { records } = readRecords({ topic: 'a', partition: 0 }, bytes, 31, aborted);
  assert.deepEqual(
    records.map(({ offset }) => offset),
    [32],
  );
});
