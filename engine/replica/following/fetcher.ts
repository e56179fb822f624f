import { backoffDelayMs } from '../../base/backoff.ts';
import type { NodeId, PartitionRow } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { fetcherWriteLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { RecentRate } from '../../base/recent-rate.ts';
import type { RequestSender } from '../../base/request-sender.ts';
import { errorCode } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { uuidFromBytes } from '../../protocol/uuid.ts';
import { FetchResponseView } from '../../protocol/views/fetch-response-view.ts';
import type { ReplicationQuota } from '../common/host.ts';
import { PartitionLogBatcher } from '../common/partition-log-batcher.ts';
import {
  FetcherPartitions,
  type FollowedEntry,
  type FollowedReplica,
  type FollowedState,
} from './fetcher-partitions.ts';
import { FetcherSession, fetchVersion } from './fetcher-session.ts';
import { FetcherWrites } from './fetcher-writes.ts';
import type { ReplicationOutcome } from './follower.ts';
import { type LeaderOffset, leaderOffsetsRequest } from './leader-offsets.ts';
import { onTierOffset, requestTierStart } from './tier-start.ts';

/** The connection to the leader's broker. */
export interface LeaderConnection extends RequestSender {
  /** Aborts the requests in flight without waiting for their responses. */
  interrupt(): void;
  /** Makes the leader respond to a waiting request at once. Returns false if this leader does not support that. */
  completeEarly?(): boolean;
  /** Keeps the last response valid until the returned function is called. Absent if responses share no memory. */
  keepResponse?(): (() => void) | undefined;
  /** Takes over the arena memory of the response that is being handled, if it has any. The function releases it. */
  takeResponse?(): (() => void) | undefined;
}

export interface FetcherSettings {
  /** replica.fetch.wait.max.ms */
  readonly maxWaitMs: number;
  /** replica.fetch.min.bytes */
  readonly minBytes: number;
  /** replica.fetch.response.max.bytes */
  readonly maxBytes: number;
  /** replica.fetch.max.bytes */
  readonly partitionMaxBytes: number;
  /** replica.fetch.backoff.ms */
  readonly backoffMs: number;
  /** replica.socket.timeout.ms */
  readonly timeoutMs: number;
}

export interface FetcherOptions {
  readonly nodeId: NodeId;
  readonly leader: NodeId;
  /** This broker's epoch; -1 if it is not registered. */
  brokerEpoch(): number;
  readonly clock: Clock;
  readonly logger: Logger;
  settings(): FetcherSettings;
  readonly connection: LeaderConnection;
  /** The node's quota for throttled partitions. */
  readonly quota: ReplicationQuota;
}

/**
 * An interruption forces a full fetch, so it is worthwhile only if at least one in this many partitions has changed.
 */
const partitionsPerInterruptingChange = 64;

/** The backoff of a rejected partition doubles from this up to `replica.fetch.backoff.ms`. */
const firstRejectionMs = 100;
/** Every change of leader causes these errors, so they are logged only if they persist. */
const leaderChangeErrors: readonly number[] = [
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
];
const quietRejections = 4;

/** A replica counts as stalled when its fetches have failed for this long, which a change of leader does not cause. */
export const stalledAfterMs = 10_000;

class LeaderResponse extends FetchResponseView {
  mayBeOverwritten = false;
}

/** The response that is being handled. */
const view = new LeaderResponse();

/** A failed connection is tried again sooner than a partition: usually the broker is just starting. */
export function failureDelayMs(earlierFailures: number, backoffMs: number): number {
  return backoffDelayMs(20, backoffMs, Math.min(earlierFailures, 10));
}

/**
 * Replicates partitions from one leader broker (Kafka's ReplicaFetcherThread), one request at a time over one
 * connection (KIP-227, KIP-595). Records are in the logs before the next request reports them to the leader.
 */
export class Fetcher {
  readonly responses: RecentRate;
  private readonly options: FetcherOptions;
  private readonly partitions = new FetcherPartitions();
  private readonly session: FetcherSession;
  /** Incremented for each request, so that stale responses can be ignored. */
  private requestNumber = 0;
  private inFlight: 'nothing' | 'fetch' | 'offsets' | 'copying' = 'nothing';
  private readonly writes: FetcherWrites;
  private failures = 0;
  /** When the first of `failures` happened, and since when each rejected partition has made no progress. */
  private failingSinceMs = 0;
  private readonly delayedSinceMs = new Map<FollowedEntry, number>();
  private nextKeepAliveMs = Number.NEGATIVE_INFINITY;
  private timer: Timer | undefined;
  /** A request has completed or failed since the last interruption. */
  private mayInterrupt = true;
  /** How many of the changed entries `changed` has looked at since the last request. */
  private checkedCount = 0;
  private isClosed = false;
  private readonly lines: PartitionLogBatcher;

  constructor(options: FetcherOptions) {
    this.options = options;
    this.responses = new RecentRate(options.clock.monotonicMs());
    this.session = new FetcherSession(options.nodeId, this.partitions);
    this.lines = new PartitionLogBatcher(options.logger, options.clock);
    this.writes = new FetcherWrites(options.clock, this.partitions, {
      keepResponse: () => options.connection.keepResponse?.(),
      takeResponse: () => options.connection.takeResponse?.(),
      ended: () => {
        this.inFlight = 'nothing';
        this.pump();
      },
      resumed: () => {
        if (this.inFlight === 'fetch' && !this.isClosed) options.connection.completeEarly?.();
        this.pump();
      },
    });
  }

  get size(): number {
    return this.partitions.size;
  }

  /** How many partitions have not been replicated for a while, because their fetches fail. */
  stalledCount(): number {
    const beforeMs = this.options.clock.monotonicMs() - stalledAfterMs;
    let count = 0;
    for (const [entry, sinceMs] of this.delayedSinceMs) {
      if (entry.isRemoved) this.delayedSinceMs.delete(entry);
      else if (sinceMs <= beforeMs) count++;
    }
    return this.failures > 0 && this.failingSinceMs <= beforeMs ? this.size : count;
  }

  add(followed: FollowedReplica): void {
    this.partitions.add(followed);
  }

  remove(row: PartitionRow): void {
    this.partitions.remove(row);
  }

  /**
   * Partitions were added or removed, so a fetch that is waiting for the earlier partitions is made to return early. If
   * the leader does not support that, the fetch is interrupted, but only if one has completed since the last
   * interruption: otherwise no response would arrive while very many partitions are being added. The next fetch
   * includes the new partitions in any case.
   */
  changed(): void {
    if (this.inFlight === 'fetch') {
      const changed = this.partitions.changed(this.options.clock.monotonicMs());
      const mustInterrupt = this.hasUnrequestedChanges(changed) && this.options.connection.completeEarly?.() !== true;
      const isWorthIt = changed.length * partitionsPerInterruptingChange >= this.session.size;
      if (mustInterrupt && isWorthIt && this.mayInterrupt) this.interrupt();
    }
    this.pump();
  }

  /** Keeps a fetcher connected while it has no partitions, so that the leader does not close the connection as idle. */
  keepAlive(): void {
    const nowMs = this.options.clock.monotonicMs();
    if (this.partitions.size > 0 || this.inFlight !== 'nothing' || nowMs < this.nextKeepAliveMs) return;
    this.nextKeepAliveMs = nowMs + sleepLimits.keepAliveMs;
    this.send('offsets', apiKey.ApiVersions, 0, emptyBytes, this.options.settings().timeoutMs, () => this.pump());
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.requestNumber += 1;
    this.partitions.clear();
    this.options.connection.interrupt();
  }

  private hasUnrequestedChanges(changed: readonly FollowedEntry[]): boolean {
    for (; this.checkedCount < changed.length; this.checkedCount++) {
      const entry = changed[this.checkedCount];
      if (!entry.isInSession && this.isWanted(entry)) return true;
    }
    return false;
  }

  private isWanted(entry: FollowedEntry): boolean {
    if (entry.isRemoved || entry.backoff !== undefined) return false;
    return !this.isSubjectToQuota(entry) || !this.options.quota.isExceeded();
  }

  /**
   * Replication throttling, as during a reassignment: out-of-sync replicas are left out of the fetch while the quota is
   * exceeded.
   */
  private isSubjectToQuota({ isInSync, state, followed }: FollowedEntry): boolean {
    return followed.isInIsr !== true && !isInSync && state === 'fetching' && followed.log.isThrottled;
  }

  private interrupt(): void {
    this.mayInterrupt = false;
    this.requestNumber += 1;
    this.inFlight = 'nothing';
    this.session.restart();
    this.options.connection.interrupt();
  }

  /** Sends the next request if nothing is in flight and there is something to send; otherwise sleeps until there is. */
  pump(): void {
    if (this.isClosed || this.inFlight !== 'nothing') return;
    this.timer?.cancel();
    this.timer = undefined;
    const nowMs = this.options.clock.monotonicMs();
    const { partitions } = this;
    const changed = partitions.changed(nowMs);
    for (const entry of changed) if (!entry.followed.log.isOnline) partitions.drop(entry);
    for (const entry of changed) {
      if (entry.state === 'fetching' || !this.isWanted(entry)) continue;
      this.sendOffsets(changed, entry.state);
      return;
    }
    const settings = this.options.settings();
    const taken = partitions.takeChanged(nowMs);
    let wakeMs = partitions.nextResumeMs;
    // Not every leader can be made to respond when a stalled partition resumes.
    if (this.writes.hasStalled) wakeMs = Math.min(wakeMs, nowMs + fetcherWriteLimits.waitMs);
    this.checkedCount = 0;
    const wanted: FollowedEntry[] = [];
    const leaving: FollowedEntry[] = [];
    for (const entry of taken) {
      if (this.isWanted(entry)) wanted.push(entry);
      else if (entry.isInSession) leaving.push(entry);
      if (entry.backoff !== undefined || !this.isSubjectToQuota(entry)) continue;
      // Quota changes trigger no event, so the next request checks again.
      partitions.markChanged(entry);
      wakeMs = Math.min(wakeMs, nowMs + settings.backoffMs);
    }
    const waitMs = Math.max(1, Math.ceil(wakeMs - nowMs));
    const body = this.session.request(wanted, leaving, settings, waitMs, this.options.brokerEpoch());
    if (body !== null) {
      const timeoutMs = Math.max(settings.timeoutMs, settings.maxWaitMs + 1000);
      this.send('fetch', apiKey.Fetch, fetchVersion, body, timeoutMs, this.onFetchResponse);
    } else if (wakeMs !== Number.POSITIVE_INFINITY) this.timer = this.options.clock.schedule(waitMs, () => this.pump());
  }

  private readonly onFetchResponse = (response: Uint8Array | null): void => {
    try {
      if (response !== null) view.open(response, fetchVersion);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.failed(`the response is malformed: ${error.message}`);
      return;
    }
    if (response === null) this.failed('there was no response');
    else this.fetched();
  };

  private send(
    what: 'fetch' | 'offsets',
    key: number,
    version: number,
    body: Uint8Array,
    timeoutMs: number,
    onResponse: (response: Uint8Array | null) => void,
  ): void {
    this.inFlight = what;
    this.requestNumber += 1;
    const number = this.requestNumber;
    this.options.connection.send(key, version, body, timeoutMs, (response) => {
      if (this.isClosed || number !== this.requestNumber) return;
      this.inFlight = 'nothing';
      this.mayInterrupt = true;
      onResponse(response);
    });
  }

  /** There was no response, or a malformed one: the session's state at the leader is unknown. */
  private failed(reason: string): void {
    this.session.restart();
    const { clock, logger, leader } = this.options;
    const { backoffMs } = this.options.settings();
    if (this.failures === 0) {
      this.failingSinceMs = clock.monotonicMs();
      logger.info({ leader, reason }, 'a replica fetch from a leader failed');
    }
    const delayMs = failureDelayMs(this.failures, backoffMs);
    this.failures += 1;
    const nowMs = clock.monotonicMs();
    for (const entry of this.partitions.changed(nowMs)) {
      if (entry.backoff === undefined) this.partitions.backOff(entry, nowMs + delayMs);
    }
    this.pump();
  }

  private fetched(): void {
    this.responses.add(this.options.clock.monotonicMs(), 1);
    const { errorCode: code, sessionId } = view;
    if (code !== 0) {
      const isOfSession = this.session.refused(code);
      if (!isOfSession) this.failed(`the response has the error code ${code}`);
      else this.pump();
      return;
    }
    this.failures = 0;
    this.inFlight = 'copying';
    this.writes.begin(view.bytes.length, () => {
      this.processPartitions();
      this.session.onResponse(sessionId);
    });
  }

  private processPartitions(): void {
    view.mayBeOverwritten = this.session.hasAllowedSendfile;
    while (view.nextTopic()) {
      const topicId = uuidFromBytes(view.bytes, view.topicIdStart);
      while (view.nextPartition()) {
        const entry = this.session.entryOf(topicId, view.partition);
        if (entry === undefined || entry.isRemoved) continue;
        this.partitions.markChanged(entry);
        // The response belongs to the requested offset, but an earlier response may have truncated the log since then.
        if (this.session.isAtRequestedOffset(entry)) this.processPartition(entry);
      }
    }
  }

  private processPartition(entry: FollowedEntry): void {
    const { log } = entry.followed;
    const code = view.partitionErrorCode;
    if (code === errorCode.OFFSET_MOVED_TO_TIERED_STORAGE) requestTierStart(entry, view.logStartOffset);
    else if (code !== 0) this.partitionFailed(entry, code);
    else if (view.divergingEpoch >= 0) this.truncate(entry, view.divergingEpoch, view.divergingEndOffset);
    else {
      const bytes = view.recordsEnd - view.recordsStart;
      // The bytes count whether the replica is in sync or not.
      if (bytes > 0 && log.isThrottled) this.options.quota.record(bytes);
      const { highWatermark } = view;
      // A response without the records settles no doubt. A corrupt batch would otherwise never be reported.
      const isCopy = bytes > 0 && !view.mayBeOverwritten;
      log.append(
        view,
        this.writes.track(entry, (outcome) => {
          if (isCopy && outcome === 'ok') this.session.doubtful.delete(entry);
          this.onAppended(entry, outcome, highWatermark);
        }),
      );
    }
  }

  private onAppended(entry: FollowedEntry, outcome: ReplicationOutcome, highWatermark: number): void {
    if (outcome === 'ok' && this.delayedSinceMs.size > 0) this.delayedSinceMs.delete(entry);
    if (outcome === 'ok') entry.isInSync = entry.followed.log.endOffset >= highWatermark;
    this.replicated(entry, outcome);
  }

  private truncate(entry: FollowedEntry, epoch: number, endOffset: number): void {
    const { topic, partition, leaderEpoch, log } = entry.followed;
    const fields = { topic, partition, leaderEpoch, epoch, endOffset };
    this.options.logger.info(fields, 'truncating a log that has diverged from its leader');
    log.truncateTo(
      epoch,
      endOffset,
      this.writes.track(entry, (outcome) => this.replicated(entry, outcome)),
    );
  }

  private replicated(entry: FollowedEntry, outcome: ReplicationOutcome): void {
    if (outcome === 'ok') return;
    if (outcome === 'doubtful') this.fetchAgain(entry);
    else if (outcome === 'corrupt' || outcome === 'later') this.delay(entry);
    else this.partitions.drop(entry);
  }

  private fetchAgain(entry: FollowedEntry): void {
    const { topic, partition } = entry.followed;
    const message = 'records are fetched again, because their leader may have truncated them while it sent them';
    // The copy shows whether a batch is corrupt, and that is then logged once, however often it is retried.
    if (!this.delayedSinceMs.has(entry))
      this.lines.info(`${topic}-${partition}`, { leader: this.options.leader }, message);
    this.session.doubtful.add(entry);
  }

  private partitionFailed(entry: FollowedEntry, code: number): void {
    if (code === errorCode.OFFSET_OUT_OF_RANGE) {
      entry.state = 'needsEnd';
      return;
    }
    // A new leader whose metadata lags may reject thousands of partitions at once, but usually not for long.
    this.delay(entry, backoffDelayMs(firstRejectionMs, this.options.settings().backoffMs, entry.rejectionCount++));
    if (entry.rejectionCount > quietRejections || !leaderChangeErrors.includes(code)) this.logRejection(entry, code);
  }

  private logRejection(entry: FollowedEntry, code: number): void {
    const { topic, partition } = entry.followed;
    const { leader } = this.options;
    this.lines.info(
      `${topic}-${partition}`,
      { leader, errorCode: code },
      'a leader is rejecting fetches for some partitions',
    );
  }

  private delay(entry: FollowedEntry, maxMs = Number.POSITIVE_INFINITY): void {
    if (!this.delayedSinceMs.has(entry)) this.delayedSinceMs.set(entry, this.options.clock.monotonicMs());
    this.partitions.backOff(
      entry,
      this.options.clock.monotonicMs() + Math.min(this.options.settings().backoffMs, maxMs),
    );
  }

  private sendOffsets(changed: Iterable<FollowedEntry>, state: Exclude<FollowedState, 'fetching'>): void {
    const entries = [...changed].filter((entry) => entry.state === state && this.isWanted(entry));
    const asked = leaderOffsetsRequest(this.options.nodeId, entries, state);
    const { timeoutMs } = this.options.settings();
    this.send('offsets', asked.key, asked.version, asked.body, timeoutMs, (response) => {
      const offsets = response === null ? null : asked.read(response);
      if (offsets === null) {
        // A leader before Apache Kafka 4.2 closes the connection on this request.
        if (state === 'needsTierEnd') for (const entry of entries) entry.state = 'needsLocalStart';
        this.failed('there was no usable response to a request for offsets');
        return;
      }
      this.inFlight = 'copying';
      this.writes.begin(0, () => {
        for (const entry of entries) if (!entry.isRemoved) this.onOffset(entry, state, offsets.get(entry));
      });
    });
  }

  private onOffset(entry: FollowedEntry, state: FollowedState, told: LeaderOffset | undefined): void {
    if (told === undefined || told.errorCode !== 0) {
      this.delay(entry);
      this.logRejection(entry, told?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR);
    } else if (state === 'needsEnd') this.onLeaderEndOffset(entry, told.offset);
    else if (state === 'needsStart') this.onLeaderStartOffset(entry, told.offset);
    else this.onTierOffset(entry, told);
  }

  private onLeaderEndOffset(entry: FollowedEntry, endOffset: number): void {
    if (endOffset >= entry.followed.log.endOffset) {
      entry.state = 'needsStart';
      return;
    }
    const truncated = this.writes.track(entry, (outcome) => {
      entry.state = 'fetching';
      this.replicated(entry, outcome);
    });
    entry.followed.log.truncateToOffset(endOffset, truncated);
  }

  private onLeaderStartOffset(entry: FollowedEntry, startOffset: number): void {
    entry.state = 'fetching';
    if (startOffset <= entry.followed.log.endOffset) return;
    const begun = this.writes.track(entry, (outcome) => {
      if (entry.followed.log.skipsTieredRecords) requestTierStart(entry, startOffset);
      this.replicated(entry, outcome);
    });
    entry.followed.log.beginAt(startOffset, begun);
  }

  /** Other partitions are fetched while the tier is read for this one. */
  private onTierOffset(entry: FollowedEntry, told: LeaderOffset): void {
    const epoch = onTierOffset(entry, told);
    if (epoch === null) return;
    const isWanted = (): boolean => !entry.isRemoved;
    entry.state = 'fetching';
    this.partitions.backOff(entry, Number.POSITIVE_INFINITY);
    entry.followed.log.beginAfterTier({ ...entry.tierStart!, epoch }, isWanted, (outcome) => {
      this.partitions.resume(entry);
      this.replicated(entry, outcome);
      this.changed();
    });
  }
}
