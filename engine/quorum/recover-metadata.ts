/**
 * Prepares a damaged metadata directory for being opened. What cannot be used is moved to a subdirectory, and is
 * fetched from the leader again. Before that, `quorum-state` records how long the log can have been.
 */

import type { NodeId, Uuid } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import type { Disk, DiskFile } from '../base/disk.ts';
import { logLimits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import { completed, promised } from '../base/promised.ts';
import { isBadSector } from '../log/common/log-error.ts';
import { entriesOf, hasFile, readIfUsable, withFile } from '../log/files/disk-promises.ts';
import { fileSuffix, leaderEpochFileName, partitionMetadataFileName } from '../log/files/file-names.ts';
import { emptyBytes } from '../protocol/types.ts';
import { combinedLoss, emptyDisk, type LogLoss, mayLackRecords } from '../raft/loss-states.ts';
import type { ElectionState } from '../raft/types.ts';
import { commitCheckpointFileName, encodeCommitCheckpoint, readCommitCheckpoint } from './commit-checkpoint.ts';
import { correctBitFlips } from './correct-bit-flips.ts';
import { flushCheckpointFileName } from './flush-checkpoint.ts';
import { findEvidence, type LossEvidence, lossOf, withoutBadRecords } from './loss-evidence.ts';
import { lossConsentPath, lossMarkerBytes } from './loss-monitor.ts';
import { badRecordsAdvice } from './loss-texts.ts';
import { type LogCut, MetadataSurvey } from './metadata-survey.ts';
import {
  encodeQuorumState,
  encodeQuorumStateCopy,
  QuorumStateError,
  quorumStateCopyName,
  quorumStateFileName,
} from './quorum-state-file.ts';
import { MetadataCorruptError } from './raft-records.ts';
import { snapshotFileName } from './raft-snapshots.ts';
import { conflictMarkerName, lossMarkerName, metadataLogDirectory } from './raft-startup.ts';

export interface MetadataRecovery {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly logger: Logger;
  readonly nodeId: NodeId;
  readonly clusterId: Uuid;
  readonly isController: boolean;
  /** This node is a controller, and its configuration names no other. */
  readonly isAlone: boolean;
}

const strayPrefix = 'stray-';
const noElection: ElectionState = { epoch: 0, leaderId: -1, voted: null };

/** Throws MetadataCorruptError or DiskError. */
export async function recoverMetadata(context: MetadataRecovery): Promise<void> {
  const { disk, checksum } = context;
  await moveOldConflictMark(disk);
  // A sole controller has nowhere to fetch from.
  const hasConflict = !context.isAlone && (await hasFile(disk, conflictMarkerName));
  if (hasConflict && (await hasFile(disk, lossConsentPath))) await setAllAside(context);
  const damage = await uncorrectableDamage(context);
  const survey = await MetadataSurvey.of(disk, checksum, true);
  // The log would end at that gap, although the snapshot and the segments after the gap lack nothing.
  if (survey.coveredSegments.length > 0) {
    const movedTo = await setAside(disk, survey.names, survey.coveredSegments, null);
    const fields = { directory: `${disk.root}/${metadataLogDirectory}`, files: survey.coveredSegments, movedTo };
    context.logger.warn(
      fields,
      'the metadata log has a gap that a snapshot covers; the segments before it were set aside',
    );
    return recoverMetadata(context);
  }
  await repair(context, survey, damage);
  // What remains now is a contradiction between leader epochs, which no checksum locates.
  const remaining = damage === null ? null : await uncorrectableDamage(context);
  if (remaining === null) return;
  const distrusted = await MetadataSurvey.of(disk, checksum, false);
  distrusted.isTailIntact = false;
  await repair(context, distrusted, remaining);
}

async function moveOldConflictMark(disk: Disk): Promise<void> {
  const { offset, hasOldConflictMark } = await readCommitCheckpoint(disk, metadataLogDirectory);
  if (!hasOldConflictMark) return;
  const path = `${metadataLogDirectory}/${commitCheckpointFileName}`;
  await completed((done) => disk.replaceFile(conflictMarkerName, emptyBytes, done));
  await completed((done) => disk.replaceFile(path, encodeCommitCheckpoint(offset), done));
}

/** The operator has chosen the quorum's metadata over this node's, which conflicts with it. */
async function setAllAside(context: MetadataRecovery): Promise<void> {
  const { disk, logger } = context;
  const entries = await entriesOf(disk, metadataLogDirectory);
  const kept = [quorumStateFileName, snapshotFileName({ offset: 0, epoch: 0 })];
  const files = entries.filter(({ isDirectory }) => !isDirectory).map(({ name }) => name);
  const names = files.filter((name) => !kept.includes(name) && `${metadataLogDirectory}/${name}` !== lossConsentPath);
  await completed((done) => disk.replaceFile(lossMarkerName, lossMarkerBytes(disk), done));
  await completed((done) => disk.remove(flushCheckpointFileName, done));
  await writeElection(context, { ...noElection, loss: emptyDisk });
  const all = entries.map(({ name }) => name);
  const movedTo = await setAside(disk, all, names, null);
  // These go last, so that the files are still moved after a crash.
  for (const path of [lossConsentPath, conflictMarkerName]) await completed((done) => disk.remove(path, done));
  logger.warn({ directory: `${disk.root}/${metadataLogDirectory}`, movedTo }, 'the conflicting metadata was set aside');
}

async function uncorrectableDamage(context: MetadataRecovery): Promise<Error | null> {
  try {
    await correctBitFlips(context);
    return null;
  } catch (error) {
    const isDamage = error instanceof MetadataCorruptError || error instanceof QuorumStateError || isBadSector(error);
    if (isDamage) return error as Error;
    throw error;
  }
}

async function repair(context: MetadataRecovery, survey: MetadataSurvey, damage: Error | null): Promise<void> {
  const { disk, logger, nodeId, isAlone } = context;
  const evidence = await findEvidence(context, survey);
  const loss = lossOf(evidence);
  const isSole = isAlone && (survey.voters ?? []).every(({ id }) => id === nodeId);
  const lacksRecords = loss !== undefined && mayLackRecords(survey.end, loss.cause);
  const needsConsent = isSole && lacksRecords && loss.cause.kind === 'bad-records';
  if (needsConsent) await requireConsent(context, evidence, loss, damage);
  // The log's own recovery removes a torn last write.
  const cut = lacksRecords || survey.hasBatchAfterCut || survey.hasReadError ? survey.cut : null;
  const names = [...survey.damagedSnapshots.map(snapshotFileName), ...(cut?.segments.toReversed() ?? [])];
  for (const name of [leaderEpochFileName, partitionMetadataFileName]) {
    const path = `${metadataLogDirectory}/${name}`;
    if (survey.names.includes(name) && (await readIfUsable(disk, path, logLimits.epochFileBytes)) === null)
      names.push(name);
  }
  const directory = `${disk.root}/${metadataLogDirectory}`;
  if (loss !== undefined) {
    // An earlier consent does not cover this loss.
    if (!needsConsent) await completed((done) => disk.remove(lossConsentPath, done));
    await recordLoss(context, evidence, loss);
  } else if (evidence.isElectionFromCopy && typeof evidence.election !== 'string') {
    await writeElection(context, evidence.election);
    logger.info({ directory }, `${quorumStateFileName} was restored from ${quorumStateCopyName}`);
  }
  const movedTo = names.length === 0 ? undefined : await setAside(disk, survey.names, names, cut);
  if (loss === undefined && movedTo === undefined) return;
  const fields = { directory, endOffset: survey.end.offset, files: names, movedTo };
  logger.warn(fields, findingOf(evidence, lacksRecords, movedTo));
}

function findingOf(evidence: LossEvidence, lacksRecords: boolean, movedTo: string | undefined): string {
  const { election, flushed, traces } = evidence;
  const remedy = 'this node compares itself with the other copies of the metadata';
  if (traces === 'leftovers') return `the metadata log is empty, but files of an earlier node remain; ${remedy}`;
  if (movedTo !== undefined) return `the metadata log is damaged; ${remedy}`;
  if (lacksRecords) return `the metadata log ends earlier than it once did on this node; ${remedy}`;
  if (flushed === null && lossOf(evidence)?.cause.kind === 'torn-write')
    return `${flushCheckpointFileName} is missing or corrupt, so the metadata log may have been longer; ${remedy}`;
  return `${quorumStateFileName} is ${typeof election === 'string' ? election : 'older than the log'}; ${remedy}`;
}

/**
 * A sole controller has nowhere to fetch from, so it leaves its files as they are. It records the loss for
 * `millrace node accept-metadata-loss`, but not where the damage is, because the operator may restore the file.
 */
async function requireConsent(context: MetadataRecovery, evidence: LossEvidence, loss: LogLoss, damage: Error | null) {
  const { disk } = context;
  if (await hasFile(disk, lossConsentPath)) return;
  await recordLoss(context, evidence, withoutBadRecords(loss));
  const { damagedSnapshots, cut, end } = evidence.survey;
  const [name = cut?.segments[0]] = damagedSnapshots.map(snapshotFileName);
  const place = damagedSnapshots.length > 0 ? '' : ` at byte ${cut?.keptBytes}, offset ${end.offset}`;
  const isUnlocated = damage instanceof MetadataCorruptError || name === undefined;
  const problem = isUnlocated ? damage?.message : `${disk.root}/${metadataLogDirectory}/${name} is corrupt${place}`;
  throw new MetadataCorruptError(`${problem}, and no other controller is configured. ${badRecordsAdvice(disk.root)}`);
}

function recordLoss(context: MetadataRecovery, { election, flushed }: LossEvidence, found: LogLoss): Promise<void> {
  // A sole controller has led every epoch, so its checkpoint shows which ones its brokers may have seen.
  const forgotten = { ...noElection, epoch: context.isAlone ? (flushed?.epoch ?? 0) : 0 };
  const before = typeof election === 'string' ? forgotten : election;
  return writeElection(context, { ...before, loss: combinedLoss(before.loss ?? found, found) });
}

async function writeElection({ disk, clusterId, isController }: MetadataRecovery, state: ElectionState): Promise<void> {
  await completed((done) => disk.makeDirectory(metadataLogDirectory, done));
  // Version 1 keeps the directory ID of the vote. The next election state is written in the quorum's version again.
  const bytes = encodeQuorumState(state, 1, []);
  await completed((done) => disk.replaceFile(`${metadataLogDirectory}/${quorumStateFileName}`, bytes, done));
  const copy = encodeQuorumStateCopy(state, clusterId);
  if (isController) await completed((done) => disk.replaceFile(quorumStateCopyName, copy, done));
}

/** Moves the files to a new subdirectory, whose name it returns. The usable part of the cut segment stays as a copy. */
async function setAside(disk: Disk, existing: readonly string[], names: readonly string[], cut: LogCut | null) {
  let number = 1;
  while (existing.includes(`${strayPrefix}${number}`)) number++;
  const stray = `${metadataLogDirectory}/${strayPrefix}${number}`;
  await completed((done) => disk.makeDirectory(stray, done));
  for (const name of names) {
    const path = `${metadataLogDirectory}/${name}`;
    const keptBytes = name === cut?.segments[0] ? cut.keptBytes : 0;
    if (keptBytes > 0) await copyStart(disk, path, path + fileSuffix.temporary, keptBytes);
    await completed((done) => disk.rename(path, `${stray}/${name}`, done));
    if (keptBytes > 0) await completed((done) => disk.rename(path + fileSuffix.temporary, path, done));
  }
  return `${strayPrefix}${number}`;
}

async function copyStart(disk: Disk, from: string, to: string, sizeBytes: number): Promise<void> {
  await completed((done) => disk.remove(to, done));
  const copy = async (source: DiskFile, target: DiskFile): Promise<void> => {
    for (let at = 0; at < sizeBytes; at += logLimits.recoveryChunkBytes) {
      const bytes = new Uint8Array(Math.min(logLimits.recoveryChunkBytes, sizeBytes - at));
      await promised<number>((done) => disk.read(source, at, bytes, false, done));
      await promised<number>((done) => disk.write(target, at, [bytes], done));
    }
    await completed((done) => disk.sync(target, done));
  };
  await withFile(disk, from, (source) => withFile(disk, to, (target) => copy(source, target)));
}
