import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { ConsumerResults } from '#cli/millrace/scrub/consumer-results.ts';
import { ReplicaComparison } from '#cli/millrace/scrub/replica-comparison.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchNextOffset } from '#engine/protocol/records/batch-view.ts';
import { controlRecordKey, controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { checksum } from '#native/checksum.ts';
import { viewOfFiles } from '../../../../simulation/absences/consumer-view.ts';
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

function compare(logs: readonly Log[], batchesPerFetch = 2, results?: ConsumerResults): ReplicaComparison {
  const replicas = [...logs.keys()];
  const comparison = new ReplicaComparison(
    { topic: 't', topicId: 'id', partition: 0, leader: 0, replicas, isr: [] },
    results,
  );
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
  comparison.finishIfDone();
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

/** `k=v` is a record, `k` a tombstone, and `commit` or `abort` a marker. A digit and a colon before it name a producer. */
function keyedBatch(text: string, baseOffset: number): Uint8Array {
  const [, producer, key, value] = /^(?:(\d):)?(\w+)(?:=(.*))?$/.exec(text)!;
  const transaction = producer === undefined ? {} : { producerId: BigInt(producer), isTransactional: true };
  const isControl = key === 'commit' || key === 'abort';
  const record = isControl
    ? { ...plain, key: controlRecordKey(controlRecordType[key]), value: endTxnMarkerValue(0) }
    : { ...plain, key: utf8(key), value: value === undefined ? null : utf8(value) };
  return builderWith([record], { baseOffset, isControl, ...transaction }).build(checksum);
}

/** A log with the entries of `history` except for those at the `removed` offsets. */
function keyedLog(history: readonly string[], ...removed: number[]): Log {
  const batches = [...history, 'last=1'].map(keyedBatch);
  return { batches: batches.filter((_, offset) => !removed.includes(offset)) };
}

function disagreementsOf(...logs: Log[]) {
  const budget = { left: 100 };
  const { disagreements } = compare(logs, 2, new ConsumerResults(budget));
  assert.equal(budget.left, 100);
  return disagreements;
}

test('a replica that has missed a tombstone or a marker disagrees', () => {
  const deleted = ['a=1', 'b=1', 'a'];
  assert.deepEqual(disagreementsOf(keyedLog(deleted, 0, 2), keyedLog(deleted, 2), keyedLog(deleted)), [
    { broker: 1, keyCount: 1, firstOffset: 0, openTransactions: [] },
  ]);
  const hanging = ['1:a=1', '1:commit', 'a=2'];
  assert.deepEqual(disagreementsOf(keyedLog(hanging, 0, 1), keyedLog(hanging, 1)), [
    { broker: 1, keyCount: 0, firstOffset: null, openTransactions: [0] },
  ]);
  const joined = ['a=1', '1:a=2', '1:abort', '1:b=1', '1:commit'];
  assert.deepEqual(disagreementsOf(keyedLog(joined, 2), keyedLog(joined, 1, 2)), [
    { broker: 0, keyCount: 1, firstOffset: 1, openTransactions: [] },
  ]);
});

test('replicas disagree exactly if a consumer gets different values from them', () => {
  const entry = fc.oneof(
    fc.tuple(fc.constantFrom('', '1:', '2:'), fc.constantFrom('a', 'b', 'c'), fc.boolean()),
    fc.tuple(fc.constantFrom('1:', '2:'), fc.constantFrom('commit', 'abort'), fc.constant(false)),
  );
  const outcomes = new Set<boolean>();
  const property = fc.property(
    fc.array(entry, { minLength: 12 }),
    fc.array(fc.nat(11), { maxLength: 2 }),
    (entries, removed) => {
      const history = entries.map(([producer, key, hasValue], at) => `${producer}${key}${hasValue ? `=${at}` : ''}`);
      // Compaction removes a key's earlier values before its tombstone, and a transaction's records before its marker.
      const mayRemove = (offset: number) => entries[offset][2];
      const ended = [...history, '1:commit', '2:abort'];
      const logs = [keyedLog(ended), keyedLog(ended, ...removed.filter(mayRemove))];
      const [a, b] = logs.map(({ batches }) => viewOfFiles({ 'all.log': Buffer.concat(batches) })!.lines);
      const differ = a.symmetricDifference(b).size > 0;
      assert.equal(disagreementsOf(...logs).length > 0, differ);
      outcomes.add(differ);
    },
  );
  fc.assert(property, freshRuns(300));
  assert.equal(outcomes.size, 2);
});

test('records that do not fit in the budget are counted, and no replica is blamed for them', () => {
  const history = ['a=1', 'b=1', 'c=1', 'a=2', 'b=2', 'c=2'];
  const logs = [keyedLog(history), keyedLog(history, 0, 1, 2)];
  const { disagreements, untrackedCount } = compare(logs, 2, new ConsumerResults({ left: 1 }));
  assert.deepEqual([disagreements, untrackedCount], [[], 2]);
});

test('a value that was replaced after the comparison began is no disagreement', () => {
  const history = ['b=1', 'a=1', 'c=1', 'a=2'];
  const logs = [keyedLog(history), keyedLog(history, 1)];
  const place = { topic: 't', topicId: 'id', partition: 0, leader: 0, replicas: [0, 1], isr: [] };
  const comparison = new ReplicaComparison(place, new ConsumerResults({ left: 9 }));
  comparison.onOffsets(() => ({ startOffset: 0, endOffset: 3 }));
  while (comparison.sources.length > 0) {
    const { offset } = comparison;
    comparison.onFetched((replica) => {
      const records = logs[replica].batches.find((each) => batchNextOffset(each, 0) > offset)!;
      return { replica, errorCode: 0, highWatermark: offset === 0 ? 3 : 5, records };
    });
  }
  comparison.finishIfDone();
  assert.deepEqual([comparison.unmatchedCount, comparison.disagreements], [1, []]);
});
