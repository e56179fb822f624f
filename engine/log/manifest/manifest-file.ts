import type { Checksum } from '../../base/codec.ts';
import type { Logger } from '../../base/logger.ts';
import { TaskQueue } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { PlainData } from '../common/plain-data.ts';
import { partitionMetadataFileName } from '../files/file-names.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import { formatPartitionMetadata } from '../files/partition-metadata.ts';
import { encodeText } from '../files/text-lines.ts';
import type { Segment } from '../segments/segment.ts';
import {
  type ExpectedEnd,
  formatManifest,
  type ListedStray,
  type LogManifest,
  noUncleanEpochs,
  type RecordedSegment,
  type SegmentLayout,
  type UncleanEpochs,
} from './manifest.ts';

/** The parts of a log that its manifest describes. */
interface DescribedLog {
  readonly environment: { readonly checksum: Checksum; readonly logger: Logger };
  readonly files: Readonly<PartitionFiles>;
  readonly segments: readonly Segment[];
  readonly offsets: { readonly logEndOffset: number; readonly highWatermark: number; readonly flushedOffset: number };
}

export interface OwnStray extends ListedStray {
  /** The last crash of this node has left it, and not an earlier one. */
  readonly isOfLastCrash?: boolean;
}

/**
 * The owner of a log's manifest. Each write describes the log as it is when that write begins, so a late one cannot bring
 * back what a later change has withdrawn. Writes begin only while the log is loaded or `flushes` is held.
 */
export class ManifestFile {
  generation = 0;
  createdMs: number;
  /** Null unless committed records may be missing from the end of the log. */
  expectedEnd: ExpectedEnd | null = null;
  uncleanEpochs = noUncleanEpochs;
  strays: readonly OwnStray[] = [];
  isSettingAside = false;
  /** The log stays durable for as long as the file may say so, which is `uncertain` until a change is written. */
  durability: 'cached' | 'uncertain' | 'durable' = 'cached';
  isDurable = false;
  journalId: number | undefined = undefined;
  isTruncating = false;
  /** The segments up to this offset were flushed, also if the recovery point is lost or lags. */
  recordedOffset = 0;
  /** While the log is truncated, nothing beyond this offset is recorded. For -1, not even its start is. */
  limitOffset = Number.POSITIVE_INFINITY;
  /** The checksum of what the file has after its first two lines; -1 if that is not known. */
  storedSum = -1;
  readonly #log: DescribedLog;
  readonly #writes = new TaskQueue();
  #isQueued = false;
  /** The offset with which the last flush has stored the manifest, so that the close need not; -1 if a doubt has changed since. */
  #closedOffset = -1;
  /** What the file says about the segments, until they have been compared with it. */
  #unchecked: SegmentLayout | null | undefined;

  constructor(log: DescribedLog, nowMs: number) {
    this.#log = log;
    this.createdMs = nowMs;
  }

  get isBusy(): boolean {
    return this.#writes.isBusy;
  }

  /** Takes over a manifest. `text` is what the file has after its first two lines, or null if those are unusable. */
  load(manifest: LogManifest, text: Uint8Array | null): void {
    const { layout, ...fields } = manifest;
    Object.assign(this, fields);
    this.durability = manifest.isDurable ? 'durable' : 'cached';
    this.recordedOffset = layout?.segments.at(-1)?.endOffset ?? 0;
    this.storedSum = text === null ? -1 : this.#log.environment.checksum.crc32c(text);
    this.#unchecked = layout;
  }

  /** The segments were compared with the manifest, and are described from now on. Records below `offset` are unchanged. */
  describeSegments(offset: number): void {
    this.#unchecked = undefined;
    this.recordedOffset = Math.min(this.recordedOffset, offset);
  }

  belongTo(generation: number): void {
    this.generation = generation;
  }

  /** Creates the log's directory, with a manifest that ties it to its topic before it has any records. */
  makeDirectory(done: Finished): void {
    if (this.#log.files.isMade) done(null);
    else this.store(done);
  }

  /** Like `makeDirectory`, for a durable log. It has acknowledged nothing yet, so one write can record all that it needs. */
  makeDurableDirectory(journalId: number | undefined, done: Finished): void {
    this.journalId = journalId;
    this.isDurable = this.expectedEnd === null;
    this.#writes.runUntilDone(
      (finish) => this.#write('first', finish),
      (error) => {
        if (error === null && this.isDurable) this.durability = 'durable';
        done(error);
      },
    );
  }

  /** Makes the manifest durable, unless the file is up to date. */
  store(done: Finished): void {
    this.#writes.runUntilDone((finish) => this.#write('awaited', finish), done);
  }

  /** For segments that were flushed or replaced. An older manifest is still true, so nothing waits for this write. */
  storeLater(): void {
    if (this.#isQueued || !this.#log.files.isMade) return;
    this.#isQueued = true;
    const write = (finish: Finished): void => {
      this.#isQueued = false;
      this.#write('background', finish);
    };
    this.#writes.runUntilDone(write, (error) => {
      const { environment, files } = this.#log;
      if (error !== null && files.disk.isOnline())
        environment.logger.warn({ err: error, log: files.directory }, 'a manifest is not written yet');
    });
  }

  /** Calls `done` when no write is in flight, so that the directory may be renamed or left to a successor. */
  whenIdle(done: () => void): void {
    this.#writes.runUntilDone((finish) => finish(null), done);
  }

  /**
   * The checkpointed high watermark records the end of a closed log. It does not show uncommitted records or the length of
   * the transaction index, so the manifest lists the active segment of a log with either. The caller syncs the names.
   */
  storeForClose(flushedOffset: number, done: Finished) {
    const { segments, offsets } = this.#log;
    if (flushedOffset === this.#closedOffset && this.storedSum >= 0) return this.whenIdle(() => done(null));
    this.#closedOffset = flushedOffset;
    const needsEnd = offsets.logEndOffset > offsets.highWatermark || segments.at(-1)!.indexState.mayHaveAborts;
    if (needsEnd && flushedOffset === offsets.logEndOffset) this.recordedOffset = flushedOffset;
    return this.#writes.runUntilDone((finish) => this.#write('closing', finish), done);
  }

  /**
   * Durably withdraws the records from `endOffset` on before they are removed, or a crash would leave a log that seems to
   * have lost them. With `isWhole`, it withdraws all records and the start of the log. `endTruncation` must follow.
   */
  beginTruncation(endOffset: number, isWhole: boolean, done: Finished): void {
    const { offsets, files } = this.#log;
    const offset = isWhole ? -1 : endOffset;
    const isRecorded = offset < Math.max(this.recordedOffset, offsets.flushedOffset, offsets.highWatermark);
    this.limitOffset = Math.min(this.limitOffset, offset);
    this.recordedOffset = Math.min(this.recordedOffset, offset);
    this.isTruncating ||= endOffset < offsets.highWatermark && files.isMade;
    if (isRecorded && files.isMade) this.store(done);
    else done(null);
  }

  endTruncation(done: Finished): void {
    const hasNoLayout = this.limitOffset < 0;
    this.limitOffset = Number.POSITIVE_INFINITY;
    this.recordedOffset = Math.min(this.recordedOffset, this.#log.offsets.logEndOffset);
    if (hasNoLayout && this.#log.files.isMade) this.store(done);
    else done(null);
  }

  /** No checkpoint has an offset that was truncated, so they count again. */
  confirmTruncation(done: Finished): void {
    this.isTruncating = false;
    this.store(done);
  }

  /** Records, only in memory, that the log may have lost records without any evidence. */
  suspectEnd(): void {
    this.expectedEnd ??= { offset: this.#log.offsets.logEndOffset, flushedOffset: 0, loss: 'suspected' };
  }

  /**
   * Durably raises the expectation. Call it before the evidence is removed, or a crash in between would leave a log that
   * looks whole, and could lead without its lost records.
   */
  expectEnd(offset: number, flushedOffset: number, done: Finished): void {
    this.expectedEnd = {
      offset: Math.max(offset, this.expectedEnd?.offset ?? 0),
      flushedOffset: Math.max(flushedOffset, this.expectedEnd?.flushedOffset ?? 0),
      loss: 'evident',
    };
    this.store(done);
  }

  /** The replica has everything that the others have. Returns whether the file must be written. */
  confirmEnd(): boolean {
    const isStored = this.expectedEnd?.loss === 'evident';
    this.expectedEnd = null;
    this.#closedOffset = -1;
    return isStored;
  }

  adoptUncleanEpochs(epochs: UncleanEpochs): void {
    this.uncleanEpochs = epochs;
    this.#closedOffset = -1;
  }

  /** A future log takes over the doubts of the log that it replaces. No checkpoint has had its own offsets as committed. */
  inherit({ expectedEnd, uncleanEpochs }: Readonly<ManifestFile>): void {
    Object.assign(this, { expectedEnd, uncleanEpochs, isTruncating: false });
  }

  addStrays(strays: readonly OwnStray[], isSettingAside: boolean, done: Finished): void {
    this.strays = [...this.#straysBut(strays), ...strays];
    this.isSettingAside ||= isSettingAside;
    this.store(done);
  }

  beginSettingAside(stray: Required<ListedStray>, committedOffset: number, done: Finished): void {
    this.strays = [...this.strays, stray];
    this.isSettingAside = true;
    this.expectEnd(stray.oldCopy.endOffset, committedOffset, done);
  }

  /** The checkpoints still have the offsets of the old copy, which would make the empty log look damaged. */
  endSettingAside(done: Finished): void {
    this.isSettingAside = false;
    this.isTruncating = true;
    this.store(done);
  }

  /** These stray logs are deleted, or left to the operator. */
  forgetStrays(strays: readonly { readonly id: string }[], done: Finished): void {
    this.strays = this.#straysBut(strays);
    this.store(done);
  }

  #straysBut(others: readonly { readonly id: string }[]): OwnStray[] {
    return this.strays.filter(({ id }) => !others.some((other) => other.id === id));
  }

  /** Called before `storeDurability`, while no record is acknowledged from the page cache. */
  doubtDurability(): void {
    this.durability = 'uncertain';
  }

  /** Every record that has been acknowledged must be on disk. */
  storeDurability(isDurable: boolean, done: Finished): void {
    this.isDurable = isDurable;
    this.store((error) => {
      if (error === null) this.durability = isDurable ? 'durable' : 'cached';
      done(error);
    });
  }

  storeJournalId(journalId: number | undefined, done: Finished): void {
    this.journalId = journalId;
    this.store(done);
  }

  export(): Omit<PlainData<ManifestFile>, 'isBusy'> {
    return { ...this };
  }

  import(data: ReturnType<ManifestFile['export']>): void {
    Object.assign(this, data);
  }

  #write(kind: 'first' | 'awaited' | 'background' | 'closing', done: Finished) {
    const { files, environment } = this.#log;
    const text = formatManifest(this.#describe(), environment.checksum);
    const sum = environment.checksum.crc32c(encodeText(text));
    if (sum === this.storedSum) return done(null);
    // A write that fails may still have replaced the file.
    this.storedSum = -1;
    const written: Finished = (error) => {
      if (error === null) this.storedSum = sum;
      done(error);
    };
    const bytes = formatPartitionMetadata(files.topicId, text);
    if (!files.isMade) return files.make(bytes, kind === 'first', written);
    if (kind === 'closing') files.noteNames(true);
    return files.disk.replaceFile(
      files.path(partitionMetadataFileName),
      bytes,
      written,
      kind !== 'closing',
      kind === 'background',
    );
  }

  #describe(): LogManifest {
    const { generation, createdMs, isTruncating, isDurable, uncleanEpochs, isSettingAside } = this;
    const layout = this.#unchecked === undefined ? this.#layout() : this.#unchecked;
    this.recordedOffset = Math.max(this.recordedOffset, layout?.segments.at(-1)?.endOffset ?? 0);
    const expectedEnd = this.expectedEnd?.loss === 'evident' ? this.expectedEnd : null;
    const strays = this.strays.map(({ isOfLastCrash: _, ...stray }) => stray);
    return {
      generation,
      createdMs,
      layout,
      isTruncating,
      isDurable,
      journalId: this.journalId,
      expectedEnd,
      uncleanEpochs,
      strays,
      isSettingAside,
    };
  }

  #layout(): SegmentLayout | null {
    const { segments, offsets } = this.#log;
    if (this.limitOffset < 0) return null;
    const startOffset = segments[0]?.baseOffset ?? offsets.logEndOffset;
    const listed: RecordedSegment[] = [];
    let [contiguousOffset, isListing] = [startOffset, true];
    for (const [at, segment] of segments.entries()) {
      const { baseOffset, sizeBytes, lacksRecords, indexState } = segment;
      const nextOffset = segments[at + 1]?.baseOffset;
      const endOffset = Math.min(segment.requiredEndOffset, nextOffset ?? Number.POSITIVE_INFINITY);
      if (endOffset > this.limitOffset) break;
      isListing &&=
        segment.isFlushed || (endOffset <= this.recordedOffset && (sizeBytes > 0 || nextOffset !== undefined));
      if (isListing && !segment.mayBeDeleted)
        listed.push({
          baseOffset,
          endOffset,
          sizeBytes: lacksRecords ? -1 : sizeBytes,
          abortCount: indexState.abortCount,
        });
      if (isListing || endOffset < (nextOffset ?? 0))
        contiguousOffset = Math.min(nextOffset ?? endOffset, this.limitOffset);
    }
    return { startOffset: segments[0]?.mayBeDeleted ? null : startOffset, segments: listed, contiguousOffset };
  }
}
