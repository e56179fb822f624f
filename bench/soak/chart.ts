/** Renders a soak test as SVG: a small chart per series, with ticks below it for the restarts. */
import { formatNumber } from '../harness/results/figures.ts';
import { type Markup, markup } from '../harness/results/markup.ts';
import { colors, svgDocument } from '../harness/results/picture.ts';
import { formatSeconds } from '../progress.ts';
import type { Timeline } from './soak.ts';
import { isLongEnough, type Series, seriesOf } from './stability.ts';

const columns = 4;
const cell = { width: 230, height: 92 };
const plot = { left: 44, top: 20, width: 176, height: 56 };
const headHeight = 28;

export function soakChart(what: string, timeline: Timeline): string {
  const all = seriesOf(timeline);
  const endMs = Math.max(1, timeline.samples.at(-1)?.atMs ?? 0);
  const x = (atMs: number): number => plot.left + (atMs / endMs) * plot.width;
  const ticks = timeline.restartsAtMs.map((atMs) => `M${x(atMs).toFixed(1)} ${plot.top + plot.height}v3`).join('');
  const cells = all.map((series, index) => {
    const [left, top] = [(index % columns) * cell.width, headHeight + Math.floor(index / columns) * cell.height];
    const color = series.isStable || !isLongEnough(timeline) ? colors.ours : colors.peer;
    return markup`<g transform="translate(${left} ${top})">${drawSeries(series, x, color)}
<path d="M${plot.left} ${plot.top + plot.height}h${plot.width}${ticks}" stroke="${colors.faint}"/></g>`;
  });
  const title = `${what}: ${formatSeconds(endMs / 1000)}, ${timeline.restartsAtMs.length} restarts (the ticks)`;
  return svgDocument(title, columns * cell.width, headHeight + Math.ceil(all.length / columns) * cell.height, cells);
}

function drawSeries({ name, points }: Series, x: (atMs: number) => number, color: string): Markup {
  const max = Math.max(...points.map(([, value]) => value)) || 1;
  const y = (value: number): number => plot.top + plot.height * (1 - value / max);
  const line = points.map(([atMs, value]) => `${x(atMs).toFixed(1)},${Math.round(y(value))}`).join(' ');
  return markup`<text x="${plot.left}" y="13">${name}</text>
<text x="${plot.left - 4}" y="${y(max) + 6}" text-anchor="end" fill="${colors.faint}">${formatNumber(max)}</text>
<text x="${plot.left - 4}" y="${y(0)}" text-anchor="end" fill="${colors.faint}">0</text>
<polyline points="${line}" fill="none" stroke="${color}"/>`;
}
