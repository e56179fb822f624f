/** Finds the commit of this installation. It reads Git's files, because running `git` would slow down every start. */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';

/** `git archive` fills this in (see .gitattributes), which covers the tarballs that npm fetches from Git hosts. */
const archivedCommit = '$Format:%H$';

/** The abbreviated commit hash, or null if it is unknown. In a package, tools/bundle.ts has recorded it. */
export function buildCommit(): string | null {
  const root = dirname(createRequire(import.meta.url).resolve('#package.json'));
  return sourceCommit(root) ?? abbreviate(readText(root, 'dist/commit'));
}

/** The abbreviated commit of a checkout or a source archive. Uncommitted changes are not detected. */
export function sourceCommit(root: string): string | null {
  // In a worktree, `.git` is a file that names the real directory.
  const git = resolve(root, readText(root, '.git')?.replace('gitdir: ', '') ?? '.git');
  const head = readText(git, 'HEAD') ?? archivedCommit;
  if (!head.startsWith('ref: ')) return abbreviate(head);
  const ref = head.slice('ref: '.length);
  const common = resolve(git, readText(git, 'commondir') ?? '.');
  const packed = () =>
    readText(common, 'packed-refs')
      ?.split('\n')
      .find((line) => line.endsWith(` ${ref}`));
  return abbreviate(readText(common, ref) ?? packed());
}

function abbreviate(text = ''): string | null {
  return /^[0-9a-f]{12}/.exec(text)?.[0] ?? null;
}

function readText(directory: string, name: string): string | undefined {
  const path = resolve(directory, name);
  try {
    return statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path, 'utf8').trim() : undefined;
  } catch (error) {
    // A node must start even if its user may not read the repository. The commit is then reported as unknown.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return undefined;
  }
}
