import { DiskError, type Done } from '../../base/disk.ts';
import { Fifo } from '../../base/fifo.ts';
import { diskLimits } from '../../base/io-limits.ts';

const { tasksAtOnce, maxBatch } = diskLimits.sharedStats;

/** The fields of a file that can be looked up, in the order in which a batch reports them. */
const fields = ['size', 'modifiedMs'] as const;
export type StatField = (typeof fields)[number];

export interface SharedStatOptions {
  /** The limits of the directory's queue, which hold for lookups too. */
  readonly queue: { readonly maxInFlight: number; readonly maxQueued: number };
  runAlone(field: StatField, path: string, done: Done<number>): void;
  /** Reports every field of every path. A field that is missing or NaN could not be read. */
  runBatch(paths: readonly string[], done: Done<Float64Array>): void;
}

interface Lookup {
  readonly field: StatField;
  readonly path: string;
  readonly done: Done<number>;
}

/**
 * Lets the `stat` calls of one directory share a task of libuv's pool when many wait, as while the files of all closed
 * logs are checked. A task costs far more than the call, and holds its slot until the thread's next turn.
 */
export class SharedStats {
  readonly #options: SharedStatOptions;
  readonly #waiting = new Fifo<Lookup>();
  #taskCount = 0;

  constructor(options: SharedStatOptions) {
    this.#options = options;
  }

  run(field: StatField, path: string, done: Done<number>): void {
    if (this.#waiting.length < this.#options.queue.maxQueued) this.#waiting.push({ field, path, done });
    else queueMicrotask(() => done(new DiskError('EOTHER', field, path, 'too many operations are queued'), -1));
    this.#advance();
  }

  #advance(): void {
    const waiting = this.#waiting;
    while (waiting.length > 0 && this.#taskCount < Math.min(tasksAtOnce, this.#options.queue.maxInFlight)) {
      this.#start(Array.from({ length: Math.min(waiting.length, maxBatch) }, () => waiting.shift()!));
    }
  }

  #start(batch: readonly Lookup[]): void {
    const { runAlone, runBatch } = this.#options;
    // The slot is held while the callers are told, so that the lookups which they add share the next task.
    const ended = (): void => {
      this.#taskCount -= 1;
      this.#advance();
    };
    this.#taskCount += 1;
    if (batch.length === 1) {
      const [{ field, path, done }] = batch;
      runAlone(field, path, (error, value) => {
        done(error, value);
        ended();
      });
      return;
    }
    const paths = batch.map(({ path }) => path);
    runBatch(paths, (error, values) => {
      for (const [index, { field, path, done }] of batch.entries()) {
        const value = values[index * fields.length + fields.indexOf(field)];
        // Alone, a lookup gets its own error.
        if (error === null && Number.isFinite(value)) done(null, value);
        else runAlone(field, path, done);
      }
      ended();
    });
  }
}
