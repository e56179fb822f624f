/** The log directories of a node on this machine. */
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { MetaProperties } from '#engine/quorum/meta-properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { logDirectoryPaths, metaPropertiesOf, openDirectory } from '#features/common/storage/log-directories.ts';

export interface OwnDirectory {
  readonly path: string;
  /** Null if it is not formatted. */
  readonly meta: MetaProperties | null;
}

/** Throws CommandError. */
export function readDirectories(config: BrokerConfig): Promise<OwnDirectory[]> {
  const read = async (path: string) => ({
    path,
    meta: existsSync(path) ? await metaPropertiesOf(openDirectory(path)) : null,
  });
  return Promise.all(logDirectoryPaths(config).map(read));
}

/** Throws CommandError if a directory is formatted for another node. */
export function requireOwnDirectories(directories: readonly OwnDirectory[], id: number, clusterId: string): void {
  for (const { path, meta } of directories) {
    if (meta === null || (meta.clusterId === clusterId && meta.nodeId === id)) continue;
    const owner = `node ${meta.nodeId} of cluster ${meta.clusterId}`;
    throw new CommandError(`${path} belongs to ${owner}, and this is node ${id} of cluster ${clusterId}.`);
  }
}

/** The owner of the directory, or of its nearest existing parent. */
export function ownerOf(path: string): { readonly uid: number; readonly gid: number } {
  return existsSync(path) ? statSync(path) : ownerOf(dirname(path));
}

/**
 * When run as root, does the work as the owner of the directory or its nearest existing parent, because a service
 * running as that user could not open root's files. The work must not import modules, which that user may be unable to
 * read.
 */
export async function asOwnerOf(path: string, work: () => Promise<void>): Promise<void> {
  if (process.geteuid?.() !== 0) return work();
  const { uid, gid } = ownerOf(path);
  const ownGid = process.getegid!();
  process.setegid!(gid);
  process.seteuid!(uid);
  try {
    await work();
  } finally {
    process.seteuid!(0);
    process.setegid!(ownGid);
  }
}
