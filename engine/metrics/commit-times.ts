import type { Offset } from '../base/brands.ts';

/** How many appends are timed at once; further ones are not timed. */
const maxTimed = 4096;

/** Measures the time from writing metadata records to their commit. */
export class CommitTimes {
  private readonly nowMs: () => number;
  private readonly onCommit: (ms: number) => void;
  private pending: { readonly endOffset: Offset; readonly atMs: number }[] = [];

  constructor(nowMs: () => number, taken: (ms: number) => void) {
    this.nowMs = nowMs;
    this.onCommit = taken;
  }

  appended(endOffset: Offset): void {
    if (this.pending.length < maxTimed) this.pending.push({ endOffset, atMs: this.nowMs() });
  }

  committed(highWatermark: Offset): void {
    while (this.pending.length > 0 && this.pending[0]!.endOffset <= highWatermark) {
      this.onCommit(this.nowMs() - this.pending.shift()!.atMs);
    }
  }

  /** This node no longer leads, so it does not learn whether its records are committed. */
  resigned(): void {
    this.pending = [];
  }
}
