import fs from 'node:fs/promises';
import { isPortable } from '#native/portable.ts';
import { syncRename } from './durable-operations.ts';
import type { FileNames } from './file-names.ts';
import type { RealFile } from './real-file.ts';
import type { RenameGate } from './rename-gate.ts';

/** The parts of a RealDisk that a rename needs. */
export interface RenameParts {
  readonly root: string;
  readonly gate: RenameGate;
  readonly files: FileNames;
  /** Closes the descriptor of a file that has nothing in flight. */
  closeIdle(file: RealFile): Promise<void>;
}

/**
 * Returns a durable rename that may be run again after a failure. Its sync may have to wait for a descriptor, and a
 * second move would then find no source.
 */
export function repeatableRename(parts: RenameParts, source: string, target: string): () => Promise<void> {
  const { root, gate, files } = parts;
  const [from, to] = [`${root}/${source}`, `${root}/${target}`];
  let isMoved = false;
  const move = async (): Promise<void> => {
    if (isPortable) {
      // Windows cannot rename onto an open file, or rename a directory with open files. They are reopened on use.
      const named = [source, target].flatMap((path) => files.at(path));
      await Promise.all(named.filter(({ fd, inFlight }) => fd >= 0 && inFlight === 0).map(parts.closeIdle));
    }
    await fs.rename(from, to);
    files.moved(source, target);
    isMoved = true;
  };
  return async () => {
    // The gate is released before the sync, which may be slow and would block the log's new segments.
    if (!isMoved)
      await new Promise((ended) => gate.enterRename(source, target, (leave) => ended(move().finally(leave))));
    await syncRename(from, to);
  };
}
