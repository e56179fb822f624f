/** Further gaps are only counted, because a compacted log can have millions. */
const keptGaps = 1_000_000;

/** Collects the non-consecutive offsets in a file. */
export class OffsetGaps {
  private readonly pairs: number[] = [];
  private lastOffset = -1;
  private omittedCount = 0;

  add(offset: number): void {
    if (offset !== this.lastOffset + 1) {
      if (this.pairs.length < 2 * keptGaps) this.pairs.push(this.lastOffset, offset);
      else this.omittedCount++;
    }
    this.lastOffset = offset;
  }

  *lines(path: string): Generator<string> {
    const { pairs, omittedCount } = this;
    if (pairs.length === 0) return;
    yield `Non-consecutive offsets in ${path}`;
    for (let i = 0; i < pairs.length; i += 2) yield `  ${pairs[i]} is followed by ${pairs[i + 1]}`;
    if (omittedCount > 0) yield `  and ${omittedCount} more`;
  }
}
