import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';

/** How many partitions a line names. */
const maxNamed = 5;
const maxRecent = 4;

interface Line {
  readonly fields: object;
  readonly message: string;
  readonly partitions: string[];
  count: number;
}

/**
 * Merges identical, simultaneous log messages about many partitions into one line. When a broker fails or thousands of
 * partitions move, logging each one would block the thread for longer than the change itself.
 */
export class PartitionLogBatcher {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #lines = new Map<string, Line>();
  #recent: readonly Line[] = [];

  /** Messages within `delayMs` of the first count as simultaneous. */
  constructor(logger: Logger, clock: Clock, delayMs = 0) {
    this.#delayMs = delayMs;
    this.#logger = logger;
    this.#clock = clock;
  }

  info(partition: string, fields: object, message: string): void {
    const line = this.#recentLine(fields, message) ?? this.#lineOf(fields, message);
    line.count += 1;
    if (line.partitions.length < maxNamed) line.partitions.push(partition);
  }

  /** Comparing with a few recent lines is much faster than building a key. */
  #recentLine(fields: object, message: string): Line | undefined {
    for (const line of this.#recent) if (line.message === message && sameFields(line.fields, fields)) return line;
    return undefined;
  }

  #lineOf(fields: object, message: string): Line {
    if (this.#lines.size === 0) this.#clock.schedule(this.#delayMs, () => this.#write());
    const key = JSON.stringify([message, fields]);
    const line = this.#lines.get(key) ?? { fields, message, partitions: [], count: 0 };
    this.#lines.set(key, line);
    this.#recent = [line, ...this.#recent.slice(0, maxRecent - 1)];
    return line;
  }

  #write(): void {
    const lines = [...this.#lines.values()];
    this.#lines.clear();
    this.#recent = [];
    for (const { fields, message, partitions, count } of lines) {
      const which = count === 1 ? { partition: partitions[0] } : { count, partitions };
      this.#logger.info({ ...which, ...fields }, message);
    }
  }
}

/** Compares primitives and lists of primitives. Other values may be reported as different although they are equal. */
function sameFields(a: object, b: object): boolean {
  return sameValues(Object.values(a), Object.values(b)) && sameValues(Object.keys(a), Object.keys(b));
}

function sameValues(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    const [ours, theirs] = [a[i], b[i]];
    if (ours !== theirs && !(Array.isArray(ours) && Array.isArray(theirs) && sameValues(ours, theirs))) return false;
  }
  return true;
}
