import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { CommandError } from '#features/common/command-error.ts';

const pieceBytes = 1_048_576;

/** Reads a file through a single buffer, for sequential or nearby access. */
export class FileWindow implements Disposable {
  readonly path: string;
  /** The size when the file was opened; it may have grown since. */
  readonly sizeBytes: number;
  private readonly descriptor: number;
  private bytes: Uint8Array = new Uint8Array(0);
  private start = 0;
  private end = 0;

  /** Throws CommandError. */
  constructor(path: string) {
    this.path = path;
    try {
      this.descriptor = openSync(path, 'r');
    } catch (error) {
      throw new CommandError(`${path}: ${reasonOf(error)}`);
    }
    const stat = fstatSync(this.descriptor);
    if (!stat.isFile()) {
      closeSync(this.descriptor);
      throw new CommandError(`${path}: not a file`);
    }
    this.sizeBytes = stat.size;
  }

  /** The bytes at `position`, truncated at the end of the file. Valid until the next call. */
  view(position: number, length: number): Uint8Array {
    const wanted = Math.max(0, Math.min(length, this.sizeBytes - position));
    if (position < this.start || position + wanted > this.end) this.fill(position, wanted);
    const from = position - this.start;
    return this.bytes.subarray(from, from + Math.min(wanted, this.end - position));
  }

  private fill(position: number, wanted: number): void {
    const room = Math.max(wanted, Math.min(pieceBytes, this.sizeBytes - position));
    if (this.bytes.length < room || this.bytes.length > 4 * Math.max(room, pieceBytes)) {
      this.bytes = new Uint8Array(room);
    }
    this.start = position;
    this.end = position;
    while (this.end - position < room) {
      const at = this.end - position;
      const count = readSync(this.descriptor, this.bytes, at, room - at, this.end);
      if (count === 0) break;
      this.end += count;
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.descriptor);
  }
}

function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  const known: Readonly<Record<string, string>> = {
    ENOENT: 'No such file or directory',
    EACCES: 'Permission denied',
    ENOTDIR: 'Not a directory',
  };
  return known[code ?? ''] ?? message;
}
