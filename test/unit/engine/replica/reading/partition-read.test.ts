import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { putWide } from '#engine/base/words.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type FetchReader, readerId } from '#engine/protocol/fetch-reader.ts';
import { readAborted } from '#engine/replica/reading/aborted-list.ts';
import { atLeastOneBatch, fetchEntry, fetchEntryWords } from '#engine/replica/reading/fetch-entry.ts';
import type { FetchMemory } from '#engine/replica/reading/fetch-memory.ts';
import { firstBatchBytes } from '#engine/replica/reading/first-batch.ts';
import { fileRegionChunk, PartitionReads, type ResponseSender } from '#engine/replica/reading/partition-read.ts';
import { appendTo, testBatch, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { leaderInEpoch } from '../importing/read-only-cluster.ts';

const batchBytes = testBatch().length;

interface Read {
  readonly reader?: Partial<FetchReader>;
  readonly memory?: Partial<FetchMemory>;
  readonly sender?: ResponseSender;
  readonly offset?: number;
  readonly budget?: number;
  readonly lastEpoch?: number;
}

/** A leader with four batches, of which three are committed. Its disk is synchronous. */
async function leader() {
  const { partition } = await leaderInEpoch(1);
  for (let count = 0; count < 4; count++) await appendTo(partition.log, { partitionLeaderEpoch: 1 });
  partition.log.setHighWatermark(3);
  const read = ({
    reader,
    memory,
    sender = 'thisThreadWithoutFiles',
    offset = 0,
    budget = 10_000,
    lastEpoch = -1,
  }: Read = {}) => {
    const chunks = new Map<number, Uint8Array>();
    let nextChunk = 0;
    const arena = {
      ...{ shareBytes: 1e6, maxReadBytes: 1e6, largestChunkBytes: 1e6, largestBatchBytes: 1e6 },
      allocate(bytes: number) {
        chunks.set(nextChunk, new Uint8Array(bytes));
        return nextChunk++;
      },
      sizeOf: (chunk: number) => chunks.get(chunk)!.length,
      view: (chunk: number) => chunks.get(chunk)!,
      release: (chunk: number) => assert.ok(chunks.delete(chunk)),
      ...memory,
    } as FetchMemory;
    const words = new Int32Array(fetchEntryWords).fill(-1);
    words[fetchEntry.maxBytes] = 10_000;
    words[fetchEntry.budget] = budget;
    words[fetchEntry.length] = 0;
    words[fetchEntry.lastFetchedEpoch] = lastEpoch;
    putWide(words, fetchEntry.fetchOffset, offset);
    const consumer = { readCommitted: false, replicaId: readerId.consumer, brokerEpoch: -1, rack: 0 };
    const reads = new PartitionReads(arena, words, { ...consumer, ...reader } as FetchReader, sender);
    let finishedCount = 0;
    reads.readFromFile(0, partition, () => finishedCount++);
    assert.equal(finishedCount, 1);
    const batches = words[fetchEntry.length] / batchBytes;
    return { batches, code: words[fetchEntry.errorCode], chunks, words, reads };
  };
  return { partition, log: partition.log, read };
}

const follower = { replicaId: 2 };

test('consumers read committed batches within the free memory, and followers read to the end', async () => {
  const { read } = await leader();
  const memory = { maxReadBytes: batchBytes };
  const batches = [{}, { memory }, { memory, reader: follower }].map((options) => read(options).batches);
  assert.deepEqual(batches, [3, 1, 4]);
});

test('a first batch beyond the budget is read only for the first partition, and only if it fits in memory', async () => {
  const { read } = await leader();
  for (const budget of [0, batchBytes - 1]) {
    assert.deepEqual([read({ budget }).batches, read({ budget }).chunks.size], [0, 0]);
    assert.equal(read({ budget: budget | atLeastOneBatch }).batches, 1);
  }
  const limited = (largestBatchBytes: number) =>
    read({ budget: 1 | atLeastOneBatch, memory: { largestBatchBytes, maxReadBytes: 1 } });
  assert.equal(limited(batchBytes).batches, 1);
  const { code, chunks } = limited(batchBytes - 1);
  assert.deepEqual([code, chunks.size], [errorCode.MESSAGE_TOO_LARGE, 0]);
  const starved = read({ memory: { allocate: () => -1 } });
  assert.deepEqual([starved.batches, starved.code, starved.reads.isStarved], [0, 0, true]);
});

test('uncommitted records are sent with sendfile only to a follower that would notice their truncation', async (t) => {
  const { partition, log, read } = await leader();
  let releasedCount = 0;
  let isShared = false;
  const pin: PartitionLog['lookup']['pin'] = ({ lengthBytes }, _minOne, _verifies, done) =>
    done({ lengthBytes, release: () => releasedCount++, share: () => isShared } as never, 3);
  t.mock.method(log.lookup, 'pin', pin);
  const sent = (options: Read) => {
    const { batches, words } = read({ sender: 'thisThread', ...options });
    return `${batches} ${words[fetchEntry.chunk] === fileRegionChunk ? 'from the file' : 'copied'}`;
  };
  assert.equal(sent({}), '3 from the file');
  assert.equal(sent({ reader: follower }), '4 copied');
  assert.equal(sent({ reader: follower, budget: 3 * batchBytes }), '3 from the file');
  const detecting = { ...follower, detectsOverwrites: true };
  assert.equal(sent({ reader: detecting, offset: 1, lastEpoch: 1 }), '3 from the file');
  assert.equal(sent({ reader: follower, offset: 1, lastEpoch: 1 }), '3 copied');
  assert.equal(sent({ reader: detecting }), '4 copied', 'it has no batch of this epoch');
  assert.equal(sent({ sender: 'thisThreadWithoutFiles' }), '3 copied');
  assert.deepEqual([sent({ sender: 'otherThread' }), releasedCount], ['3 copied', 1]);
  isShared = true;
  assert.equal(sent({ sender: 'otherThread' }), '3 from the file');
  t.mock.getter(partition, 'mirror', () => ({ name: 'east', isStopped: false }));
  assert.equal(sent({ reader: detecting, offset: 1, lastEpoch: 1 }), '3 copied', 'a mirror truncates within its epoch');
});

test('a read_committed consumer gets no records without their aborted transactions', async () => {
  const { log, read } = await leader();
  const producer = { producerId: 7n, producerEpoch: 0, partitionLeaderEpoch: 1 };
  await appendTo(log, { ...producer, baseSequence: 0, isTransactional: true });
  const marker = testMarker('abort', 0, { ...producer, baseOffset: 5 });
  log.stage(marker, 0, marker.length);
  await completed((done) => log.submit(done));
  log.setHighWatermark(6);
  const reader = { readCommitted: true };
  const { words, chunks } = read({ reader });
  const aborted = readAborted(chunks.get(words[fetchEntry.abortedChunk])!, words[fetchEntry.abortedCount]);
  assert.deepEqual(aborted, [{ producerId: 7n, firstOffset: 4 }]);
  assert.equal(read().words[fetchEntry.abortedChunk], -1);
  const starved = read({ reader, offset: 4, budget: atLeastOneBatch, memory: { largestChunkBytes: 15 } });
  assert.deepEqual([starved.batches, starved.chunks.size, starved.reads.isStarved], [0, 0, true]);
});

test('a read is repeated a few times if its segment is replaced, and fails at once if it is corrupt', async (t) => {
  const { partition, log, read } = await leader();
  const failing = (reason: 'gone' | 'corrupt', times: number) => {
    const original = log.reader.readInto.bind(log.reader);
    let attempts = 0;
    const fail: PartitionLog['reader']['readInto'] = (location, target, done) =>
      ++attempts > times ? original(location, target, done) : done(new LogError(reason, 'test'), null as never);
    const { mock } = t.mock.method(log.reader, 'readInto', fail);
    const { batches, code, chunks, reads } = read();
    mock.restore();
    return [batches, code, chunks.size, reads.hasFailed];
  };
  assert.deepEqual(failing('gone', 3), [3, 0, 1, false]);
  assert.deepEqual(failing('gone', 4), [0, errorCode.KAFKA_STORAGE_ERROR, 0, true]);
  assert.deepEqual(failing('corrupt', 1), [0, errorCode.CORRUPT_MESSAGE, 0, true]);
  Object.defineProperty(partition, 'hasOtherReplicas', { value: true });
  assert.deepEqual(failing('corrupt', 1), [0, errorCode.KAFKA_STORAGE_ERROR, 0, true], 'another replica may have it');
  t.mock.method(log.lookup, 'isKnownCorrupt', () => true);
  assert.deepEqual(failing('corrupt', 1), [0, errorCode.CORRUPT_MESSAGE, 0, true]);
});

test('only the reads of consumers are verified, because the other readers check each batch themselves', async (t) => {
  const { log, read } = await leader();
  const { mock } = t.mock.method(log.reader, 'readInto');
  for (const reader of [{}, follower, { isMirror: true }, { replicaId: readerId.comparer }]) read({ reader });
  assert.deepEqual(
    mock.calls.map((call) => call.arguments[3]),
    [true, false, false, false],
  );
});

test('only a read that failed because its log was replaced is repeated on the new log', async () => {
  const { partition, log } = await leader();
  const other = (await leader()).log;
  const errors = [new LogError('gone', ''), new LogError('closed', ''), new LogError('corrupt', ''), new Error()];
  assert.deepEqual(
    errors.map((error) => partition.hasLeft(other, error)),
    [true, true, false, false],
  );
  assert.equal(partition.hasLeft(log, errors[0]), false);
  partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
  assert.equal(partition.hasLeft(other, errors[0]), false);
});

test('the offsets of followers and mirrors are tracked, because a repeated one means a rejected batch', async (t) => {
  const { partition, read } = await leader();
  const { mock } = t.mock.method(partition.readFailures, 'fetched');
  read({ offset: 1 });
  read({ offset: 2, reader: follower });
  read({ offset: 0, reader: { isMirror: true } });
  assert.deepEqual(
    mock.calls.map((call) => call.arguments),
    [
      [2, 2],
      [readerId.consumer, 0],
    ],
  );
});

test('the size of the first batch is known before the read, and is 0 at the bound', async () => {
  const { log } = await leader();
  const sizes: number[] = [];
  for (const offset of [1, 3, 9]) firstBatchBytes(log, offset, 3, (bytes) => sizes.push(bytes));
  assert.deepEqual(sizes, [batchBytes, 0, 0]);
});

test('a log with delayed records is never sent with sendfile, because they must be hidden', async (t) => {
  const { partition, log, read } = await leader();
  const pin = t.mock.method(log.lookup, 'pin');
  const delays = { hide: () => batchBytes, pageAt: () => null };
  Object.defineProperty(partition, 'delays', { value: delays });
  assert.deepEqual([read({ sender: 'thisThread' }).batches, pin.mock.callCount()], [1, 0]);
});
