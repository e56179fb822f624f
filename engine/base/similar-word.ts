import leven from 'leven';

/** Returns ` (did you mean …?)` to append to an error about an unknown word, or an empty string. Case is ignored. */
export function didYouMean(name: string, words: Iterable<string>): string {
  // Short words allow fewer edits, because three would yield an unrelated word. Two swapped letters count as two.
  const maxDistance = name.length < 4 ? 0 : Math.min(3, Math.ceil(name.length / 4));
  const written = name.toLowerCase();
  const [closest] = Array.from(words, (word) => ({
    word,
    distance: leven(written, word.toLowerCase(), { maxDistance: maxDistance + 1 }),
  }))
    .filter(({ distance }) => distance <= maxDistance)
    // Swapped letters keep the length, so `log.dris` means `log.dirs` rather than `log.dir`.
    .sort(
      (a, b) =>
        a.distance - b.distance || Math.abs(a.word.length - name.length) - Math.abs(b.word.length - name.length),
    );
  return closest === undefined ? '' : ` (did you mean ${closest.word}?)`;
}
