import type { ProducerSnapshotEncoder } from './producer-snapshot.ts';
import type { ProducerState } from './producer-state.ts';

export interface PendingSnapshot {
  readonly endOffset: number;
  readonly producers: ProducerSnapshotEncoder;
}

/** The `.snapshot` files that a log has, or is about to write. */
export class ProducerSnapshots {
  /** The end offsets of all snapshots, ascending. */
  offsets: readonly number[] = [];
  /** Snapshots that were taken when a new segment began, and are not written yet. */
  pending: readonly PendingSnapshot[] = [];

  get newestOffset(): number {
    return this.offsets.at(-1) ?? -1;
  }

  /** Captures the producers, to be written later as the snapshot at `endOffset`. */
  take(producers: Readonly<ProducerState>, endOffset: number): void {
    // A snapshot of an incomplete state would keep every later replay from reading the skipped batches once they are
    // repaired.
    if (endOffset <= this.newestOffset || producers.hasSkippedBatches) return;
    (this.offsets as number[]).push(endOffset);
    (this.pending as PendingSnapshot[]).push({ endOffset, producers: producers.beginSnapshot() });
  }

  add(offsets: readonly number[], pending: readonly PendingSnapshot[] = []): void {
    this.offsets = [...new Set([...this.offsets, ...offsets])].sort((a, b) => a - b);
    this.pending = [...this.pending, ...pending].sort((a, b) => a.endOffset - b.endOffset);
  }

  /** Hands out the pending snapshots up to this offset. Those that cannot be written must be added again. */
  takePending(upToOffset: number): PendingSnapshot[] {
    const due = this.pending.filter(({ endOffset }) => endOffset <= upToOffset);
    this.pending = this.pending.slice(due.length);
    return due;
  }

  /** Returns the offsets of the forgotten snapshots, whose files the caller removes. */
  forget(isUnwanted: (offset: number) => boolean): number[] {
    const unwanted = this.offsets.filter(isUnwanted);
    this.offsets = this.offsets.filter((offset) => !isUnwanted(offset));
    this.pending = this.pending.filter(({ endOffset }) => !isUnwanted(endOffset));
    return unwanted;
  }
}
