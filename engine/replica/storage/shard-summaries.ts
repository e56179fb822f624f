import type { PartitionRow } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import { countdown } from '../../base/countdown.ts';
import type { DiskFile } from '../../base/disk.ts';
import { summaryLimits } from '../../base/partition-limits.ts';
import { TaskQueue } from '../../log/common/continuation.ts';
import type { Finished } from '../../log/common/log-error.ts';
import { encodeSummaryEntry, slotBytes, summaryFileName } from '../../log/files/summary-file.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { type SummarySlot, summaryFlag } from '../../metadata/columns/summary-table.ts';
import { type LogSummary, withOldestTime } from '../../protocol/log-summary.ts';
import { directoryWord, type LogDirectory } from '../common/log-directory.ts';
import type { Partition } from '../partition/partition.ts';

const { present, inherited, unchecked, changed } = summaryFlag;
const unusedSlot = new Uint8Array(slotBytes);

/** A handle of a directory's summary file, which has one write in flight. */
interface SlotWriter {
  readonly directory: LogDirectory;
  readonly file: DiskFile;
  readonly queue: TaskQueue;
}

/**
 * Keeps the summaries of a shard's closed logs, in shared memory and in their directories' files. Invariant: a log has a
 * summary in either place only while it is flushed and closed. Callers hold the lock of the log's name.
 */
export class ShardSummaries {
  private readonly metadata: SharedMetadata;
  private readonly directories: readonly LogDirectory[];
  private readonly checksum: Checksum;
  private readonly writers = new Map<number, SlotWriter>();
  /** The summaries that open logs with sealed segments had before. */
  private readonly former = new WeakMap<Partition, LogSummary>();

  constructor(metadata: SharedMetadata, directories: readonly LogDirectory[], checksum: Checksum) {
    this.metadata = metadata;
    this.directories = directories;
    this.checksum = checksum;
  }

  /** The summary that may be used instead of the log, if there is one. */
  usable(row: PartitionRow): LogSummary | null {
    const { summaries, runtime } = this.metadata;
    if (!summaries.has(row, present) || summaries.has(row, changed)) return null;
    const isOnline = this.directories[runtime.logDirectory(row)]?.disk.isOnline() === true;
    return isOnline && !runtime.isUnusable(row) && runtime.futureDirectory(row) < 0
      ? summaries.get(row, runtime)
      : null;
  }

  /** Whether the log would get a summary if it were closed now. */
  wouldHaveOne(partition: Partition): boolean {
    return this.isKeptIn(partition.logDirectory) && summaryOf(partition) !== null;
  }

  private isKeptIn(logDirectory: number): boolean {
    return (this.directories[logDirectory]?.logs[directoryWord.summarySlots] ?? 0) > 0;
  }

  /** The partition's log was flushed and closed. */
  store(partition: Partition, done: () => void) {
    const { summaries, runtime } = this.metadata;
    const { identity, logDirectory } = partition;
    const { row } = identity;
    const directory = this.directories[logDirectory];
    const found = summaryOf(partition);
    const summary = found && withOldestTime(found, this.former.get(partition));
    const isKept = this.isKeptIn(logDirectory);
    if (summary === null || !isKept || runtime.isUnusable(row) || runtime.futureDirectory(row) >= 0) return done();
    if (summaries.slotOf(row)?.directory !== logDirectory) {
      // A write that waited for space would hold up the opening of the logs from which retention could free some.
      if (directory.disk.health?.isFull === true) return done();
      summaries.setSlot(row, {
        directory: logDirectory,
        index: Atomics.add(directory.logs, directoryWord.summarySlots, 1),
      });
    }
    summaries.set(row, runtime, summary);
    const slot = encodeSummaryEntry(
      { topicId: identity.topicId, partition: identity.partition, summary },
      this.checksum,
    );
    return this.write(summaries.slotOf(row)!, slot, () => done());
  }

  /** The log is about to be opened. Nothing may change its files before `done`, nor at all after an error. */
  invalidate(row: PartitionRow, done: Finished): void {
    const { summaries } = this.metadata;
    summaries.unmark(row, present | unchecked | changed);
    const slot = summaries.slotOf(row);
    // The slot is always overwritten, because a shard that has died may have left it in any state.
    if (slot === null || !this.directories[slot.directory].disk.isOnline()) done(null);
    else this.write(slot, unusedSlot, done);
  }

  /** The log was opened, and compared with what the last process has left. `summary` is null if its files had changed. */
  opened(partition: Partition, summary: LogSummary | null): void {
    this.metadata.summaries.unmark(partition.identity.row, inherited);
    if (summary !== null && summary.segmentCount > 1) this.former.set(partition, summary);
  }

  /** To be called once every log is closed. */
  close(done: () => void): void {
    const closed = countdown(this.writers.size + 1, done);
    for (const { directory, file, queue } of this.writers.values()) {
      // A failure to close a written file takes the directory offline.
      queue.runUntilDone((finish) => directory.disk.close(file, finish), closed);
    }
    this.writers.clear();
    closed();
  }

  private write({ directory: directoryIndex, index }: SummarySlot, bytes: Uint8Array, done: Finished): void {
    const { writersPerDirectory } = summaryLimits;
    // A slot always has the same writer, so its writes keep their order.
    const key = directoryIndex * writersPerDirectory + (index % writersPerDirectory);
    const directory = this.directories[directoryIndex];
    const { disk } = directory;
    const writer = this.writers.get(key) ?? { directory, file: disk.file(summaryFileName), queue: new TaskQueue() };
    this.writers.set(key, writer);
    writer.queue.runUntilDone(
      (finish) => disk.write(writer.file, index * slotBytes, [bytes], finish),
      (error) => {
        // The next start does not trust the summaries of a directory that has gone offline.
        if (error !== null) disk.fail(`${summaryFileName} could not be written: ${error.message}`);
        done(error);
      },
    );
  }
}

/** The summary of a partition's log, unless the replica has state that its log does not show. */
export function summaryOf(partition: Partition): LogSummary | null {
  const { hasLog, published, isDamaged, delays, move } = partition;
  return hasLog && !published.isForgotten && !isDamaged && delays === null && move === null
    ? partition.log.evidence.summary
    : null;
}
