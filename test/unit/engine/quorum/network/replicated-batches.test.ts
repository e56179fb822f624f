import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replicatedBatches } from '#engine/quorum/network/replicated-batches.ts';
import { checksum } from '#native/checksum.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

test('corrupt batches from the metadata leader are rejected, and an incomplete one is left out (KAFKA-18723)', () => {
  const [first, second] = [testBatch({ count: 2 }), testBatch({ baseOffset: 2 })];
  const both = Buffer.concat([first, second]);
  const ends = (bytes: Uint8Array) => replicatedBatches(bytes, checksum).map(({ lastOffset }) => lastOffset);
  assert.deepEqual(ends(both), [1, 2]);
  assert.deepEqual(ends(both.subarray(0, -1)), [1]);
  both[both.length - 1]! ^= 1;
  assert.throws(() => ends(both), /corrupt/);
});
