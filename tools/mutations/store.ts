import { appendFileSync, existsSync, readFileSync, truncateSync } from 'node:fs';

/** A map that outlives the process, as one line of JSON for each change. */
export class Store<T> {
  private readonly path: string;
  private readonly values: Map<string, T>;

  constructor(path: string) {
    this.path = path;
    const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
    // An interrupted run may have written part of a line.
    const wholeBytes = bytes.lastIndexOf('\n') + 1;
    if (wholeBytes < bytes.length) truncateSync(path, wholeBytes);
    const lines = bytes.toString('utf8', 0, wholeBytes).split('\n').slice(0, -1);
    this.values = new Map(lines.map((line) => JSON.parse(line) as [string, T]));
  }

  get(key: string): T | undefined {
    return this.values.get(key);
  }

  set(key: string, value: T): void {
    appendFileSync(this.path, `${JSON.stringify([key, value])}\n`);
    this.values.set(key, value);
  }
}
