import type { Offset } from '#engine/base/brands.ts';
import { type Checker, InvariantViolated, nameOf, type ObservedNode } from './checker.ts';

/** While a node runs, its high watermark never decreases and never exceeds its log end offset. */
export class MonotonicHighWatermark implements Checker {
  highWatermark(node: ObservedNode, from: Offset, to: Offset): void {
    if (to < from) throw new InvariantViolated('watermarks rise', `${nameOf(node)} goes from ${from} to ${to}`);
    const end = node.shadow.end.endOffset;
    if (to > end) throw new InvariantViolated('watermarks rise', `${nameOf(node)} is at ${to}, its log ends at ${end}`);
  }
}
