/** Fair-share limits that keep one caller from exhausting a shared resource. */

/**
 * Whether an owner that holds `own` of the `used` units may take more. It may hold as much as is left free, so the first
 * owner gets half of the capacity, the second a quarter, and so on.
 */
export function isWithinShare(own: number, used: number, capacity: number): boolean {
  return own <= capacity - used;
}

/** Beyond `max` entries, deletes the oldest one of the owner that has the most. */
export function evictFromLargestOwner(entries: Map<string, { readonly owner: string }>, max: number): void {
  if (entries.size <= max) return;
  const owners = [...Map.groupBy(entries, ([, { owner }]) => owner).values()];
  const [oldest] = owners.reduce((largest, each) => (each.length > largest.length ? each : largest));
  entries.delete(oldest![0]);
}
