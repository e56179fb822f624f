/** The two charts of docs/reference/performance.md: fair ratios to Apache Kafka as bars, with their aims. */
import { lowerIsBetter } from '../../bench/figures.ts';
import { markup } from '../../bench/page/markup.ts';
import { colours, picture } from '../../bench/page/picture.ts';
import { comparisonsOf } from './overview.ts';
import { leadOver } from './overview-rows.ts';
import type { Run } from './runs.ts';

const width = 420;
const left = 156;
const plotWidth = 216;
const top = 32;
const rowHeight = 19;

const titles = { costs: 'Time and memory: less is better', throughput: 'Throughput: more is better' } as const;

export function overviewChart(kind: keyof typeof titles, runs: readonly Run[]): string {
  const drawn = comparisonsOf(runs).filter(({ row, fair }) => row.bar !== undefined && fair !== null);
  const [costs, throughput] = [true, false].map((isCost) =>
    drawn.filter(({ row }) => lowerIsBetter(row.figure) === isCost),
  );
  const bars = { costs, throughput }[kind];
  // Both are equally high, because they stand side by side.
  const bottom = top + Math.max(costs.length, throughput.length) * rowHeight;
  const most = Math.max(1, ...bars.flatMap(({ row, fair }) => [fair!, row.aim ?? 0]));
  const x = (ratio: number): number => left + (ratio / most) * plotWidth;
  const rows = bars.map(({ row, fair }, index) => {
    const y = top + index * rowHeight;
    const colour = leadOver(row, fair!) > 1 ? colours.ours : colours.peer;
    const aim =
      row.aim === undefined
        ? []
        : [markup`<path d="M${x(row.aim)} ${y - 1}v15" stroke="${colours.text}" stroke-width="2"/>`];
    return markup`<text x="${left - 6}" y="${y + 10}" text-anchor="end">${row.bar!}</text>
<rect x="${left}" y="${y}" width="${x(fair!) - left}" height="13" fill="${colour}"/>${aim}
<text x="${width - 8}" y="${y + 10}" text-anchor="end">${String(Number(fair!.toPrecision(2)))}×</text>`;
  });
  const legend = markup`<path d="M${x(1)} ${top - 4}V${bottom + 2}" stroke="${colours.peer}" stroke-dasharray="3 2"/>
<text x="${x(1)}" y="${bottom + 14}" text-anchor="middle" fill="${colours.peer}">Apache Kafka</text>
<path d="M12 ${bottom + 3}v15" stroke="${colours.text}" stroke-width="2"/><text x="18" y="${bottom + 14}">aim</text>`;
  return picture(titles[kind], width, bottom + 24, [...rows, legend]);
}
