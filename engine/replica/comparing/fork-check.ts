/** Runs the fork search on a partition's log and the log of another replica. */
import type { NodeId } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import { completed, promised } from '../../base/promised.ts';
import { type BatchMatch, compareBatches, type EpochSample, ForkSearch } from '../../forks/fork-search.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReadLocation } from '../../log/read/reader.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  batchBaseOffset,
  batchHasDeleteHorizon,
  batchIdentity,
  batchLastOffsetDelta,
  batchNextOffset,
  batchRecordCount,
  batchSizeBytes,
  isIntactBatch,
} from '../../protocol/records/batch-view.ts';
import { isLegacyBatch } from '../../protocol/records/old-batches.ts';
import type { ComparedLog } from './lookup-queue.ts';
import type { PeerLogs, PeerRange, PeerRole } from './peer-logs.ts';
import { retriableErrors } from './peer-logs.ts';

export type ForkFinding =
  /** Leader epochs tell the two logs apart, as far as their records can be compared. */
  | { readonly kind: 'none' }
  /** The peer denies, throttles or keeps failing the requests, and is trusted as in Apache Kafka. */
  | { readonly kind: 'refused'; readonly errorCode: number }
  /** The peer cannot respond yet. */
  | { readonly kind: 'retry' }
  /** The local records from `offset` on are not the peer's. Only `fork` proves that an epoch was used twice. */
  | { readonly kind: 'unshared' | 'fork'; readonly offset: number; readonly epoch: number; readonly peer: PeerRange };

/** The first batch from `offset` on that can be compared, within one epoch. */
interface Sample extends EpochSample {
  readonly offset: number;
  readonly epochEndOffset: number;
}

/** How many compacted batches are skipped in search of one that can be compared. */
const maxSkippedBatches = 8;

export const peerFailures: ReadonlySet<number> = new Set([
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.UNKNOWN_SERVER_ERROR,
]);

/**
 * How often a follower tries again after another error of its leader, such as that of a disk, which takes about half a
 * minute. One unreadable batch must not keep it out of the ISR for ever.
 */
export const maxFailedAttempts = 35;

export class ForkCheck {
  private readonly peers: PeerLogs;
  private readonly node: NodeId;
  private readonly local: ComparedLog;
  private failedAttempts = 0;
  /** The error that has hidden a part of the peer's log in this attempt, or 0. */
  private failure = 0;

  constructor(peers: PeerLogs, node: NodeId, local: ComparedLog) {
    this.peers = peers;
    this.node = node;
    this.local = local;
  }

  /** The end of the local log must not change meanwhile. */
  async run(role: PeerRole): Promise<ForkFinding> {
    this.failure = 0;
    const finding = await this.search(role);
    if (this.failure === 0 || finding.kind === 'retry') return finding;
    if (role === 'leader' && ++this.failedAttempts <= maxFailedAttempts) return { kind: 'retry' };
    return finding.kind === 'none' ? { kind: 'refused', errorCode: this.failure } : finding;
  }

  /** Also notes a failure of the peer. */
  private isRetriable(code: number): boolean {
    if (peerFailures.has(code)) this.failure = code;
    return retriableErrors.has(code);
  }

  private async search(role: PeerRole): Promise<ForkFinding> {
    const { peers, node, local } = this;
    const { logEndOffset, localLogStartOffset } = local.partition.log;
    if (logEndOffset === localLogStartOffset) return { kind: 'none' };
    const last = await this.compareLastBatch();
    if (last !== undefined) return last;
    const peer = await peers.rangeOf(node, local, role);
    if (typeof peer === 'number')
      return this.isRetriable(peer) ? { kind: 'retry' } : { kind: 'refused', errorCode: peer };
    const search = new ForkSearch(samplesOf(local.partition.log, peer));
    for (let sample = search.next; sample !== undefined; sample = search.next) {
      const match = await this.compareInEpoch(sample, peer);
      if (match === 'retry' && !peers.isThrottling(node)) return { kind: 'retry' };
      if (match === 'retry' && !search.isFork) return findingOfError(errorCode.THROTTLING_QUOTA_EXCEEDED);
      if (match === 'retry') break;
      // No leader of this history has written in an epoch above the current one.
      if (match !== 'same' && sample.epoch > local.leaderEpoch) search.record('forked');
      // The epochs just before a fork are replicated again unless they are proven to be shared.
      else search.record(match === 'unknown' && search.isFork ? 'absent' : match);
    }
    const { unsharedEpoch: epoch, isFork } = search;
    const { log } = local.partition;
    const start = epoch === undefined ? undefined : log.epochs.entries.find((each) => each.epoch >= epoch);
    if (start === undefined) return { kind: 'none' };
    const offset = Math.max(start.startOffset, log.localLogStartOffset);
    return { kind: isFork ? 'fork' : 'unshared', offset, epoch: start.epoch, peer };
  }

  /** The peer nearly always has the last batch, and one request confirms that for many logs. Undefined if it has not. */
  private async compareLastBatch(): Promise<ForkFinding | undefined> {
    const { peers, node, local } = this;
    const offset = local.partition.log.logEndOffset - 1;
    const header = await this.readLocal(offset, 'header');
    if (header === null) return undefined;
    // A corrupt `leader-epoch-checkpoint` may name an epoch that has not begun, and the leader would reject every fetch.
    const epoch = local.partition.log.epochs.forOffset(offset);
    if (epoch > local.leaderEpoch && epoch !== batchIdentity(header, 0).epoch) return undefined;
    const theirs = await peers.identityAt(node, local, offset, batchSizeBytes(header, 0));
    if (typeof theirs !== 'number')
      return compareBatches(batchIdentity(header, 0), theirs) === 'same' ? { kind: 'none' } : undefined;
    if (peers.isThrottling(node)) return findingOfError(errorCode.THROTTLING_QUOTA_EXCEEDED);
    return retriableErrors.has(theirs) || theirs === errorCode.TOPIC_AUTHORIZATION_FAILED
      ? findingOfError(theirs)
      : undefined;
  }

  /** If the peer has ended the epoch before the sample, its last record of that epoch is compared instead. */
  private async compareInEpoch(sample: Sample, peer: PeerRange): Promise<BatchMatch | 'retry'> {
    const match = sample.offset >= peer.endOffset ? 'absent' : await this.compare(sample);
    if (sample.isFirstOfEpoch || (match !== 'absent' && match !== 'unknown')) return match;
    const { errorCode: code, diverging } = await this.peers.read(
      this.node,
      this.local,
      sample.epochEndOffset,
      sample.epoch,
      1,
    );
    if (this.isRetriable(code)) return 'retry';
    if (diverging?.epoch === sample.epoch) return this.compare({ ...sample, offset: diverging.endOffset - 1 });
    // The peer may have written beyond the sample since it reported its end.
    return sample.offset >= peer.endOffset && code === 0 && diverging === null ? this.compare(sample) : match;
  }

  private async compare(sample: Sample): Promise<BatchMatch | 'retry'> {
    const { checksum } = this.local.partition.host;
    let { offset } = sample;
    for (let skipped = 0; skipped <= maxSkippedBatches && offset < sample.epochEndOffset; skipped++) {
      const { errorCode: code, bytes: theirs } = await this.peers.read(this.node, this.local, offset, -1, 1);
      if (this.isRetriable(code)) return 'retry';
      if (!isIntact(theirs, checksum)) break;
      offset = Math.max(offset, batchBaseOffset(theirs, 0));
      const ours = offset < sample.epochEndOffset ? await this.readLocal(offset, 'batch') : null;
      if (ours === null || !isIntact(ours, checksum) || batchIdentity(ours, 0).epoch !== sample.epoch) break;
      const match = matchOf(ours, theirs);
      // A later epoch at a later offset says nothing about the sample's own offset.
      if (match === 'absent' && Math.max(offset, batchBaseOffset(ours, 0)) > sample.offset) break;
      if (match !== 'unknown') return match;
      offset = Math.max(batchBaseOffset(ours, 0), Math.min(batchNextOffset(ours, 0), batchNextOffset(theirs, 0)));
    }
    return 'unknown';
  }

  /** The batch that contains the offset, or else the next one. Null if there is none in the current format. */
  private async readLocal(offset: number, part: 'header' | 'batch'): Promise<Uint8Array | null> {
    const { partition } = this.local;
    const { log } = partition;
    try {
      const found = await promised<ReadLocation>((done) =>
        log.reader.locate(offset, log.sizeBytes, log.logEndOffset, true, done),
      );
      if (found.status !== 'found' || found.lengthBytes < batchHeaderBytes) return null;
      const read = async (lengthBytes: number): Promise<Uint8Array> => {
        const bytes = new Uint8Array(lengthBytes);
        await completed((done) => log.reader.readPart(found, 0, bytes, done));
        return bytes;
      };
      const header = await read(batchHeaderBytes);
      const sizeBytes = batchSizeBytes(header, 0);
      if (isLegacyBatch(header, 0) || sizeBytes < batchHeaderBytes || sizeBytes > found.lengthBytes) return null;
      return part === 'header' ? header : await read(sizeBytes);
    } catch (error) {
      if (partition.hasLeft(log, error as Error)) return this.readLocal(offset, part);
      if (this.local.isCurrent) partition.readFailed(error as Error, offset);
      return null;
    }
  }
}

function findingOfError(code: number): ForkFinding {
  return retriableErrors.has(code) ? { kind: 'retry' } : { kind: 'refused', errorCode: code };
}

/** The first and the last record of each epoch, among those that both logs can still have on their disks. */
function samplesOf(log: PartitionLog, peer: PeerRange): Sample[] {
  const { logEndOffset, localLogStartOffset } = log;
  const epochs = log.epochs.entries;
  return epochs.flatMap(({ epoch, startOffset }, at) => {
    const epochEndOffset = epochs[at + 1]?.startOffset ?? logEndOffset;
    const first = Math.max(startOffset, localLogStartOffset, peer.startOffset);
    const offsets = first < epochEndOffset ? new Set([first, epochEndOffset - 1]) : [];
    return Array.from(offsets, (offset) => ({ epoch, offset, epochEndOffset, isFirstOfEpoch: offset === startOffset }));
  });
}

function matchOf(ours: Uint8Array, theirs: Uint8Array): BatchMatch {
  if (batchBaseOffset(ours, 0) >= batchNextOffset(theirs, 0)) return 'unknown';
  const match = compareBatches(batchIdentity(ours, 0), batchIdentity(theirs, 0));
  return match === 'same' || (isAsWritten(ours) && isAsWritten(theirs)) || differInOrigin(ours, theirs)
    ? match
    : 'unknown';
}

/** Compaction keeps a batch's offsets, producer and sequence. An empty batch may stand for several lost ones. */
function differInOrigin(a: Uint8Array, b: Uint8Array): boolean {
  if (batchRecordCount(a, 0) === 0 || batchRecordCount(b, 0) === 0) return false;
  const originOf = (batch: Uint8Array): string =>
    `${batchBaseOffset(batch, 0)} ${batchNextOffset(batch, 0)} ${batch.subarray(batchLayout.producerId, batchLayout.recordCount).join()}`;
  return originOf(a) !== originOf(b);
}

function isIntact(batch: Uint8Array, checksum: Checksum): boolean {
  return batch.length >= batchHeaderBytes && isIntactBatch(batch, 0, batch.length, checksum);
}

/** Compaction removes records or sets a delete horizon, and an accepted loss leaves an empty batch. */
function isAsWritten(batch: Uint8Array): boolean {
  return batchRecordCount(batch, 0) === batchLastOffsetDelta(batch, 0) + 1 && !batchHasDeleteHorizon(batch, 0);
}
