/**
 * Saves the progress of a backup, so that the next one resumes it after an interruption. A checkpoint is only a hint:
 * its segments pass the same checks as those of an earlier backup.
 */
import { hash } from 'node:crypto';
import { StoreError } from '#engine/base/object-store.ts';
import { CommandError } from '../common/command-error.ts';
import { sizeText } from '../common/text/size-text.ts';
import type { BackupDestination } from './format/destination.ts';
import { DamagedBackup } from './format/documents.ts';
import type { Checkpoint, CheckpointedPartition, Manifest } from './format/manifest.ts';
import { sizeOf } from './reuse.ts';

/** Between these limits, the interval is a tenth of the time that the backup has taken so far. */
const minIntervalMs = 1000;
const maxIntervalMs = 60_000;
/** Large checkpoints are written less often, so that they take at most this fraction of the time. */
const maxTimeShare = 0.05;
/**
 * Older checkpoints are not resumed, because `--full` is also the remedy for a log that changed within a leader epoch.
 */
const maxAgeMs = 86_400_000;

/** A backup only resumes a checkpoint for which these fields match. */
export interface BackupKind extends Pick<Manifest, 'clusterId' | 'selection'> {
  readonly isFull: boolean;
}

const keyOf = (topicId: string, partition: number): string => `${topicId} ${partition}`;

export class Checkpoints {
  private readonly destination: BackupDestination;
  private readonly name: string;
  private readonly note: (text: string) => void;
  private readonly partitions = new Map<string, CheckpointedPartition>();
  private readonly startMs = performance.now();
  private timer: NodeJS.Timeout | undefined;
  private writing: Promise<void> = Promise.resolve();
  private lastWriteMs = 0;
  private isStored = false;
  private hasWarned = false;
  /** An upper bound for the producer IDs in the checkpoint's batches. */
  highestProducerId = -1n;

  constructor(place: BackupDestination, { clusterId, selection, isFull }: BackupKind, note: (text: string) => void) {
    this.destination = place;
    this.name = hash('sha256', JSON.stringify([clusterId, selection, isFull])).slice(0, 32);
    this.note = note;
  }

  /** Loads the checkpoint of an interrupted backup. Returns whether one exists. */
  async resume(): Promise<boolean> {
    this.isStored = await this.destination.hasCheckpoint(this.name);
    if (!this.isStored) return false;
    let found: Checkpoint;
    try {
      found = await this.destination.checkpoint(this.name);
    } catch (error) {
      if (!(error instanceof DamagedBackup)) throw error;
      this.note(`${error.message}; the interrupted backup is not resumed`);
      return false;
    }
    if (Date.now() - found.writtenAtMs > maxAgeMs) return false;
    for (const each of found.partitions) this.partitions.set(keyOf(each.topicId, each.entry.partition), each);
    this.highestProducerId = BigInt(found.highestProducerId);
    const size = sizeText(found.partitions.reduce((sum, { entry }) => sum + sizeOf(entry.segments), 0));
    this.note(
      `Resuming the backup that was interrupted at ${new Date(found.writtenAtMs).toISOString()}, with ${size}.`,
    );
    return true;
  }

  of(topicId: string, partition: number): CheckpointedPartition | undefined {
    return this.partitions.get(keyOf(topicId, partition));
  }

  /** All segments of the entry must be in the store. */
  record(progress: CheckpointedPartition, highestProducerId: bigint): void {
    this.partitions.set(keyOf(progress.topicId, progress.entry.partition), progress);
    this.highestProducerId = highestProducerId;
    const tenthMs = Math.min((performance.now() - this.startMs) / 10, maxIntervalMs);
    const intervalMs = Math.max(minIntervalMs, tenthMs, this.lastWriteMs / maxTimeShare);
    this.timer ??= setTimeout(() => this.flush(), intervalMs).unref();
  }

  /** Writes any unsaved progress. */
  flush(): Promise<void> {
    if (this.cancelTimer()) this.writing = this.writing.then(() => this.write());
    return this.writing;
  }

  /** Deletes the checkpoint once the backup is complete. */
  async remove(): Promise<void> {
    this.cancelTimer();
    await this.writing;
    if (this.isStored) await this.destination.deleteCheckpoint(this.name).catch((error: unknown) => this.warn(error));
  }

  private cancelTimer(): boolean {
    const wasSet = this.timer !== undefined;
    clearTimeout(this.timer);
    this.timer = undefined;
    return wasSet;
  }

  private async write(): Promise<void> {
    const beganMs = performance.now();
    this.isStored = true;
    const checkpoint = {
      writtenAtMs: Date.now(),
      highestProducerId: String(this.highestProducerId),
      partitions: [...this.partitions.values()],
    };
    await this.destination.writeCheckpoint(this.name, checkpoint).catch((error: unknown) => this.warn(error));
    this.lastWriteMs = performance.now() - beganMs;
  }

  /** Checkpoint errors are only warnings, because the backup can complete without one. */
  private warn(error: unknown): void {
    if (!(error instanceof StoreError || error instanceof CommandError)) throw error;
    if (!this.hasWarned) this.note(`Warning: the checkpoint of the backup was not updated: ${error.message}`);
    this.hasWarned = true;
  }
}
