import type { StateBatch } from '../../protocol/share-state.ts';

/**
 * Where batches overlap, the higher delivery count wins, and then the higher state. Writes are therefore commutative
 * and idempotent. Normalized batches are sorted and do not overlap, and equal neighbours are merged.
 */

/** Sorts and merges arbitrary batches, dropping the records below `startOffset`. */
export function normalizeBatches(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  if (batches.length <= 1) return combined(batches, [], startOffset);
  const half = batches.length >> 1;
  return combined(
    normalizeBatches(batches.slice(0, half), startOffset),
    normalizeBatches(batches.slice(half), startOffset),
    startOffset,
  );
}

/** Merges two sorted lists of non-overlapping batches in one pass, without the records below `startOffset`. */
export function combined(left: readonly StateBatch[], right: readonly StateBatch[], startOffset: number): StateBatch[] {
  const all: StateBatch[] = [];
  let [from, l, r] = [startOffset === -1 ? Number.NEGATIVE_INFINITY : startOffset, 0, 0];
  for (;;) {
    while (l < left.length && isBelow(left[l]!, from)) l += 1;
    while (r < right.length && isBelow(right[r]!, from)) r += 1;
    const a = left[l] ?? never;
    const b = right[r] ?? never;
    if (a === never && b === never) return all;
    from = Math.max(from, Math.min(a.firstOffset, b.firstOffset));
    const to = Math.min(endOfPiece(a, from), endOfPiece(b, from));
    const isLeft = b.firstOffset > from || (a.firstOffset <= from && !takesPrecedence(b, a));
    add(all, isLeft ? a : b, from, to);
    from = to + 1;
  }
}

const never: StateBatch = {
  firstOffset: Number.POSITIVE_INFINITY,
  lastOffset: Number.POSITIVE_INFINITY,
  deliveryState: 0,
  deliveryCount: 0,
};

/** Whether the batch has no record at `from` or above. */
function isBelow({ firstOffset, lastOffset }: StateBatch, from: number): boolean {
  return lastOffset < from || lastOffset < firstOffset;
}

/** The last offset before the batch's next boundary: the offset before it starts, or its own last offset. */
function endOfPiece({ firstOffset, lastOffset }: StateBatch, from: number): number {
  return firstOffset > from ? firstOffset - 1 : lastOffset;
}

function takesPrecedence(a: StateBatch, b: StateBatch): boolean {
  return (a.deliveryCount - b.deliveryCount || a.deliveryState - b.deliveryState) > 0;
}

function add(all: StateBatch[], batch: StateBatch, from: number, lastOffset: number): void {
  const { deliveryState, deliveryCount } = batch;
  const last = all.at(-1);
  const joins =
    last?.lastOffset === from - 1 && last.deliveryState === deliveryState && last.deliveryCount === deliveryCount;
  const firstOffset = joins ? all.pop()!.firstOffset : from;
  const isWhole = firstOffset === batch.firstOffset && lastOffset === batch.lastOffset;
  all.push(isWhole ? batch : { firstOffset, lastOffset, deliveryState, deliveryCount });
}
