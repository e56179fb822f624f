/** A fetcher with scripted logs, and the leader's end of its connection. */
import assert from 'node:assert/strict';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { decodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { encodeFetchResponse, type FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { decodeListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import { encodeListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { decodeOffsetForLeaderEpochRequest } from '#engine/protocol/generated/offset-for-leader-epoch-request.js';
import { encodeOffsetForLeaderEpochResponse } from '#engine/protocol/generated/offset-for-leader-epoch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import type { Init } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { Fetcher } from '#engine/replica/following/fetcher.ts';
import type {
  FollowedLog,
  LeaderRecords,
  ReplicationOutcome,
  TierStart,
} from '#engine/replica/following/followed-log.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

export const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
export const fetchVersion = 17;

/** Records its calls, and returns the configured outcomes. */
export class ScriptedLog implements FollowedLog {
  readonly done: string[] = [];
  endOffset = 10;
  lastEpoch = 3;
  outcome: ReplicationOutcome = 'ok';
  isThrottled = false;
  isOnline = true;
  readonly logStartOffset = 0;
  skipsTieredRecords = false;
  /** Completes the pending start after the tiered segments. */
  endTierStart: (outcome: ReplicationOutcome) => void = () => {};

  /** How many of the last records are not flushed. They are until `endFlush`. */
  unflushedCount = 0;
  private readonly flushing: (() => void)[] = [];

  get flushedOffset(): number {
    return this.endOffset - this.unflushedCount;
  }

  get needsFlush(): boolean {
    return this.unflushedCount > 0;
  }

  flush(done: () => void): void {
    this.flushing.push(done);
  }

  endFlush(): void {
    this.unflushedCount = 0;
    for (const done of this.flushing.splice(0)) done();
  }

  beginAfterTier(start: TierStart, _isWanted: () => boolean, done: (outcome: ReplicationOutcome) => void): void {
    this.done.push(`behind the tier at ${start.offset} after epoch ${start.epoch}, from ${start.logStartOffset}`);
    this.endTierStart = (outcome) => {
      if (outcome === 'ok') this.endOffset = start.offset;
      done(outcome);
    };
  }

  private onChanged = (): void => {};

  watch(onChanged: () => void): void {
    this.onChanged = onChanged;
  }

  goOffline(): void {
    this.isOnline = false;
    this.onChanged();
  }

  append(
    { recordsStart, recordsEnd, highWatermark }: LeaderRecords,
    done: (outcome: ReplicationOutcome) => void,
  ): void {
    this.done.push(`append ${recordsEnd - recordsStart} hw ${highWatermark}`);
    this.endOffset += recordsEnd - recordsStart;
    done(this.outcome);
  }

  truncateTo(leaderEpoch: number, endOffset: number, done: (outcome: ReplicationOutcome) => void): void {
    this.done.push(`truncate ${leaderEpoch} ${endOffset}`);
    [this.endOffset, this.lastEpoch] = [endOffset, leaderEpoch];
    done('ok');
  }

  beginAt(offset: number, done: (outcome: ReplicationOutcome) => void): void {
    this.done.push(`begin ${offset}`);
    [this.endOffset, this.lastEpoch] = [offset, -1];
    done('ok');
  }

  truncateToOffset(offset: number, done: (outcome: ReplicationOutcome) => void): void {
    this.done.push(`truncate-to ${offset}`);
    this.endOffset = offset;
    done('ok');
  }
}

/** A fetcher, and the leader's end of its connection. */
export class Script {
  readonly clock = new SteppedClock();
  readonly fetcher: Fetcher;
  interrupts = 0;
  earlyCompletions = 0;
  keptResponses = 0;
  /** The responses whose arena memory the fetcher holds; undefined: responses use the heap. */
  takenResponses: number | undefined;
  canInterruptFetch = false;
  readonly logger = new MemoryLogger();
  readonly quota = { isOver: false, recordedBytes: 0 };
  private sent: { key: number; body: Uint8Array; onResponse: (response: Uint8Array | null) => void } | undefined;

  constructor() {
    const settings = {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 100,
      partitionMaxBytes: 50,
      backoffMs: 1000,
      timeoutMs: 9000,
    };
    this.fetcher = new Fetcher({
      nodeId: 2,
      leader: 1,
      brokerEpoch: () => 77,
      clock: this.clock,
      logger: this.logger,
      settings: () => settings,
      quota: {
        isExceeded: () => this.quota.isOver,
        record: (bytes) => {
          this.quota.recordedBytes += bytes;
        },
      },
      connection: {
        send: (key, _version, body, _timeoutMs, onResponse) => {
          assert.equal(this.sent, undefined, 'one request at a time');
          this.sent = { key, body, onResponse };
        },
        completeEarly: () => {
          this.earlyCompletions += 1;
          return this.canInterruptFetch;
        },
        keepResponse: () => {
          this.keptResponses += 1;
          return () => (this.keptResponses -= 1);
        },
        takeResponse: () => {
          if (this.takenResponses === undefined) return undefined;
          this.takenResponses += 1;
          return () => (this.takenResponses! -= 1);
        },
        interrupt: () => {
          this.interrupts += 1;
          this.sent = undefined;
        },
      },
    });
  }

  add(partition: number, log = new ScriptedLog()): ScriptedLog {
    this.fetcher.add({ row: partition, topicId, topic: 'orders', partition, leaderEpoch: 4, log });
    return log;
  }

  allowsSendfile(): boolean {
    return decodeFetchRequest(new Reader(this.sent!.body), fetchVersion).detectsOverwrites === true;
  }

  /** A summary of the fetch: the session ID and epoch, `partition@offset/flushed`, and `-partition` for forgotten ones. */
  asked(): string {
    assert.equal(this.sent?.key, apiKey.Fetch);
    const { sessionId, sessionEpoch, topics, forgottenTopicsData, replicaState } = decodeFetchRequest(
      new Reader(this.sent!.body),
      fetchVersion,
    );
    assert.deepEqual([replicaState.replicaId, replicaState.replicaEpoch], [2, 77n]);
    const named = topics.flatMap(({ partitions }) =>
      partitions.map(
        (each) =>
          `${each.partition}@${each.fetchOffset}${each.flushedOffset === undefined ? '' : `/${each.flushedOffset}`}`,
      ),
    );
    const forgotten = forgottenTopicsData.flatMap(({ partitions }) => partitions.map((each) => `-${each}`));
    return [`${sessionId}/${sessionEpoch}`, ...named, ...forgotten].join(' ');
  }

  /** The last fetched epoch of each requested partition. */
  lastEpochs(): number[] {
    const { topics } = decodeFetchRequest(new Reader(this.sent!.body), fetchVersion);
    return topics.flatMap(({ partitions }) => partitions.map(({ lastFetchedEpoch }) => lastFetchedEpoch));
  }

  maxWaitMs(): number {
    return decodeFetchRequest(new Reader(this.sent!.body), fetchVersion).maxWaitMs;
  }

  isSilent(): boolean {
    return this.sent === undefined;
  }

  respond(response: Init<FetchResponse>): void {
    const writer = new Writer();
    encodeFetchResponse(writer, response, fetchVersion);
    this.reply(writer.toBytes());
  }

  respondToPartitions(
    ...partitions: NonNullable<Init<FetchResponse>['responses']>[number]['partitions'] & object[]
  ): void {
    this.respond({ sessionId: 5, responses: [{ topicId, partitions }] });
  }

  respondToOffset(place: bigint, offset: bigint, leaderEpoch = -1): void {
    const offsetsVersion = place === -6n ? 11 : 9;
    assert.equal(this.sent?.key, apiKey.ListOffsets);
    const request = decodeListOffsetsRequest(new Reader(this.sent!.body), offsetsVersion);
    assert.equal(request.replicaId, 2);
    const { partitionIndex, timestamp, currentLeaderEpoch } = request.topics[0]!.partitions[0]!;
    assert.deepEqual([timestamp, currentLeaderEpoch], [place, 4]);
    const writer = new Writer();
    const topics = [{ name: 'orders', partitions: [{ partitionIndex, offset, leaderEpoch }] }];
    encodeListOffsetsResponse(writer, { topics }, offsetsVersion);
    this.reply(writer.toBytes());
  }

  respondToEpochEnd(asked: number, leaderEpoch: number, endOffset: bigint): void {
    assert.equal(this.sent?.key, apiKey.OffsetForLeaderEpoch);
    const request = decodeOffsetForLeaderEpochRequest(new Reader(this.sent!.body), 4);
    assert.equal(request.topics[0]!.partitions[0]!.leaderEpoch, asked);
    const writer = new Writer();
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, leaderEpoch, endOffset }] }];
    encodeOffsetForLeaderEpochResponse(writer, { topics }, 4);
    this.reply(writer.toBytes());
  }

  reply(response: Uint8Array | null): void {
    const { onResponse } = this.sent!;
    this.sent = undefined;
    onResponse(response);
  }
}
