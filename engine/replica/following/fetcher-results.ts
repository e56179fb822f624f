import { backoffDelayMs } from '../../base/backoff.ts';
import { errorCode } from '../../protocol/errors.ts';
import { uuidFromBytes } from '../../protocol/uuid.ts';
import { FetchResponseView } from '../../protocol/views/fetch-response-view.ts';
import { PartitionLogBatcher } from '../common/partition-log-batcher.ts';
import type { FetcherOptions } from './fetcher-options.ts';
import type { FetcherPartitions, FollowedEntry, FollowedState } from './fetcher-partitions.ts';
import type { FetcherSession } from './fetcher-session.ts';
import type { FetcherWrites } from './fetcher-writes.ts';
import type { ReplicationOutcome } from './followed-log.ts';
import type { LeaderOffset } from './leader-offsets.ts';
import { onTierOffset, requestTierStart } from './tier-start.ts';

/** The backoff of a rejected partition doubles from this up to `replica.fetch.backoff.ms`. */
const firstRejectionMs = 100;
/** Every change of leader causes these errors, so they are logged only if they persist. */
const leaderChangeErrors: readonly number[] = [
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
];
const quietRejections = 4;

export class LeaderResponse extends FetchResponseView {
  mayBeOverwritten = false;
}

/** Applies each partition's part of a leader's responses to its log, and backs off the partitions that make no progress. */
export class FetcherResults {
  private readonly options: FetcherOptions;
  private readonly partitions: FetcherPartitions;
  private readonly session: FetcherSession;
  private readonly writes: FetcherWrites;
  /** A partition can be fetched again, although no response has arrived. */
  private readonly changed: () => void;
  /** Since when each rejected partition has made no progress. */
  private readonly delayedSinceMs = new Map<FollowedEntry, number>();
  private readonly lines: PartitionLogBatcher;

  constructor(
    options: FetcherOptions,
    partitions: FetcherPartitions,
    session: FetcherSession,
    writes: FetcherWrites,
    changed: () => void,
  ) {
    this.options = options;
    this.partitions = partitions;
    this.session = session;
    this.writes = writes;
    this.changed = changed;
    this.lines = new PartitionLogBatcher(options.logger, options.clock);
  }

  /** How many partitions have made no progress since `beforeMs`. */
  delayedCount(beforeMs: number): number {
    let count = 0;
    for (const [entry, sinceMs] of this.delayedSinceMs) {
      if (entry.isRemoved) this.delayedSinceMs.delete(entry);
      else if (sinceMs <= beforeMs) count++;
    }
    return count;
  }

  fetched(view: LeaderResponse): void {
    view.mayBeOverwritten = this.session.hasAllowedSendfile;
    while (view.nextTopic()) {
      const topicId = uuidFromBytes(view.bytes, view.topicIdStart);
      while (view.nextPartition()) {
        const entry = this.session.entryOf(topicId, view.partition);
        if (entry === undefined || entry.isRemoved) continue;
        this.partitions.markChanged(entry);
        // The response belongs to the requested offset, but an earlier response may have truncated the log since then.
        if (this.session.isAtRequestedOffset(entry)) this.processPartition(entry, view);
      }
    }
  }

  private processPartition(entry: FollowedEntry, view: LeaderResponse): void {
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

  onOffset(entry: FollowedEntry, state: FollowedState, told: LeaderOffset | undefined): void {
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
