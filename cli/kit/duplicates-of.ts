/** Returns the distinct duplicates. */
export function duplicatesOf<Item>(items: readonly Item[]): Item[] {
  const seen = new Set<Item>();
  return [...new Set(items.filter((item) => seen.size === seen.add(item).size))];
}
