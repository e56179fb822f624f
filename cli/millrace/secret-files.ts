/** Random passwords, and the folders and files that hold them, which only their owner can read. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { CommandError } from '#features/common/command-error.ts';

/** The contents of files, by their paths in a folder. */
export type Files = Readonly<Record<string, string>>;

export const ownerOnly = { file: 0o600, folder: 0o700 } as const;

/** A folder of secrets is often written inside a repository, where `git add .` would take it. */
export const ignoredByGit: Files = { '.gitignore': '*\n' };

/** Hexadecimal digits need no quotes in any file or shell. */
export function randomPassword(): string {
  return randomBytes(24).toString('hex');
}

/** Turns an error of the file system into a CommandError that begins with `what`. */
export function withFileErrors<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new CommandError(`${what}: ${(error as Error).message}`);
  }
}

/** Drops a byte order mark. Throws CommandError. */
export function readTextFile(path: string): string {
  return withFileErrors(`Cannot read ${path}`, () => new TextDecoder().decode(readFileSync(path)));
}

/** Throws CommandError. */
export function readJsonFile(path: string): unknown {
  try {
    return JSON.parse(readTextFile(path));
  } catch (error) {
    // The parser's message quotes the file, which holds a password.
    throw error instanceof SyntaxError ? new CommandError(`${path} is not valid JSON.`) : error;
  }
}

/** Writes a folder that must not exist, and removes it again if that fails. Throws CommandError. */
export function writeNewFolder(folder: string, files: Files, adviceIfExists: string): void {
  withFileErrors(`Cannot write ${folder}`, () => {
    mkdirSync(dirname(folder), { recursive: true });
    try {
      mkdirSync(folder, { mode: ownerOnly.folder });
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
      throw new CommandError(`The folder ${folder} already exists, and nothing is overwritten. ${adviceIfExists}`);
    }
    try {
      for (const [name, text] of Object.entries(files)) writeFile(join(folder, name), text);
    } catch (error) {
      rmSync(folder, { recursive: true });
      throw error;
    }
  });
}

/** A reader sees either the old or the new file. Throws CommandError. */
export function replaceFile(path: string, text: string): void {
  const temporary = `${path}.tmp`;
  withFileErrors(`Cannot write ${path}`, () => {
    rmSync(temporary, { force: true });
    writeFile(temporary, text);
    renameSync(temporary, path);
  });
}

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: ownerOnly.folder });
  writeFileSync(path, text, { mode: ownerOnly.file, flag: 'wx', flush: true });
}
