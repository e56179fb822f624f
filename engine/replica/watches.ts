import { type Listed, Roster } from '../base/roster.ts';

/** A delayed fetch that waits for a partition to have more records, or something else to report. */
export class Watch implements Listed {
  place = -1;
  readonly moved: () => void;
  readonly #among: Roster<Watch>;

  constructor(among: Roster<Watch>, moved: () => void) {
    this.#among = among;
    this.moved = moved;
  }

  end(): void {
    this.#among.delete(this);
  }
}

/** The fetch waiters of one partition (its part of Kafka's fetch purgatory). */
export class Watches {
  readonly #watches = new Roster<Watch>();

  get isEmpty(): boolean {
    return this.#watches.size === 0;
  }

  /** Calls `moved` for each change, until the waiter is ended. */
  begin(moved: () => void): Watch {
    const watch = new Watch(this.#watches, moved);
    this.#watches.add(watch);
    return watch;
  }

  tell(): void {
    this.#watches.each(tellOne);
  }
}

function tellOne(watch: Watch): void {
  watch.moved();
}
