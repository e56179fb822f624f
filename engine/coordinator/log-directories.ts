import { chmodSync, mkdirSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Clock } from '../base/clock.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import { dataDirectoryMode } from '../base/file-modes.ts';
import type { Logger } from '../base/logger.ts';
import { OperationWatch } from '../base/operation-watch.ts';
import { promised } from '../base/promised.ts';
import { type DirectoryLock, DirectoryLockError, lockDirectories } from '../io/directory-lock.ts';
import { DescriptorCache } from '../io/disk/descriptor-cache.ts';
import { DirectoryState } from '../io/disk/directory-state.ts';
import { RealDisk } from '../io/disk/real-disk.ts';
import { nullIfBadSector } from '../log/common/log-error.ts';
import {
  cleanShutdownFileName,
  cleanShutdownMaxBytes,
  formatCleanShutdown,
  parseCleanShutdown,
} from '../log/files/checkpoints.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { flushSummaries } from './log-summaries.ts';
import { plannedShards } from './planned-shards.ts';
import { epochOfKilledProcess } from './running-marker.ts';

/** One log directory, as the coordinator uses it. Each shard has its own Disk for it; all share the same state word. */
export interface NodeDirectory {
  readonly path: string;
  readonly disk: Disk;
  readonly stateWord: SharedArrayBuffer;
  /** The shared counters of the directory's logs and summaries: see `LogDirectory.logs`. */
  readonly logsWord: SharedArrayBuffer;
  /** Whether the last process closed the directory properly. */
  isClean: boolean;
  /**
   * The broker epoch under which the last process wrote everything that it acknowledged to the directory; -1 if that is
   * not certain.
   */
  previousBrokerEpoch: number;
}

export interface OpenedDirectories {
  /** In the order of `log.dirs`. */
  readonly directories: NodeDirectory[];
  readonly metadata: NodeDirectory;
  readonly locks: readonly DirectoryLock[];
}

const coordinatorDescriptors = 64;

/**
 * Creates, locks and opens the log directories before any file is read. Unusable directories start offline, and the
 * node serves the rest. Throws DirectoryLockError if a directory is in use or the metadata directory is unusable.
 */
export async function openDirectories(config: BrokerConfig, clock: Clock, logger: Logger): Promise<OpenedDirectories> {
  const logDirs = config.logDirs.map((path) => resolve(path));
  const metadataDir = resolve(config.metadataLogDir);
  const paths = logDirs.includes(metadataDir) ? logDirs : [...logDirs, metadataDir];
  const unusable = new Map<string, string>();
  for (const path of paths) {
    try {
      mkdirSync(path, { recursive: true, mode: dataDirectoryMode });
    } catch (error) {
      unusable.set(path, error instanceof Error ? error.message : String(error));
    }
  }
  const locks = await lock(paths, unusable);
  if (unusable.has(metadataDir)) {
    await Promise.all(locks.map((each) => each.release()));
    throw new DirectoryLockError('unavailable', metadataDir, `cannot be used: ${unusable.get(metadataDir)}`);
  }
  for (const path of paths) if (!unusable.has(path)) denyOtherUsers(path, logger);
  const descriptors = new DescriptorCache(coordinatorDescriptors);
  const shards = config.isBroker ? plannedShards(config) : 0;
  const all = paths.map((path): NodeDirectory => {
    const stateWord = DirectoryState.allocate(shards + 1);
    const state = new DirectoryState(new Int32Array(stateWord));
    const watch = new OperationWatch(state.health?.cellsOf(shards));
    const disk = new RealDisk({ root: path, clock, logger, state, descriptors, watch });
    const reason = unusable.get(path);
    if (reason !== undefined) disk.fail(reason);
    const logsWord = new SharedArrayBuffer(12);
    return { path, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 };
  });
  const directories = all.filter(({ path }) => logDirs.includes(path));
  const metadata = all.find(({ path }) => path === metadataDir)!;
  return { directories, metadata, locks };
}

/**
 * Earlier releases and Apache Kafka created files that every user can read, and closing the directory protects them all.
 * The mode of someone else's directory, or of a shared one such as /tmp, is not the node's to change.
 */
function denyOtherUsers(path: string, logger: Logger): void {
  const [ofOthers, sticky] = [0o007, 0o1000];
  try {
    const { mode, uid } = statSync(path);
    if ((mode & ofOthers) === 0 || (mode & sticky) !== 0 || uid !== process.getuid?.()) return;
    chmodSync(path, mode & 0o7777 & ~ofOthers);
  } catch (error) {
    logger.warn({ directory: path, err: error }, 'other users may be able to read a log directory');
  }
}

/** Locks the directories. A directory in use aborts startup, and any other failure adds it to `unusable`. */
async function lock(paths: readonly string[], unusable: Map<string, string>): Promise<DirectoryLock[]> {
  for (;;) {
    const usable = paths.filter((path) => !unusable.has(path));
    try {
      return await lockDirectories(usable);
    } catch (error) {
      if (!(error instanceof DirectoryLockError) || error.reason === 'held') throw error;
      unusable.set(error.directory, error.message);
    }
  }
}

/** Reads the clean-shutdown marker. */
export async function readCleanShutdown(directory: NodeDirectory): Promise<void> {
  const { disk } = directory;
  if (!disk.isOnline()) return;
  try {
    const size = await promised<number>((done) => disk.size(cleanShutdownFileName, done));
    if (size < 0) {
      directory.previousBrokerEpoch = await epochOfKilledProcess(directory);
      return;
    }
    const bytes = await nullIfBadSector(
      promised<Uint8Array>((done) => disk.readFile(cleanShutdownFileName, cleanShutdownMaxBytes, done)),
    );
    directory.isClean = true;
    directory.previousBrokerEpoch = bytes === null ? -1 : parseCleanShutdown(bytes);
  } catch (error) {
    failDirectory(disk, error);
  }
}

/**
 * Removes the clean shutdown marker, so that a crash leaves the directory unclean. This happens just before logs are
 * opened, because a startup that is rejected or finds no quorum must change nothing.
 */
export async function removeCleanShutdown({ disk, isClean }: NodeDirectory): Promise<void> {
  if (!isClean || !disk.isOnline()) return;
  try {
    await promised<void>((done) => disk.remove(cleanShutdownFileName, done));
    // If the marker reappeared after a crash, unclean logs would be treated as cleanly closed.
    await promised<void>((done) => disk.syncDirectory('.', done));
  } catch (error) {
    failDirectory(disk, error);
  }
}

/** Writes the marker, when every log in the directory has been flushed and closed. */
export async function markCleanShutdown(directory: NodeDirectory, brokerEpoch: number): Promise<void> {
  const bytes = formatCleanShutdown(brokerEpoch);
  try {
    // The marker vouches for the summaries too, also after a power failure.
    await flushSummaries(directory);
    await promised<void>((done) => directory.disk.replaceFile(cleanShutdownFileName, bytes, done));
  } catch (error) {
    failDirectory(directory.disk, error);
  }
}

/** The epoch that all directories agree on. -1 if they differ: some of the data may be older than the rest. */
export function previousBrokerEpoch(directories: readonly NodeDirectory[]): number {
  const [first, ...others] = directories.map((directory) => directory.previousBrokerEpoch);
  return others.every((epoch) => epoch === first) ? (first ?? -1) : -1;
}

/**
 * Takes the directory offline after a disk error outside any log, because nothing in it can be relied on. Throws other
 * errors again.
 */
export function failDirectory(disk: Disk, error: unknown): void {
  if (!(error instanceof DiskError)) throw error;
  disk.fail(error.message);
}
