import type { PartitionFiles } from './partition-files.ts';

/** The owner of a value that a small file in the log's directory keeps. */
export abstract class StateFile<T> {
  protected readonly files: Readonly<PartitionFiles>;
  protected current: T;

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
}
