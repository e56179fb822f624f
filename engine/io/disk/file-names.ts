import type { RealFile } from './real-file.ts';

/** Indexes a disk's files by directory, so that a rename can find the affected files. */
export class FileNames {
  readonly #byDirectory = new Map<string, Set<RealFile>>();

  add(file: RealFile): void {
    const directory = directoryOf(file.path);
    let files = this.#byDirectory.get(directory);
    if (files === undefined) {
      files = new Set();
      this.#byDirectory.set(directory, files);
    }
    files.add(file);
  }

  remove(file: RealFile): void {
    const directory = directoryOf(file.path);
    const files = this.#byDirectory.get(directory);
    if (files === undefined) return;
    files.delete(file);
    if (files.size === 0) this.#byDirectory.delete(directory);
  }

  /** The files with this path, or below it. */
  at(path: string): RealFile[] {
    const found: RealFile[] = [];
    for (const file of this.#byDirectory.get(directoryOf(path)) ?? []) if (file.path === path) found.push(file);
    for (const [directory, files] of this.#byDirectory) {
      if (directory === path || directory.startsWith(`${path}/`)) found.push(...files);
    }
    return found;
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

function directoryOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? '' : path.slice(0, slash);
}
