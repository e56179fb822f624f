/**
 * `commit-checkpoint`: the offset after the last committed record that a running cluster would not write again by
 * itself, such as a topic or an ACL. A leader that lacks that record was rolled back.
 */

import type { Offset } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { textHash } from '../base/text-hash.ts';
import { readIfUsable } from '../log/files/disk-promises.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { PassiveListener } from './passive-listener.ts';

export const commitCheckpointFileName = 'commit-checkpoint';
const maxFileBytes = 512;
const writeDelayMs = 1000;

/** Records that follow from which nodes are running. */
const transientRecords: ReadonlySet<number> = new Set([
  recordKey.noOp,
  recordKey.registerBroker,
  recordKey.registerController,
  recordKey.brokerRegistrationChange,
  recordKey.fenceBroker,
  recordKey.unfenceBroker,
  recordKey.partitionChange,
]);

/** Whether a running cluster would not write a record of this type again by itself. */
export function isLasting(apiKey: number): boolean {
  return !transientRecords.has(apiKey);
}

export interface KnownCommit {
  readonly offset: Offset;
  /** Release 0.7.0 marked a conflict with the leader here. Startup moves that to a file of its own. */
  readonly hasOldConflictMark: boolean;
}

export const noCommit: KnownCommit = { offset: 0, hasOldConflictMark: false };

export function encodeCommitCheckpoint(offset: Offset): Uint8Array {
  const fields = `${offset} 0`;
  return utf8(`${fields} ${textHash(fields)}\n`);
}

/** A corrupt file proves nothing. */
export function decodeCommitCheckpoint(bytes: Uint8Array): KnownCommit {
  const match = /^((\d{1,16}) ([01])) (\d{1,10})\n$/.exec(decodeUtf8(bytes, 0, bytes.length));
  if (match === null || textHash(match[1]) !== Number(match[4])) return noCommit;
  return { offset: Number(match[2]), hasOldConflictMark: match[3] === '1' };
}

/** Throws DiskError. */
export async function readCommitCheckpoint(disk: Disk, directory: string): Promise<KnownCommit> {
  const bytes = await readIfUsable(disk, `${directory}/${commitCheckpointFileName}`, maxFileBytes);
  return bytes === null ? noCommit : decodeCommitCheckpoint(bytes);
}

export interface CommitCheckpointOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly storedOffset: Offset;
  /** The only voter never follows another leader, so it needs no checkpoint. */
  isSoleVoter(): boolean;
}

/** Follows the log, and writes the checkpoint at most once a second. Nothing waits for it. */
export class CommitCheckpoint extends PassiveListener {
  readonly #options: CommitCheckpointOptions;
  #offset: Offset;
  #replayedOffset: Offset = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: CommitCheckpointOptions) {
    super();
    this.#options = options;
    this.#offset = options.storedOffset;
  }

  override replay({ apiKey }: MetadataRecord, offset: Offset): void {
    if (isLasting(apiKey)) this.#replayedOffset = offset + 1;
  }

  override committed(highWatermark: Offset): void {
    const { clock, isSoleVoter } = this.#options;
    const isRaised = this.#replayedOffset > this.#offset && this.#replayedOffset <= highWatermark;
    if (this.#isClosed || !isRaised || isSoleVoter()) return;
    this.#offset = this.#replayedOffset;
    this.#timer ??= clock.schedule(writeDelayMs, () => this.#write(() => {}));
  }

  override resigned(): void {
    this.#replayedOffset = 0;
  }

  /** Without `done`, a pending write is dropped. */
  close(done?: () => void): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    if (done !== undefined && this.#timer !== undefined) this.#write(done);
    else done?.();
  }

  #write(done: () => void): void {
    const { disk, directory, logger } = this.#options;
    this.#timer?.cancel();
    this.#timer = undefined;
    disk.replaceFile(`${directory}/${commitCheckpointFileName}`, encodeCommitCheckpoint(this.#offset), (error) => {
      if (error !== null) logger.warn({ err: error }, `${commitCheckpointFileName} could not be written`);
      done();
    });
  }
}
