/** Medians, percentiles and units. */

export interface Spread {
  readonly median: number;
  /** Quartiles. */
  readonly low: number;
  readonly high: number;
  readonly rounds: number;
}

export function spread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b);
  return {
    median: quantile(sorted, 0.5),
    low: quantile(sorted, 0.25),
    high: quantile(sorted, 0.75),
    rounds: sorted.length,
  };
}

/** An exact percentile, for samples small enough to keep in memory. NaN for an empty sample. */
export function percentile(values: Iterable<number>, percent: number): number {
  const sorted = Float64Array.from(values).sort();
  return sorted[Math.max(0, Math.ceil((percent * sorted.length) / 100) - 1)] ?? Number.NaN;
}

function quantile(sorted: readonly number[], share: number): number {
  const position = share * (sorted.length - 1);
  const below = Math.floor(position);
  const above = Math.ceil(position);
  return sorted[below] + (sorted[above] - sorted[below]) * (position - below);
}

/** Rates are better when they are higher; times, memory and CPU when they are lower. */
export function lowerIsBetter(figure: string): boolean {
  return figure.includes('CPU') || !figure.endsWith('/s');
}

/** `p99 us` is in µs, `broker CPU s/GB` in s/GB. */
export function unitOf(figure: string): string {
  return figure.slice(figure.lastIndexOf(' ') + 1).replace(/^us$/, 'µs');
}

/** Formats a value to three significant figures. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '-';
  if (value === 0) return '0';
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value))));
  return value.toLocaleString('en', { maximumFractionDigits: Math.min(digits, 6) });
}
