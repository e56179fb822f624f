/** Cells side by side as Java's `%-15s %s` has them: padded to their columns' widths, with a space between. */
export function tableRow(cells: readonly (string | number)[], widths: readonly number[]): string {
  return cells.map((cell, index) => String(cell).padEnd(widths[index] ?? 0)).join(' ');
}

/** The longest cell of a column, or `least`. */
export function columnWidth(cells: Iterable<string>, min = 15): number {
  let width = min;
  for (const cell of cells) width = Math.max(width, cell.length);
  return width;
}

/** What stands for a value that there is not. */
export const absent = '-';
