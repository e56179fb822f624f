/** `npm run bench -- compare` and `report`: passes selected stored results to `millrace bench` to compare or render. */
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { compared } from './harness/results/combine.ts';
import { pageOf } from './harness/results/page.ts';
import type { BenchReport } from './harness/results/report.ts';
import { newestLines, parseLines, reportOfLines, roundValues, type SuiteLine } from './harness/results/suite-lines.ts';
import { reportLines, tablesOf } from './harness/results/tables.ts';

const usage = `usage: npm run bench -- report [FILE …] [--out PAGE]   a page with the newest result of each workload (.cache/bench/report.html)
       npm run bench -- compare A B [options]          A and B are files, or the starts of commits or dates in results/
  --absolute       compare Millrace's own figures, even where both runs have its ratio to the peer
  --alpha P --threshold N --fail   as in \`millrace bench compare\`
  --json           print the verdicts as JSON
`;
const flag = { type: 'boolean', default: false } as const;
const ratioPrefix = 'ratio to the peer in ';

export function storedLines(files = globSync(join(import.meta.dirname, '../results/*.jsonl'))): SuiteLine[] {
  return files.flatMap((file) => parseLines(readFileSync(file, 'utf8')));
}

export function reportCommand(args: readonly string[]): void {
  const options = { help: flag, out: { type: 'string', default: '.cache/bench/report.html' } } as const;
  const { values, positionals } = parseArgs({ args: [...args], allowPositionals: true, options });
  if (values.help) process.stdout.write(usage);
  else writePage(storedLines(positionals.length > 0 ? positionals : undefined), values.out);
}

export function writePage(lines: readonly SuiteLine[], path: string): void {
  if (lines.length === 0) throw new Error('there are no results yet: run `npm run bench`');
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, pageOf(reportOfLines(lines)));
  process.stdout.write(`Wrote ${path}\n`);
}

export function compareCommand(args: readonly string[]): void {
  const limits = { alpha: { type: 'string', default: '0.01' }, threshold: { type: 'string', default: '5' } } as const;
  // `--all` is accepted, but every figure is shown anyway.
  const options = { help: flag, absolute: flag, all: flag, json: flag, fail: flag, ...limits };
  const { values, positionals } = parseArgs({ args: [...args], allowPositionals: true, options });
  if (values.help) return void process.stdout.write(usage);
  if (positionals.length !== 2) throw new Error(usage);
  const report = comparedLines(linesNamed(positionals[0]), linesNamed(positionals[1]), values.absolute);
  const significance = { alpha: Number(values.alpha), threshold: Number(values.threshold) / 100 };
  const verdicts = tablesOf(report, significance).flatMap(({ title: workload, verdicts }) =>
    verdicts.map(({ figure, ...judged }) => {
      return {
        workload,
        figure: figure.replace(ratioPrefix, ''),
        basis: figure.startsWith(ratioPrefix) ? 'ratio' : 'absolute',
        ...judged,
      };
    }),
  );
  process.stdout.write(`${values.json ? JSON.stringify(verdicts) : reportLines(report, significance).join('\n')}\n`);
  if (values.fail && verdicts.some(({ mayBeWorse }) => mayBeWorse)) process.exitCode = 1;
}

function linesNamed(name: string): SuiteLine[] {
  const lines = existsSync(name)
    ? storedLines([name])
    : storedLines().filter(({ at, suite = at, commit }) => suite.startsWith(name) || commit.startsWith(name));
  if (lines.length === 0) throw new Error(`${name} is neither a file with results, nor a commit or date in results/`);
  return lines;
}

/** If both runs measured the peer, each round is divided by the peer's, which cancels out noise that affects both. */
export function comparedLines(
  before: readonly SuiteLine[],
  after: readonly SuiteLine[],
  isAbsolute: boolean,
): BenchReport {
  const runs = [before, after].map((lines) =>
    newestLines(lines.filter(({ rounds }) => rounds.some(({ target }) => target === 'ours'))),
  );
  const hasRatio = (line: SuiteLine | undefined, figure: string): boolean => {
    if (isAbsolute || line === undefined || figure.startsWith('client ')) return false;
    const peer = roundValues(line, 'peer', figure);
    return peer.length === line.rounds.filter(({ target }) => target === 'ours').length && !peer.includes(0);
  };
  const divided = (line: SuiteLine): SuiteLine => {
    const rounds = line.rounds
      .filter(({ target }) => target === 'ours')
      .map(({ target, figures }, round) => {
        const entries = Object.entries(figures).map(([figure, value]) =>
          runs.every((run) => hasRatio(run.get(line.workload), figure))
            ? [ratioPrefix + figure, value / roundValues(line, 'peer', figure)[round]]
            : [figure, value],
        );
        return { target, figures: Object.fromEntries(entries) };
      });
    return { ...line, rounds, stalled: [] };
  };
  const [first, second] = runs.map((run) => reportOfLines([...run.values()].map(divided)));
  return compared({ path: 'before', report: first }, { path: 'after', report: second });
}
