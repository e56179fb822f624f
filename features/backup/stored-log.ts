/**
 * Reads a partition exactly as its leader stores it, including markers, aborted records and pending delayed records.
 */
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { isContradicted } from '#engine/protocol/records/batch-neighbours.ts';
import { batchBaseOffset, batchNextOffset, batchPartitionLeaderEpoch } from '#engine/protocol/records/batch-view.ts';
import { isIntactStoredBatch, StoredHeader } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { CommandError } from '../common/command-error.ts';

/** Later versions cannot carry the debugging replica ID. */
const fetchVersion = 14;
const fetchWaitMs = 500;
/** How long a backup retries an unavailable leader or coordinator. */
export const retryTimeoutMs = 60_000;

/** The topic was deleted, and possibly recreated. */
export class TopicGone extends Error {}
/** An unclean leader election truncated the log during the read. */
export class LogTruncated extends Error {}

/** Retention deleted the next records to read. */
export class StartMoved extends Error {
  readonly startOffset: number;

  constructor(startOffset: number) {
    super(`the log begins at offset ${startOffset} now`);
    this.startOffset = startOffset;
  }
}

export interface BackupReadContext {
  readonly client: Client;
  readonly signal: AbortSignal;
  readonly fetchBytes: number;
  /** Called with the number of bytes read; may delay the next read. */
  throttle(bytes: number): Promise<void>;
}

export class StoredLog {
  readonly name: string;
  /** The highest value seen in any response. */
  highWatermark = -1;
  private readonly context: BackupReadContext;
  private topic: KnownTopic;
  private readonly partition: number;

  constructor(reading: BackupReadContext, topic: KnownTopic, partition: number) {
    this.context = reading;
    this.topic = topic;
    this.partition = partition;
    this.name = `${topic.name}-${partition}`;
  }

  /**
   * Yields complete, valid batches, from the one containing `offset` to the last that starts below `endOffset`. Throws
   * TopicGone, LogTruncated or StartMoved.
   */
  async *batches(offset: number, endOffset: number): AsyncGenerator<Uint8Array> {
    const header = new StoredHeader();
    for (let next = offset, epoch = -1; next < endOffset; ) {
      const bytes = await this.fetch(next, epoch, endOffset);
      const walk = walkStored(bytes);
      let lengthBytes = 0;
      while (next < endOffset && walk.next()) {
        if (!isIntactStoredBatch(bytes, walk.at, checksum)) throw this.corruptionError(next);
        if (isContradicted(bytes, walk.at, next, epoch)) throw this.corruptionError(next);
        header.open(bytes, walk.at, next);
        if (next > offset && batchBaseOffset(header.bytes, header.at) < next) throw this.corruptionError(next);
        const isWithin = batchBaseOffset(header.bytes, header.at) < endOffset;
        if (batchNextOffset(header.bytes, header.at) <= next) throw this.corruptionError(next);
        if (isWithin) lengthBytes = walk.at + walk.sizeBytes;
        next = batchNextOffset(header.bytes, header.at);
        epoch = batchPartitionLeaderEpoch(header.bytes, header.at);
      }
      if (walk.stopped !== null && lengthBytes === 0) throw this.corruptionError(next);
      await this.context.throttle(lengthBytes);
      // A view would keep the whole response in memory.
      const isSmall = 2 * lengthBytes < bytes.length;
      if (lengthBytes > 0) yield isSmall ? Buffer.copyBytesFrom(bytes, 0, lengthBytes) : bytes.subarray(0, lengthBytes);
    }
  }

  /** Whether the leader's log has not diverged from a log that ends at `endOffset` in this epoch. */
  agrees(epoch: number, endOffset: number): Promise<boolean> {
    if (epoch < 0) return Promise.resolve(true);
    return this.callLeader(async (node, currentLeaderEpoch) => {
      const partitions = [{ partition: this.partition, currentLeaderEpoch, leaderEpoch: epoch }];
      const request = { replicaId: readerId.consumer, topics: [{ topic: this.topic.name, partitions }] };
      const response = await this.context.client.call(apiKey.OffsetForLeaderEpoch, request, { node, timeoutMs: 5000 });
      const end = response.topics[0]?.partitions[0];
      if (end === undefined) return null;
      throwIfError(end.errorCode, `partition ${this.name}`);
      return end.leaderEpoch === epoch && end.endOffset >= endOffset;
    });
  }

  private fetch(offset: number, lastFetchedEpoch: number, endOffset: number): Promise<Uint8Array> {
    const { client, fetchBytes } = this.context;
    const { partition, topic } = this;
    return this.callLeader(async (node, currentLeaderEpoch) => {
      const place = { partition, currentLeaderEpoch, lastFetchedEpoch, fetchOffset: BigInt(offset) };
      const topics = [{ topicId: topic.id, partitions: [{ ...place, partitionMaxBytes: fetchBytes }] }];
      const request = {
        replicaId: readerId.comparer,
        maxWaitMs: fetchWaitMs,
        minBytes: 1,
        maxBytes: fetchBytes,
        topics,
      };
      const response = await client.call(apiKey.Fetch, request, {
        node,
        newestVersion: fetchVersion,
        timeoutMs: 20_000,
      });
      throwIfError(response.errorCode, `partition ${this.name}`);
      const data = response.responses[0]?.partitions[0];
      // A broker that throttles a client responds without partitions.
      if (data === undefined) return null;
      if (data.errorCode === errorCode.OFFSET_OUT_OF_RANGE) {
        const [start] = await client.admin.offsets([{ topic: topic.name, partition, at: 'earliest' }]);
        throw start!.offset > offset ? new StartMoved(start!.offset) : new LogTruncated();
      }
      throwIfError(data.errorCode, `partition ${this.name} at offset ${offset}`);
      if (data.divergingEpoch.epoch >= 0) throw new LogTruncated();
      this.highWatermark = Math.max(this.highWatermark, Number(data.highWatermark));
      if (data.records?.length) return data.records;
      if (data.highWatermark < endOffset) throw new LogTruncated();
      return null;
    });
  }

  /**
   * Any replica serves this reader, but the node and epoch come from the same metadata response, so a node that accepts
   * the epoch is the leader. Retries if `ask` returns null.
   */
  private callLeader<T>(ask: (node: number, epoch: number) => Promise<T | null>): Promise<T> {
    const { signal } = this.context;
    return withRetries(
      async (isRetry) => {
        signal.throwIfAborted();
        if (isRetry) await this.refresh();
        const { leader, leaderEpoch } = this.topic.partitions[this.partition] ?? { leader: -1, leaderEpoch: -1 };
        if (leader < 0) throw new KafkaError(errorCode.LEADER_NOT_AVAILABLE, `partition ${this.name}`);
        const response = await ask(leader, leaderEpoch);
        if (response !== null) return response;
        throw new KafkaError(errorCode.REQUEST_TIMED_OUT, `partition ${this.name}`, 'its leader sends no records');
      },
      { timeoutMs: retryTimeoutMs, signal },
    );
  }

  private async refresh(): Promise<void> {
    const now = await this.context.client.admin.findTopic(this.topic.name);
    if (now?.id !== this.topic.id) throw new TopicGone();
    this.topic = now;
  }

  private corruptionError(offset: number): CommandError {
    const node = this.topic.partitions[this.partition]?.leader;
    const advice = `\`millrace scrub run --topic ${this.topic.name}\` repairs it from another replica`;
    return new CommandError(
      `Node ${node} has a damaged batch in partition ${this.name} at offset ${offset}; ${advice}`,
    );
  }
}
