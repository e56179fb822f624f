import { backoffDelayMs } from '../base/backoff.ts';
import type { NodeId, PartitionRow } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { sleepLimits } from '../base/partition-limits.ts';
import { PartitionLogBatcher } from '../base/partition-log-batcher.ts';
import type { RequestSender } from '../base/request-sender.ts';
import { errorCode } from '../protocol/errors.ts';
import { apiKey } from '../protocol/generated/api-rows.js';
import { decodeFetchResponse, type FetchResponse, type PartitionData } from '../protocol/generated/fetch-response.js';
import { nullIfMalformed } from '../protocol/null-if-malformed.ts';
import { Reader } from '../protocol/reader.ts';
import { emptyBytes } from '../protocol/types.ts';
import {
  FetcherPartitions,
  type FollowedEntry,
  type FollowedReplica,
  type FollowedState,
} from './fetcher-partitions.ts';
import { FetcherSession, fetchVersion } from './fetcher-session.ts';
import type { ReplicationOutcome } from './follower.ts';
import type { ReplicationQuota } from './host.ts';
import { type LeaderOffset, leaderOffsetsRequest } from './leader-offsets.ts';
import { onTierOffset, requestTierStart } from './tier-start.ts';

/** The connection to the leader's broker. */
export interface LeaderConnection extends RequestSender {
  /** Aborts the requests in flight without waiting for their responses. */
  interrupt(): void;
  /** Makes the leader respond to a waiting request at once. Returns false if this leader does not support that. */
  completeEarly?(): boolean;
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

/** A failed connection is tried again sooner than a partition: usually the broker is just starting. */
export function failureDelayMs(earlierFailures: number, backoffMs: number): number {
  return backoffDelayMs(20, backoffMs, Math.min(earlierFailures, 10));
}

/**
 * Replicates partitions from one leader broker (Kafka's ReplicaFetcherThread), one request at a time over one
 * connection (KIP-227, KIP-595). Records are in the logs before the next request reports them to the leader.
 */
export class Fetcher {
  private readonly options: FetcherOptions;
  private readonly partitions = new FetcherPartitions();
  private readonly session: FetcherSession;
  /** Incremented for each request, so that stale responses can be ignored. */
  private requestNumber = 0;
  private inFlight: 'nothing' | 'fetch' | 'offsets' | 'copying' = 'nothing';
  private failures = 0;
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
    this.session = new FetcherSession(options.nodeId, this.partitions);
    this.lines = new PartitionLogBatcher(options.logger, options.clock);
  }

  get size(): number {
    return this.partitions.size;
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
      if (entry.sent === undefined && this.isWanted(entry)) return true;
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
    return !isInSync && state === 'fetching' && followed.log.isThrottled;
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
      const { state } = entry;
      if (state === 'fetching' || !this.isWanted(entry)) continue;
      this.sendOffsets(
        changed.filter((each) => each.state === state && this.isWanted(each)),
        state,
      );
      return;
    }
    const settings = this.options.settings();
    const wanted: FollowedEntry[] = [];
    const leaving: FollowedEntry[] = [];
    let wakeMs = partitions.nextResumeMs;
    this.checkedCount = 0;
    for (const entry of partitions.takeChanged(nowMs)) {
      if (this.isWanted(entry)) wanted.push(entry);
      else if (entry.sent !== undefined) leaving.push(entry);
      if (entry.backoff !== undefined || !this.isSubjectToQuota(entry)) continue;
      // Quota changes trigger no event, so the next request checks again.
      partitions.markChanged(entry);
      wakeMs = Math.min(wakeMs, nowMs + settings.backoffMs);
    }
    const waitMs = Math.max(1, Math.ceil(wakeMs - nowMs));
    const body = this.session.request(wanted, leaving, settings, waitMs, this.options.brokerEpoch());
    if (body !== null) this.sendFetch(body, settings);
    else if (wakeMs !== Number.POSITIVE_INFINITY) {
      this.timer = this.options.clock.schedule(waitMs, () => this.pump());
    }
  }

  private sendFetch(body: Uint8Array, settings: FetcherSettings): void {
    const { maxWaitMs, timeoutMs } = settings;
    this.send('fetch', apiKey.Fetch, fetchVersion, body, Math.max(timeoutMs, maxWaitMs + 1000), (result) => {
      const response =
        result === null ? null : nullIfMalformed(() => decodeFetchResponse(new Reader(result), fetchVersion));
      if (response === null) this.failed();
      else this.fetched(response);
    });
  }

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
  private failed(): void {
    this.session.restart();
    const { clock, logger, leader } = this.options;
    const { backoffMs } = this.options.settings();
    if (this.failures === 0) logger.info({ leader }, 'a replica fetch from a leader failed');
    const delayMs = failureDelayMs(this.failures, backoffMs);
    this.failures += 1;
    const nowMs = clock.monotonicMs();
    for (const entry of this.partitions.changed(nowMs)) {
      if (entry.backoff === undefined) this.partitions.backOff(entry, nowMs + delayMs);
    }
    this.pump();
  }

  private fetched(response: FetchResponse): void {
    this.failures = 0;
    if (response.errorCode !== 0) {
      const isOfSession = this.session.refused(response.errorCode);
      if (!isOfSession) this.failed();
      else this.pump();
      return;
    }
    const appends = this.beginAppends();
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const entry = this.session.entryOf(topicId, data.partitionIndex);
        if (entry === undefined || entry.isRemoved) continue;
        appends.left += 1;
        this.partitions.markChanged(entry);
        this.processPartitionData(entry, data, appends.ended);
      }
    }
    this.session.onResponse(response.sessionId);
    appends.ended();
  }

  /** The partitions of a response are appended concurrently. The next request is sent when all have `ended`. */
  private beginAppends(): { left: number; readonly ended: () => void } {
    this.inFlight = 'copying';
    const appends = {
      // The caller holds one count.
      left: 1,
      ended: (): void => {
        appends.left -= 1;
        if (appends.left > 0) return;
        this.inFlight = 'nothing';
        this.pump();
      },
    };
    return appends;
  }

  private processPartitionData(entry: FollowedEntry, data: PartitionData, done: () => void): void {
    const { log, leaderEpoch } = entry.followed;
    const replicated = (outcome: ReplicationOutcome): void => {
      this.replicated(entry, outcome);
      done();
    };
    // The response belongs to the requested offset, but an earlier response may have truncated the log since then.
    if (!this.session.isAtRequestedOffset(entry)) {
      done();
    } else if (data.errorCode === errorCode.OFFSET_MOVED_TO_TIERED_STORAGE) {
      requestTierStart(entry, Number(data.logStartOffset));
      done();
    } else if (data.errorCode !== 0) {
      this.partitionFailed(entry, data.errorCode);
      done();
    } else if (data.divergingEpoch.epoch >= 0) {
      const { epoch, endOffset } = data.divergingEpoch;
      this.options.logger.info(
        {
          topic: entry.followed.topic,
          partition: entry.followed.partition,
          leaderEpoch,
          epoch,
          endOffset: Number(endOffset),
        },
        'truncating a log that has diverged from its leader',
      );
      log.truncateTo(epoch, Number(endOffset), replicated);
    } else {
      const records = data.records === null || data.records.length === 0 ? null : data.records;
      const highWatermark = Number(data.highWatermark);
      // The bytes count whether the replica is in sync or not.
      if (records !== null && log.isThrottled) this.options.quota.record(records.length);
      log.append(records, highWatermark, Number(data.logStartOffset), (outcome) => {
        if (outcome === 'ok') entry.isInSync = log.position().endOffset >= highWatermark;
        replicated(outcome);
      });
    }
  }

  private replicated(entry: FollowedEntry, outcome: ReplicationOutcome): void {
    if (outcome === 'ok') return;
    if (outcome === 'corrupt' || outcome === 'later') this.delay(entry);
    else this.partitions.drop(entry);
  }

  private partitionFailed(entry: FollowedEntry, code: number): void {
    if (code === errorCode.OFFSET_OUT_OF_RANGE) {
      entry.state = 'needsEnd';
      return;
    }
    // A new leader whose metadata lags may reject thousands of partitions at once, but usually not for long.
    this.delay(entry, backoffDelayMs(firstRejectionMs, this.options.settings().backoffMs, entry.rejectionCount++));
    const { topic, partition } = entry.followed;
    const { leader } = this.options;
    this.lines.info(
      `${topic}-${partition}`,
      { leader, errorCode: code },
      'a leader is rejecting fetches for some partitions',
    );
  }

  private delay(entry: FollowedEntry, maxMs = Number.POSITIVE_INFINITY): void {
    this.partitions.backOff(
      entry,
      this.options.clock.monotonicMs() + Math.min(this.options.settings().backoffMs, maxMs),
    );
  }

  private sendOffsets(entries: readonly FollowedEntry[], state: Exclude<FollowedState, 'fetching'>): void {
    const asked = leaderOffsetsRequest(this.options.nodeId, entries, state);
    const { timeoutMs } = this.options.settings();
    this.send('offsets', asked.key, asked.version, asked.body, timeoutMs, (response) => {
      const offsets = response === null ? null : asked.read(response);
      if (offsets === null) {
        // A leader before Apache Kafka 4.2 closes the connection on this request.
        if (state === 'needsTierEnd') for (const entry of entries) entry.state = 'needsLocalStart';
        this.failed();
        return;
      }
      const appends = this.beginAppends();
      for (const entry of entries) {
        const told = offsets.get(entry);
        if (entry.isRemoved) continue;
        if (told === undefined || told.errorCode !== 0) {
          this.delay(entry);
          continue;
        }
        if (state !== 'needsEnd' && state !== 'needsStart') {
          this.onTierOffset(entry, told);
          continue;
        }
        appends.left += 1;
        if (state === 'needsEnd') this.onLeaderEndOffset(entry, told.offset, appends.ended);
        else this.onLeaderStartOffset(entry, told.offset, appends.ended);
      }
      appends.ended();
    });
  }

  private onLeaderEndOffset(entry: FollowedEntry, endOffset: number, done: () => void): void {
    if (endOffset >= entry.followed.log.position().endOffset) {
      entry.state = 'needsStart';
      done();
      return;
    }
    entry.followed.log.truncateToOffset(endOffset, (outcome) => {
      entry.state = 'fetching';
      this.replicated(entry, outcome);
      done();
    });
  }

  private onLeaderStartOffset(entry: FollowedEntry, startOffset: number, done: () => void): void {
    entry.state = 'fetching';
    if (startOffset <= entry.followed.log.position().endOffset) {
      done();
      return;
    }
    entry.followed.log.beginAt(startOffset, (outcome) => {
      if (entry.followed.log.skipsTieredRecords) requestTierStart(entry, startOffset);
      this.replicated(entry, outcome);
      done();
    });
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
