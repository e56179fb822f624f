import type { NodeId } from '../../base/brands.ts';
import { readProducerKey } from '../../log/producers/producer-key.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  type CompactionState,
  hasMissedTombstones,
  hasTruncatedHistory,
  isConsistentCompaction,
  neverCompacted,
} from '../../protocol/compaction-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchBaseOffset } from '../../protocol/records/batch-view.ts';
import { hasBatchHeader } from '../../protocol/records/old-batches.ts';
import type { PeerLogs } from '../comparing/peer-logs.ts';
import { reserveNewCopy } from '../copying/new-copy.ts';
import { reservationOf, trackNewCopy } from '../copying/old-copies.ts';
import type { FollowerLog, ReplicationOutcome } from './followed-log.ts';

/** Why a replica must be replicated again. */
const disagreements = {
  tombstones: 'its source has removed tombstones that it lacks',
  markers: 'its source may have removed the marker of one of its open transactions',
  history: 'it was compacted because of records that the partition has given up',
} as const;

const lacking =
  'a replica of a compacted topic stays out of the ISR until a second copy fits on its disk; free some space, or reassign the replica';

type Disagreement = keyof typeof disagreements;
/** `emptied`: the log must be copied from its start. */
export type SourceOutcome = ReplicationOutcome | 'emptied';

/**
 * Decides whether a log may continue with the records of another replica, its *source*, although both are compacted
 * separately. If it may not, it is replicated again.
 */
export class SourceCheck {
  private readonly follower: FollowerLog;
  /** The source and its generation when it last had the markers of all open transactions. */
  private confirmed = '';

  constructor(follower: FollowerLog) {
    this.follower = follower;
  }

  /** Checks a response of the source. With `hasRecords`, the log then takes over the source's state. */
  async admit(node: NodeId, source: CompactionState, hasRecords: boolean): Promise<SourceOutcome> {
    const { follower } = this;
    const { log, host } = follower.partition;
    if (!isConsistentCompaction(source)) return 'corrupt';
    const disagreement = this.compareOffsets(source);
    if (disagreement !== null) return this.replicateAgain(node, disagreement);
    // A transaction that begins later comes with its marker, unless the source purges that one meanwhile.
    const generation = `${node} ${source.generation}`;
    if (
      log.producers.hasOpenTransaction &&
      source.purgedMarkerOffset > log.logEndOffset &&
      generation !== this.confirmed
    ) {
      const hasMarkers = await this.hasMarkers(host.uncleanRecovery?.peers, node);
      if (hasMarkers === undefined) return 'later';
      if (!hasMarkers) return this.replicateAgain(node, 'markers');
    }
    this.confirmed = generation;
    if (!hasRecords || log.copies.hasStateOf(source)) return 'ok';
    return new Promise((done) => follower.takeOverCompaction(source, done));
  }

  /**
   * Checks a follower before it fetches, because the leader adds it to the ISR as soon as it fetches from the end of the
   * log. The follower first truncates what the leader lacks.
   */
  async beforeFetching(peers: PeerLogs, leader: NodeId): Promise<SourceOutcome> {
    const { follower } = this;
    if (follower.partition.log.copies.oldCopies.length > 0) trackNewCopy(follower.partition);
    if (!follower.partition.log.cleaner.mayBeCompacted || follower.endOffset === follower.logStartOffset) return 'ok';
    const found = await peers.probe(leader, follower, follower.endOffset, follower.lastEpoch);
    if (!follower.isCurrent) return 'gone';
    if (peers.mustRetry(leader, found.errorCode)) return 'later';
    const { diverging, compaction = neverCompacted } = found;
    if (diverging !== null) {
      await new Promise((done) => follower.truncateTo(diverging.epoch, diverging.endOffset, done));
      return 'later';
    }
    const disagreement = this.compareOffsets(compaction);
    return disagreement === null ? this.compareHistory(peers, leader) : this.replicateAgain(leader, disagreement);
  }

  /**
   * A partial copy lacks the values that its earlier source had already replaced. It can continue only from a source that
   * has the records which replaced them.
   */
  async compareHistory(peers: PeerLogs, node: NodeId): Promise<SourceOutcome> {
    const { follower } = this;
    const { compactedOffset, compactedEpoch, lossOffset } = follower.partition.log.copies.state;
    if (follower.endOffset === follower.logStartOffset || follower.endOffset >= compactedOffset) return 'ok';
    const found = await peers.probe(node, follower, compactedOffset, compactedEpoch);
    if (peers.mustRetry(node, found.errorCode)) return 'later';
    // The offset of a loss lies beyond the end of every log until the next record is written.
    const hasSameLoss = lossOffset === compactedOffset && found.compaction?.lossOffset === lossOffset;
    return found.diverging === null || hasSameLoss ? 'ok' : this.replicateAgain(node, 'history');
  }

  private compareOffsets(source: CompactionState): Disagreement | null {
    const { log } = this.follower.partition;
    if (log.logEndOffset === log.logStartOffset) return null;
    const { state } = log.copies;
    if (hasTruncatedHistory(state, log.logEndOffset)) return 'history';
    return hasMissedTombstones(state, log.logEndOffset, source) ? 'tombstones' : null;
  }

  /**
   * Compaction purges a marker only after all batches of its transaction, so one batch proves that it is still there.
   * Undefined: the source cannot be read.
   */
  private async hasMarkers(peers: PeerLogs | undefined, node: NodeId): Promise<boolean | undefined> {
    const { producers } = this.follower.partition.log;
    for (const { producerId, firstOffset } of [...producers.openTransactions]) {
      const lastOffset = Math.max(firstOffset, producers.entryOf(producerId)?.lastOffset ?? -1);
      let isFound = false;
      for (const offset of new Set([lastOffset, firstOffset])) {
        const read = await peers?.read(node, this.follower, offset, -1, 1);
        if (read?.errorCode === errorCode.OFFSET_OUT_OF_RANGE) continue;
        if (read === undefined || !hasBatchHeader(read.bytes, 0, read.bytes.length)) return undefined;
        isFound =
          batchBaseOffset(read.bytes, 0) <= offset &&
          readProducerKey(read.bytes, batchLayout.producerId) === producerId;
        if (isFound) break;
      }
      if (!isFound) return false;
    }
    return true;
  }

  private async replicateAgain(source: NodeId, disagreement: Disagreement): Promise<SourceOutcome> {
    const { follower } = this;
    const { partition } = follower;
    const reason = disagreements[disagreement];
    const peers = partition.host.uncleanRecovery?.peers;
    const copy = { log: follower, peers, source, oldBytes: partition.log.sizeBytes, reason, lacking };
    if (!(await reserveNewCopy(reservationOf(partition), copy))) return follower.isCurrent ? 'later' : 'gone';
    const outcome = await new Promise<ReplicationOutcome>((done) => follower.setAside(reason, done));
    trackNewCopy(partition);
    return outcome === 'ok' ? 'emptied' : outcome;
  }
}
