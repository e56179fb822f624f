import assert from 'node:assert/strict';
import { LogSampler } from '#engine/raft/log-sampler.ts';
import type { LogSample, OffsetAndEpoch, RaftLogView, ReplicatedBatch, SnapshotSample } from '#engine/raft/types.ts';

/** An in-memory log that loses unflushed records when its node crashes. */
export class MemoryLog implements RaftLogView {
  batches: ReplicatedBatch[] = [];
  base: OffsetAndEpoch = { offset: 0, epoch: 0 };
  snapshot: (OffsetAndEpoch & { batches: readonly ReplicatedBatch[] }) | null = null;
  flushed = 0;

  start(): OffsetAndEpoch {
    return this.base;
  }

  end(): OffsetAndEpoch {
    const last = this.batches.at(-1);
    return last === undefined ? this.base : { offset: last.lastOffset + 1, epoch: last.epoch };
  }

  endOfEpoch(epoch: number): OffsetAndEpoch {
    const last = this.batches.findLast((batch) => batch.epoch <= epoch);
    return last === undefined ? this.base : { offset: last.lastOffset + 1, epoch: last.epoch };
  }

  latestSnapshot(): OffsetAndEpoch | null {
    return this.snapshot;
  }

  samples(): readonly LogSample[] {
    return this.sampler().samples;
  }

  sampleBefore(offset: number): LogSample | undefined {
    return this.sampler().sampleBefore(offset);
  }

  snapshotSample(): SnapshotSample | undefined {
    return this.sampler().snapshotSample;
  }

  private sampler(): LogSampler {
    const sampler = new LogSampler();
    sampler.reset(this.base, this.snapshot?.batches.at(-1)?.timestampMs ?? 0);
    for (const batch of this.batches) sampler.appended(batch.baseOffset, batch.lastOffset, batch);
    return sampler;
  }

  append(batch: ReplicatedBatch): void {
    assert.equal(batch.baseOffset, this.end().offset);
    this.batches.push(batch);
  }

  truncate(offset: number): void {
    this.batches = this.batches.filter((batch) => batch.lastOffset < offset);
    this.flushed = Math.min(this.flushed, offset);
  }

  /** Deletes the log before a snapshot at `offset`; a batch that spans it stays. */
  takeSnapshot(offset: number): void {
    const contained = this.batches.filter((batch) => batch.lastOffset < offset);
    const last = contained.at(-1);
    if (last === undefined) return;
    const before = this.snapshot?.batches ?? [];
    this.snapshot = { offset: last.lastOffset + 1, epoch: last.epoch, batches: [...before, ...contained] };
    this.base = { offset: this.snapshot.offset, epoch: this.snapshot.epoch };
    this.batches = this.batches.filter((batch) => batch.lastOffset >= offset);
  }

  all(): readonly ReplicatedBatch[] {
    return [...(this.snapshot?.batches ?? []), ...this.batches];
  }
}
