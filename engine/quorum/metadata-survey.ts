/** Reads the snapshots and segments of the metadata directory, and finds out which of them can be used. */

import type { Checksum } from '../base/codec.ts';
import type { Disk, DiskFile } from '../base/disk.ts';
import { logLimits } from '../base/limits.ts';
import { promised } from '../base/promised.ts';
import { isBadSector } from '../log/common/log-error.ts';
import { entriesOf, nullIfMissing, sizeOf, withFile } from '../log/files/disk-promises.ts';
import { fileSuffix, parseOffsetFileName } from '../log/files/file-names.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../log/segments/batch-scanner.ts';
import { readFromDisk } from '../log/segments/segment-window.ts';
import { batchHeaderBytes } from '../protocol/batch-layout.ts';
import * as view from '../protocol/records/batch-view.ts';
import { laterEnd } from '../raft/loss-states.ts';
import type { OffsetAndEpoch, Voter } from '../raft/types.ts';
import type { SnapshotId } from './metadata-log.ts';
import { readControlBatch } from './raft-records.ts';
import { isSnapshotDamage, SnapshotStore } from './raft-snapshots.ts';
import { metadataLogDirectory } from './raft-startup.ts';

const noRecords: OffsetAndEpoch = { offset: 0, epoch: 0 };
/** A read must fail this often, or a brief failure of the disk would set intact metadata aside. */
const maxAttempts = 3;

/** The place at which the log stops being usable. */
export interface LogCut {
  /** The segment in which that is, and all later ones. */
  readonly segments: readonly string[];
  /** How much of the first one is usable. */
  readonly keptBytes: number;
}

export class MetadataSurvey {
  names: readonly string[] = [];
  readonly damagedSnapshots: SnapshotId[] = [];
  /** The newest intact snapshot. */
  snapshot = noRecords;
  cut: LogCut | null = null;
  /** The segments before a gap that this snapshot covers, as a copy in two passes leaves them. */
  coveredSegments: readonly string[] = [];
  /** The end of the last intact batch, wherever it is. */
  lastBatch = noRecords;
  hasBatchAfterCut = false;
  hasReadError = false;
  /** Whether the last segment ends with an intact batch. */
  isTailIntact = true;
  /** The last voters record that is intact. */
  voters: readonly Voter[] | null = null;
  #logEnd = noRecords;
  #hasUnreadableSnapshot = false;
  readonly #disk: Disk;
  readonly #checksum: Checksum;

  private constructor(disk: Disk, checksum: Checksum) {
    this.#disk = disk;
    this.#checksum = checksum;
  }

  /** Without `trustsLog`, no segment counts as usable. Throws DiskError. */
  static async of(disk: Disk, checksum: Checksum, trustsLog: boolean): Promise<MetadataSurvey> {
    for (let attempt = 1; ; attempt++) {
      const survey = await MetadataSurvey.#attempt(disk, checksum, trustsLog);
      if (attempt === maxAttempts || !(survey.hasReadError || survey.#hasUnreadableSnapshot)) return survey;
    }
  }

  static async #attempt(disk: Disk, checksum: Checksum, trustsLog: boolean): Promise<MetadataSurvey> {
    const survey = new MetadataSurvey(disk, checksum);
    const entries = await nullIfMissing(entriesOf(disk, metadataLogDirectory));
    if (entries === null) return survey;
    survey.names = entries.map(({ name }) => name);
    const snapshots = await SnapshotStore.open(disk, metadataLogDirectory);
    for (const id of snapshots.ids) {
      if (await survey.#isIntactSnapshot(snapshots, id)) survey.snapshot = id;
      else survey.damagedSnapshots.push(id);
    }
    await survey.#readLog(trustsLog);
    return survey;
  }

  /** The end of what this node can still use. */
  get end(): OffsetAndEpoch {
    return laterEnd(this.snapshot, this.#logEnd);
  }

  async #isIntactSnapshot(snapshots: SnapshotStore, id: SnapshotId): Promise<boolean> {
    let hasFooter = false;
    try {
      await snapshots.read(id, this.#checksum, (bytes, at) => {
        hasFooter = this.#readControl(bytes, at).some((record) => record?.kind === 'snapshot-footer');
        return true;
      });
      return hasFooter;
    } catch (error) {
      this.#hasUnreadableSnapshot ||= isBadSector(error);
      if (isSnapshotDamage(error)) return false;
      throw error;
    }
  }

  #readControl(bytes: Uint8Array, at: number) {
    const records = view.batchIsControl(bytes, at) ? readControlBatch(bytes, at) : [];
    for (const record of records) if (record?.kind === 'voters') this.voters = record.voters;
    return records;
  }

  async #readLog(trustsLog: boolean): Promise<void> {
    const segments = this.names.filter((name) => parseOffsetFileName(name)?.suffix === fileSuffix.log);
    let nextOffset = -1;
    for (const [index, name] of segments.entries()) {
      const baseOffset = parseOffsetFileName(name)!.offset;
      const cutAt = (keptBytes: number): void => {
        this.cut ??= { segments: segments.slice(index), keptBytes };
      };
      if (baseOffset > nextOffset && baseOffset <= this.snapshot.offset)
        this.coveredSegments = segments.slice(0, index);
      if (!trustsLog || (index === 0 ? baseOffset > this.snapshot.offset : baseOffset !== nextOffset)) cutAt(0);
      const path = `${metadataLogDirectory}/${name}`;
      nextOffset = await withFile(this.#disk, path, (file) => this.#readSegment(file, baseOffset, cutAt));
    }
  }

  /** Returns the offset after the segment's last intact batch. */
  async #readSegment(file: DiskFile, baseOffset: number, cutAt: (keptBytes: number) => void): Promise<number> {
    const sizeBytes = await sizeOf(this.#disk, file.path);
    const segment = { file, sizeBytes, baseOffset };
    let nextOffset = baseOffset;
    let endBytes = 0;
    const visit: BatchVisitor = (bytes, at, length, positionBytes, isWhole) => {
      if (view.batchBaseOffset(bytes, at) !== nextOffset) cutAt(positionBytes);
      nextOffset = view.batchNextOffset(bytes, at);
      endBytes = positionBytes + length;
      this.lastBatch = { offset: nextOffset, epoch: view.batchPartitionLeaderEpoch(bytes, at) };
      if (this.cut === null) this.#logEnd = this.lastBatch;
      else this.hasBatchAfterCut = true;
      if (isWhole) this.#readControl(bytes, at);
      return true;
    };
    try {
      for (let from = 0; from < sizeBytes; ) {
        const request = scanRequest(segment, from, logLimits.recoveryChunkBytes, this.#checksum);
        const stoppedAt = await promised<number>((done) => scanBatches(this.#disk, request, visit, done));
        if (stoppedAt >= sizeBytes) break;
        cutAt(stoppedAt);
        from = await this.#findHeader(file, stoppedAt + 1, sizeBytes, nextOffset);
      }
    } catch (error) {
      if (!isBadSector(error)) throw error;
      this.hasReadError = true;
      cutAt(endBytes);
    }
    this.isTailIntact = endBytes === sizeBytes && sizeBytes > 0;
    return nextOffset;
  }

  /** The next position at which a later batch may begin, or the size of the file. */
  async #findHeader(file: DiskFile, fromBytes: number, sizeBytes: number, nextOffset: number): Promise<number> {
    const read = readFromDisk(this.#disk, file);
    for (let start = fromBytes; start + batchHeaderBytes <= sizeBytes; start += logLimits.scanChunkBytes) {
      const bytes = await read(start, Math.min(sizeBytes - start, logLimits.scanChunkBytes + batchHeaderBytes));
      for (let at = 0; at + batchHeaderBytes <= bytes.length; at++) {
        if (view.batchMagic(bytes, at) !== view.magicV2 || !view.batchOffsetsAreSafe(bytes, at)) continue;
        const skipped = view.batchBaseOffset(bytes, at) - nextOffset;
        if (skipped >= 0 && skipped <= sizeBytes && view.batchSizeBytes(bytes, at) >= batchHeaderBytes)
          return start + at;
      }
    }
    return sizeBytes;
  }
}
