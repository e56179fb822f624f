import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeId, PartitionRow } from '../base/brands.ts';
import type { DirectoryEntry } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { promised } from '../base/promised.ts';
import {
  futureDirectoryName,
  type ParsedDirectoryName,
  parseDirectoryName,
  partitionDirectoryName,
  strayDirectoryName,
} from '../log/files/file-names.ts';
import { unknownSize } from '../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import { metadataTopicName } from '../quorum/partition-raft-log.ts';
import { directoryWord, lostDirectory } from '../replica/common/log-directory.ts';
import type { CheckpointedOffsets, LogCheckpoints } from './log-checkpoints.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';
import { inheritSummaries, type SummaryStart } from './log-summaries.ts';

export interface LogFinderOptions {
  readonly nodeId: NodeId;
  readonly directories: readonly NodeDirectory[];
  readonly metadata: SharedMetadata;
  readonly checkpoints: LogCheckpoints;
  readonly logger: Logger;
  readonly randomHex: () => string;
  /** The index of the directory to which the controller has assigned this node's replica, or -1. */
  readonly assigned?: (row: PartitionRow) => number;
  /** Without it, the directories keep no summaries. */
  readonly summaries?: SummaryStart | undefined;
}

/** How many stray logs are reported at each startup. */
const maxStraysLogged = 10;
/** How many logs are registered per turn, because heartbeats and the metadata quorum share this thread. */
const logsPerTurn = 500;
/** How many checkpoint lines and partition rows are scanned per turn. */
const linesAtOnce = 50_000;
const rowsAtOnce = 250_000;

/** The directory of a log, as found on disk. */
interface FoundLog {
  readonly index: number;
  readonly directory: NodeDirectory;
  readonly name: string;
  readonly parsed: ParsedDirectoryName;
  readonly offsets: CheckpointedOffsets;
}

/**
 * Locates each partition's log and any future log at startup, and publishes them to the shards in the runtime columns.
 */
export class LogFinder {
  private readonly options: LogFinderOptions;
  /** Directories of deleted partitions, which are to be removed. */
  private readonly toDelete: FoundLog[] = [];
  private readonly futures: FoundLog[] = [];
  /** Logs that had passed offset 0 according to a checkpoint file, but are missing from that log directory. */
  private readonly missing: FoundLog[] = [];
  /** Whether a checkpoint file has a line for a log that does not exist, or lacks its directory's generation. */
  private hasStaleLines = false;

  constructor(options: LogFinderOptions) {
    this.options = options;
  }

  /**
   * Reads directory names and checkpoint files, but does not open every partition's directory. Logs of partitions that
   * are gone, or that have moved to other nodes, are renamed to `-stray` and stay until an administrator removes them,
   * as in Apache Kafka. A directory that cannot be read is offline, and its logs are not searched for elsewhere.
   */
  async find(): Promise<void> {
    const { checkpoints } = this.options;
    await checkpoints.runExclusive(() => this.findAll());
    // Remove stale lines, so that a new topic with the same name does not inherit them.
    if (this.hasStaleLines) await checkpoints.write();
  }

  private async findAll(): Promise<void> {
    const { directories } = this.options;
    for (const [index, directory] of directories.entries()) {
      await runOrFailDirectory(directory, () => this.findIn(index, directory));
    }
    for (const future of this.futures) await runOrFailDirectory(future.directory, () => this.resolveFutureLog(future));
    const { summaries } = this.options;
    if (summaries !== undefined) {
      const reading = { ...this.options, ...summaries };
      for (const [index, directory] of directories.entries())
        await runOrFailDirectory(directory, () => inheritSummaries(directory, index, reading));
    }
    if (directories.some(({ disk }) => !disk.isOnline())) await this.markMissingAsLost();
    for (const log of this.missing) this.adoptMissing(log);
  }

  /** Removes, one after the other and in the background, the directories that the last process had not removed yet. */
  async removeDeleted(): Promise<void> {
    for (const { directory, name } of this.toDelete) {
      try {
        await promised<void>((done) => directory.disk.removeDirectory(name, done));
      } catch (error) {
        const fields = { err: error, directory: directory.path, log: name };
        this.options.logger.error(fields, 'a deleted log could not be removed');
      }
    }
  }

  private async findIn(index: number, directory: NodeDirectory): Promise<void> {
    const entries = await promised<readonly DirectoryEntry[]>((done) => directory.disk.list('.', done));
    const { generation, ...offsets } = await this.options.checkpoints.read(directory);
    // Any new number outdates the manifests of the directory's logs, which Apache Kafka does not keep up to date.
    const drawn = generation ?? Number.parseInt(this.options.randomHex().slice(-7), 16) + 1;
    new Int32Array(directory.logsWord)[directoryWord.generation] = drawn;
    if (generation === null) {
      this.hasStaleLines = true;
      const message = 'another program has written an offset checkpoint, so the segments of each log are recorded anew';
      this.options.logger.info({ directory: directory.path }, message);
    }
    const logs = new Set<string>();
    const strays: string[] = [];
    // A replica may be assigned back meanwhile, and its new log must not be expected to have the records of a stray one.
    const deleted = new Set<string>();
    let seen = 0;
    for (const { name, isDirectory } of entries) {
      if (++seen % logsPerTurn === 0) await nextTurn();
      const parsed = parseDirectoryName(name);
      if (!isDirectory || parsed.topic === metadataTopicName) continue;
      const log = { index, directory, name, parsed, offsets };
      if (parsed.kind === 'deleted') this.toDelete.push(log);
      else if (parsed.kind === 'stray') strays.push(name);
      else if (parsed.kind === 'future') {
        this.futures.push(log);
        logs.add(plainName(log));
      } else if (parsed.kind === 'partition') ((await this.onFound(log)) ? logs : deleted).add(name);
    }
    if (strays.length > 0) {
      const fields = { directory: directory.path, count: strays.length, logs: strays.slice(0, maxStraysLogged) };
      this.options.logger.warn(fields, 'stray logs take up space until an administrator removes them');
    }
    // After a crash, a line may be older than the deletion of its log.
    for (const log of this.toDelete) if (!directory.isClean && log.index === index) deleted.add(plainName(log));
    for (const lines of Object.values(offsets)) {
      for (const name of lines.keys()) {
        if (++seen % linesAtOnce === 0) await nextTurn();
        if (logs.has(name)) continue;
        this.hasStaleLines = true;
        const isCommitted = lines === offsets.highWatermark || lines === offsets.logStartOffset;
        if (!isCommitted || lines.get(name) === 0 || deleted.has(name)) continue;
        this.missing.push({ index, directory, name, parsed: parseDirectoryName(name), offsets });
      }
    }
  }

  /** -1: this node has no replica of this partition (any more). */
  private rowOf({ parsed }: FoundLog): PartitionRow {
    const { metadata, nodeId } = this.options;
    const { topics, partitions } = metadata;
    const topicRow = topics.findByNameString(parsed.topic);
    const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, parsed.partition);
    return row >= 0 && partitions.replicas(row).includes(nodeId) ? row : -1;
  }

  private isAssigned(row: PartitionRow, index: number): boolean {
    return this.options.assigned?.(row) === index;
  }

  /** Registers a log, and returns whether it is in use. */
  private async onFound(log: FoundLog): Promise<boolean> {
    const { runtime } = this.options.metadata;
    const row = this.rowOf(log);
    if (row < 0) {
      await this.markAsStray(log, 'a log belongs to no replica of this node; it is marked as stray');
      return false;
    }
    const other = this.options.directories[runtime.logDirectory(row)];
    if (other !== undefined) {
      // The process stopped while one log was replacing the other. The controller's assignment identifies the new log.
      const isTheOne = this.isAssigned(row, log.index);
      const spare = isTheOne ? { ...log, directory: other } : log;
      await this.markAsStray(spare, 'another log directory has a log of this partition; this one is marked as stray');
      if (!isTheOne) return false;
      Atomics.sub(new Int32Array(other.logsWord), 0, 1);
    }
    this.adopt(row, log);
    return true;
  }

  /**
   * Publishes the checkpointed offsets of a missing log, so that opening it detects a loss. If all its records had been
   * deleted there is none: releases up to 0.7.0 gave such a replica no directory.
   *
   * The entries may belong to a deleted topic of the same name. So a replica that must catch up in any case takes its
   * start offset from its leader, and after a crash a sole replica is not said to have lost records.
   */
  private adoptMissing(log: FoundLog): void {
    const { partitions, runtime } = this.options.metadata;
    const { name, offsets } = log;
    const row = this.rowOf(log);
    if (row < 0 || runtime.logDirectory(row) !== -1) return;
    const endOffset = Math.max(offsets.highWatermark.get(name) ?? 0, offsets.recoveryPoint.get(name) ?? 0);
    const hadRecords = endOffset > (offsets.logStartOffset.get(name) ?? 0);
    const none = new Map<string, number>();
    const adoptWith = (changes: Partial<CheckpointedOffsets>): void =>
      this.adopt(row, { ...log, offsets: { ...offsets, cleanedOffset: none, ...changes } });
    if (this.mustCatchUp(row)) {
      if (hadRecords) adoptWith({ logStartOffset: none });
    } else if (log.directory.isClean || partitions.replicaCount(row) > 1) adoptWith({});
    else if (offsets.logStartOffset.has(name))
      adoptWith({ highWatermark: offsets.logStartOffset, recoveryPoint: none });
  }

  /** Whether another broker leads, and this replica cannot be elected before it has fetched from there. */
  private mustCatchUp(row: PartitionRow): boolean {
    const { metadata, nodeId } = this.options;
    const { leader, isr } = metadata.partitions.leaderAndIsrOf(row);
    return leader >= 0 && !isr.includes(nodeId) && !metadata.partitions.elr(row).includes(nodeId);
  }

  private adopt(row: PartitionRow, log: FoundLog): void {
    const { runtime } = this.options.metadata;
    const { index, directory, offsets } = log;
    const name = plainName(log);
    const recoveryPoint = offsets.recoveryPoint.get(name) ?? 0;
    Atomics.add(new Int32Array(directory.logsWord), 0, 1);
    runtime.open(row, {
      logDirectory: index,
      logStartOffset: offsets.logStartOffset.get(name) ?? 0,
      logEndOffset: offsets.highWatermark.get(name) ?? 0,
      highWatermark: offsets.highWatermark.get(name) ?? 0,
      recoveryPoint,
      sizeBytes: unknownSize,
    });
    // Records beyond the recovery point may be truncated and replaced by others, which must not count as cleaned.
    runtime.setCleanedOffset(row, Math.min(offsets.cleanedOffset.get(name) ?? 0, recoveryPoint));
  }

  /**
   * A move resumes if the current log exists or may be in an offline directory. Otherwise the future log is promoted,
   * but only if it was assigned at the controller, which proves that it had caught up.
   */
  private async resolveFutureLog(future: FoundLog): Promise<void> {
    const { metadata, directories, logger } = this.options;
    const { index, directory, name, parsed, offsets } = future;
    const row = this.rowOf(future);
    const current = row < 0 ? -1 : metadata.runtime.logDirectory(row);
    const isPossible = row >= 0 && current !== index && metadata.runtime.futureDirectory(row) < 0;
    const isLost = directories.some(({ disk }) => !disk.isOnline());
    if (isPossible && current < 0 && this.isAssigned(row, index)) {
      await promised<void>((done) => directory.disk.rename(name, plainName(future), done));
      logger.info(
        { directory: directory.path, log: plainName(future) },
        'a future log replaces the missing current log',
      );
      // The log may have been truncated when the process ended, so all of it is verified.
      this.adopt(row, { ...future, offsets: { ...offsets, recoveryPoint: new Map() } });
    } else if (isPossible && (current >= 0 || isLost)) {
      const topicId = metadata.topics.idOf(metadata.partitions.topicRow(row));
      const known = futureDirectoryName(parsed.topic, parsed.partition, topicId);
      if (name !== known) await promised<void>((done) => directory.disk.rename(name, known, done));
      metadata.runtime.setFuture(row, {
        directory: index,
        isPromoting: false,
        endOffset: offsets.highWatermark.get(plainName(future)) ?? 0,
        sizeBytes: unknownSize,
        recoveryPoint: offsets.recoveryPoint.get(plainName(future)) ?? 0,
      });
    } else await this.markAsStray(future, 'a future log is unusable; it is marked as stray');
  }

  private async markMissingAsLost(): Promise<void> {
    const { partitions, runtime } = this.options.metadata;
    const visit = (row: PartitionRow): void => {
      if (runtime.logDirectory(row) < 0) runtime.setLogDirectory(row, lostDirectory);
    };
    for (let first = 0; first < partitions.rowCount; first += rowsAtOnce) {
      if (first > 0) await nextTurn();
      partitions.forEachRow(visit, first, first + rowsAtOnce);
    }
  }

  private async markAsStray({ directory, name, parsed }: FoundLog, message: string): Promise<void> {
    const stray = strayDirectoryName(parsed.topic, parsed.partition, this.options.randomHex());
    this.options.logger.warn({ directory: directory.path, log: name, stray }, message);
    await promised<void>((done) => directory.disk.rename(name, stray, done));
  }
}

function plainName({ parsed }: FoundLog): string {
  return partitionDirectoryName(parsed.topic, parsed.partition);
}

/** Runs a task in a directory, which goes offline if the task fails. */
async function runOrFailDirectory(directory: NodeDirectory, task: () => Promise<void>): Promise<void> {
  if (!directory.disk.isOnline()) return;
  try {
    await task();
  } catch (error) {
    failDirectory(directory.disk, error);
  }
}
