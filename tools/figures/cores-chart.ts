/** The chart of throughput over the cores of emulated hosts. */
import { lineChart } from '#bench/harness/results/line-chart.ts';
import { type Reports, resultsOf } from './results.ts';
import { apacheKafka, emulatedCores, hostRows } from './rows.ts';

/**
 * The emulated cores of a host add up to the same CPU time, however many they are. Multiplying a rate by their number
 * therefore compares hosts whose cores are equally fast. Null unless both brokers were measured on every host.
 */
export function renderCoresChart(reports: Reports): string | null {
  const rateRows = hostRows.filter(({ figure }) => figure === 'records/s');
  const totals = resultsOf(rateRows, reports).map(({ values }, at) =>
    [0, 1].map((side) => (values[side] ?? Number.NaN) * emulatedCores[at]),
  );
  if (totals.flat().some(Number.isNaN)) return null;
  return lineChart({
    title: 'Throughput over cores (emulated, logs in memory)',
    x: { label: 'cores of each of three hosts', ticks: emulatedCores },
    y: { label: `relative to ${apacheKafka} on ${emulatedCores[0]} cores` },
    lines: ['Millrace', apacheKafka].map((name, side) => ({
      name,
      points: emulatedCores.map((cores, at) => [cores, totals[at][side] / totals[0][1]] as const),
    })),
  });
}
