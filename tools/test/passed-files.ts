/** The files that have passed in the latest run of the whole suite, so that `--resume` can go on with the others. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../source-files.ts';
import type { Outcome } from './outcome.ts';
import { UsageError } from './usage-error.ts';

const path = join(repositoryRoot, '.cache/passed-test-files.jsonl');

/** @param settings the settings that choose the tests and their seeds, which a resumed run must share */
export function startPassedFiles(settings: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${settings}\n`);
}

export function addPassedFile(outcome: Outcome): void {
  appendFileSync(path, `${JSON.stringify(outcome)}\n`);
}

export function readPassedFiles(settings: string): Outcome[] {
  if (!existsSync(path)) throw new UsageError('There is no run to resume. Start one without --resume.');
  const [stored, ...lines] = readFileSync(path, 'utf8').trimEnd().split('\n');
  if (stored !== settings) throw new UsageError(`The run to resume had ${stored}, but this one has ${settings}.`);
  return lines.map((line) => JSON.parse(line) as Outcome);
}
