// This file needs its own process, because it sets a V8 flag and measures the heap.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import { tieredThrough } from '#engine/remote/expiry.ts';
import {
  changeEvent,
  decodeRemoteEvent,
  encodeRemoteEvent,
  finishedEvents,
  metadataPartitionOf,
} from '#engine/remote/metadata-records.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';
import type { LogView } from '#engine/remote/shard-services.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

const partition = { topic: 'shared', topicId: 'j_w91F2gSb-dpjLiNgHDpg', partition: 0 };
/** Written by Apache Kafka 4.4.0: an upload of offsets 0 to 499 begins and finishes, and the partition is deleted. */
const ofApache = [
  'AQAAB3NoYXJlZI/8PdRdoEm/naYy4jYBw6YAAAAAAOS1WgZsEk4DgZTQCNRlDpwAAAAAAAAAAAAAAAAAAAAB8wAAAAIAAAGirzBxswAAAaKvMHkFAgAAAAEAAAAAAAAAAAAAABULAAABAAEB',
  'AQEAB3NoYXJlZI/8PdRdoEm/naYy4jYBw6YAAAAAAOS1WgZsEk4DgZTQCNRlDpwAAAAAAgAAAaKvMHowAAEA',
  'AQIAB3NoYXJlZI/8PdRdoEm/naYy4jYBw6YAAAAAAAAAAAIAAAAAAAAABQIA',
].map((text) => new Uint8Array(Buffer.from(text, 'base64')));
const random = new SeededRandom(1);

function segment(startOffset: number, endOffset: number, epochs = [{ epoch: 0, startOffset }]): RemoteSegment {
  return {
    ...partition,
    startOffset,
    endOffset,
    epochs,
    segmentId: randomUuid(random),
    sizeBytes: 2 ** 31 - 1,
    maxTimestampMs: 1.8e12,
    eventTimestampMs: 1.8e12,
    brokerId: 1,
    state: segmentState.copyFinished,
    customMetadata: null,
    isTransactionIndexEmpty: true,
  };
}

function catalogOf(segments: Iterable<RemoteSegment>): Catalog {
  const catalog = new Catalog();
  let offset = 0;
  for (const each of segments) {
    for (const event of finishedEvents(each)) catalog.replay(decodeRemoteEvent(encodeRemoteEvent(event)), offset++);
  }
  return catalog;
}

test("Apache Kafka's records are read, and written again byte for byte", () => {
  const events = ofApache.map(decodeRemoteEvent);
  assert.deepEqual(events.map(encodeRemoteEvent), ofApache);
  const catalog = new Catalog();
  catalog.replay(events[0], 0);
  assert.equal(catalog.of(partition)!.segmentAt(499, 1), undefined);
  catalog.replay(events[1], 1);
  assert.equal(catalog.of(partition)!.segmentAt(499, 1)?.endOffset, 499);
  catalog.replay(events[2], 2);
  assert.equal(catalog.of(partition), undefined);
});

test('a truncated record is rejected', () => {
  for (const value of ofApache) {
    for (let length = 0; length < value.length; length++) {
      assert.throws(() => decodeRemoteEvent(value.subarray(0, length)), ProtocolError);
    }
  }
});

test("events go to the partitions that Apache Kafka's partitioner chooses", () => {
  const chosen = [partition.topicId, 'SHZM7DJ9RsGYKgcSQEITUg'].flatMap((topicId) =>
    [0, 1, 2, 99_999].map((number) => metadataPartitionOf({ topicId, partition: number }, 50)),
  );
  assert.deepEqual(chosen, [38, 37, 38, 4, 12, 49, 28, 40]);
});

test('a segment from a divergent history is read only up to the divergence', () => {
  const epochs = [
    { epoch: 0, startOffset: 0 },
    { epoch: 2, startOffset: 15 },
  ];
  const lineage = { epochs, logEndOffset: 100 };
  const lost = [segment(0, 9), segment(10, 19), segment(20, 29, [{ epoch: 1, startOffset: 20 }])];
  const before = catalogOf(lost).of(partition)!;
  assert.deepEqual([before.next(12, lineage)?.endOffset, before.next(15, lineage)], [14, undefined]);
  assert.equal(before.highestOffset(lineage), 14);
  const after = catalogOf([...lost, segment(5, 24, [{ epoch: 0, startOffset: 5 }, epochs[1]])]).of(partition)!;
  assert.deepEqual([after.next(12, lineage)?.endOffset, after.highestOffset(lineage)], [24, 24]);
  assert.deepEqual([after.segmentAt(22, 1)?.startOffset, after.segmentAt(22, 2)?.startOffset], [20, 5]);
});

test('local segments beyond a gap in the tier are not deleted', () => {
  const catalog = catalogOf([segment(0, 9), segment(20, 29)]).of(partition);
  const through = (localLogStartOffset: number) =>
    tieredThrough(catalog, {
      epochs: [{ epoch: 0, startOffset: 0 }],
      logEndOffset: 99,
      localLogStartOffset,
    } as unknown as LogView);
  assert.deepEqual([0, 10, 20, 40].map(through), [9, 9, 29, 29]);
});

test("a segment's state never regresses, and rewritten started and finished records apply only as a pair", () => {
  const only = segment(0, 9);
  const catalog = catalogOf([only]);
  const listed = () => catalog.of(partition)!.get(only.segmentId)!;
  const [started, finished] = finishedEvents(only);
  catalog.replay(started, 50);
  assert.deepEqual([listed().state, listed().recordOffset], [segmentState.copyFinished, 0]);
  catalog.replay(finished, 51);
  assert.equal(listed().recordOffset, 50);
  catalog.replay(changeEvent({ ...only, state: segmentState.deleteStarted }), 52);
  catalog.replay(finished, 53);
  assert.deepEqual([listed().state, catalog.of(partition)!.sizeBytes], [segmentState.deleteStarted, 0]);
});

test('100,000 segments take less than 50 MB', (t) => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const usedBytes = (): number => {
    collect();
    return process.memoryUsage().heapUsed;
  };
  function* segments(): Generator<RemoteSegment> {
    for (let at = 0; at < 100_000; at++) yield { ...segment(at * 1e6, at * 1e6 + 999_999), partition: at % 100 };
  }
  const beforeBytes = usedBytes();
  const catalog = catalogOf(segments());
  const bytes = usedBytes() - beforeBytes;
  t.diagnostic(`${(bytes / 1e6).toFixed(1)} MB`);
  assert.ok(bytes < 50e6, `${bytes} bytes`);
  assert.equal(catalog.of(partition)!.segments.length, 1000);
});
