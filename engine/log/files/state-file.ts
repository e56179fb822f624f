import type { Finished } from '../common/log-error.ts';
import type { PartitionFiles } from './partition-files.ts';
import { splitAsciiLines } from './text-lines.ts';

/** The owner of a value that a small file in the log's directory keeps. */
export abstract class StateFile<T> {
  protected readonly files: Readonly<PartitionFiles>;
  protected current: T;
  /** `loadLines` takes a longer file for a corrupt one. */
  protected readonly maxFileBytes: number = 256;

  constructor(files: Readonly<PartitionFiles>, initial: T) {
    this.files = files;
    this.current = initial;
  }

  get value(): T {
    return this.current;
  }

  /** Takes over the value from another thread or copy of the log, without writing it. */
  adopt(value: T): void {
    this.current = value;
  }

  /** Sets the value from the file's lines, of which a corrupt file has none. */
  protected loadLines(name: string, parse: (lines: readonly string[]) => T, done: Finished): void {
    this.files.read(name, this.maxFileBytes, done, (bytes) => {
      this.current = parse((bytes && splitAsciiLines(bytes)) ?? []);
      done(null);
    });
  }
}
