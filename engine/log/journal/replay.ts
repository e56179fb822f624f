/** Writes the entries of journals back into their segments, before any log of the directory is opened. */
import type { DirectoryEntry, Disk, DiskError } from '../../base/disk.ts';
import { inParallel } from '../../base/in-parallel.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { completed, promised } from '../../base/promised.ts';
import { eachConcurrently } from '../common/continuation.ts';
import { isUnusableFile } from '../common/log-error.ts';
import { classifyFiles } from '../files/directory-files.ts';
import { journalIdFileName, parseOffsetFileName } from '../files/file-names.ts';
import { syncSegment } from './checkpointer.ts';
import type { JournalEntry } from './frames.ts';
import { journalIdMaxBytes, parseJournalId } from './journal-id.ts';

/** The replay of all journals of one log directory. Its methods throw DiskError. */
export class JournalReplay {
  replayedBytes = 0;
  /** The logs with entries whose `journal.id` is corrupt, so that it is unknown whether they need them. */
  readonly doubtfulLogs = new Set<string>();
  readonly #disk: Disk;
  /** Entries of missing segments. After a handoff, the entry that creates the file may be in another journal. */
  #postponed: JournalEntry[] = [];

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** The entries are durable in their segments afterwards, unless they are revoked or postponed. */
  async apply(entries: readonly JournalEntry[]): Promise<void> {
    const logs = Map.groupBy(entries, ({ path }) => path.slice(0, path.indexOf('/')));
    await inParallel(logs, journalLimits.logsReplayedAtOnce, (log) => this.#applyToLog(...log));
  }

  /** A segment that is still missing was removed by another program, which recovery finds out. */
  async finish(): Promise<void> {
    await this.apply(this.#postponed.splice(0));
  }

  async #applyToLog(directory: string, all: readonly JournalEntry[]): Promise<void> {
    const disk = this.#disk;
    const id = await this.#journalIdOf(directory);
    const entries = all.filter((entry) => entry.id === id);
    if (entries.length === 0) return;
    const { segments } = classifyFiles(await promised<readonly DirectoryEntry[]>((done) => disk.list(directory, done)));
    let hasNewSegment = false;
    for (const [path, writes] of Map.groupBy(entries, (entry) => entry.path)) {
      const baseOffset = parseOffsetFileName(path.slice(directory.length + 1))!.offset;
      // Only retention removes a segment without revoking its entries, and it begins with the oldest.
      if (baseOffset < segments[0]) continue;
      const isNew = writes.some(createsSegment);
      hasNewSegment ||= isNew;
      if (isNew || segments.includes(baseOffset)) await this.#write(path, writes);
      else for (const write of writes) this.#postponed.push({ ...write, bytes: write.bytes.slice() });
    }
    if (hasNewSegment) await completed((done) => disk.syncDirectory(directory, done));
  }

  /** Null if the log has none. */
  async #journalIdOf(directory: string): Promise<number | null> {
    const path = `${directory}/${journalIdFileName}`;
    const [error, bytes] = await new Promise<[DiskError | null, Uint8Array]>((resolve) =>
      this.#disk.readFile(path, journalIdMaxBytes, (...result) => resolve(result)),
    );
    if (error?.code === 'ENOENT' || error?.code === 'ENOTDIR') return null;
    if (error !== null && !isUnusableFile(error)) throw error;
    const id = error === null ? parseJournalId(bytes) : null;
    if (id === null) this.doubtfulLogs.add(directory);
    return id;
  }

  async #write(path: string, entries: readonly JournalEntry[]): Promise<void> {
    const disk = this.#disk;
    const file = disk.file(path);
    try {
      for (const { positionBytes, buffers } of contiguousRuns(entries)) {
        const writtenBytes = await promised<number>((done) => disk.write(file, positionBytes, buffers, done));
        this.replayedBytes += writtenBytes;
      }
      await completed((done) => disk.sync(file, done));
    } finally {
      await completed((done) => disk.close(file, done));
    }
  }
}

/** Makes the entries of a journal unnecessary while the page cache still has them. Throws DiskError. */
export function syncSegmentsOf(disk: Disk, entries: readonly JournalEntry[]): Promise<void> {
  const segments = [...Map.groupBy(entries, ({ path }) => path)];
  return completed((done) =>
    eachConcurrently(
      segments,
      journalLimits.syncsAtOnce,
      ([path, writes], next) => syncSegment(disk, path, writes.some(createsSegment), next),
      done,
    ),
  );
}

function createsSegment({ positionBytes }: JournalEntry): boolean {
  return positionBytes === 0;
}

function contiguousRuns(entries: readonly JournalEntry[]): { positionBytes: number; buffers: Uint8Array[] }[] {
  const runs: ReturnType<typeof contiguousRuns> = [];
  let endBytes = -1;
  for (const { positionBytes, bytes } of entries) {
    if (positionBytes === endBytes) runs.at(-1)!.buffers.push(bytes);
    else runs.push({ positionBytes, buffers: [bytes] });
    endBytes = positionBytes + bytes.length;
  }
  return runs;
}
