import { type Listed, Roster } from '../base/roster.ts';

/** A delayed fetch that waits for a partition to have more records, or something else to report. */
export class FetchWaiter implements Listed {
  place = -1;
  readonly moved: () => void;
  readonly #among: Roster<FetchWaiter>;

  constructor(among: Roster<FetchWaiter>, moved: () => void) {
    this.#among = among;
    this.moved = moved;
  }

  end(): void {
    this.#among.delete(this);
  }
}

/** The fetch waiters of one partition (its part of Kafka's fetch purgatory). */
export class FetchWaiters {
  readonly #waiters = new Roster<FetchWaiter>();

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  /** Calls `moved` for each change, until the waiter is ended. */
  begin(moved: () => void): FetchWaiter {
    const waiter = new FetchWaiter(this.#waiters, moved);
    this.#waiters.add(waiter);
    return waiter;
  }

  notify(): void {
    this.#waiters.each(notifyOne);
  }
}

function notifyOne(waiter: FetchWaiter): void {
  waiter.moved();
}
