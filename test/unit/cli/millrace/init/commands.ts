/** Runs `millrace` in this process, with a cluster's folders in a temporary directory. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { TestContext } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { runOurs } from '../../../../support/apache/same-command.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

/** The standard output of a command that must succeed. */
export async function succeeds(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runOurs(run, words);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** The notes of a command that must succeed. */
export async function notesOf(...words: string[]): Promise<string> {
  const { code, stderr } = await runOurs(run, words);
  assert.equal(code, 0, stderr);
  return (stderr.match(/^Note: .*/gm) ?? []).join('\n');
}

export async function fails(expected: RegExp, ...words: string[]): Promise<void> {
  const { code, stderr } = await runOurs(run, words);
  assert.equal(code, 1, words.join(' '));
  assert.match(stderr, expected);
}

export async function initialized(t: TestContext, ...words: string[]): Promise<string> {
  const directory = join(tempDirFor(t), 'cluster');
  await succeeds('init', ...words, '--directory', directory);
  return directory;
}

/** All files below a directory, by their relative paths. */
export function filesIn(directory: string): Map<string, string> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name)).sort();
  return new Map(paths.map((path) => [relative(directory, path), readFileSync(path, 'latin1')]));
}
