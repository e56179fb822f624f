/** Decides from the files of a metadata directory whether the node has lost records or its vote. */

import type { Uuid } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import type { Disk } from '../base/disk.ts';
import { isBadSector } from '../log/common/log-error.ts';
import { cleanShutdownFileName } from '../log/files/checkpoints.ts';
import { hasFile } from '../log/files/disk-promises.ts';
import { readPartitionMetadata } from '../log/files/partition-metadata.ts';
import { parseManifest } from '../log/manifest/manifest.ts';
import { verdictAtEnd } from '../log/manifest/verdict.ts';
import {
  emptyDisk,
  isBehind,
  type LogExtent,
  type LogLoss,
  type LossCause,
  laterEnd,
  stateWithin,
} from '../raft/loss-states.ts';
import type { ElectionState, OffsetAndEpoch } from '../raft/types.ts';
import { type FlushedEnd, readFlushCheckpoint } from './flush-checkpoint.ts';
import type { MetadataSurvey } from './metadata-survey.ts';
import { QuorumStateError, readQuorumState, readQuorumStateCopy } from './quorum-state-file.ts';
import { metadataLogDirectory } from './raft-startup.ts';

export interface LossEvidence {
  readonly survey: MetadataSurvey;
  readonly election: ElectionState | 'missing' | 'corrupt';
  readonly isElectionFromCopy: boolean;
  readonly flushed: FlushedEnd | null;
  /** The node crashed and has no flush checkpoint, although every release that copies `quorum-state` writes one. */
  readonly hasLostCheckpoint: boolean;
  /**
   * What other files show where there is no flush checkpoint. `leftovers`: only the hidden files that `rm -rf DIR/*`
   * leaves, after which a new cluster may have been formatted.
   */
  readonly traces: 'none' | 'longer log' | 'leftovers';
}

interface Node {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly clusterId: Uuid;
  readonly isController: boolean;
}

/** Throws DiskError. */
export async function findEvidence(
  { disk, checksum, clusterId, isController }: Node,
  survey: MetadataSurvey,
): Promise<LossEvidence> {
  const stored = await readElection(disk);
  const copy = isController ? await readQuorumStateCopy(disk) : null;
  const flushed = await readFlushCheckpoint(disk);
  const isClean = await hasFile(disk, cleanShutdownFileName);
  const own = copy?.clusterId === clusterId ? copy.state : undefined;
  // Formatting writes this state before there is any checkpoint. It already assumes that everything was lost.
  const isNew = own?.loss?.cause.kind === 'empty-disk' && own.loss.state.name === 'vote-unknown';
  const files = { survey, flushed, hasLostCheckpoint: flushed === null && own !== undefined && !isNew && !isClean };
  const found = { ...files, election: stored, isElectionFromCopy: false, traces: 'none' } as const;
  const isEmptied = stored === 'missing' && laterEnd(survey.end, survey.lastBatch).offset === 0;
  // Whatever remains is from another cluster.
  if (isEmptied && copy !== null && own === undefined) return { ...found, flushed: null };
  if (isEmptied && flushed === null && (isClean || copy !== null)) return { ...found, traces: 'leftovers' };
  const election = own === undefined ? stored : laterElection(stored, own);
  const isElectionFromCopy = election !== stored;
  const wasLonger = flushed === null && (await showsLongerLog({ disk, checksum }, survey, election, isClean));
  return { ...files, election, isElectionFromCopy, traces: wasLonger ? 'longer log' : 'none' };
}

/** An operator who restores the metadata log also brings an older `quorum-state`, or that of another node. */
function laterElection(stored: LossEvidence['election'], copy: ElectionState): ElectionState {
  if (typeof stored === 'string') return copy;
  const { epoch, leaderId, voted, loss } = copy;
  if (epoch > stored.epoch) {
    // The bad records have gone with the replaced log.
    return loss !== undefined && stored.loss === undefined ? { ...copy, loss: withoutBadRecords(loss) } : copy;
  }
  const hasChosen = leaderId >= 0 || (voted !== null && voted.id !== stored.voted?.id);
  return epoch === stored.epoch && stored.leaderId < 0 && hasChosen ? { ...stored, leaderId, voted } : stored;
}

/** The loss that remains if the file with the bad records is replaced. */
export function withoutBadRecords({ state, cause }: LogLoss): LogLoss {
  return { state, cause: cause.kind === 'bad-records' ? { ...cause, kind: 'missing-data' } : cause };
}

/** The state in which the replica starts; undefined if it is intact. */
export function lossOf(evidence: LossEvidence): LogLoss | undefined {
  const damage = damageOf(evidence);
  if (evidence.traces === 'leftovers' && damage !== 'bad-records') return emptyDisk;
  const durable = durableExtent(evidence);
  if (lacksVote(evidence)) {
    const kind = damage === 'bad-records' ? damage : 'missing-data';
    return { state: { name: 'vote-unknown' }, cause: { kind, durable } };
  }
  return damage === 'none'
    ? undefined
    : { state: stateWithin(longestExtent(evidence)), cause: { kind: damage, durable } };
}

function damageOf(evidence: LossEvidence): Exclude<LossCause['kind'], 'empty-disk'> | 'none' {
  const { survey, flushed, traces } = evidence;
  if (survey.hasReadError || lacksFirstSnapshot(survey)) return 'bad-records';
  const isShort = traces !== 'none' || isBehind(survey.end, flushedEnd(evidence));
  // A power failure may keep a later write and lose an earlier one, but only beyond the flush checkpoint.
  if (survey.hasBatchAfterCut && isBehind(survey.end, survey.lastBatch))
    return isShort || flushed === null ? 'bad-records' : 'torn-write';
  // Without the flush checkpoint, nothing shows that a broken last batch was never acknowledged, or that no whole batch
  // has vanished with that file. If this node voted at once, it could elect a voter that had stopped before that commit.
  if (!isShort) return evidence.hasLostCheckpoint || (flushed === null && survey.cut !== null) ? 'torn-write' : 'none';
  return survey.damagedSnapshots.length > 0 ? 'bad-records' : 'missing-data';
}

/** The election state is durable before any record of its epoch is fetched. */
function lacksVote(evidence: LossEvidence): boolean {
  const { election, traces } = evidence;
  if (typeof election !== 'string') return election.epoch < flushedEnd(evidence).epoch;
  return election === 'corrupt' || traces !== 'none' || writtenEnd(evidence).offset > 0;
}

function lacksFirstSnapshot({ end, damagedSnapshots }: MetadataSurvey): boolean {
  return end.offset === 0 && damagedSnapshots.length > 0;
}

/** The furthest end that a file shows to have been flushed. */
function flushedEnd({ survey, flushed }: LossEvidence): OffsetAndEpoch {
  const { offset, epoch } = survey.damagedSnapshots.reduce(laterEnd, flushed ?? survey.end);
  return { offset, epoch };
}

/** The furthest end that a file shows to have been written. */
function writtenEnd(evidence: LossEvidence): OffsetAndEpoch {
  return laterEnd(flushedEnd(evidence), evidence.survey.lastBatch);
}

function wholeLastEpoch(evidence: LossEvidence): LogExtent {
  const { election } = evidence;
  const epoch = Math.max(writtenEnd(evidence).epoch, typeof election === 'string' ? 0 : election.epoch);
  return { offset: 'unknown', epoch };
}

/** The longest log that the replica can have had. */
function longestExtent(evidence: LossEvidence): LogExtent {
  const { survey, flushed, traces } = evidence;
  const written = writtenEnd(evidence);
  const endsAtClose = flushed?.isClosed === true && !isBehind(flushed, written);
  const endsAtTail = survey.isTailIntact && traces === 'none' && !isBehind(survey.lastBatch, written);
  return (endsAtClose || endsAtTail) && isBehind(survey.end, written) ? written : wholeLastEpoch(evidence);
}

/** How much of the log was durable. Without a flush checkpoint, that may be all that was written. */
function durableExtent(evidence: LossEvidence): LogExtent {
  const { survey, flushed, traces } = evidence;
  const shown = flushed === null ? writtenEnd(evidence) : flushedEnd(evidence);
  // The first snapshot has no offset of its own, but every log with a record repeats its contents.
  const proven = lacksFirstSnapshot(survey) ? laterEnd(shown, { offset: 1, epoch: 0 }) : shown;
  return traces !== 'none' && !isBehind(survey.end, proven) ? wholeLastEpoch(evidence) : proven;
}

/** Without the flush checkpoint, the manifest still records the end of the sealed segments and of a closed log. */
async function showsLongerLog(
  { disk, checksum }: Pick<Node, 'disk' | 'checksum'>,
  survey: MetadataSurvey,
  election: LossEvidence['election'],
  isClean: boolean,
) {
  const { end, cut, lastBatch } = survey;
  if (isClean && cut !== null && !survey.isTailIntact) return true;
  const lastOffset = Math.max(end.offset, lastBatch.offset);
  // A node with an empty disk learns of a leader some seconds before it may fetch.
  if (lastOffset === 0 && typeof election !== 'string' && election.loss?.cause.kind === 'empty-disk') return false;
  if (lastOffset === 0 && (isClean || (typeof election !== 'string' && election.leaderId >= 0))) return true;
  const metadata = await readPartitionMetadata(disk, metadataLogDirectory);
  const endOffset = (metadata && parseManifest(metadata.rest, checksum))?.layout?.segments.at(-1)?.endOffset ?? 0;
  return verdictAtEnd({ logStartOffset: 0, endOffset, isEndExact: false }, lastOffset).kind === 'lacks';
}

async function readElection(disk: Disk): Promise<LossEvidence['election']> {
  try {
    return (await readQuorumState(disk, metadataLogDirectory)) ?? 'missing';
  } catch (error) {
    if (error instanceof QuorumStateError || isBadSector(error)) return 'corrupt';
    throw error;
  }
}
