/** Reads a partition in both clusters, without the help of the mirror. */
import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import type { IsolationLevel } from '#client/list-offsets.ts';
import { type ConsumerRecord, readRecords } from '#client/read-records.ts';
import { backOff, withRetries } from '#client/with-retries.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { hasOwnRetention } from '#engine/base/mirror-selection.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { compareRecords, type RecordComparison, type RecordDifference } from './compare-records.ts';
import { wantedStarts } from './log-starts.ts';

export interface MirrorVerification {
  readonly source: Client;
  readonly local: Client;
  readonly definition: MirrorDefinition;
  /** How long to wait for the mirror to reach the state read from the source. */
  readonly timeoutMs: number;
}

export interface VerifiedPartition extends TopicPartition {
  readonly isCompacted: boolean;
  /** False for a promoted topic, which may have more records locally. */
  readonly isReadOnly: boolean;
  /** Only Millrace hides delayed records from consumers, and a source without topic IDs cannot be Millrace. */
  readonly hasSourceId: boolean;
}

interface CommonRange {
  readonly from: number;
  readonly to: number;
  readonly localEnd: number;
  readonly endDifference: RecordDifference | null;
}

const lastFetchWithNames = 12;
const fetchBytes = 1024 * 1024;
const stallTimeoutMs = 60_000;
const maxAttempts = 5;

/** Retention and compaction continue at the source, so a comparison that they may have disturbed is repeated. */
export async function verifyPartition(
  verification: MirrorVerification,
  partition: VerifiedPartition,
): Promise<RecordComparison> {
  let earlierOffset = -1;
  for (let attempt = 1; ; attempt++) {
    try {
      const bounds = await commonRange(verification, partition);
      if ('what' in bounds) return { count: 0, difference: bounds };
      // In a compacted topic, the superseding record may lie beyond the common range.
      if (partition.isCompacted && bounds.endDifference !== null) return { count: 0, difference: bounds.endDifference };
      const { count, difference } = await compareRecords(
        committedRecords(verification.source, partition, bounds.from, bounds.to),
        committedRecords(
          verification.local,
          partition,
          bounds.from,
          partition.isCompacted ? bounds.localEnd : bounds.to,
        ),
        partition.isCompacted,
        bounds.to,
      );
      if (
        difference === null ||
        !partition.isCompacted ||
        difference.offset === earlierOffset ||
        attempt === maxAttempts
      ) {
        return { count, difference: difference ?? bounds.endDifference };
      }
      earlierOffset = difference.offset;
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== errorCode.OFFSET_OUT_OF_RANGE || attempt === maxAttempts)
        throw error;
    }
  }
}

async function commonRange(
  { source, local, definition, timeoutMs }: MirrorVerification,
  partition: VerifiedPartition,
): Promise<CommonRange | RecordDifference> {
  const offsetIn = async (client: Client, at: 'earliest' | 'latest', isolation?: IsolationLevel) =>
    (await client.admin.offsets([{ ...partition, at }], isolation))[0]!.offset;
  const sourceEnd = await offsetIn(source, 'latest', 'read_committed');
  const deadlineMs = performance.now() + (partition.isReadOnly ? timeoutMs : 0);
  let end = await offsetIn(local, 'latest', 'read_committed');
  for (let attempt = 0; end < sourceEnd && performance.now() < deadlineMs; attempt++) {
    await backOff(attempt);
    end = await offsetIn(local, 'latest', 'read_committed');
  }
  const start = await offsetIn(local, 'earliest');
  const wanted = (await wantedStarts(source, definition, [partition], () => partition.isCompacted))[0]!;
  if (isError(wanted)) throw wanted;
  if (start > wanted.offset && !hasOwnRetention(definition))
    return { offset: wanted.offset, what: `the log here starts at offset ${start}` };
  const range = { from: Math.max(start, wanted.offset), to: Math.min(end, sourceEnd), localEnd: end };
  if (end < sourceEnd)
    return {
      ...range,
      endDifference: { offset: end, what: `the log here ends, but the source's continues to offset ${sourceEnd}` },
    };
  const newest = partition.isReadOnly && end > sourceEnd ? await offsetIn(source, 'latest') : end;
  return {
    ...range,
    endDifference:
      newest < end
        ? { offset: newest, what: `the source's log ends, but the one here continues to offset ${end}` }
        : null,
  };
}

async function* committedRecords(
  client: Client,
  place: VerifiedPartition,
  from: number,
  to: number,
): AsyncGenerator<ConsumerRecord, void> {
  const { topic, partition, hasSourceId } = place;
  const common = {
    replicaId: hasSourceId ? readerId.mirror : readerId.consumer,
    isolationLevel: 1,
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: fetchBytes,
  };
  for (let [offset, advancedMs] = [from, performance.now()]; offset < to; ) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: fetchBytes }] }];
    const data = await withRetries(async () => {
      const response = await client.call(
        apiKey.Fetch,
        { ...common, topics },
        { leaderOf: place, newestVersion: lastFetchWithNames },
      );
      const found = response.responses[0]?.partitions[0];
      throwIfError(response.errorCode || (found?.errorCode ?? errorCode.NONE), partitionName(place));
      return found;
    });
    const { records, nextOffset } = readRecords(
      place,
      data?.records ?? emptyBytes,
      offset,
      data?.abortedTransactions ?? null,
    );
    yield* records.filter((record) => record.offset < to);
    if (nextOffset > offset) advancedMs = performance.now();
    else if (performance.now() - advancedMs > stallTimeoutMs)
      throw new NoResponse('timeout', `${partitionName(place)} cannot be read at offset ${offset}`);
    offset = nextOffset;
  }
}
