import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateBatch } from '#engine/protocol/share-state.ts';
import { combined, normalizeBatches } from '#engine/share/coordinator/batches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

/** A naive reference implementation that processes one record at a time. */
function naiveCombine(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  const all: StateBatch[] = [];
  for (let offset = Math.max(startOffset, 0); offset < 60; offset++) {
    const [best] = batches
      .filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset)
      .sort((a, b) => b.deliveryCount - a.deliveryCount || b.deliveryState - a.deliveryState);
    if (best === undefined) continue;
    const last = all.at(-1);
    const extendsLast =
      last?.lastOffset === offset - 1 &&
      last.deliveryCount === best.deliveryCount &&
      last.deliveryState === best.deliveryState;
    all.push({ ...best, firstOffset: extendsLast ? all.pop()!.firstOffset : offset, lastOffset: offset });
  }
  return all;
}

const seed = Number(process.env.MILLRACE_SEED ?? 1);
test(`overlapping batches merge by highest delivery count, then highest state; MILLRACE_SEED=${seed}`, () => {
  const random = new SeededRandom(seed);
  const some = (): StateBatch[] =>
    Array.from({ length: random.below(7) }, () => {
      const firstOffset = random.below(40);
      // Some batches end before they begin, and have no records.
      const lastOffset = firstOffset + random.below(14) - 2;
      return { firstOffset, lastOffset, deliveryState: 2 * random.below(3), deliveryCount: random.below(3) };
    });
  for (let round = 0; round < 2000; round++) {
    const [old, added, startOffset] = [some(), some(), random.below(20) - 1];
    assert.deepEqual(normalizeBatches(old, startOffset), naiveCombine(old, startOffset));
    assert.deepEqual(
      combined(normalizeBatches(old, -1), normalizeBatches(added, -1), startOffset),
      naiveCombine([...old, ...added], startOffset),
    );
  }
});
