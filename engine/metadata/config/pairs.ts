/** The pairs in `a:1, b:2`, as Java splits them: empty items after the last comma are dropped. */
export function splitPairs(text: string): string[] {
  const pairs = text.split(/\s*,\s*/);
  while (pairs.at(-1) === '') pairs.pop();
  return pairs;
}
