import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { ReplicaComparison } from '#cli/millrace/scrub/replica-comparison.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchNextOffset } from '#engine/protocol/records/batch-view.ts';
import { controlRecordKey, controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { checksum } from '#native/checksum.ts';
import { builderWith, type SampleRecord, utf8 } from '../../../../support/samples/record-samples.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

interface Log {
  readonly batches: readonly Uint8Array[];
  readonly startOffset?: number;
  readonly highWatermark?: number;
  readonly errorCode?: number;
}

const plain: SampleRecord = { timestampMs: 1, key: null, value: utf8('a'), headers: [] };
const variants: SampleRecord[] = [
  plain,
  { ...plain, timestampMs: 2 },
  { ...plain, key: utf8('') },
  { ...plain, value: utf8('b') },
  { ...plain, headers: [{ name: 'h', value: null }] },
];
const batch = (baseOffset: number, ...records: SampleRecord[]) => builderWith(records, { baseOffset }).build(checksum);

function compare(logs: readonly Log[], batchesPerFetch = 2): ReplicaComparison {
  const replicas = [...logs.keys()];
  const comparison = new ReplicaComparison({ topic: 't', topicId: 'id', partition: 0, leader: 0, replicas, isr: [] });
  const endOf = (broker: number) => batchNextOffset(logs[broker].batches.at(-1)!, 0);
  const fetch = (replica: number) => {
    const { batches, errorCode = 0, highWatermark = endOf(replica) } = logs[replica];
    const later = batches.filter((each) => batchNextOffset(each, 0) > comparison.offset);
    return { replica, errorCode, highWatermark, records: Buffer.concat(later.slice(0, batchesPerFetch)) };
  };
  while (!comparison.isDone) {
    comparison.onOffsets((broker) => ({ startOffset: logs[broker].startOffset ?? 0, endOffset: endOf(broker) }));
    while (comparison.sources.length > 0) comparison.onFetched(fetch);
    comparison.giveUpObstacles();
  }
  return comparison;
}

/** Null stands for a record that compaction has removed. */
function batchesOf(records: readonly (SampleRecord | null)[], maxCount: number): Uint8Array[] {
  const runs: { offset: number; records: SampleRecord[] }[] = [];
  for (const [offset, record] of records.entries()) {
    if (record === null) continue;
    if (offset % maxCount === 0 || records[offset - 1] === null) runs.push({ offset, records: [] });
    runs.at(-1)!.records.push(record);
  }
  return runs.map((run) => batch(run.offset, ...run.records));
}

test('a fork is exactly the offsets at which two replicas have different committed records', () => {
  const length = 20;
  const entry = fc.constantFrom(...Array(40).fill(plain), ...Array(10).fill(null), ...variants);
  const replica = fc.record({
    records: fc.array(entry, { minLength: length, maxLength: length }),
    startOffset: fc.nat(length / 2),
    highWatermark: fc.constantFrom(length, length, length - 3, length / 2),
    maxCount: fc.integer({ min: 1, max: 4 }),
  });
  const outcomes = new Set<boolean>();
  const property = fc.property(fc.array(replica, { minLength: 2, maxLength: 4 }), fc.nat(5), (replicas, more) => {
    const logs = replicas.map((each) => ({ ...each, batches: batchesOf([...each.records, plain], each.maxCount) }));
    const differing = [...Array(length).keys()].filter((offset) => {
      const holders = replicas.filter((each) => each.startOffset <= offset && offset < each.highWatermark);
      return new Set(holders.flatMap(({ records }) => records[offset] ?? [])).size > 1;
    });
    const { fork, unread } = compare(logs, 1 + more);
    assert.deepEqual(
      [fork?.firstOffset, fork?.lastOffset, fork?.offsetCount ?? 0],
      [differing[0], differing.at(-1), differing.length],
    );
    assert.equal(unread.size > 0, new Set(replicas.map(({ highWatermark }) => highWatermark)).size > 1);
    outcomes.add(fork === null);
  });
  fc.assert(property, freshRuns(500));
  assert.equal(outcomes.size, 2);
});

test('a transaction that one replica commits and another aborts is a fork', () => {
  const logs = [controlRecordType.commit, controlRecordType.abort].map((type) => {
    const marker = { ...plain, key: controlRecordKey(type), value: endTxnMarkerValue(0) };
    return { batches: [batch(0, plain), builderWith([marker], { baseOffset: 1, isControl: true }).build(checksum)] };
  });
  assert.deepEqual(
    compare(logs).fork?.records.map(({ type }) => type),
    ['commit marker', 'abort marker'],
  );
});

test('a corrupt or failing replica is reported as unread, and the others are still compared', () => {
  const batches = [0, 1, 2].map((offset) => batch(offset, plain));
  const { fork, unread } = compare([
    { batches },
    { batches: batches.with(1, batches[1].with(-2, 0)) },
    { batches, errorCode: errorCode.KAFKA_STORAGE_ERROR },
    { batches: batches.with(2, batch(2, variants[1])) },
  ]);
  assert.equal(fork?.firstOffset, 2);
  assert.deepEqual(Object.fromEntries(unread), {
    1: { fromOffset: 1, reason: 'A batch is corrupt; run `millrace scrub`.' },
    2: { fromOffset: 0, reason: 'It responds with KAFKA_STORAGE_ERROR.' },
  });
});
