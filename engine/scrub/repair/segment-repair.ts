/** Repairs the corruption that one verification of a segment has found (docs/decisions/0056). */

import { LogError } from '../../log/log-error.ts';
import type { LogRepair } from '../../log/scrub/log-repair.ts';
import type {
  CorruptRange,
  DisputedHeader,
  OffsetSpan,
  ScrubbedSegment,
  SegmentFindings,
} from '../../log/scrub/verification.ts';
import type { Segment } from '../../log/segment.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { writeInt32, writeInt64 } from '../../protocol/records/big-endian.ts';
import { type Corruption, lostMarkerDetail } from '../../protocol/scrub-report.ts';
import { checkSpace, resignDamaged } from '../../replica/damaged-logs.ts';
import type { Partition } from '../../replica/partition.ts';
import { correctedRange, maxCorrectedBytes } from './corrected-range.ts';
import { emptyBatchFor, marksLoss, withRestoredHeader } from './made-batches.ts';
import { type FetchCopy, ReplicaCopies, type ReplicaSet } from './replica-copies.ts';
import { keepsOutcomes } from './transaction-outcomes.ts';

/** A larger range is not held in memory, so its segment is rewritten. */
const maxOverwriteBytes = 16 * 1024 * 1024;
/** The size of a batch with a transaction marker. */
const markerBytes = 78;

export interface RepairContext {
  readonly partition: Partition;
  readonly log: LogRepair;
  readonly fetch: FetchCopy;
  /** The offsets whose loss an operator has accepted. */
  readonly acceptedLoss: OffsetSpan | null;
  replicaSet(): ReplicaSet;
}

export interface RepairOutcome extends OffsetSpan, Pick<Corruption, 'state' | 'detail'> {}

/** The other replicas' copy of a corrupt range. */
interface Copy {
  readonly range: CorruptRange;
  /** The corrupt bytes, up to `maxOverwriteBytes`. */
  readonly local: Uint8Array;
  /** The first batches, up to the same size. */
  readonly batches: Uint8Array[];
  readonly missing: OffsetSpan[];
  /** The offsets whose loss another replica has already accepted. */
  readonly discarded: OffsetSpan[];
  sizeBytes: number;
  hasTransactions: boolean;
}

/** Performs one repair step. If `hasChanged` is set, the segment must be verified again. */
export class SegmentRepair {
  readonly outcomes: RepairOutcome[] = [];
  hasChanged = false;
  private readonly context: RepairContext;
  private readonly segment: Segment;
  private readonly described: ScrubbedSegment;
  private readonly found: SegmentFindings;
  private readonly copies: ReplicaCopies;

  constructor(context: RepairContext, segment: Segment, described: ScrubbedSegment, found: SegmentFindings) {
    this.context = context;
    this.segment = segment;
    this.described = described;
    this.found = found;
    this.copies = new ReplicaCopies(context.partition, context.replicaSet(), context.fetch);
  }

  async run(): Promise<void> {
    const { corrupt, disputed, hasCorruptIndex } = this.found;
    for (const header of disputed) await this.resolveDispute(header);
    if (this.outcomes.length > 0) return;
    if (hasCorruptIndex) return this.rebuildIndexes();
    const rest: Copy[] = [];
    for (const range of corrupt) {
      const copy = await this.overwrite(range);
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
  private async overwrite(range: CorruptRange): Promise<Copy | null> {
    const { log, partition } = this.context;
    const sizeBytes = range.toBytes - range.fromBytes;
    const local = await log.read(this.segment, range.fromBytes, Math.min(sizeBytes, maxOverwriteBytes));
    const write = async (batches: readonly Uint8Array[], detail: string): Promise<null> => {
      await log.overwrite(this.segment, range.fromBytes, [concatenate(batches, sizeBytes)]);
      this.hasChanged = true;
      this.report(range, 'repaired', detail);
      return null;
    };
    const epoch = partition.log.epochForOffset(range.nextOffset - 1);
    const restored = withRestoredHeader(local, range, epoch, partition.host.checksum);
    if (restored?.length === sizeBytes) return write([restored], 'the batch header was restored');
    const { others } = this.copies;
    // Replicas are compacted independently, so each is asked for an identical copy before they are combined.
    for (const node of partition.logConfig.cleanupCompact && others.length > 1 ? others : []) {
      const original = originalOf(await this.copyOf(range, local, [node]));
      if (original !== null) return write(original, this.copiedText);
    }
    const copy = await this.copyOf(range, local, others);
    // The segment seemed to end early, but the other replicas have the same gap.
    if (sizeBytes === 0 && copy.sizeBytes === 0 && copy.missing.length === 0) return null;
    const original = originalOf(copy);
    return original === null ? copy : write(original, this.copiedText);
  }

  private async copyOf(range: CorruptRange, local: Uint8Array, nodes: readonly number[]): Promise<Copy> {
    const copy: Copy = { range, local, batches: [], missing: [], discarded: [], sizeBytes: 0, hasTransactions: false };
    this.copies.sources.clear();
    for await (const part of this.copies.read(range, nodes)) {
      if (part instanceof Uint8Array) {
        copy.sizeBytes += part.length;
        if (marksLoss(part))
          copy.discarded.push({
            firstOffset: view.batchBaseOffset(part, 0),
            nextOffset: view.batchNextOffset(part, 0),
          });
        copy.hasTransactions ||= view.batchIsTransactional(part, 0);
        if (copy.sizeBytes <= maxOverwriteBytes) copy.batches.push(part);
      } else copy.missing.push(part);
    }
    return copy;
  }

  /** Rewrites the segment, because the copies of its ranges are incomplete or have another size. */
  private async replace(copies: readonly Copy[]): Promise<void> {
    const { partition } = this.context;
    const reportAll = (state: RepairOutcome['state'], detail: string): void => {
      for (const { range } of copies) this.report(range, state, detail);
    };
    const rebuilding = () => reportAll('rebuilding', 'the replica is replicated again from a verified one');
    const missing = copies.flatMap((copy) => copy.missing);
    // Followers cannot replicate past a corrupt uncommitted batch, but they have all committed records.
    const isUncommitted = missing.some(({ firstOffset }) => firstOffset >= partition.log.highWatermark);
    if (isUncommitted && (await this.resign(1))) return rebuilding();
    if (missing.length > 0 && this.copies.unavailable.size > 0) return reportAll('pending', this.unavailableText);
    // The offsets that no replica can read may be ones that compaction had removed here.
    if (missing.length > 0 && partition.logConfig.cleanupCompact && (await this.correct(copies))) return;
    if (!missing.every((range) => this.isLossAccepted(range)))
      return this.reportLost(copies, 'no replica has an intact copy');
    const yieldLeadership = async () => partition.role === 'leader' && missing.length === 0 && this.resign(1);
    const doubtful = copies.filter((copy) => !this.isConsistent(copy));
    if (doubtful.length > 0) {
      const fits = missing.length === 0 && (await hasSpace(partition, partition.log.sizeBytes));
      if (fits && (await this.resign(partition.minInsyncReplicas))) return rebuilding();
      if (await this.correct(doubtful)) return;
      if (await yieldLeadership()) return rebuilding();
      if (this.copies.unavailable.size > 0) return reportAll('pending', this.unavailableText);
      if (doubtful.some((copy) => this.mayExposeAborted(copy)))
        return reportAll('pending', 'no other replica has compacted these transactions yet');
      if (!doubtful.every(({ range }) => this.isLossAccepted(range))) {
        return reportAll(
          'pending',
          'the other replicas are compacted differently, so their copy could bring back deleted keys; `millrace scrub accept-loss` accepts that risk',
        );
      }
    }
    const obstacle = await this.prepareRewrite(copies.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    if (obstacle !== null) return (await yieldLeadership()) ? rebuilding() : reportAll('pending', obstacle);
    if (this.hasChanged) return;
    if ((await this.losesMarker(copies)) || (await this.changesOutcome(copies))) {
      if (missing.length === 0) return reportAll('pending', 'the other replicas lack a marker that is needed here');
      return this.reportLost(copies, lostMarkerDetail);
    }
    await this.rewrite(copies);
    for (const copy of copies) {
      const discarded = [...copy.missing, ...copy.discarded];
      for (const range of discarded) this.report(range, 'discarded', 'an operator has accepted the loss');
      if (discarded.length === 0) this.report(copy.range, 'repaired', this.copiedText);
    }
  }

  /** Restores the ranges in which one bit is flipped. Returns whether there was one. */
  private async correct(copies: readonly Copy[]): Promise<boolean> {
    const { log, partition } = this.context;
    for (const { range } of copies) {
      const sizeBytes = range.toBytes - range.fromBytes;
      if (sizeBytes > maxCorrectedBytes) continue;
      const local = await log.read(this.segment, range.fromBytes, sizeBytes);
      const copy = await this.copyOf(range, local, this.copies.others);
      const corrected = copy.sizeBytes <= maxOverwriteBytes ? correctedRange(copy, partition.host) : null;
      if (corrected === null) continue;
      await log.overwrite(this.segment, range.fromBytes, [corrected]);
      this.hasChanged = true;
      this.report(range, 'repaired', 'a flipped bit was corrected, and the other replicas confirm the result');
    }
    return this.hasChanged;
  }

  private reportLost(copies: readonly Copy[], detail: string): void {
    for (const { range, missing } of copies) {
      if (missing.length === 0) this.report(range, 'pending', 'other records of the segment are lost');
      for (const each of missing) this.report(each, 'lost', detail);
    }
  }

  private isLossAccepted({ firstOffset, nextOffset }: OffsetSpan): boolean {
    const accepted = this.context.acceptedLoss;
    return accepted !== null && accepted.firstOffset <= firstOffset && nextOffset <= accepted.nextOffset;
  }

  /**
   * Whether a copy is certain to be consistent with the rest of this log. A less compacted copy may have a record whose
   * tombstone is gone here, and a more compacted one may lack a tombstone or marker that is still needed here.
   */
  private isConsistent({ range, missing, sizeBytes, hasTransactions }: Copy): boolean {
    const { log, logConfig } = this.context.partition;
    const ownBytes = range.toBytes - range.fromBytes;
    if (sizeBytes === 0 && missing.length > 0) return true;
    if (sizeBytes === ownBytes || (!logConfig.cleanupCompact && log.cleanedOffset === 0)) return true;
    return (
      sizeBytes < ownBytes && range.nextOffset <= log.cleanedOffset && !hasTransactions && !this.found.hasTransactions
    );
  }

  /** Compaction removes an aborted transaction from the index after its records. */
  private mayExposeAborted({ range, sizeBytes, hasTransactions }: Copy): boolean {
    return (
      hasTransactions &&
      sizeBytes > range.toBytes - range.fromBytes &&
      this.context.partition.log.cleanedOffset > range.firstOffset
    );
  }

  /** Without its marker, a transaction would share the outcome of its producer's next one. */
  private async losesMarker(copies: readonly Copy[]): Promise<boolean> {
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
  private async changesOutcome(copies: readonly Copy[]): Promise<boolean> {
    const { log, partition } = this.context;
    const holdsOnlyRecords = ({ range, local, hasTransactions }: Copy): boolean => {
      const sizeBytes = range.toBytes - range.fromBytes;
      if (hasTransactions || local.length < batchHeaderBytes || view.batchIsTransactional(local, 0)) return false;
      return !view.batchIsControl(local, 0) && sizeBytes !== markerBytes && view.batchSizeBytes(local, 0) === sizeBytes;
    };
    if (copies.every(holdsOnlyRecords)) return false;
    const batches = log.batchesAfterRewrite(this.segment, this.replacementsFor(copies));
    return !(await keepsOutcomes(
      partition.log,
      batches,
      copies.map(({ range }) => range),
    ));
  }

  private replacementsFor(copies: readonly Copy[]) {
    return copies.map((copy) => ({ range: copy.range, batches: this.batchesFor(copy) }));
  }

  /** Seals the segment if necessary. Returns what prevents a rewrite, if anything. */
  private async prepareRewrite(addedBytes: number): Promise<string | null> {
    const { partition, log } = this.context;
    const neededBytes = this.segment.sizeBytes + addedBytes;
    if (!(await hasSpace(partition, neededBytes)))
      return `${this.described.root} has no room for ${neededBytes} more bytes`;
    if (this.described.isFlushed) return null;
    await log.seal(this.segment);
    this.hasChanged = true;
    return null;
  }

  private async rewrite(copies: readonly Copy[]): Promise<void> {
    const { log, partition } = this.context;
    const replacements = this.replacementsFor(copies);
    await log.rewrite(this.segment, replacements, this.found.aborted ?? (await log.abortedIn(this.segment)));
    partition.logChanged('end');
    this.hasChanged = true;
  }

  private async *batchesFor({ range, missing }: Copy): AsyncGenerator<Uint8Array> {
    const { log, host } = this.context.partition;
    let endOffset = range.firstOffset;
    const empty = (offsets: OffsetSpan) =>
      emptyBatchFor(offsets, log.epochForOffset(offsets.firstOffset), host.checksum);
    for await (const part of this.copies.read(range)) {
      const isBatch = part instanceof Uint8Array;
      if (
        !isBatch &&
        !missing.some((each) => each.firstOffset <= part.firstOffset && part.nextOffset <= each.nextOffset)
      ) {
        throw new LogError('gone', `the copy of offset ${part.firstOffset} is no longer available`);
      }
      if (isBatch) yield part;
      else yield* splitAtEpochs(part, log.epochStarts).map(empty);
      endOffset = isBatch ? view.batchNextOffset(part, 0) : part.nextOffset;
    }
    // As after compaction, the last batch of a segment stays, so that readers reach its end.
    if (endOffset < range.nextOffset && range.toBytes === this.segment.sizeBytes) {
      yield empty({ firstOffset: range.nextOffset - 1, nextOffset: range.nextOffset });
    }
  }

  /**
   * Takes the replica offline, to be replicated again, if at least `minOthers` stay in the ISR and every replica that may
   * then be its leader is verified to have all committed records.
   */
  private async resign(minOthers: number): Promise<boolean> {
    const { partition, replicaSet } = this.context;
    const { moves, replication } = partition.host;
    const { leader, isr } = replicaSet();
    const others = isr.filter((id) => id !== replication.nodeId);
    if (leader < 0 || others.length < minOthers || !moves.areDirectoriesAssigned()) return false;
    for (const node of leader === replication.nodeId ? others : [leader]) {
      if (!(await this.copies.isWhole(node))) return false;
    }
    const now = replicaSet();
    const isSame = now.leader === leader && now.isr.join() === isr.join() && partition.leadership?.isChanging !== true;
    if (!isSame || !partition.isOnline) throw new LogError('gone', 'the ISR has changed');
    resignDamaged(partition);
    return true;
  }
}

/** The batches that the range held, if the copy has them. */
function originalOf({ range, local, batches, missing, sizeBytes }: Copy): readonly Uint8Array[] | null {
  if (local.length !== range.toBytes - range.fromBytes || local.length === 0) return null;
  if (missing.length === 0 && sizeBytes === local.length) return batches;
  // A less compacted replica has additional batches in the gaps around the corrupt one.
  const same = batches.filter(
    (batch) => batch.length === local.length && view.batchCrc(batch, 0) === view.batchCrc(local, 0),
  );
  return same.length === 1 ? same : null;
}

function concatenate(batches: readonly Uint8Array[], sizeBytes: number): Uint8Array {
  const bytes = new Uint8Array(sizeBytes);
  let at = 0;
  for (const batch of batches) {
    bytes.set(batch, at);
    at += batch.length;
  }
  return bytes;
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

function hasSpace({ host, disk }: Partition, bytes: number): Promise<boolean> {
  return new Promise((resolve) => checkSpace(host, disk!, bytes, resolve));
}
