import type { Done } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';

/** The fields of a file that can be looked up, in the order in which a batch reports them. */
const fields = ['size', 'modifiedMs'] as const;
export type StatField = (typeof fields)[number];

export interface SharedStatOptions {
  runAlone(field: StatField, path: string, done: Done<number>): void;
  /**
   * Queues an operation that calls `takePaths` when it starts, and reports every field of every path. A field that is
   * missing or NaN could not be read.
   */
  runBatch(takePaths: () => readonly string[], done: Done<Float64Array>): void;
}

interface Lookup {
  readonly field: StatField;
  readonly path: string;
  readonly done: Done<number>;
}

/**
 * Lets a `stat` call join the batch that still waits in the directory's queue, as while the files of all closed logs are
 * checked. A task of libuv's pool costs far more than the call, and holds its slot until the thread's next turn.
 */
export class SharedStats {
  readonly #options: SharedStatOptions;
  #waiting: Lookup[] | null = null;

  constructor(options: SharedStatOptions) {
    this.#options = options;
  }

  run(field: StatField, path: string, done: Done<number>): void {
    const lookup = { field, path, done };
    if (this.#waiting !== null && this.#waiting.length < diskLimits.statsPerTask) this.#waiting.push(lookup);
    else this.#submit([lookup]);
  }

  #submit(batch: Lookup[]): void {
    const { runAlone, runBatch } = this.#options;
    const close = (): readonly Lookup[] => {
      if (this.#waiting === batch) this.#waiting = null;
      return batch;
    };
    this.#waiting = batch;
    runBatch(
      () => close().map(({ path }) => path),
      (error, values) => {
        // A batch that the queue has refused never starts, and must take no more lookups either.
        for (const [index, { field, path, done }] of close().entries()) {
          const value = values[index * fields.length + fields.indexOf(field)];
          // Alone, a lookup gets its own error.
          if (error === null && Number.isFinite(value)) done(null, value);
          else runAlone(field, path, done);
        }
      },
    );
  }
}
