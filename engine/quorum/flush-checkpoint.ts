/**
 * `metadata-flush-checkpoint`: an end up to which the metadata log was durable. It tells lost records from a torn
 * write. It lies beside the log's directory, so that it also reveals the loss of all of it.
 */

import type { Clock } from '../base/clock.ts';
import type { Disk, DiskError, DiskFile } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { completed } from '../base/promised.ts';
import { textHash } from '../base/text-hash.ts';
import { readIfUsable } from '../log/files/disk-promises.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { isBehind } from '../raft/loss-states.ts';
import type { OffsetAndEpoch } from '../raft/types.ts';

export const flushCheckpointFileName = 'metadata-flush-checkpoint';
const maxFileBytes = 512;
/** After a power failure, the checkpoint lacks at most the flushes of this time. */
const syncIntervalMs = 1000;

export interface FlushedEnd extends OffsetAndEpoch {
  /** The log was closed, so it had no later records. */
  readonly isClosed: boolean;
}

type Written = (error: DiskError | null) => void;

/** The length is fixed, so that the file is overwritten within one sector and needs no free space. */
function encode({ offset, epoch, isClosed }: FlushedEnd): Uint8Array {
  const digits = (value: number, count: number) => String(value).padStart(count, '0');
  const fields = `${digits(offset, 20)} ${digits(epoch, 10)} ${Number(isClosed)}`;
  return utf8(`${fields} ${digits(textHash(fields), 10)}\n`);
}

/** Null if the file is missing or corrupt. Throws DiskError. */
export async function readFlushCheckpoint(disk: Disk): Promise<FlushedEnd | null> {
  const bytes = await readIfUsable(disk, flushCheckpointFileName, maxFileBytes);
  const match = bytes && /^((\d{20}) (\d{10}) ([01])) (\d{10})\n$/.exec(decodeUtf8(bytes, 0, bytes.length));
  if (match === null || textHash(match[1]) !== Number(match[5])) return null;
  return { offset: Number(match[2]), epoch: Number(match[3]), isClosed: match[4] === '1' };
}

/** Writes the checkpoint. No commit waits for it. */
export class FlushCheckpoint {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #file: DiskFile;
  #end: FlushedEnd;
  #isDirty = false;
  /** The callers that wait until `#end` is durable. */
  #waiting: Written[] = [];
  #isWriting = false;
  #hasWarned = false;
  #syncedMs: number;

  private constructor(disk: Disk, clock: Clock, logger: Logger, end: FlushedEnd) {
    this.#end = end;
    this.#disk = disk;
    this.#clock = clock;
    this.#logger = logger;
    this.#file = disk.file(flushCheckpointFileName);
    this.#syncedMs = clock.monotonicMs();
  }

  /** Records the durable end of a log that has just been opened. Throws DiskError. */
  static async open(disk: Disk, clock: Clock, logger: Logger, end: OffsetAndEpoch): Promise<FlushCheckpoint> {
    const isNew = (await readFlushCheckpoint(disk)) === null;
    const opened = { ...end, isClosed: false };
    if (isNew) await completed((done) => disk.replaceFile(flushCheckpointFileName, encode(opened), done));
    const checkpoint = new FlushCheckpoint(disk, clock, logger, opened);
    if (!isNew) await completed((done) => checkpoint.set(end, done));
    return checkpoint;
  }

  /** With `done`, the checkpoint is made durable. */
  set(end: OffsetAndEpoch, done?: Written, isClosed = false): void {
    this.#end = { offset: end.offset, epoch: end.epoch, isClosed };
    this.#isDirty = true;
    if (done !== undefined) this.#waiting.push(done);
    this.#write();
  }

  /** Must complete before the log is truncated to `end`. */
  lowerTo(end: OffsetAndEpoch, done: Written): void {
    this.set(isBehind(end, this.#end) ? end : this.#end, done);
  }

  close(end: OffsetAndEpoch, done: Written): void {
    this.set(end, (error) => this.#disk.close(this.#file, (closeError) => done(error ?? closeError)), true);
  }

  #write(): void {
    if (this.#isWriting || !this.#isDirty) return;
    const waiting = this.#waiting;
    this.#isDirty = false;
    this.#waiting = [];
    this.#isWriting = true;
    const finish = (error: DiskError | null): void => {
      this.#isWriting = false;
      if (error !== null && !this.#hasWarned) {
        this.#hasWarned = true;
        this.#logger.warn({ err: error }, `${flushCheckpointFileName} could not be written`);
      }
      for (const done of waiting) done(error);
      this.#write();
    };
    this.#disk.write(this.#file, 0, [encode(this.#end)], (error) => {
      const nowMs = this.#clock.monotonicMs();
      if (error !== null || (waiting.length === 0 && nowMs < this.#syncedMs + syncIntervalMs)) return finish(error);
      this.#syncedMs = nowMs;
      return this.#disk.sync(this.#file, finish);
    });
  }
}
