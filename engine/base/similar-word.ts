/** The known word that a misspelt one probably stands for: a key, an option or a command. */

/** Changed, missing, added or swapped letters that a suggestion may differ by. */
const maxChanges = 3;

/** Undefined where no word is close. Case counts for nothing. */
function similarWord(name: string, words: Iterable<string>): string | undefined {
  const written = name.toLowerCase();
  // In a short word three changes make another word.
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

/** ` (did you mean …?)`, or nothing: to append to an unknown word. */
export function didYouMean(name: string, words: Iterable<string>): string {
  const similar = similarWord(name, words);
  return similar === undefined ? '' : ` (did you mean ${similar}?)`;
}

/** How many letters have to be changed, added, removed or swapped with their neighbour to make `b` of `a`. */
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
