/** Finds the lines that have changed since a commit. A line that has only moved with its file has not. */
import { git } from '../source-files.ts';
import { UsageError } from '../test/usage-error.ts';

/** Whether a line of a file has changed, by the file's path. */
export type ChangedLines = ReadonlyMap<string, (line: number) => boolean>;

/** Includes what is not committed yet. */
export function changedLinesSince(commit: string, folder: string): ChangedLines {
  if (git('rev-parse', '--revs-only', '--end-of-options', `${commit}^{commit}`) === '')
    throw new UsageError(`There is no commit ${commit}.`);
  const changed = parseDiff(
    git('diff', '--unified=0', '--find-renames', '--no-prefix', '--no-color', commit, '--', folder),
  );
  const untracked = git('ls-files', '--others', '--exclude-standard', folder).split('\n').filter(Boolean);
  return new Map([...changed, ...untracked.map((path) => [path, () => true] as const)]);
}

/** Reads a diff without context lines and without prefixes. */
export function parseDiff(diff: string): ChangedLines {
  const files = new Map<string, (line: number) => boolean>();
  for (const file of diff.split(/^diff --git /m)) {
    const path = /^\+\+\+ (.+)$/m.exec(file)?.[1];
    const hunks = Array.from(file.matchAll(/^@@ -\S+ \+(\d+)(?:,(\d+))? @@/gm), ([, first, count = 1]) => ({
      first: Number(first),
      end: Number(first) + Number(count),
    }));
    if (path !== undefined && hunks.some(({ first, end }) => first < end))
      files.set(path, (line) => hunks.some(({ first, end }) => first <= line && line < end));
  }
  return files;
}
