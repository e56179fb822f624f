import { backoffDelayMs } from '../../base/backoff.ts';
import type { PartitionRow } from '../../base/brands.ts';
import type { Timer } from '../../base/clock.ts';
import { fetcherWriteLimits } from '../../base/io-limits.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import { RecentRate } from '../../base/recent-rate.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { FetcherFlushes } from './fetcher-flushes.ts';
import type { FetcherOptions } from './fetcher-options.ts';
import {
  FetcherPartitions,
  type FollowedEntry,
  type FollowedReplica,
  type FollowedState,
} from './fetcher-partitions.ts';
import { FetcherResults, LeaderResponse } from './fetcher-results.ts';
import { FetcherSession, fetchVersion } from './fetcher-session.ts';
import { FetcherWrites } from './fetcher-writes.ts';
import { leaderOffsetsRequest } from './leader-offsets.ts';

/**
 * An interruption forces a full fetch, so it is worthwhile only if at least one in this many partitions has changed.
 */
const partitionsPerInterruptingChange = 64;

/** A replica counts as stalled when its fetches have failed for this long, which a change of leader does not cause. */
export const stalledAfterMs = 10_000;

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
  private readonly flushes: FetcherFlushes;
  private readonly results: FetcherResults;
  private failures = 0;
  /** When the first of `failures` happened. */
  private failingSinceMs = 0;
  private nextKeepAliveMs = Number.NEGATIVE_INFINITY;
  private timer: Timer | undefined;
  /** A request has completed or failed since the last interruption. */
  private mayInterrupt = true;
  /** How many of the changed entries `changed` has looked at since the last request. */
  private checkedCount = 0;
  private isClosed = false;

  constructor(options: FetcherOptions) {
    this.options = options;
    this.responses = new RecentRate(options.clock.monotonicMs());
    this.session = new FetcherSession(options.nodeId, this.partitions);
    const report = (): void => {
      if (this.inFlight === 'fetch' && !this.isClosed) options.connection.completeEarly?.();
      this.pump();
    };
    this.flushes = new FetcherFlushes(options.clock, this.partitions, report);
    this.writes = new FetcherWrites(options.clock, this.partitions, {
      keepResponse: () => options.connection.keepResponse?.(),
      takeResponse: () => options.connection.takeResponse?.(),
      ended: () => {
        this.inFlight = 'nothing';
        this.pump();
      },
      applied: (entry) => this.flushes.track(entry),
      resumed: report,
    });
    this.results = new FetcherResults(options, this.partitions, this.session, this.writes, () => this.changed());
  }

  get size(): number {
    return this.partitions.size;
  }

  /** How many partitions have not been replicated for a while, because their fetches fail. */
  stalledCount(): number {
    const beforeMs = this.options.clock.monotonicMs() - stalledAfterMs;
    const count = this.results.delayedCount(beforeMs);
    return this.failures > 0 && this.failingSinceMs <= beforeMs ? this.size : count;
  }

  add(followed: FollowedReplica): void {
    this.flushes.track(this.partitions.add(followed));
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
    if (this.isClosed || this.inFlight !== 'nothing' || this.flushes.holdsRequest()) return;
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
      this.results.fetched(view);
      this.session.onResponse(sessionId);
    });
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
        for (const entry of entries) if (!entry.isRemoved) this.results.onOffset(entry, state, offsets.get(entry));
      });
    });
  }
}
