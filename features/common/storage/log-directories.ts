import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Disk } from '#engine/base/disk.ts';
import { DiskError } from '#engine/base/disk.ts';
import { dataDirectoryMode } from '#engine/base/file-modes.ts';
import { systemClock } from '#engine/io/clock.ts';
import { DescriptorCache } from '#engine/io/disk/descriptor-cache.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { RealDisk } from '#engine/io/disk/real-disk.ts';
import { createLogger } from '#engine/io/logger.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { KraftStorageError, readMetaProperties } from '#engine/quorum/kraft-storage.ts';
import type { MetaProperties } from '#engine/quorum/meta-properties.ts';
import { CommandError } from '../command-error.ts';

/** Only a few small files of each directory are read or written, one at a time. */
const openFiles = 8;

/** log.dirs and metadata.log.dir as sorted, distinct absolute paths. */
export function logDirectoryPaths(config: BrokerConfig): string[] {
  return [...new Set([...config.logDirs, config.metadataLogDir].map((path) => resolve(path)))].sort();
}

/** Opens the directory as a Disk that throws errors without logging them. */
export function openDirectory(root: string): Disk {
  return new RealDisk({
    root,
    clock: systemClock,
    logger: createLogger({ thread: 'kafka-storage', level: 'silent' }),
    state: new DirectoryState(),
    descriptors: new DescriptorCache(openFiles),
  });
}

/** Creates the directory if it does not exist. Throws CommandError. */
export function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { recursive: true, mode: dataDirectoryMode });
  } catch (error) {
    throw new CommandError(`Cannot create the log directory ${path}: ${(error as Error).message}`);
  }
}

/** Returns null for an unformatted directory. Throws CommandError if its state cannot be determined. */
export async function metaPropertiesOf(disk: Disk): Promise<MetaProperties | null> {
  try {
    return await readMetaProperties(disk);
  } catch (error) {
    if (error instanceof KraftStorageError) throw new CommandError(error.message);
    if (error instanceof DiskError) throw new CommandError(`I/O error in ${disk.root}: ${error.message}`);
    throw error;
  }
}
