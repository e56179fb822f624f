/** Writes the tables of the results pages and the READMEs from results/. --check only reports whether they are stale. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPublished } from '#bench/published/runs.ts';
import { runMain } from '#bench/run-main.ts';
import { readSource, repositoryRoot } from '../source-files.ts';
import { conclusionOf, contradictions, renderConclusions, renderEvidence } from './conclusions.ts';
import { renderCoresChart } from './cores-chart.ts';
import { renderHeadlines } from './headlines.ts';
import { resultTables } from './rows.ts';
import { renderSoaks } from './soaks.ts';
import { renderResults } from './tables.ts';

const resultsPage = 'docs/reference/performance.md';
const detailsPage = 'docs/reference/measurements.md';
const coresChart = 'results/published/hosts.svg';

/** `text` with `figures` between the markers. */
export function withFigures(text: string, marker: string, figures: string): string {
  const begin = `<!-- ${marker}: written by tools/figures/main.ts from results/ -->`;
  const from = text.indexOf(begin);
  const to = text.indexOf(`<!-- end of ${marker} -->`);
  if (from < 0 || to < from) throw new Error(`the page has no markers for its ${marker}`);
  return `${text.slice(0, from + begin.length)}\n${figures}\n${text.slice(to)}`;
}

/** The text of each page, by its path in the repository. */
export function freshFiles(reports = readPublished()): Map<string, string> {
  const files = new Map<string, string>();
  for (const [page, marker, figures] of [
    [resultsPage, 'conclusions', renderConclusions()],
    [resultsPage, 'evidence', renderEvidence(reports)],
    ...resultTables.map((table) => {
      return [detailsPage, table.marker, renderResults(table, reports, (each) => conclusionOf(each) === undefined)];
    }),
    [detailsPage, 'soaks', renderSoaks()],
    ['README.md', 'headline', renderHeadlines(reports, 'english')],
    ['README.zh-CN.md', 'headline', renderHeadlines(reports, 'chinese')],
  ]) {
    files.set(page, withFigures(files.get(page) ?? readSource(page), marker, figures));
  }
  const chart = renderCoresChart(reports);
  return chart === null ? files : files.set(coresChart, chart);
}

function writePages(): void {
  for (const [file, fresh] of freshFiles()) {
    const path = join(repositoryRoot, file);
    if (!process.argv.includes('--check')) {
      writeFileSync(path, fresh);
    } else if (!existsSync(path) || readFileSync(path, 'utf8') !== fresh) {
      console.error(`the figures in ${file} are not those of results/: run \`node tools/figures/main.ts\``);
      process.exitCode = 1;
    }
  }
  for (const text of contradictions(readPublished())) {
    console.error(`${text}: rewrite it in tools/figures/conclusions.ts`);
    process.exitCode = 1;
  }
}

if (import.meta.main) await runMain(async () => writePages());
