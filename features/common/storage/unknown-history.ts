/** Formats a voter that may have voted before on a disk that is lost. See docs/decisions/0069. */
import { join } from 'node:path';
import { DiskError } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import {
  encodeQuorumState,
  encodeQuorumStateCopy,
  quorumStateCopyName,
  quorumStateFileName,
} from '#engine/quorum/quorum-state-file.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { emptyDisk } from '#engine/raft/loss-states.ts';
import type { ElectionState } from '#engine/raft/types.ts';
import { CommandError } from '../command-error.ts';
import type { FormatPlan } from './format-plan.ts';
import { makeDirectory, openDirectory } from './log-directories.ts';

/**
 * Nothing on a new machine shows whether its node has voted before. A controller with this state neither leads nor
 * votes until it has found a leader, or until all other voters have reported their logs.
 */
const unknownHistory: ElectionState = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };

/** Runs `format`, which formats the metadata directory at `path`, and stores that state. Throws CommandError. */
export async function withUnknownHistory(path: string, plan: FormatPlan, format: () => Promise<void>): Promise<void> {
  // The copy has the same effect, and protects a node whose format is interrupted after meta.properties.
  await write(path, quorumStateCopyName, encodeQuorumStateCopy(unknownHistory, plan.clusterId));
  await format();
  makeDirectory(join(path, metadataLogDirectory));
  const state = encodeQuorumState(unknownHistory, plan.levels.kraftVersion, []);
  await write(path, `${metadataLogDirectory}/${quorumStateFileName}`, state);
}

async function write(directory: string, name: string, bytes: Uint8Array): Promise<void> {
  makeDirectory(directory);
  try {
    await completed((done) => openDirectory(directory).replaceFile(name, bytes, done));
  } catch (error) {
    throw error instanceof DiskError ? new CommandError(`Cannot write to ${directory}: ${error.message}`) : error;
  }
}
