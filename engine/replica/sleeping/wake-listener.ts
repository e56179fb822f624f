import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { TopicPartitionMap } from '../../base/topic-partition-map.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { encodeOffsetForLeaderEpochRequest } from '../../protocol/generated/offset-for-leader-epoch-request.js';
import { decodeOffsetForLeaderEpochResponse } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import {
  type ClosedLog,
  type CompareLogsRequest,
  type EmptyReplicaJoin,
  type FetchWakeListRequest,
  type FetchWakeListResponse,
  noCursor,
  type WakeListCursor,
  type WakeListPage,
  type WakeListPartition,
} from '../../protocol/wake-list.ts';
import { Writer } from '../../protocol/writer.ts';
import { failureDelayMs } from '../following/fetcher.ts';
import type { FetcherSettings, LeaderConnection } from '../following/fetcher-options.ts';

export interface WakeListenerOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly connection: LeaderConnection;
  /** This broker's epoch; -1 if it is not registered. */
  brokerEpoch(): number;
  settings(): FetcherSettings;
  lagTimeMaxMs(): number;
  /** Whether the leader's broker is registered and not fenced. */
  isAlive(): boolean;
  /** The state has become `listening` or `unserved`. */
  found(): void;
  /** The partition has to be fetched. */
  wakeRequested(name: WakeListPartition): void;
  /** The partition has to be fetched to join the ISR. */
  refused(name: WakeListPartition): void;
}

const version = 4;

/**
 * Long-polls one broker for the partitions that it wants this follower to fetch.
 *
 *     asking -> listening, unserved
 *
 * An error, or a new registration of the broker, leads back to `asking`. Invariants:
 * - Responses to requests from before the last return to `asking` are ignored.
 * - Wake-ups are received and joins are sent only in the `listening` state.
 */
export class WakeListener {
  /** unserved: the broker sends no wake-ups, because it is Apache Kafka. */
  state: 'asking' | 'listening' | 'unserved' = 'asking';
  /** Since when no request has succeeded; Infinity while they do. */
  failingSinceMs = Number.POSITIVE_INFINITY;
  private readonly options: WakeListenerOptions;
  /** The partitions on the wake list, each with the leader's shard that listed it. */
  private readonly wanted = new TopicPartitionMap<number>();
  private cursors: WakeListCursor[] = [];
  /** Incremented when the listener restarts, so that stale responses are ignored. */
  private round = 0;
  private failures = 0;
  private timer: Timer | undefined;

  constructor(options: WakeListenerOptions) {
    this.options = options;
  }

  get hasWakeUps(): boolean {
    return !this.wanted.isEmpty;
  }

  isOnWakeList(name: WakeListPartition): boolean {
    return this.wanted.get(name.topicId, name.partition) !== undefined;
  }

  /** Finds out whether the broker supports wake-ups, with a request that every broker understands. */
  begin(): void {
    this.close();
    this.send({}, (response) => {
      assert(this.state === 'asking', 'sleep: a listener learns only once whether its leader has a wake list');
      if (response === 'unserved') {
        this.close();
        this.state = 'unserved';
        this.failingSinceMs = Number.POSITIVE_INFINITY;
      } else {
        this.state = 'listening';
        this.listen();
      }
      this.options.found();
    });
  }

  close(): void {
    this.round += 1;
    this.state = 'asking';
    this.wanted.clear();
    this.cursors = [];
    this.timer?.cancel();
    this.options.connection.interrupt();
  }

  /** Asks the leader to add empty replicas to their ISRs. This request also ends the long poll before it. */
  join(joins: readonly EmptyReplicaJoin[]): void {
    assert(this.state === 'listening', 'sleep: only a listening follower may ask to join');
    const fetchWakeList = { brokerEpoch: this.options.brokerEpoch(), maxWaitMs: 0, cursors: [], joins };
    this.send({ fetchWakeList }, (response) => {
      if (response === 'unserved') this.failed();
      else for (const name of response.rejectedJoins) this.options.refused(name);
    });
  }

  /** Sends the summaries of closed replicas. `judged` gets a `LogVerdict` for each. */
  compare(logs: readonly ClosedLog[], judged: (verdicts: readonly number[]) => void): void {
    assert(this.state === 'listening', 'sleep: only a listening follower may send summaries');
    const compareLogs = { brokerEpoch: this.options.brokerEpoch(), logs };
    this.send({ compareLogs }, (response, verdicts) => (response === 'unserved' ? this.failed() : judged(verdicts)));
  }

  private listen(): void {
    const { settings, lagTimeMaxMs } = this.options;
    // Every shard of a follower polls every shard of the leader, so frequent polls would cost the square of their number.
    const listenMs = Math.min(sleepLimits.listenMs, Math.floor(lagTimeMaxMs() / 3));
    const maxWaitMs = Math.max(settings().maxWaitMs, sleepLimits.minListenMs, listenMs);
    const fetchWakeList = { brokerEpoch: this.options.brokerEpoch(), maxWaitMs, cursors: this.cursors, joins: [] };
    this.send({ fetchWakeList }, (response) => {
      if (
        response === 'unserved' ||
        response.pages.some(({ shard }) => shard < 0 || shard >= sleepLimits.leaderShards)
      ) {
        this.failed();
        return;
      }
      this.failures = 0;
      this.failingSinceMs = Number.POSITIVE_INFINITY;
      for (const page of response.pages) this.applyPage(page);
      this.listen();
    });
  }

  private applyPage({ shard, generation, position, entries }: WakeListPage): void {
    const { wanted, cursors } = this;
    while (cursors.length <= shard) cursors.push(noCursor);
    if (cursors[shard]!.generation !== generation) wanted.deleteValue(shard);
    cursors[shard] = { generation, position };
    for (const entry of entries) {
      if (entry.isAwake) wanted.set(entry.topicId, entry.partition, shard);
      else wanted.delete(entry.topicId, entry.partition);
    }
    for (const entry of entries) if (entry.isAwake && this.isOnWakeList(entry)) this.options.wakeRequested(entry);
  }

  private send(
    request: { readonly fetchWakeList?: FetchWakeListRequest; readonly compareLogs?: CompareLogsRequest },
    onResponse: (response: FetchWakeListResponse | 'unserved', verdicts: readonly number[]) => void,
  ): void {
    const { nodeId, connection, settings } = this.options;
    const { round } = this;
    const writer = new Writer();
    encodeOffsetForLeaderEpochRequest(writer, { replicaId: nodeId, topics: [], ...request }, version);
    const timeoutMs = Math.max(settings().timeoutMs, (request.fetchWakeList?.maxWaitMs ?? 0) + 1000);
    connection.send(apiKey.OffsetForLeaderEpoch, version, writer.toBytes(), timeoutMs, (body) => {
      if (round !== this.round) return;
      const response = body && nullIfMalformed(() => decodeOffsetForLeaderEpochResponse(new Reader(body), version));
      if (response === null || (response.wakeList?.errorCode ?? 0) !== 0) this.failed();
      else onResponse(response.wakeList ?? 'unserved', response.logVerdicts ?? []);
    });
  }

  /** The broker may have been replaced by another implementation, so the next connection starts by asking again. */
  private failed(): void {
    this.close();
    this.scheduleBegin(failureDelayMs(this.failures, this.options.settings().backoffMs));
    this.failures += 1;
    this.failingSinceMs = Math.min(this.failingSinceMs, this.options.clock.monotonicMs());
  }

  private scheduleBegin(delayMs: number): void {
    this.timer = this.options.clock.schedule(delayMs, () => {
      if (this.options.isAlive()) this.begin();
      else this.scheduleBegin(sleepLimits.minListenMs);
    });
  }
}
