import type { RealFile } from './real-file.ts';

/**
 * Indexes a disk's files by their own paths and by each directory above them, so that a rename finds the affected files
 * without looking at any other.
 */
export class FileNames {
  /** A path rarely has more than one open file. */
  readonly #byPath = new Map<string, RealFile[]>();
  readonly #byDirectory = new Map<string, Set<RealFile>>();

  add(file: RealFile): void {
    this.#byPath.set(file.path, this.#byPath.get(file.path)?.concat(file) ?? [file]);
    for (const directory of directoriesOf(file.path))
      this.#byDirectory.set(directory, (this.#byDirectory.get(directory) ?? new Set<RealFile>()).add(file));
  }

  remove(file: RealFile): void {
    const others = this.#byPath.get(file.path)?.filter((other) => other !== file) ?? [];
    if (others.length === 0) this.#byPath.delete(file.path);
    else this.#byPath.set(file.path, others);
    for (const directory of directoriesOf(file.path)) {
      const files = this.#byDirectory.get(directory);
      files?.delete(file);
      if (files?.size === 0) this.#byDirectory.delete(directory);
    }
  }

  /** The files with this path, or below it. */
  at(path: string): RealFile[] {
    return [...(this.#byPath.get(path) ?? []), ...(this.#byDirectory.get(path) ?? [])];
  }

  /** A file or directory was renamed: files with the old name, or below it, get their new paths. */
  moved(from: string, to: string): void {
    for (const file of this.at(from)) {
      this.remove(file);
      file.path = to + file.path.slice(from.length);
      this.add(file);
    }
  }
}

function directoriesOf(path: string): string[] {
  const directories: string[] = [];
  for (let slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1))
    directories.push(path.slice(0, slash));
  return directories;
}
