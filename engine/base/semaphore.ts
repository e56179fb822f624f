import { Fifo } from './fifo.ts';

/** Lets a limited number of tasks run at a time, in the order of their arrival. The limit may change. */
export class Semaphore {
  private readonly limit: () => number;
  private readonly waiting = new Fifo<() => void>();
  private busyCount = 0;

  constructor(limit: () => number) {
    this.limit = limit;
  }

  get waitingCount(): number {
    return this.waiting.length;
  }

  /** Resolves with the function that releases the permit. Only its first call counts. */
  acquire(): Promise<() => void> {
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      this.busyCount--;
      this.admit();
    };
    return new Promise((resolve) => {
      this.waiting.push(() => resolve(release));
      this.admit();
    });
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    const release = await this.acquire();
    try {
      return await task();
    } finally {
      release();
    }
  }

  private admit(): void {
    while (this.busyCount < this.limit()) {
      const begin = this.waiting.shift();
      if (begin === undefined) return;
      this.busyCount++;
      begin();
    }
  }
}
