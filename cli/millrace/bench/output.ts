/** Prints a report, and writes its JSON file and its page. */
import { accessSync, constants, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { renderCharts } from '#bench/harness/results/charts.ts';
import { pageOf } from '#bench/harness/results/page.ts';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { reportLines } from '#bench/harness/results/tables.ts';
import type { Significance } from '#bench/harness/results/verdict.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Context } from '../context.ts';

export interface ReportOutput {
  readonly format: 'table' | 'json';
  /** The path of both files without their extensions. Null: no files are written. */
  readonly base: string | null;
  /** A directory for the charts as SVG files. */
  readonly charts?: string | undefined;
  readonly significance?: Significance;
}

/** Checks `--out` before a run, whose results would otherwise be lost. Throws CommandError. */
export function baseFor(out: string | false | undefined): string | null {
  if (out === false) return null;
  if (out !== undefined) {
    writeOrFail(dirname(out), () => {
      mkdirSync(dirname(out), { recursive: true });
      accessSync(dirname(out), constants.W_OK);
    });
    return out.replace(/\.(json|html)$/, '');
  }
  const time = new Date().toISOString().replace(/[-:]|\..*/g, '');
  const directory = ['.', tmpdir()].find(isWritable);
  if (directory === undefined) return null;
  const base = join(directory, `millrace-bench-${time.replace('T', '-')}`);
  return existsSync(`${base}.json`) ? `${base}-${process.pid}` : base;
}

export function present(
  context: Context,
  report: BenchReport,
  { format, base, charts, significance }: ReportOutput,
): void {
  const tell = (line: string) => context.streams.stderr.write(`${line}\n`);
  try {
    if (base !== null) {
      writeOrFail(`${base}.json`, (path) => writeFileSync(path, `${JSON.stringify(report)}\n`));
      writeOrFail(`${base}.html`, (path) => writeFileSync(path, pageOf(report, significance)));
    }
    if (charts !== undefined) writeCharts(report, charts);
  } finally {
    // Print after writing the files, because the process exits if its output pipe is closed.
    context.say(format === 'json' ? JSON.stringify(report) : ['', ...reportLines(report, significance)].join('\n'));
  }
  if (base !== null) tell(`Wrote ${base}.json and ${base}.html`);
  if (charts !== undefined) tell(`Wrote the charts to ${charts}`);
}

function writeCharts(report: BenchReport, directory: string): void {
  writeOrFail(directory, (path) => mkdirSync(path, { recursive: true }));
  const names = new Set<string>();
  for (const { title, svg } of renderCharts(report)) {
    const words =
      title
        .toLowerCase()
        .replaceAll(',', '')
        .match(/[a-z\d]+/g) ?? [];
    const name = words.join('-').slice(0, 100);
    const unique = names.has(name) ? `${name}-${names.size}` : name;
    names.add(unique);
    writeOrFail(join(directory, `${unique}.svg`), (path) => writeFileSync(path, svg));
  }
}

function writeOrFail(path: string, write: (path: string) => unknown): void {
  try {
    write(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new CommandError(`Cannot write ${path}: ${(error as Error).message}`);
  }
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    // A container often has a read-only file system.
    return false;
  }
}
