/** Repairs the corruption that one verification of a segment has found (docs/decisions/0056). */

import { joinedBytes } from '../../base/joined-bytes.ts';
import { minIsr } from '../../base/min-isr.ts';
import { LogError } from '../../log/common/log-error.ts';
import { fileSuffix } from '../../log/files/file-names.ts';
import type { LogRepair } from '../../log/scrub/log-repair.ts';
import type { DisputedHeader, ScrubbedSegment, SegmentFindings } from '../../log/scrub/verification.ts';
import type { CorruptRange, OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import type { Segment } from '../../log/segments/segment.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { writeInt32, writeInt64 } from '../../protocol/records/big-endian.ts';
import { type Corruption, lostMarkerDetail } from '../../protocol/scrub-report.ts';
import { CopyReservation } from '../../replica/copying/copy-space.ts';
import { correctedRange, maxCorrectedBytes } from './corrected-range.ts';
import { emptyBatchFor, withRestoredHeader } from './made-batches.ts';
import {
  collectCopy,
  isConsistent,
  maxOverwriteBytes,
  mayExposeAborted,
  originalOf,
  type RangeCopy,
} from './range-copy.ts';
import { type CopySources, ReplicaCopies } from './replica-copies.ts';
import { resign } from './resign.ts';
import { keepsOutcomes } from './transaction-outcomes.ts';

export const rebuildingText = 'the replica is replicated again from a verified one';
const mayBeTieredText = 'the records may be in tiered storage; if they are not, accept their loss';
const overlapText =
  'two segments overlap, as after a copy without --delete; stop the broker and remove the file that the original lacks, or let `millrace scrub accept-loss` discard the end of the earlier segment';
/** A position in an index is an int32. */
const maxSegmentBytes = 0x7fff_ffff;
/** The size of a batch with a transaction marker. */
const markerBytes = 78;

export interface RepairContext extends CopySources {
  readonly log: LogRepair;
  /** The offsets whose loss an operator has accepted. */
  readonly acceptedLoss: OffsetSpan | null;
  readonly isInternal: boolean;
  /** The limit for verifications; 0 means none. */
  readonly bytesPerSecond: number;
}

export interface RepairOutcome extends OffsetSpan, Pick<Corruption, 'state' | 'detail'> {}

/** Performs one repair step. If `hasChanged` is set, the segment must be verified again. */
export class SegmentRepair {
  readonly outcomes: RepairOutcome[] = [];
  hasChanged = false;
  /** Transactions were inserted, and the transaction index may lack them. */
  hasNewTransactions = false;
  private readonly context: RepairContext;
  private readonly segment: Segment;
  private readonly described: ScrubbedSegment;
  private readonly found: SegmentFindings;
  private readonly copies: ReplicaCopies;
  private readonly reservation: CopyReservation;

  constructor(context: RepairContext, segment: Segment, described: ScrubbedSegment, found: SegmentFindings) {
    this.context = context;
    this.segment = segment;
    this.described = described;
    this.found = found;
    this.copies = new ReplicaCopies(context);
    this.reservation = new CopyReservation(context.partition.host, context.partition.disk!);
  }

  run(): Promise<void> {
    return this.repair().finally(() => this.reservation.release());
  }

  private async repair(): Promise<void> {
    const { corrupt, disputed, hasCorruptIndex } = this.found;
    for (const header of disputed) await this.resolveDispute(header);
    if (this.outcomes.length > 0) return;
    if (hasCorruptIndex) return this.rebuildIndexes();
    const hasFile = await this.context.log.hasFile(this.segment, fileSuffix.log);
    if (!hasFile && (await this.rescue())) return;
    const rest: RangeCopy[] = [];
    for (const range of corrupt) {
      const mayOverwrite = hasFile && range.toBytes > range.fromBytes;
      const copy = await (mayOverwrite ? this.overwrite(range) : this.copyOf(range, new Uint8Array(0)));
      if (copy !== null) rest.push({ ...copy, local: copy.local.slice(0, batchHeaderBytes), batches: [] });
    }
    if (!this.hasChanged && rest.length > 0) await this.replace(rest);
  }

  private report({ firstOffset, nextOffset }: OffsetSpan, state: RepairOutcome['state'], detail: string): void {
    this.outcomes.push({ firstOffset, nextOffset, state, detail });
  }

  private get unavailableText(): string {
    return `the replica on broker ${[...this.copies.unavailable].join(' and ')} is unavailable`;
  }

  private get copiedText(): string {
    return `copied from broker ${[...this.copies.sources].join(' and ')}`;
  }

  /**
   * Resolves a conflict between a batch header and the index or epoch history by consulting another replica. Without
   * one, only the epoch history is trusted.
   */
  private async resolveDispute({ field, positionBytes, crc, baseOffset, leaderEpoch }: DisputedHeader): Promise<void> {
    const { copies, segment } = this;
    const { log } = this.context;
    let [isConfirmed, isRefuted] = [false, false];
    for (const node of copies.others) {
      const [batch] = await copies.from(node, baseOffset);
      if (batch === undefined || view.batchBaseOffset(batch, 0) !== baseOffset) continue;
      if (
        field === 'baseOffset'
          ? view.batchCrc(batch, 0) === crc
          : view.batchPartitionLeaderEpoch(batch, 0) === leaderEpoch
      )
        isConfirmed = true;
      else isRefuted = true;
    }
    const header = await log.read(segment, positionBytes, batchHeaderBytes);
    const range = { firstOffset: baseOffset, nextOffset: baseOffset + view.batchLastOffsetDelta(header, 0) + 1 };
    if (!isConfirmed && !isRefuted && copies.unavailable.size > 0)
      return this.report(range, 'pending', this.unavailableText);
    if (!isConfirmed && (isRefuted || field === 'baseOffset')) return;
    writeInt64(header, batchLayout.baseOffset, baseOffset);
    writeInt32(header, batchLayout.partitionLeaderEpoch, leaderEpoch);
    await log.overwrite(segment, positionBytes, [header.subarray(0, batchLayout.magic)]);
    this.hasChanged = true;
    this.report(range, 'repaired', 'the batch header was restored');
  }

  private async rebuildIndexes(): Promise<void> {
    const { baseOffset: firstOffset, nextOffset } = this.described;
    const obstacle = await this.prepareRewrite(0);
    if (obstacle !== null) this.report({ firstOffset, nextOffset }, 'pending', `an index is corrupt, and ${obstacle}`);
    if (obstacle !== null || this.hasChanged) return;
    await this.rewrite([]);
    this.report({ firstOffset, nextOffset }, 'repaired', 'a corrupt index was rebuilt');
  }

  /** Restores the original bytes of a range. If that is not possible, it returns what the other replicas have. */
  private async overwrite(range: CorruptRange): Promise<RangeCopy | null> {
    const { log, partition } = this.context;
    const sizeBytes = range.toBytes - range.fromBytes;
    const local = await log.read(this.segment, range.fromBytes, Math.min(sizeBytes, maxOverwriteBytes));
    const write = async (batches: readonly Uint8Array[], detail: string): Promise<null> => {
      await log.overwrite(this.segment, range.fromBytes, [joinedBytes(batches)]);
      this.hasChanged = true;
      this.report(range, 'repaired', detail);
      return null;
    };
    const epoch = partition.log.epochs.forOffset(range.nextOffset - 1);
    const restored = withRestoredHeader(local, range, epoch, partition.host.checksum);
    if (restored?.length === sizeBytes) return write([restored], 'the batch header was restored');
    const { others } = this.copies;
    // Replicas are compacted independently, so each is asked for an identical copy before they are combined.
    for (const node of partition.logConfig.cleanupCompact && others.length > 1 ? others : []) {
      const original = originalOf(await this.copyOf(range, local, [node]));
      if (original !== null) return write(original, this.copiedText);
    }
    const copy = await this.copyOf(range, local);
    const original = originalOf(copy);
    return original === null ? copy : write(original, this.copiedText);
  }

  private copyOf(range: CorruptRange, local: Uint8Array, nodes?: readonly number[]): Promise<RangeCopy> {
    this.copies.sources.clear();
    return collectCopy(range, local, this.copies.read(range, nodes), this.found);
  }

  /** A file that has vanished is rewritten from its open descriptor, if it has one. Returns whether this step is over. */
  private async rescue(): Promise<boolean> {
    const { baseOffset: firstOffset, nextOffset } = this.described;
    const range = { firstOffset, nextOffset };
    if (!(await this.context.log.hasFile(this.segment, null))) {
      if (await resign(this.context, this.copies, 1)) this.report(range, 'rebuilding', rebuildingText);
      else this.report(range, 'pending', 'the directory of the log is missing');
      return true;
    }
    if (this.segment.sizeBytes === 0 || (await this.prepareRewrite(0)) !== null) return false;
    if (this.hasChanged) return true;
    try {
      await this.rewrite([]);
    } catch (error) {
      if (error instanceof LogError && error.reason === 'corrupt') return false;
      throw error;
    }
    this.report(range, 'repaired', 'a deleted file that was still open was written again');
    return true;
  }

  /** Retention drops the first segments once the tier is known to have them. A higher start offset would delete them there. */
  private mayBeTiered([first]: readonly OffsetSpan[]): boolean {
    const { log, logConfig } = this.context.partition;
    if (!logConfig.isTiered || first === undefined || this.isLossAccepted(first)) return false;
    const { highestTieredOffset } = log.retention;
    const isAtStart = log.lookup.precedesStoredRecords(first.firstOffset);
    return isAtStart && (highestTieredOffset < 0 || highestTieredOffset >= first.firstOffset);
  }

  /**
   * Operators delete or empty the oldest segments to free a disk. If no replica has those records, the log start offset
   * follows. Returns whether it has.
   */
  private followLogStart([{ missing }]: readonly RangeCopy[]): boolean {
    const { partition, isInternal } = this.context;
    const { log, host, logConfig } = partition;
    if (this.segment.sizeBytes > 0 || missing[0]?.firstOffset !== log.logStartOffset) return false;
    const fields = { partition: partition.name, logStartOffset: missing[0].nextOffset };
    const level = this.segment.mayBeDeleted ? 'info' : 'warn';
    host.logger[level](fields, 'no replica has the first records of a log, so its start offset is raised');
    // In these topics, old records are still the current state of their keys.
    if (level === 'warn' && (logConfig.cleanupCompact || isInternal))
      host.abandoned(partition.identity, missing[0], 'no replica has them');
    log.retention.deleteRecordsBefore(missing[0].nextOffset);
    partition.logChanged('start');
    this.hasChanged = true;
    return true;
  }

  /** Rewrites the segment, because the copies of its ranges are incomplete or have another size. */
  private async replace(copies: readonly RangeCopy[]): Promise<void> {
    const { partition } = this.context;
    const reportAll = (state: RepairOutcome['state'], detail: string): void => {
      for (const { range } of copies) this.report(range, state, detail);
    };
    const rebuilding = () => reportAll('rebuilding', rebuildingText);
    const missing = copies.flatMap((copy) => copy.missing);
    // Followers cannot replicate past a corrupt uncommitted batch, but they have all committed records.
    const isUncommitted = missing.some(({ firstOffset }) => firstOffset >= partition.log.highWatermark);
    if (isUncommitted && (await resign(this.context, this.copies, 1))) return rebuilding();
    if (missing.length > 0 && this.copies.unavailable.size > 0) return reportAll('pending', this.unavailableText);
    if (this.mayBeTiered(missing)) return reportAll('pending', mayBeTieredText);
    if (this.followLogStart(copies)) return;
    // The offsets that no replica can read may be ones that compaction had removed here.
    if (missing.length > 0 && partition.logConfig.cleanupCompact && (await this.correct(copies))) return;
    if (!missing.every((range) => this.isLossAccepted(range)))
      return this.reportLost(copies, 'no replica has an intact copy');
    const yieldLeadership = async () =>
      partition.role === 'leader' && missing.length === 0 && resign(this.context, this.copies, 1);
    const doubtful = copies.filter(
      (copy) => !isConsistent(copy, partition, this.found, copy.range.toBytes === this.segment.sizeBytes),
    );
    if (doubtful.length > 0) {
      const fits = missing.length === 0 && (await this.reserve(await this.sourceBytes()));
      const minOthers = partition.minInsyncReplicas ?? minIsr(null, this.context.replicaSet().replicas.length, 0);
      if (fits && (await resign(this.context, this.copies, minOthers))) return rebuilding();
      if (await this.correct(doubtful)) return;
      // While every replica is in sync, waiting cannot make room above min.insync.replicas.
      const mayLeaveIsr = fits && (await resign(this.context, this.copies, Math.max(1, this.copies.others.length)));
      if (mayLeaveIsr || (await yieldLeadership())) return rebuilding();
      if (this.copies.unavailable.size > 0) return reportAll('pending', this.unavailableText);
      if (doubtful.some((copy) => mayExposeAborted(copy, partition)))
        return reportAll('pending', 'no other replica has compacted these transactions yet');
      if (!doubtful.every(({ range }) => this.isLossAccepted(range))) {
        return reportAll(
          'pending',
          'the other replicas are compacted differently, so their copy could bring back deleted keys; `millrace scrub accept-loss` accepts that risk',
        );
      }
    }
    const { overlap } = this.found;
    // A retry verifies the segment of a range's first offset, so the range must begin in this one.
    if (overlap !== null && !this.isLossAccepted(overlap))
      return this.report({ ...overlap, firstOffset: overlap.firstOffset - 1 }, 'pending', overlapText);
    const obstacle = await this.prepareRewrite(copies.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    if (obstacle !== null) return (await yieldLeadership()) ? rebuilding() : reportAll('pending', obstacle);
    if (this.hasChanged) return;
    if ((await this.losesMarker(copies)) || (await this.changesOutcome(copies))) {
      if (missing.length === 0) return reportAll('pending', 'the other replicas lack a marker that is needed here');
      return this.reportLost(copies, lostMarkerDetail);
    }
    await this.rewrite(copies);
    this.hasNewTransactions = copies.some(
      ({ range, hasTransactions }) => hasTransactions && range.toBytes === range.fromBytes,
    );
    for (const copy of copies) {
      const discarded = [...copy.missing, ...copy.discarded];
      if (overlap !== null && copy === copies.at(-1)) discarded.push(overlap);
      for (const range of discarded) this.report(range, 'discarded', 'an operator has accepted the loss');
      if (discarded.length === 0) this.report(copy.range, 'repaired', this.copiedText);
    }
  }

  /** Restores the ranges in which one bit is flipped. Returns whether there was one. */
  private async correct(copies: readonly RangeCopy[]): Promise<boolean> {
    const { log, partition } = this.context;
    for (const { range } of copies) {
      const sizeBytes = range.toBytes - range.fromBytes;
      if (sizeBytes > maxCorrectedBytes) continue;
      const local = await log.read(this.segment, range.fromBytes, sizeBytes);
      const copy = await this.copyOf(range, local);
      const corrected = copy.sizeBytes <= maxOverwriteBytes ? correctedRange(copy, partition.host) : null;
      if (corrected === null) continue;
      await log.overwrite(this.segment, range.fromBytes, [corrected]);
      this.hasChanged = true;
      this.report(range, 'repaired', 'a flipped bit was corrected, and the other replicas confirm the result');
    }
    return this.hasChanged;
  }

  private reportLost(copies: readonly RangeCopy[], detail: string): void {
    for (const { range, missing } of copies) {
      if (missing.length === 0) this.report(range, 'pending', 'other records of the segment are lost');
      for (const each of missing) this.report(each, 'lost', detail);
    }
  }

  private isLossAccepted({ firstOffset, nextOffset }: OffsetSpan): boolean {
    const accepted = this.context.acceptedLoss;
    return accepted !== null && accepted.firstOffset <= firstOffset && nextOffset <= accepted.nextOffset;
  }

  /** Without its marker, a transaction would share the outcome of its producer's next one. */
  private async losesMarker(copies: readonly RangeCopy[]): Promise<boolean> {
    const aborted = await this.context.log.abortedIn(this.segment);
    return copies.some(({ range, local, missing }) => {
      const isMarker = range.toBytes - range.fromBytes === markerBytes && view.batchIsControl(local, 0);
      return missing.some(
        ({ firstOffset, nextOffset }) =>
          isMarker || aborted.some(({ lastOffset }) => firstOffset <= lastOffset && lastOffset < nextOffset),
      );
    });
  }

  /**
   * Detects the loss of markers that are corrupt beyond recognition. This scans the log, unless each range is a single
   * data batch.
   */
  private async changesOutcome(copies: readonly RangeCopy[]): Promise<boolean> {
    const { log, partition } = this.context;
    const holdsOnlyRecords = ({ range, local, hasTransactions }: RangeCopy): boolean => {
      const sizeBytes = range.toBytes - range.fromBytes;
      if (hasTransactions || local.length < batchHeaderBytes || view.batchIsTransactional(local, 0)) return false;
      return !view.batchIsControl(local, 0) && sizeBytes !== markerBytes && view.batchSizeBytes(local, 0) === sizeBytes;
    };
    if (copies.every((copy) => copy.isComplete || holdsOnlyRecords(copy))) return false;
    const batches = log.batchesAfterRewrite(this.segment, this.replacementsFor(copies));
    return !(await keepsOutcomes(
      partition.log,
      batches,
      copies.map(({ range }) => range),
    ));
  }

  private replacementsFor(copies: readonly RangeCopy[]) {
    return copies.map((copy) => ({ range: copy.range, batches: this.batchesFor(copy) }));
  }

  /** The space stays reserved until this step ends. */
  private reserve(bytes: number): Promise<boolean> {
    return new Promise((done) => this.reservation.reserve(bytes, (verdict) => done(verdict === 'reserved')));
  }

  /** The size of the log from which this replica would be replicated again, or its own if no other tells its size. */
  private async sourceBytes(): Promise<number> {
    const { partition, replicaSet } = this.context;
    const { host, leaderEpoch, log } = partition;
    const { leader, isr } = replicaSet();
    const source = [leader, ...isr].find((id) => id >= 0 && id !== host.replication.nodeId);
    const compared = { partition, leaderEpoch, isCurrent: true };
    const told = source === undefined ? undefined : await host.uncleanRecovery?.peers.sizeOf(source, compared);
    return typeof told === 'number' ? told : log.sizeBytes;
  }

  /** Seals the segment if necessary. Returns what prevents a rewrite, if anything. */
  private async prepareRewrite(addedBytes: number): Promise<string | null> {
    const { log } = this.context;
    const neededBytes = this.segment.sizeBytes + addedBytes;
    if (neededBytes > maxSegmentBytes) return 'the repaired segment would be too large';
    if (!(await this.reserve(neededBytes))) return `${this.described.root} has no room for ${neededBytes} more bytes`;
    if (this.described.isFlushed) return null;
    await log.seal(this.segment);
    this.hasChanged = true;
    return null;
  }

  private async rewrite(copies: readonly RangeCopy[]): Promise<void> {
    const { log, partition } = this.context;
    const replacements = this.replacementsFor(copies);
    await log.rewrite(this.segment, replacements, this.found.aborted ?? (await log.abortedIn(this.segment)));
    partition.logChanged('end');
    this.hasChanged = true;
  }

  private async *batchesFor({ range, missing }: RangeCopy): AsyncGenerator<Uint8Array> {
    const { log, host } = this.context.partition;
    let endOffset = range.firstOffset;
    const empty = (offsets: OffsetSpan) =>
      emptyBatchFor(offsets, log.epochs.forOffset(offsets.firstOffset), host.checksum);
    for await (const part of this.copies.read(range)) {
      const isBatch = part instanceof Uint8Array;
      if (
        !isBatch &&
        !missing.some((each) => each.firstOffset <= part.firstOffset && part.nextOffset <= each.nextOffset)
      ) {
        throw new LogError('gone', `the copy of offset ${part.firstOffset} is no longer available`);
      }
      if (isBatch) yield part;
      else yield* splitAtEpochs(part, log.epochs.entries).map(empty);
      endOffset = isBatch ? view.batchNextOffset(part, 0) : part.nextOffset;
    }
    // As after compaction, the last batch of a segment stays, so that readers reach its end.
    if (endOffset < range.nextOffset && range.toBytes === this.segment.sizeBytes) {
      yield empty({ firstOffset: range.nextOffset - 1, nextOffset: range.nextOffset });
    }
  }
}

/** Followers derive the epoch history from batches, so each epoch in the range needs one. */
function splitAtEpochs(
  { firstOffset, nextOffset }: OffsetSpan,
  epochs: readonly { startOffset: number }[],
): OffsetSpan[] {
  const inside = epochs
    .map(({ startOffset }) => startOffset)
    .filter((start) => start > firstOffset && start < nextOffset);
  return [firstOffset, ...new Set(inside)].map((start, at, starts) => ({
    firstOffset: start,
    nextOffset: starts[at + 1] ?? nextOffset,
  }));
}
