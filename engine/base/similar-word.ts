/** Suggests corrections for misspelt keys, options and commands. */

/** The maximum edit distance of a suggestion. */
const maxChanges = 3;

/** Returns the closest word, ignoring case, or undefined if none is close. */
function similarWord(name: string, words: Iterable<string>): string | undefined {
  const written = name.toLowerCase();
  // Short words allow fewer edits, because three edits would yield an unrelated word.
  let min = Math.min(maxChanges, Math.floor(written.length / 4)) + 1;
  let best: string | undefined;
  for (const word of words) {
    if (Math.abs(word.length - written.length) >= min) continue;
    const changes = distance(written, word.toLowerCase());
    if (changes >= min) continue;
    min = changes;
    best = word;
  }
  return best;
}

/** Returns ` (did you mean …?)` to append to an error about an unknown word, or an empty string. */
export function didYouMean(name: string, words: Iterable<string>): string {
  const similar = similarWord(name, words);
  return similar === undefined ? '' : ` (did you mean ${similar}?)`;
}

/** The edit distance, counting substitutions, insertions, deletions and adjacent transpositions. */
function distance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, at) => at);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1];
      let min = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + (isSame ? 0 : 1));
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwap) min = Math.min(min, beforeLast[j - 2]! + 1);
      row.push(min);
    }
    beforeLast = last;
    last = row;
  }
  return last[b.length]!;
}
