/** The log directories of a node on this machine. */
import { existsSync } from 'node:fs';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { MetaProperties } from '#engine/quorum/meta-properties.ts';
import { logDirectoryPaths, metaPropertiesOf, openDirectory } from '../storage/log-directories.ts';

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
