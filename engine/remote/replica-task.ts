import { assert } from '../base/assert.ts';
import type { BoundedLog } from '../base/bounded-log.ts';
import type { Uuid } from '../base/brands.ts';
import type { Semaphore } from '../base/semaphore.ts';
import type { Backlog } from '../log/retention/sealed-segments.ts';
import type { Gauges } from './counts.ts';
import { firstReadableOffset, retainedFrom, tieredThrough, unneededSegments } from './expiry.ts';
import { lostEpochs } from './lost-epochs.ts';
import { type InclusiveRange, missingRanges, overlap, UnlistedSegments } from './missing-offsets.ts';
import type { OwnerLink } from './owner-link.ts';
import type { ListedSegment } from './partition-catalog.ts';
import type { Remover } from './remover.ts';
import { segmentState, type TieredPartition } from './segment-metadata.ts';
import type { Attempt, SegmentUploader } from './segment-uploader.ts';
import * as services from './shard-services.ts';
import { graceMs, nameOf, type TierParts } from './tier-parts.ts';
import type { Trimmer } from './trimmer.ts';

export interface Workers {
  readonly uploader: SegmentUploader;
  readonly remover: Remover;
  readonly trimmer: Trimmer;
  /** Limits how many logs are opened and inspected concurrently. */
  readonly looks: Semaphore;
  readonly retentionLog: BoundedLog;
}

/**
 * The work for one tiered replica, in rounds. Every replica learns how much of its log is in tiered storage; a leader
 * also expires segments and uploads new ones. A round starts from the log and the catalog alone, so it continues
 * whatever a crash or an earlier leader left undone. Invariants:
 * - One round runs at a time.
 * - The log start offset is durably raised before the segments below it are deleted.
 * - The upload that this task has in progress is never deleted as abandoned.
 */
export class ReplicaTask {
  readonly partition: TieredPartition;
  /** Null unless the replica leads. */
  gauges: Gauges | null = null;
  /** Whether the replica was the leader when it was last seen. */
  hasLed = false;
  private readonly link: OwnerLink;
  private readonly parts: TierParts;
  private readonly workers: Workers;
  private readonly attempt: Attempt = { current: null };
  /** When each unfinished upload that is not this task's was first seen. */
  private danglingSinceMs = new Map<Uuid, number>();
  private caughtUpEpoch = -1;
  private isInRound = false;

  constructor(partition: TieredPartition, link: OwnerLink, parts: TierParts, workers: Workers) {
    this.partition = partition;
    this.link = link;
    this.parts = parts;
    this.workers = workers;
  }

  /** Returns true if another round should follow immediately. */
  async round(): Promise<boolean> {
    assert(!this.isInRound, 'tiered storage: the rounds of a replica must not overlap');
    this.isInRound = true;
    try {
      return await this.runRound();
    } finally {
      this.isInRound = false;
    }
  }

  private async runRound(): Promise<boolean> {
    const { metadata, health } = this.parts;
    const { uploader, remover, trimmer, looks } = this.workers;
    const view = await looks.run(() => this.link.call(services.look, this.partition));
    this.hasLed = view?.isLeader ?? this.hasLed;
    if (view?.isLeader !== true) {
      this.gauges = null;
      this.attempt.current = null;
      health.forget(nameOf(this.partition));
      if (view !== null) await this.reportTieredOffset(view);
      return false;
    }
    // A segment counts as missing or deleted only when the topic was read to its end.
    const hasGap = missingRanges(metadata.partition(view.term), view, view.logStartOffset).length > 0;
    if (hasGap || view.term.leaderEpoch !== this.caughtUpEpoch) await metadata.catchUp(this.partition);
    this.caughtUpEpoch = view.term.leaderEpoch;
    const epochs = lostEpochs(metadata.partition(view.term), view);
    if (epochs.length > 0) return this.link.call(services.recoverEpochs, { ...view.term, epochs });
    const backlog = await this.reportTieredOffset(view);
    if (backlog === null) return false;
    const logStartOffset = this.logStartFor(view, backlog);
    // No segment is deleted before the log start has durably passed it.
    if (logStartOffset > view.logStartOffset) {
      return this.link.call(services.raiseLogStart, { ...view.term, offset: logStartOffset });
    }
    const missing = this.reportMissing(view);
    const isCopying = backlog.segmentCount > 0 && !view.rules.isCopyDisabled;
    if (!isCopying) {
      this.attempt.current = null;
      health.succeeded('copy', nameOf(this.partition));
    }
    let deletable = this.deletable(view, missing);
    // A broker whose catalog lags may not have read the `copyFinished` event yet.
    if (deletable.some(({ state }) => state === segmentState.copyStarted)) {
      await metadata.catchUp(this.partition);
      deletable = this.deletable(view, missing);
    }
    this.measure(view, backlog, deletable, missing);
    const hasMoreToDelete = await remover.remove(this.partition, deletable);
    if (deletable.length > 0) this.measure(view, backlog, this.deletable(view, missing), missing);
    else await trimmer.republishOldRecords(view);
    return (isCopying && (await uploader.uploadNext(this.link, view, this.attempt))) || hasMoreToDelete;
  }

  private reportTieredOffset(view: services.LogView): Promise<Backlog | null> {
    const offset = tieredThrough(this.parts.metadata.partition(this.partition), view);
    const epoch = view.epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? -1;
    return this.link.call(services.reportTiered, { ...view.term, offset, epoch });
  }

  private logStartFor(view: services.LogView, { localOnlyBytes }: Backlog): number {
    const catalog = this.parts.metadata.partition(this.partition);
    // An earlier leader may have deleted segments. The mere absence of a segment never moves the log start.
    const proven = this.parts.metadata.provenLogStart(this.partition, view.logStartOffset);
    const start = Math.min(proven, firstReadableOffset(catalog, view));
    if (catalog === undefined || start > view.logStartOffset) return start;
    const throughOffset = tieredThrough(catalog, view);
    const offset = retainedFrom(catalog, view, { localOnlyBytes, throughOffset, nowMs: this.parts.clock.wallMs() });
    const { retentionLog } = this.workers;
    const message = 'tiered segments have exceeded their retention';
    if (offset > view.logStartOffset && retentionLog.admits(message, this.partition.topic)) {
      const { retentionMs, retentionBytes } = view.rules;
      const fields = { partition: nameOf(this.partition), logStartOffset: offset, retentionMs, retentionBytes };
      retentionLog.write(fields, message);
    }
    return offset;
  }

  private reportMissing(view: services.LogView): InclusiveRange[] {
    const { metadata, health } = this.parts;
    const name = nameOf(this.partition);
    const missing = missingRanges(metadata.partition(this.partition), view, view.logStartOffset);
    if (missing.length > 0) health.failed('read', new UnlistedSegments(name, missing[0]), name);
    else health.succeeded('read', name);
    return missing;
  }

  private deletable(view: services.LogView, missing: readonly InclusiveRange[]): ListedSegment[] {
    const catalog = this.parts.metadata.partition(this.partition);
    const nowMs = this.parts.clock.monotonicMs();
    const dangling = (catalog?.segments ?? []).filter(
      ({ state, segmentId }) => state === segmentState.copyStarted && segmentId !== this.attempt.current?.segmentId,
    );
    const sinceMs = new Map(dangling.map(({ segmentId }) => [segmentId, this.danglingSinceMs.get(segmentId) ?? nowMs]));
    this.danglingSinceMs = sinceMs;
    // An unfinished segment that overlaps missing offsets may only have lost its `copyFinished` event.
    const mayBeNeeded = (segment: ListedSegment): boolean => missing.some((range) => overlap(range, segment));
    const abandoned = dangling.filter(
      (segment) => nowMs - sinceMs.get(segment.segmentId)! >= graceMs(this.parts) && !mayBeNeeded(segment),
    );
    return catalog === undefined ? [] : [...unneededSegments(catalog, view), ...abandoned];
  }

  private measure(
    view: services.LogView,
    backlog: Backlog,
    deletable: readonly ListedSegment[],
    missing: readonly InclusiveRange[],
  ): void {
    const catalog = this.parts.metadata.partition(this.partition);
    const { isCopyDisabled } = view.rules;
    this.gauges = {
      copyLagBytes: isCopyDisabled ? 0 : backlog.sealedBytes,
      copyLagSegments: isCopyDisabled ? 0 : backlog.segmentCount,
      deleteLagBytes: deletable.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      deleteLagSegments: deletable.length,
      sizeBytes: catalog?.sizeBytes ?? 0,
      unlistedOffsets: missing.reduce((sum, { startOffset, endOffset }) => sum + endOffset + 1 - startOffset, 0),
      segmentCount: catalog?.segments.length ?? 0,
    };
  }
}
