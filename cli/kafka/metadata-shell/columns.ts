/** Lays out names top to bottom in as many columns as fit `width`, or one per line if the width is unknown. */
export function* columns(names: readonly string[], width: number | null): Generator<string> {
  const widths = width === null ? [0] : bestWidths(names, width);
  const lineCount = Math.ceil(names.length / widths.length);
  for (let line = 0; line < lineCount; line++) {
    let text = '';
    for (const [column, columnWidth] of widths.entries()) {
      const name = names[line + column * lineCount];
      if (name !== undefined) text += column === widths.length - 1 ? name : name.padEnd(columnWidth);
    }
    yield widths.length > 1 ? text.trimEnd() : text;
  }
}

const gap = 2;
const minWidth = 4;

/** Returns the column widths; there is always at least one column. */
function bestWidths(names: readonly string[], width: number): number[] {
  const max = Math.min(names.length, Math.floor(width / minWidth));
  for (let count = max; count > 1; count--) {
    const lineCount = Math.ceil(names.length / count);
    const widths: number[] = [];
    for (let at = 0; at < names.length; at += lineCount) {
      widths.push(gap + names.slice(at, at + lineCount).reduce((longest, name) => Math.max(longest, name.length), 0));
    }
    // The names may fill fewer than `count` columns.
    if (widths.length === count && widths.reduce((sum, each) => sum + each, 0) <= width) return widths;
  }
  return [0];
}
