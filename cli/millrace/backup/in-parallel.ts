/** Works on at most `most` items at a time. After a failure none is begun, and it is thrown when the others have ended. */
export async function inParallel<T>(items: Iterable<T>, most: number, work: (item: T) => Promise<void>): Promise<void> {
  const left = items[Symbol.iterator]();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (let next = left.next(); next.done !== true && failures.length === 0; next = left.next()) {
      await work(next.value).catch((error: unknown) => failures.push(error));
    }
  };
  await Promise.all(Array.from({ length: most }, worker));
  if (failures.length > 0) throw failures[0];
}

/** Small requests that are under way together. */
export const requestsAtOnce = 16;

/** Lets so many work at a time, in the order in which they asked. */
export class Turns {
  private freeCount: number;
  private readonly waiting: (() => void)[] = [];

  constructor(count: number) {
    this.freeCount = count;
  }

  /** Resolves with the function that ends the turn; only its first call counts. */
  async take(): Promise<() => void> {
    if (this.freeCount > 0) this.freeCount--;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    let isEnded = false;
    return () => {
      if (isEnded) return;
      isEnded = true;
      const next = this.waiting.shift();
      if (next === undefined) this.freeCount++;
      else next();
    };
  }
}
