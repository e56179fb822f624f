import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as changeCodec from '#engine/protocol/generated/partition-change-record.js';
import * as partitionCodec from '#engine/protocol/generated/partition-record.js';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageCodec } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import {
  PartitionRecordCache,
  partitionChangeRecords,
  partitionIdIfOtherwiseEqual,
  partitionRecords,
} from '#engine/quorum/partition-record-cache.ts';
import fc from '../../../support/samples/fast-check.ts';

const uuids = ['moKf96qFXlheT5A2kpuclQ', '4L6g3nShT-eMCtK--X86sw'];
const nodes = fc.array(fc.integer({ min: 1, max: 3 }), { maxLength: 3 });
const record = fc.record(
  {
    partitionId: fc.nat(5),
    topicId: fc.constantFrom(...uuids),
    replicas: nodes,
    isr: nodes,
    removingReplicas: nodes,
    leader: fc.integer({ min: -1, max: 3 }),
    leaderEpoch: fc.nat(1),
    partitionEpoch: fc.nat(1),
    leaderRecoveryState: fc.nat(1),
    directories: fc.array(fc.constantFrom(...uuids), { maxLength: 2 }),
    eligibleLeaderReplicas: fc.option(nodes),
  },
  { requiredKeys: ['partitionId', 'topicId', 'replicas'] },
);

const change = fc.record(
  {
    partitionId: fc.nat(5),
    topicId: fc.constantFrom(...uuids),
    isr: fc.option(nodes),
    leader: fc.integer({ min: -2, max: 2 }),
    replicas: fc.option(nodes, { freq: 2 }),
    addingReplicas: fc.option(nodes, { freq: 2 }),
    leaderRecoveryState: fc.integer({ min: -1, max: 1 }),
    directories: fc.option(fc.array(fc.constantFrom(...uuids), { maxLength: 2 })),
    lastKnownElr: fc.option(nodes),
  },
  { requiredKeys: ['partitionId', 'topicId'] },
);

function checkAgainst(
  codec: MessageCodec,
  makeMemory: () => Pick<MessageCodec, 'encode' | 'decode'>,
  arbitrary: fc.Arbitrary<{ readonly partitionId: number }>,
): void {
  fc.assert(
    fc.property(fc.array(arbitrary, { minLength: 2, maxLength: 40 }), (records) => {
      const memory = makeMemory();
      // Each record comes twice, the second time with another partition number.
      const twice = records.flatMap((one) => [one, { ...one, partitionId: one.partitionId + 100 }]);
      for (const one of twice) {
        const plain = new Writer();
        codec.encode(plain, one as never, 2);
        const written = new Writer();
        memory.encode(written, one, 2);
        assert.deepEqual(written.toBytes(), plain.toBytes());
        const bytes = Buffer.concat([Buffer.alloc(7), plain.toBytes()]);
        const reader = new Reader(bytes, 7);
        assert.deepEqual(memory.decode(reader, 2), codec.decode(new Reader(bytes, 7), 2));
        reader.expectEnd();
      }
    }),
    { numRuns: 200 },
  );
}

test('caching does not change how partition records are encoded and decoded, however similar they are', () => {
  checkAgainst(partitionCodec, () => new PartitionRecordCache(partitionCodec, partitionRecords), record);
});

test('caching does not change how partition change records are encoded and decoded', () => {
  checkAgainst(changeCodec, () => new PartitionRecordCache(changeCodec, partitionChangeRecords), change);
});

test('only a partition record of the same version counts as a copy of another with a new partition ID', () => {
  const message = { partitionId: 0, topicId: uuids[0], replicas: [1], isr: [1], leader: 1 };
  const first = { apiKey: partitionRecords.apiKey, version: 2, message };
  const second = { ...first, message: { ...message, partitionId: 1 } };
  assert.equal(partitionIdIfOtherwiseEqual(first, second), 1);
  for (const change of [{ version: 1 }, { apiKey: partitionChangeRecords.apiKey }]) {
    assert.equal(partitionIdIfOtherwiseEqual(first, { ...second, ...change }), -1);
    assert.equal(partitionIdIfOtherwiseEqual({ ...first, ...change }, second), -1);
  }
});
