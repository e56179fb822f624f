/** Runs Helm on the chart. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from './source-files.ts';

export const chartFolder = 'docker/helm/millrace';

/** CI installs Helm here, unless it is on the PATH. */
const installed = join(repositoryRoot, '.cache/helm/bin/helm');
export const program = existsSync(installed) ? installed : 'helm';

export function hasHelm(): boolean {
  return spawnSync(program, ['version']).error === undefined;
}

/** Returns the output of a command such as `lint`, which gets the chart and the values. Throws Helm's message. */
export function helm(command: readonly string[], values: object = {}, chart = chartFolder): string {
  const options = { cwd: repositoryRoot, input: JSON.stringify(values), encoding: 'utf8' } as const;
  const { status, stdout, stderr, error } = spawnSync(program, [...command, chart, '--values=-'], options);
  if (status !== 0) throw error ?? new Error(`${stdout}${stderr}`);
  return stdout;
}
