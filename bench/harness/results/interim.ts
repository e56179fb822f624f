/** What is printed as soon as a measurement has ended. The tables follow at the end of the run. */
import { formatNumber } from './figures.ts';
import type { Measurement } from './report.ts';
import { keyOf, summaryOf } from './summary.ts';
import { labelOf } from './tables.ts';

const mainFigures = /(records\/s|^(produced |consumed )?MB\/s|\bp99 ms|µs\/record)$/;

export function interimLines(measurement: Measurement): string[] {
  const figures = Object.entries(summaryOf(measurement))
    .filter(([figure], index) => index === 0 || mainFigures.test(figure))
    .map(([figure, value]) => `${labelOf(figure)} ${formatNumber(value)}`);
  return [
    `  ${keyOf(measurement)} on ${measurement.cluster}: ${figures.join('; ')}`,
    ...measurement.warnings.map((text) => `    Warning: ${text}`),
  ];
}
