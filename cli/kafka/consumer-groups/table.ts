/** Pads cells to their column widths and joins them with a space, like Java's `%-15s %s`. */
export function tableRow(cells: readonly (string | number)[], widths: readonly number[]): string {
  return cells.map((cell, index) => String(cell).padEnd(widths[index] ?? 0)).join(' ');
}

/** The length of a column's longest cell, but at least `min`. */
export function columnWidth(cells: Iterable<string>, min = 15): number {
  let width = min;
  for (const cell of cells) width = Math.max(width, cell.length);
  return width;
}

/** The placeholder for a missing value. */
export const absent = '-';
