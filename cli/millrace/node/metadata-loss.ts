/** A controller that has lost metadata and finds no leader serves no requests, so these functions use its files. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { commitCheckpointFileName, decodeCommitCheckpoint } from '#engine/quorum/commit-checkpoint.ts';
import { lossConsentPath } from '#engine/quorum/loss-monitor.ts';
import { doubtText, metadataLossAdvice } from '#engine/quorum/loss-texts.ts';
import { decodeQuorumState, QuorumStateError, quorumStateFileName } from '#engine/quorum/quorum-state-file.ts';
import { conflictMarkerName, metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import type { LogLoss } from '#engine/raft/loss-states.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';

/** Throws CommandError if the election state cannot be read. */
function lossIn(directory: string): LogLoss | undefined {
  const path = join(directory, metadataLogDirectory, quorumStateFileName);
  try {
    return decodeQuorumState(readFileSync(path)).loss;
  } catch (error) {
    if (!(error instanceof QuorumStateError) && errnoOf(error) === '') throw error;
    throw new CommandError(`${path} cannot be read: ${(error as Error).message}`);
  }
}

export function metadataLossWarnings(directory: string): Diagnostic[] {
  try {
    const loss = lossIn(directory);
    if (loss === undefined) return [];
    const what = `the controller in ${directory} ${doubtText(loss.cause.kind)}`;
    return [{ what, advice: metadataLossAdvice(directory, loss) }];
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return [{ what: `the controller in ${directory} cannot be examined`, advice: error.message }];
  }
}

/** Whether the node has found its metadata to conflict with that of the controllers. */
function hasConflict(directory: string): boolean {
  if (existsSync(join(directory, conflictMarkerName))) return true;
  const path = join(directory, metadataLogDirectory, commitCheckpointFileName);
  return existsSync(path) && decodeCommitCheckpoint(readFileSync(path)).hasOldConflictMark;
}

/** Returns the message for the operator. Throws CommandError. */
export function acceptMetadataLoss(directory: string): string {
  const isWaiting = lossIn(directory) !== undefined;
  try {
    const setsAside = hasConflict(directory);
    if (isWaiting || setsAside) writeFileSync(join(directory, lossConsentPath), '');
    if (setsAside)
      return 'At its next start, the node sets its metadata aside and fetches that of the controllers. The logs of topics that they lack become stray logs.';
  } catch (error) {
    throw new CommandError(`The loss could not be accepted: ${(error as Error).message}`);
  }
  if (!isWaiting) throw new CommandError(`The node in ${directory} does not wait for lost metadata.`);
  return 'The controller takes part in elections again within a second, or when it is started.';
}
