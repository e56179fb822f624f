import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';

/** How many partitions a line names. */
const maxNamed = 5;

interface Line {
  readonly fields: object;
  readonly message: string;
  readonly partitions: string[];
  count: number;
}

/**
 * Log lines about partitions, one for all partitions of which the same is to be said at the same time. When a broker is
 * lost or thousands of partitions move, a line for each would hold up the thread for longer than the change itself.
 */
export class PartitionLines {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #lines = new Map<string, Line>();

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
  }

  info(partition: string, fields: object, message: string): void {
    const key = JSON.stringify([message, fields]);
    const known = this.#lines.get(key);
    if (known !== undefined) {
      known.count += 1;
      if (known.partitions.length < maxNamed) known.partitions.push(partition);
      return;
    }
    if (this.#lines.size === 0) this.#clock.schedule(0, () => this.#write());
    this.#lines.set(key, { fields, message, partitions: [partition], count: 1 });
  }

  #write(): void {
    const lines = [...this.#lines.values()];
    this.#lines.clear();
    for (const { fields, message, partitions, count } of lines) {
      const which = count === 1 ? { partition: partitions[0] } : { count, partitions };
      this.#logger.info({ ...which, ...fields }, message);
    }
  }
}
