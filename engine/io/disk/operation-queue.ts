import { Fifo } from '../../base/fifo.ts';
import { diskLimits } from '../../base/io-limits.ts';
import { OperationWatch } from '../../base/operation-watch.ts';

/** Starts an operation; `finished` must be called once, when the operation no longer uses the pool. */
export type QueuedOperation = (finished: () => void) => void;

/**
 * Lanes are served round-robin, so that no kind of operation starves another. For example, writes must not wait while
 * the directories of thousands of partitions are created, read or renamed (`name`). No request waits for
 * `backgroundSync` and `removal`, and so never queues behind them.
 *
 * Only `close` precedes all others. A descriptor that waited behind thousands of flushes would stay open meanwhile, and
 * each of those flushes would open another one.
 */
export const lane = {
  change: 0,
  journal: 1,
  read: 2,
  sync: 3,
  name: 4,
  backgroundSync: 5,
  removal: 6,
  close: 7,
} as const;
export type OperationLane = (typeof lane)[keyof typeof lane];

interface Share {
  readonly lanes: readonly OperationLane[];
  freeSlots: number;
}

/**
 * Passes the operations of one directory to libuv's pool, a few at a time. The whole process shares the pool, and a
 * directory that stalls must not hold more threads than were planned for it.
 */
export class OperationQueue {
  readonly #maxInFlight: number;
  readonly #maxQueued: number;
  readonly #lanes: readonly Fifo<QueuedOperation>[] = Object.values(lane).map(() => new Fifo<QueuedOperation>());
  /** The lanes that share a limit: all but writes, those with slow operations, and those of background work. */
  readonly #shares: readonly Share[];
  readonly #watch: OperationWatch;
  #inFlight = 0;
  #nextLane = 0;

  constructor(maxInFlight: number, maxQueued: number, watch = new OperationWatch()) {
    this.#watch = watch;
    this.#maxInFlight = maxInFlight;
    this.#maxQueued = maxQueued;
    const reserved = Math.floor(maxInFlight * diskLimits.reservedSlots);
    const background = [lane.backgroundSync, lane.removal];
    this.#shares = [
      { lanes: [lane.read, lane.name, lane.sync, ...background], freeSlots: maxInFlight - reserved },
      // If syncs and removals used every slot, new segments could not be opened.
      { lanes: [lane.sync, ...background], freeSlots: Math.max(1, maxInFlight - reserved - 1) },
      { lanes: background, freeSlots: Math.max(1, maxInFlight - 2 * reserved - 1) },
    ];
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** How many operations wait for a slot. */
  get queued(): number {
    return this.#lanes.reduce((sum, { length }) => sum + length, 0);
  }

  hasQueued(which: OperationLane): boolean {
    return this.#lanes[which].length > 0;
  }

  /** Returns false, without accepting the operation, if the queue is full. */
  submit(which: OperationLane, run: QueuedOperation): boolean {
    if (this.#inFlight < this.#maxInFlight && this.queued === 0 && this.#hasCapacity(which)) {
      this.#start(which, run);
      return true;
    }
    if (this.queued >= this.#maxQueued) return false;
    this.#lanes[which].push(run);
    this.#pump();
    return true;
  }

  #hasCapacity(which: OperationLane): boolean {
    return this.#shares.every(({ lanes, freeSlots }) => freeSlots > 0 || !lanes.includes(which));
  }

  #start(which: OperationLane, run: QueuedOperation): void {
    this.#inFlight++;
    const shares = this.#shares.filter(({ lanes }) => lanes.includes(which));
    for (const share of shares) share.freeSlots--;
    // The removal of a large directory may take minutes on a healthy disk.
    const ended = which === lane.removal ? null : this.#watch.begin(which === lane.change ? 'write' : 'other');
    let over = false;
    run(() => {
      if (over) return;
      over = true;
      ended?.();
      this.#inFlight--;
      for (const share of shares) share.freeSlots++;
      this.#pump();
    });
  }

  #pump(): void {
    while (this.#inFlight < this.#maxInFlight) {
      const which = this.#choose();
      if (which === null) return;
      this.#start(which, this.#lanes[which].shift()!);
    }
  }

  #choose(): OperationLane | null {
    if (this.#lanes[lane.close].length > 0) return lane.close;
    const count = this.#lanes.length;
    for (let turn = 0; turn < count; turn++) {
      const which = ((this.#nextLane + turn) % count) as OperationLane;
      if (this.#lanes[which].length === 0 || !this.#hasCapacity(which)) continue;
      this.#nextLane = (which + 1) % count;
      return which;
    }
    return null;
  }
}
