/**
 * Log directories without meta.properties on a node that was formatted: they are new, or their disks are not mounted.
 */
import type { DirectoryId, NodeId } from '../base/brands.ts';
import { systemClock } from '../io/clock.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import { directoryId } from '../protocol/uuid.ts';
import { claimDirectory, KraftStorageError, type LoadedStorage } from '../quorum/kraft-storage.ts';
import { formatOthersCommand } from './first-start.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';
import type { NodeOptions } from './node-options.ts';

/**
 * Adopts the new directories, unless a directory known to the metadata is missing: its partitions would restart empty
 * and lose their records. In that case it throws KraftStorageError before changing any file.
 *
 * @param known returns this broker's directories according to the metadata; called only if there are new ones.
 */
export async function claimNewDirectories(
  directories: readonly NodeDirectory[],
  storage: LoadedStorage,
  known: () => readonly DirectoryId[],
  { config, file }: Pick<NodeOptions, 'config' | 'file'>,
): Promise<void> {
  const unclaimed = directories.filter(({ path }) => storage.newDirectories.includes(path));
  if (unclaimed.length === 0) return;
  const present = new Set(storage.directoryIds.values());
  const missing = [...new Set(known())].filter((id) => !present.has(id));
  if (missing.length > 0) {
    const paths = unclaimed.map(({ path }) => path).join(', ');
    throw new KraftStorageError(
      'missing-directory',
      `No \`meta.properties\` found in ${paths}, and a log directory that this broker had is missing ` +
        `(directory.id ${missing.join(', ')}). Check that its disk is mounted. If the disk was replaced, run: ` +
        formatOthersCommand(config, storage.clusterId, file),
    );
  }
  for (const { disk } of unclaimed) {
    await claimDirectory(disk, storage, systemClock).catch((error: unknown) => failDirectory(disk, error));
  }
}

/** Adds recovery advice to the error for a missing metadata directory. Other errors are returned unchanged. */
export function withAdvice(error: unknown, { config, file }: Pick<NodeOptions, 'config' | 'file'>): unknown {
  if (!(error instanceof KraftStorageError) || error.clusterId === undefined) return error;
  const command = formatOthersCommand(config, error.clusterId, file);
  const advice = `Check that its disk is mounted. If the disk was replaced, run: ${command}`;
  return new KraftStorageError(error.reason, `${error.message} ${advice}`);
}

/** The directories to which the controller has this node's replicas assigned (KIP-858). */
export function directoriesOfReplicas(
  image: Pick<CommittedView, 'topics' | 'partitions'>,
  nodeId: NodeId,
): Set<DirectoryId> {
  const found = new Set<DirectoryId>();
  for (const topicId of image.topics.keys()) {
    const partitions = image.partitions(topicId);
    for (let index = 0; partitions !== undefined && index < partitions.count; index++) {
      const { replicas, directories } = partitions.shape(index);
      const id = directories[replicas.indexOf(nodeId)];
      if (id !== undefined && id !== directoryId.unassigned && id !== directoryId.migrating) found.add(id);
    }
  }
  return found;
}
