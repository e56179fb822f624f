import { Fifo } from '../base/fifo.ts';

/** Lets a limited number of tasks run at a time, in the order of their arrival. The limit may change. */
export class Slots {
  private readonly limit: () => number;
  private readonly waiting = new Fifo<() => void>();
  private busyCount = 0;

  constructor(limit: () => number) {
    this.limit = limit;
  }

  get waitingCount(): number {
    return this.waiting.length;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    await new Promise<void>((resolve) => {
      this.waiting.push(resolve);
      this.admit();
    });
    try {
      return await task();
    } finally {
      this.busyCount--;
      this.admit();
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
