import { Roster, type RosterMember } from '../../base/roster.ts';

/**
 * A reader on the partition's own shard that is notified of every change, such as a coordinator or a share partition.
 */
export class FetchWaiter implements RosterMember {
  place = -1;
  readonly moved: () => void;
  readonly #roster: Roster<FetchWaiter>;

  constructor(among: Roster<FetchWaiter>, moved: () => void) {
    this.#roster = among;
    this.moved = moved;
  }

  end(): void {
    this.#roster.delete(this);
  }
}

/** A fetch session's request to be notified once, of the next change. */
export interface Watch extends RosterMember {
  /** See `FetchReader.replicaId`. */
  readonly replicaId: number;
  fire(): void;
  /** Tells the leader that the session's follower was still caught up at its last fetch. */
  creditFollower(): void;
}

/** The readers and fetch sessions that wait for a change of one partition. */
export class FetchWaiters {
  readonly #waiters = new Roster<FetchWaiter>();
  readonly watches = new Roster<Watch>();

  get isEmpty(): boolean {
    return this.#waiters.size === 0 && this.watches.size === 0;
  }

  /** Calls `moved` for each change, until the waiter is ended. */
  begin(moved: () => void): FetchWaiter {
    const waiter = new FetchWaiter(this.#waiters, moved);
    this.#waiters.add(waiter);
    return waiter;
  }

  notify(): void {
    this.fireWatches();
    this.#waiters.each(notifyOne);
  }

  /** Announces a change that brings no records, but may change a Fetch response. */
  fireWatches(): void {
    this.watches.each(fireOne);
  }
}

function notifyOne(waiter: FetchWaiter): void {
  waiter.moved();
}

function fireOne(watch: Watch): void {
  watch.fire();
}
