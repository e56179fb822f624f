/** A report as one HTML page, without scripts or references to other files. */
import { countText } from '#features/common/text/count-text.ts';
import { renderCharts } from './charts.ts';
import { type Headline, headlinesOf } from './headline.ts';
import { Markup, markup } from './markup.ts';
import type { BenchReport } from './report.ts';
import { scalingConclusions } from './scaling.ts';
import { factsOf, findingsOf, overallVerdict, type Table, tablesOf, warningsOf } from './tables.ts';
import type { Significance } from './verdict.ts';

const style = new Markup(`
body { font: 15px/1.45 system-ui, sans-serif; color: #1d1f21; background: #fff; margin: 2em auto; max-width: 1480px; padding: 0 1em; }
h1 { font-size: 1.5em; margin-bottom: .3em; }
h2 { font-size: 1.05em; margin: 0; }
ul { list-style: none; padding: 0; margin: .8em 0; }
.facts, .note { color: #5d6368; font-size: .9em; }
.verdict { font-size: 1.2em; font-weight: 600; margin: .4em 0; }
.note { margin: .2em 0; }
.headline { display: grid; grid-template-columns: repeat(auto-fit, minmax(13em, 1fr)); gap: 1em; margin: .5em 0 1.2em; }
.headline li { padding: .8em 1.1em; border: 1px solid #e3e3df; border-radius: 10px; background: #fbfbf9; }
.headline b { font-size: 2.3em; line-height: 1.15; color: #1f7a6d; font-variant-numeric: tabular-nums; }
.headline .bad b { color: #c23b3b; }
.headline .note { display: block; }
.warning, .failure { padding: .35em .7em; margin: .3em 0; border-left: 3px solid #c98a1b; background: #fdf6e7; }
.failure { border-color: #c23b3b; background: #fcecec; }
.grid { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 620px), 1fr)); gap: 1.6em; margin: 1.6em 0; align-items: start; }
section { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
th, td { text-align: right; padding: .22em .6em; border-bottom: 1px solid #e3e3df; }
td + td { white-space: nowrap; }
th:first-child, td:first-child { text-align: left; padding-left: 0; }
svg { max-width: 100%; height: auto; border: 1px solid #e3e3df; }
`);

export function pageOf(report: BenchReport, significance?: Significance): string {
  const list = (kind: string, texts: readonly string[]): Markup[] =>
    texts.map((text) => markup`<li class="${kind}">${text}</li>`);
  const tables = tablesOf(report, significance);
  const warnings = warningsOf(report);
  const headlines = headlinesOf(report).filter(({ figures }) => figures.length > 0);
  const verdict = overallVerdict(tables);
  // Without a comparison, the findings would only repeat the rates in the headline.
  const hasRates = headlines.some(({ figures }) => figures.some(({ unit }) => unit.endsWith('/s')));
  const findings = tables.filter(({ verdicts }) => verdicts.length > 0 || !hasRates);
  const caveats =
    warnings.length === 0
      ? []
      : [`${countText(warnings.length, 'warning')} below the charts may affect these figures.`];
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Benchmark of ${report.clusters.map(({ name }) => name).join(' and ')}</title>
<style>${style}</style>
</head>
<body>
<h1>Benchmark results</h1>
<ul>${list('failure', report.failures)}</ul>
${headlines.map(headlineOf)}
${scalingConclusions(report).map((text) => markup`<p class="verdict">${text}</p>`)}
${verdict === null ? [] : markup`<p class="verdict">${verdict}</p>`}
<ul>${findings.map((table) => markup`<li><b>${table.title}:</b> ${findingsOf(table)}</li>`)}${list('note', caveats)}</ul>
<div class="grid">${renderCharts(report, tables).map(({ svg }) => new Markup(svg))}</div>
<ul>${list('warning', warnings)}</ul>
<div class="grid">${tables.map(sectionOf)}</div>
<ul>${list('facts', factsOf(report))}</ul>
</body>
</html>
`.text;
}

function headlineOf({ cluster, figures }: Headline): Markup {
  const items = figures.map(
    ({ value, unit, caption, isBad }) =>
      markup`<li class="${isBad ? 'bad' : ''}"><b>${value}</b> ${unit}<span class="note">${caption}</span></li>`,
  );
  return markup`<h2>${cluster}</h2>
<ul class="headline">${items}</ul>`;
}

function sectionOf({ title, notes, head, rows }: Table): Markup {
  return markup`<section>
<h2>${title}</h2>
${notes.map((note) => markup`<p class="note">${note}</p>`)}
<table>
<tr>${head.map((text) => markup`<th>${text}</th>`)}</tr>
${rows.map((row) => markup`<tr>${row.map((text) => markup`<td>${text}</td>`)}</tr>`)}
</table>
</section>`;
}
