/** A soak as an SVG picture: a small chart for each series, with the restarts as ticks below it. */
import { show } from '../figures.ts';
import { type Markup, markup } from '../page/markup.ts';
import { colours, picture } from '../page/picture.ts';
import { showSeconds } from '../progress.ts';
import { isLongEnough, type Series, seriesOf } from './level.ts';
import type { Course } from './soak.ts';

const columns = 4;
const cell = { width: 230, height: 92 };
const plot = { left: 44, top: 20, width: 176, height: 56 };
const headHeight = 28;

export function soakChart(what: string, course: Course): string {
  const all = seriesOf(course);
  const endMs = Math.max(1, course.samples.at(-1)?.atMs ?? 0);
  const x = (atMs: number): number => plot.left + (atMs / endMs) * plot.width;
  const ticks = course.restartsAtMs.map((atMs) => `M${x(atMs).toFixed(1)} ${plot.top + plot.height}v3`).join('');
  const cells = all.map((series, index) => {
    const [left, top] = [(index % columns) * cell.width, headHeight + Math.floor(index / columns) * cell.height];
    const colour = series.isLevel || !isLongEnough(course) ? colours.ours : colours.peer;
    return markup`<g transform="translate(${left} ${top})">${drawn(series, x, colour)}
<path d="M${plot.left} ${plot.top + plot.height}h${plot.width}${ticks}" stroke="${colours.faint}"/></g>`;
  });
  const title = `${what}: ${showSeconds(endMs / 1000)}, ${course.restartsAtMs.length} restarts (the ticks)`;
  return picture(title, columns * cell.width, headHeight + Math.ceil(all.length / columns) * cell.height, cells);
}

function drawn({ name, points }: Series, x: (atMs: number) => number, colour: string): Markup {
  const most = Math.max(...points.map(([, value]) => value)) || 1;
  const y = (value: number): number => plot.top + plot.height * (1 - value / most);
  const line = points.map(([atMs, value]) => `${x(atMs).toFixed(1)},${Math.round(y(value))}`).join(' ');
  return markup`<text x="${plot.left}" y="13">${name}</text>
<text x="${plot.left - 4}" y="${y(most) + 6}" text-anchor="end" fill="${colours.faint}">${show(most)}</text>
<text x="${plot.left - 4}" y="${y(0)}" text-anchor="end" fill="${colours.faint}">0</text>
<polyline points="${line}" fill="none" stroke="${colour}"/>`;
}
