import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PartitionRow } from '../base/brands.ts';
import type { Logger } from '../base/logger.ts';
import { promised } from '../base/promised.ts';
import { nullIfBadSector } from '../log/common/log-error.ts';
import {
  type CheckpointedOffset,
  type CheckpointOrigin,
  checkpointFileNames,
  OffsetCheckpoint,
  readOffsetCheckpoint,
} from '../log/files/checkpoints.ts';
import { hasFile } from '../log/files/disk-promises.ts';
import { partitionDirectoryName } from '../log/files/file-names.ts';
import type { SegmentMessage, SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import { directoryWord } from '../replica/common/log-directory.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';

/** The longest checkpoint file that is read: lines of 300 bytes for two million partitions. */
const checkpointMaxBytes = 600 << 20;
/** The longest time that Node's timers accept: 24 days. */
const longestIntervalMs = 2 ** 31 - 1;
/** How many lines are formatted or parsed per turn, because heartbeats and the metadata quorum share this thread. */
const linesAtOnce = 10_000;
const rowsAtOnce = 250_000;

const names = ['recoveryPoint', 'highWatermark', 'logStartOffset', 'cleanedOffset'] as const;
export type CheckpointName = (typeof names)[number];

/** The config keys for each file's checkpoint interval. */
const intervalKeys: Readonly<Record<CheckpointName, string>> = {
  recoveryPoint: 'log.flush.offset.checkpoint.interval.ms',
  highWatermark: 'replica.high.watermark.checkpoint.interval.ms',
  logStartOffset: 'log.flush.start.offset.checkpoint.interval.ms',
  // This file has no config of its own. A stale checkpoint only causes some compaction to be repeated.
  cleanedOffset: 'log.flush.offset.checkpoint.interval.ms',
};

/** Identifies a checkpoint line: a log's row, or the bitwise complement of the row for a future log. */
type Line = number;

export type CheckpointedOffsets = Readonly<Record<CheckpointName, ReadonlyMap<string, number>>>;

/** Writes each log directory's checkpoint files from the offsets in shared memory, skipping unchanged files. */
export class LogCheckpoints {
  private readonly directories: readonly NodeDirectory[];
  private readonly metadata: SharedMetadata;
  private readonly logger: Logger;
  private readonly written = new Map<string, Uint8Array>();
  private readonly timers: NodeJS.Timeout[] = [];
  private queue = Promise.resolve();

  constructor(directories: readonly NodeDirectory[], metadata: SharedMetadata, logger: Logger) {
    this.directories = directories;
    this.metadata = metadata;
    this.logger = logger;
  }

  /** Adds the shared memory segments of rows created since startup. */
  addSegments(segments: readonly SegmentMessage[]): void {
    for (const segment of segments) this.metadata.addSegment(segment);
  }

  /** Writes each file at its interval, until `stop`. */
  schedule(values: ConfigValues): void {
    for (const name of names) {
      let isWriting = false;
      const write = (): void => {
        if (isWriting) return;
        isWriting = true;
        this.write([name]).finally(() => {
          isWriting = false;
        });
      };
      const everyMs = values.number(intervalKeys[name]);
      // As in Apache Kafka, 0 means never. Node's timers would treat 0, and times that are too long for them, as one
      // millisecond.
      if (everyMs > 0) this.timers.push(setInterval(write, Math.min(everyMs, longestIntervalMs)));
    }
  }

  /** Writes all files a last time. */
  async stop(): Promise<void> {
    for (const timer of this.timers) clearInterval(timer);
    await this.write();
  }

  /**
   * Writes the named files whose content changed, without the lines of the topics in `without`. A directory that cannot
   * be written to goes offline.
   */
  write(which: readonly CheckpointName[] = names, without: ReadonlySet<string> = new Set()): Promise<void> {
    return this.runExclusive(() => this.writeAll(which, without));
  }

  /** Runs the task and defers checkpoint writes until it is done, because they could overwrite what it reads. */
  runExclusive(task: () => Promise<void>): Promise<void> {
    this.queue = this.queue.then(task);
    return this.queue;
  }

  private async writeAll(which: readonly CheckpointName[], without: ReadonlySet<string>): Promise<void> {
    const rows = await this.linesByDirectory(without);
    for (const [index, directory] of this.directories.entries()) {
      if (!directory.disk.isOnline()) continue;
      try {
        for (const name of which) await this.writeOne(index, name, rows[index]!);
      } catch (error) {
        this.logger.error({ err: error, directory: directory.path }, 'a checkpoint file could not be written');
        failDirectory(directory.disk, error);
      }
    }
  }

  private async writeOne(index: number, name: CheckpointName, lines: readonly Line[]): Promise<void> {
    const directory = this.directories[index]!;
    const checkpoint = new OffsetCheckpoint();
    for (let at = 0; at < lines.length; at += linesAtOnce) {
      if (at > 0) await nextTurn();
      checkpoint.add(this.entriesOf(index, name, lines.slice(at, at + linesAtOnce)));
    }
    checkpoint.addChecksum(new Int32Array(directory.logsWord)[directoryWord.generation]);
    const bytes = checkpoint.toBytes();
    const key = `${directory.path}/${name}`;
    const before = this.written.get(key);
    if (before !== undefined && Buffer.compare(before, bytes) === 0) return;
    await promised<void>((done) => directory.disk.replaceFile(checkpointFileNames[name], bytes, done));
    this.written.set(key, bytes);
  }

  private entriesOf(index: number, name: CheckpointName, lines: readonly Line[]): CheckpointedOffset[] {
    const entries: CheckpointedOffset[] = [];
    const { topics, partitions } = this.metadata;
    let [topicRow, topic] = [-1, ''];
    for (const line of lines) {
      // Since the rows were gathered, the log may have been deleted and the row given to another partition.
      if (!this.isInDirectory(index, line)) continue;
      const row = line < 0 ? ~line : line;
      const offset = line < 0 ? this.futureOffsetOf(name, row) : this.offsetOf(name, row);
      // For these files, 0 means the same as no line. For a recovery point or a high watermark it does not.
      if ((name === 'logStartOffset' || name === 'cleanedOffset') && offset === 0) continue;
      if (partitions.topicRow(row) !== topicRow) {
        topicRow = partitions.topicRow(row);
        topic = topics.nameOf(topicRow);
      }
      entries.push({ topic, partition: partitions.partition(row), offset });
    }
    return entries;
  }

  /**
   * A future log has its own checkpoint entries, as in Apache Kafka. It shares the current log's start offset, and its
   * other offsets never exceed the current log's.
   */
  private futureOffsetOf(name: CheckpointName, row: PartitionRow): number {
    if (name === 'cleanedOffset') return 0;
    if (name === 'recoveryPoint') return this.offsetOf('futureRecoveryPoint', row);
    const offset = this.offsetOf(name, row);
    return name === 'highWatermark' ? Math.min(offset, this.offsetOf('futureEndOffset', row)) : offset;
  }

  private offsetOf(name: CheckpointName | 'futureRecoveryPoint' | 'futureEndOffset', row: PartitionRow): number {
    return this.metadata.runtime[name === 'highWatermark' ? 'keptHighWatermark' : name](row);
  }

  private async linesByDirectory(without: ReadonlySet<string>): Promise<Line[][]> {
    const lines: Line[][] = this.directories.map(() => []);
    const { topics, partitions, runtime } = this.metadata;
    const visit = (row: PartitionRow): void => {
      const current = runtime.logDirectory(row);
      const future = runtime.futureDirectory(row);
      if ((current < 0 && future < 0) || !partitions.isLive(row)) return;
      if (without.size > 0 && without.has(topics.nameOf(partitions.topicRow(row)))) return;
      lines[current]?.push(row);
      if (future !== current) lines[future]?.push(~row);
    };
    for (let first = 0; first < partitions.rowCount; first += rowsAtOnce) {
      if (first > 0) await nextTurn();
      runtime.forEachRowWithLog(visit, first, Math.min(partitions.rowCount, first + rowsAtOnce));
    }
    return lines;
  }

  private isInDirectory(directory: number, line: Line): boolean {
    const { partitions, runtime } = this.metadata;
    if (line < 0) return partitions.isLive(~line) && runtime.futureDirectory(~line) === directory;
    return partitions.isLive(line) && runtime.logDirectory(line) === directory;
  }

  /**
   * Reads a log directory's checkpoint files. Offsets are keyed by partition directory name. `generation` is null if Apache
   * Kafka has written one of them, or they are of different generations. Throws DiskError.
   */
  async read(directory: NodeDirectory): Promise<CheckpointedOffsets & { readonly generation: number | null }> {
    const files = await Promise.all(names.map((name) => this.readOne(directory, name)));
    const [recoveryPoint, highWatermark, logStartOffset, cleanedOffset] = files.map(({ offsets }) => offsets);
    const origins = new Set(
      files.map(({ origin }) => origin).filter((each) => each !== 'empty' && each !== 'malformed'),
    );
    const [origin = 0] = origins;
    const generation = origins.size > 1 || origin === 'foreign' ? null : origin;
    return { recoveryPoint, highWatermark, logStartOffset, cleanedOffset, generation };
  }

  private async readOne(
    directory: NodeDirectory,
    name: CheckpointName,
  ): Promise<{ offsets: Map<string, number>; origin: CheckpointOrigin }> {
    const offsets = new Map<string, number>();
    const file = checkpointFileNames[name];
    if (!(await hasFile(directory.disk, file))) return { offsets, origin: 'empty' };
    const bytes = await nullIfBadSector(
      promised<Uint8Array>((done) => directory.disk.readFile(file, checkpointMaxBytes, done)),
    );
    // Apache Kafka creates the cleaner's file empty, and fills it after the first cleaning.
    if (bytes?.length === 0) return { offsets, origin: 'empty' };
    const lines = readOffsetCheckpoint(bytes ?? new Uint8Array(0), (topic, partition, offset) => {
      offsets.set(partitionDirectoryName(topic, partition), offset);
    });
    let line = lines.next();
    for (let read = 1; line.done !== true; line = lines.next()) if (read++ % linesAtOnce === 0) await nextTurn();
    if (line.value === 'malformed') {
      const fields = { directory: directory.path, file };
      this.logger.warn(
        fields,
        'a checkpoint file is unreadable; its logs will be recovered or compacted from the beginning',
      );
      offsets.clear();
    }
    return { offsets, origin: line.value };
  }
}
