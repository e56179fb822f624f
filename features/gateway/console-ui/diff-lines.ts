export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed';
  readonly line: string;
}

/** The diff table grows with the product of both line counts. Above this size, the text is shown without a diff. */
const maxCells = 4_000_000;

/** Compares the lines of two texts, with as few added and removed lines as possible. */
export function diffLines(before: readonly string[], now: readonly string[]): DiffLine[] {
  if (before.length * now.length > maxCells) return now.map((line) => ({ kind: 'same', line }));
  // The number of common lines from here to the end.
  const common = Array.from({ length: before.length + 1 }, () => new Uint32Array(now.length + 1));
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      common[i]![j] =
        before[i] === now[j] ? common[i + 1]![j + 1]! + 1 : Math.max(common[i + 1]![j]!, common[i]![j + 1]!);
    }
  }
  const lines: DiffLine[] = [];
  let [i, j] = [0, 0];
  while (i < before.length || j < now.length) {
    if (i < before.length && j < now.length && before[i] === now[j]) {
      lines.push({ kind: 'same', line: now[j]! });
      i++;
      j++;
    } else if (j >= now.length || (i < before.length && common[i + 1]![j]! >= common[i]![j + 1]!))
      lines.push({ kind: 'removed', line: before[i++]! });
    else lines.push({ kind: 'added', line: now[j++]! });
  }
  return lines;
}
