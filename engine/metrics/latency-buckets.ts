/**
 * Latency histogram buckets: linear up to 16 µs, then eight per power of two, up to two minutes. A bucket's width is at
 * most an eighth of its lower bound, which limits the error of a quantile. Powers of two are bucket boundaries, so
 * coarser histograms can be derived exactly.
 */
const linear = 16;
const linearBits = 4;
const perDoubling = 8;
const perDoublingBits = 3;
const maxBits = 27;

export const bucketCount = linear + (maxBits - linearBits) * perDoubling;
const maxUs = 2 ** maxBits - 1;

/** The bucket of a time in milliseconds. The last bucket also takes all longer times. */
export function bucketOf(ms: number): number {
  const us = ms <= 0 ? 0 : Math.min(ms * 1000, maxUs) | 0;
  if (us < linear) return us;
  const bits = 31 - Math.clz32(us);
  return linear + (bits - linearBits) * perDoubling + ((us >> (bits - perDoublingBits)) & (perDoubling - 1));
}

/** The microseconds at which a bucket begins; for `bucketCount`, where the last bucket ends. */
export function lowerBoundUs(bucket: number): number {
  if (bucket < linear) return bucket;
  const doubling = Math.floor((bucket - linear) / perDoubling);
  const part = (bucket - linear) % perDoubling;
  return 2 ** (doubling + linearBits) + part * 2 ** (doubling + linearBits - perDoublingBits);
}

/** Estimates a quantile (0 to 1) in milliseconds as the midpoint of its bucket. Returns NaN for an empty histogram. */
export function quantileMs(counts: Float64Array, quantile: number): number {
  let total = 0;
  for (let bucket = 0; bucket < bucketCount; bucket++) total += counts[bucket]!;
  if (total === 0) return Number.NaN;
  const wanted = Math.max(1, Math.ceil(quantile * total));
  let seen = 0;
  let bucket = 0;
  for (; bucket < bucketCount - 1; bucket++) {
    seen += counts[bucket]!;
    if (seen >= wanted) break;
  }
  return (lowerBoundUs(bucket) + lowerBoundUs(bucket + 1)) / 2000;
}

/** How many of the counted times are shorter than 2^bits µs. */
export function countBelow(counts: Float64Array, bits: number): number {
  const end = linear + (bits - linearBits) * perDoubling;
  let count = 0;
  for (let bucket = 0; bucket < end; bucket++) count += counts[bucket]!;
  return count;
}
