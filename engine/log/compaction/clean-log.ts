import { type Checksum, type Compression, type CompressionCodec, compressionCodec } from '../../base/codec.ts';
import { type DirectoryEntry, type Disk, DiskError } from '../../base/disk.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { isBadSector } from '../common/log-error.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { compressBatch } from '../validation/compress-batch.ts';
import { BatchFilter } from './batch-filter.ts';
import { asPromise, type ReadContext, readBatches } from './batch-reader.ts';
import { buildOffsetMap } from './build-map.ts';
import { CleanedWriter } from './cleaned-writer.ts';
import { CleaningError } from './cleaning-error.ts';
import type {
  CleaningReport,
  CleaningRequest,
  CompactedSegment,
  ReplaceVerdict,
  SourceSegment,
} from './cleaning-request.ts';
import { groupSegments, sizeSegments } from './group-segments.ts';
import type { CleanerThrottle } from './throttle.ts';
import { TransactionTracker } from './transaction-tracker.ts';

/** What a cleaning needs from its environment. */
export interface CleaningHost {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly throttle: CleanerThrottle;
  isStopped(): boolean;
  /** Asks the log's owner to swap in a cleaned segment. */
  replace(cleaned: CompactedSegment): Promise<ReplaceVerdict>;
}

/**
 * Compacts a log: maps the keys of its dirty section, then rewrites all segments up to that point without superseded
 * records, merging adjacent small segments. It opens files by name, and modifies only its own `.cleaned` files. Errors
 * are returned in the report, never thrown.
 */
export async function cleanLog(request: CleaningRequest, host: CleaningHost): Promise<CleaningReport> {
  const cleaning = new Cleaning(request, host);
  try {
    return cleaning.report('cleaned', '', await cleaning.run());
  } catch (error) {
    if (error instanceof CleaningError) return cleaning.report(error.reason, error.message);
    if (error instanceof DiskError && isBadSector(error)) return cleaning.report('unreadable', error.message);
    // The segments, or their directory, were renamed.
    if (error instanceof DiskError && error.code === 'ENOENT') return cleaning.report('stopped', error.message);
    return cleaning.report('failed', error instanceof Error ? error.message : String(error));
  }
}

/**
 * Removes the files of an interrupted cleaning. Otherwise, after a crash, they could make a later, half-finished swap
 * look as if it had never been ready.
 */
async function removeLeftoverFiles(disk: Disk, directory: string): Promise<void> {
  const entries = await asPromise<readonly DirectoryEntry[]>((done) => disk.list(directory, done));
  for (const { name } of entries) {
    if (name.endsWith(fileSuffix.cleaned)) await asPromise<void>((done) => disk.remove(`${directory}/${name}`, done));
  }
}

class Cleaning {
  readonly #request: CleaningRequest;
  readonly #host: CleaningHost;
  readonly #context: ReadContext;
  #bytesRead = 0;
  #bytesWritten = 0;
  /** The bytes written since the last read, which are throttled with it. */
  #unthrottledBytes = 0;
  #writer: CleanedWriter | null = null;

  constructor(request: CleaningRequest, host: CleaningHost) {
    this.#request = request;
    this.#host = host;
    const { disk, checksum, compression } = host;
    const applyThrottle = (bytes: number) => {
      this.#bytesRead += bytes;
      return this.#applyThrottle(bytes);
    };
    this.#context = { disk, checksum, compression, applyThrottle, readBytes: request.readBytes };
  }

  report(status: CleaningReport['status'], detail: string, cleanedOffset = -1): CleaningReport {
    return { status, detail, cleanedOffset, bytesRead: this.#bytesRead, bytesWritten: this.#bytesWritten };
  }

  /** Returns the offset below which the log is clean. */
  async run(): Promise<number> {
    const request = this.#request;
    const { disk, checksum, compression } = this.#host;
    await removeLeftoverFiles(disk, request.directory);
    const { map, hasOpenTransaction } = await buildOffsetMap(request, this.#context, compression);
    const endOffset = map.latestOffset + 1;
    const sized = await sizeSegments(
      disk,
      request.directory,
      request.segments.filter(({ baseOffset }) => baseOffset < endOffset),
    );
    const transactions = new TransactionTracker(request.aborted, (aborted) => this.#writer?.recordAbort(aborted));
    const filter = new BatchFilter({ ...request, map, transactions, checksum, compression });
    const mapped = { mappedOffset: endOffset, hasOpenTransaction };
    for (const group of groupSegments(sized, request)) await this.#cleanGroup(group, filter, mapped);
    return Math.max(endOffset, request.firstDirtyOffset);
  }

  async #cleanGroup(
    group: readonly SourceSegment[],
    filter: BatchFilter,
    mapped: Pick<CompactedSegment, 'mappedOffset' | 'hasOpenTransaction'>,
  ): Promise<void> {
    const { directory, indexIntervalBytes } = this.#request;
    const [{ baseOffset }] = group;
    const writer = new CleanedWriter(this.#host.disk, directory, baseOffset, indexIntervalBytes);
    let isClosed = false;
    this.#writer = writer;
    try {
      await writer.begin();
      const last = group.findLast(({ sizeBytes }) => sizeBytes > 0);
      for (const source of group) await this.#cleanInto(writer, source, source === last, filter);
      const written = await writer.finish();
      isClosed = true;
      const sources = group.map((source) => source.baseOffset);
      const verdict = await this.#host.replace({ baseOffset, sources, ...written, ...mapped, ...filter.takePurges() });
      if (verdict === 'stop') throw new CleaningError('stopped', 'its log cannot be cleaned now');
      if (verdict === 'gone') await writer.discard(isClosed);
    } catch (error) {
      await this.#discard(writer, isClosed);
      throw error;
    } finally {
      this.#writer = null;
    }
  }

  async #cleanInto(writer: CleanedWriter, source: SourceSegment, isLast: boolean, filter: BatchFilter): Promise<void> {
    const { disk } = this.#host;
    const file = disk.file(`${this.#request.directory}/${offsetFileName(source.baseOffset, fileSuffix.log)}`);
    const take = (batch: Uint8Array): Promise<boolean> | boolean => {
      this.#bytesWritten += batch.length;
      this.#unthrottledBytes += batch.length;
      return writer.append(batch)?.then(() => true) ?? true;
    };
    try {
      await readBatches(this.#context, file, source, (bytes, at, endBytes, oldCodec) => {
        const made = filter.filter(bytes, at, isLast && endBytes === source.sizeBytes);
        return made === null ? true : take(this.#recompress(made, oldCodec));
      });
    } finally {
      await asPromise<void>((done) => disk.close(file, done));
    }
  }

  /** Recompresses an up-converted legacy batch with its original codec. */
  #recompress(batch: Uint8Array, oldCodec: CompressionCodec): Uint8Array {
    const { checksum, compression } = this.#host;
    if (oldCodec === compressionCodec.none || batch.length === batchHeaderBytes) return batch;
    return compressBatch(batch, batch.subarray(batchHeaderBytes), oldCodec, undefined, checksum, compression);
  }

  /** Files that cannot be removed now are removed when the log is next opened: the first error is the one to report. */
  async #discard(writer: CleanedWriter, isClosed: boolean): Promise<void> {
    try {
      await writer.discard(isClosed);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  #applyThrottle(bytes: number): Promise<void> | undefined {
    if (this.#host.isStopped()) throw new CleaningError('stopped', 'it was cancelled');
    const wait = this.#host.throttle.used(bytes + this.#unthrottledBytes);
    this.#unthrottledBytes = 0;
    return wait === null ? undefined : this.#waitForThrottle(wait);
  }

  async #waitForThrottle(first: Promise<void>): Promise<void> {
    for (let wait: Promise<void> | null = first; wait !== null; wait = this.#host.throttle.used(0)) {
      await wait;
      if (this.#host.isStopped()) throw new CleaningError('stopped', 'it was cancelled');
    }
  }
}
