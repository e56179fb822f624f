/** Writes the entries of journals back into their segments, before any log of the directory is opened. */
import type { Checksum } from '../../base/codec.ts';
import type { DirectoryEntry, Disk } from '../../base/disk.ts';
import { inParallel } from '../../base/in-parallel.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { completed, promised } from '../../base/promised.ts';
import { classifyFiles } from '../files/directory-files.ts';
import { firstMetadataFileName, parseOffsetFileName, partitionMetadataFileName } from '../files/file-names.ts';
import type { JournalEntry } from './frames.ts';
import { syncSegments } from './segment-syncs.ts';
import { readJournalId } from './stored-manifest.ts';

/** The replay of all journals of one log directory. Its methods throw DiskError. */
export class JournalReplay {
  replayedBytes = 0;
  /** The logs with entries whose journal ID is lost, so that it is unknown whether they need them. */
  readonly doubtfulLogs = new Set<string>();
  readonly #disk: Disk;
  readonly #checksum: Checksum;
  readonly #isCacheIntact: boolean;
  /** Entries of missing segments. After a handoff, the entry that creates the file may be in another journal. */
  #postponed: JournalEntry[] = [];
  /** The sizes of the segments before the replay, which may fill them out of order. */
  readonly #foundBytes = new Map<string, number>();
  readonly #unsynced = new UnsyncedSegments();

  /** @param isCacheIntact only the process has died, so the page cache has every write that it has completed. */
  constructor(disk: Disk, checksum: Checksum, isCacheIntact: boolean) {
    this.#disk = disk;
    this.#checksum = checksum;
    this.#isCacheIntact = isCacheIntact;
  }

  async apply(entries: readonly JournalEntry[]): Promise<void> {
    const logs = Map.groupBy(entries, ({ path }) => path.slice(0, path.indexOf('/')));
    await inParallel(logs, journalLimits.logsReplayedAtOnce, (log) => this.#applyToLog(...log));
  }

  /**
   * All entries are durable in their segments afterwards, unless they are revoked. A segment that is still missing was
   * removed by another program, which recovery finds out.
   */
  async finish(): Promise<void> {
    await this.apply(this.#postponed.splice(0));
    await this.#unsynced.sync(this.#disk);
  }

  async #applyToLog(directory: string, all: readonly JournalEntry[]): Promise<void> {
    const disk = this.#disk;
    const listed = await promised<readonly DirectoryEntry[]>((done) =>
      disk.list(directory, (error, found) =>
        error?.code === 'ENOENT' || error?.code === 'ENOTDIR' ? done(null, []) : done(error, found),
      ),
    );
    if (listed.length === 0) return;
    const files = classifyFiles(listed);
    const id = await readJournalId(disk, directory, files, this.#checksum);
    if (id === 'unknown') this.doubtfulLogs.add(directory);
    const entries = all.filter((entry) => entry.id === id);
    // Apache Kafka would take a log without this file for a stray one.
    if (entries.length > 0 && files.names.has(firstMetadataFileName) && !files.names.has(partitionMetadataFileName))
      await completed((done) =>
        disk.rename(`${directory}/${firstMetadataFileName}`, `${directory}/${partitionMetadataFileName}`, done),
      );
    for (const [path, writes] of Map.groupBy(entries, (entry) => entry.path)) {
      const baseOffset = parseOffsetFileName(path.slice(directory.length + 1))!.offset;
      // Only retention removes a segment without revoking its entries, and it begins with the oldest.
      if (baseOffset < files.segments[0]) continue;
      if (writes.some(createsSegment) || files.segments.includes(baseOffset)) await this.#write(path, writes);
      else for (const write of writes) this.#postponed.push({ ...write, bytes: write.bytes.slice() });
    }
  }

  async #write(path: string, entries: readonly JournalEntry[]): Promise<void> {
    const disk = this.#disk;
    this.#unsynced.add(entries);
    // A write would make every idle log look changed, and would hide a segment that another program has replaced.
    if (this.#isCacheIntact) {
      const sizeBytes = this.#foundBytes.get(path) ?? (await promised<number>((done) => disk.size(path, done)));
      this.#foundBytes.set(path, sizeBytes);
      if (entries.every(({ positionBytes, bytes }) => positionBytes + bytes.length <= sizeBytes)) return;
    }
    const file = disk.file(path);
    try {
      for (const { positionBytes, buffers } of contiguousRuns(entries)) {
        const writtenBytes = await promised<number>((done) => disk.write(file, positionBytes, buffers, done));
        this.replayedBytes += writtenBytes;
      }
    } finally {
      await completed((done) => disk.close(file, done));
    }
  }
}

/** The segments whose entries are still needed, because only the page cache has their bytes. */
export class UnsyncedSegments {
  /** For each path, whether an entry has created the file. */
  readonly #segments = new Map<string, boolean>();
  #dirtyBytes = 0;

  add(entries: readonly JournalEntry[]): this {
    for (const entry of entries) {
      this.#segments.set(entry.path, this.#segments.get(entry.path) === true || createsSegment(entry));
      this.#dirtyBytes += entry.bytes.length;
    }
    return this;
  }

  /** Throws DiskError. */
  sync(disk: Disk): Promise<void> {
    return syncSegments(disk, this.#segments, this.#dirtyBytes);
  }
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
