import { Fifo } from '../../base/fifo.ts';
import { diskLimits } from '../../base/io-limits.ts';
import { OperationWatch } from '../../base/operation-watch.ts';

/** Starts an operation; `finished` must be called once, when the operation no longer uses the pool. */
export type QueuedOperation = (finished: () => void) => void;

/**
 * Lanes are served round-robin, so that no kind of operation starves another. For example, writes must not wait while
 * the directories of thousands of partitions are created or renamed (`name`).
 */
export const lane = { change: 0, read: 1, sync: 2, removal: 3, name: 4 } as const;
export type OperationLane = (typeof lane)[keyof typeof lane];

/**
 * Passes the operations of one directory to libuv's pool, a few at a time. The whole process shares the pool, and a
 * directory that stalls must not hold more threads than were planned for it.
 */
export class OperationQueue {
  readonly #maxInFlight: number;
  readonly #maxQueued: number;
  readonly #lanes: readonly Fifo<QueuedOperation>[] = Object.values(lane).map(() => new Fifo<QueuedOperation>());
  /** Syncs and removals of large files are slow. If they used every slot, new segments could not be opened. */
  readonly #maxLong: number;
  /** The slots that operations other than writes may use. */
  readonly #maxOthers: number;
  readonly #watch: OperationWatch;
  #othersInFlight = 0;
  #longInFlight = 0;
  #inFlight = 0;
  #nextLane = 0;

  constructor(maxInFlight: number, maxQueued: number, watch = new OperationWatch()) {
    this.#watch = watch;
    this.#maxInFlight = maxInFlight;
    this.#maxQueued = maxQueued;
    this.#maxOthers = maxInFlight - Math.floor(maxInFlight * diskLimits.writeSlots);
    this.#maxLong = Math.max(1, this.#maxOthers - 1);
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** How many operations wait for a slot. */
  get queued(): number {
    return this.#lanes.reduce((sum, { length }) => sum + length, 0);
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
    if (which !== lane.change && this.#othersInFlight >= this.#maxOthers) return false;
    return !isLong(which) || this.#longInFlight < this.#maxLong;
  }

  #start(which: OperationLane, run: QueuedOperation): void {
    this.#inFlight++;
    if (isLong(which)) this.#longInFlight++;
    if (which !== lane.change) this.#othersInFlight++;
    // The removal of a large directory may take minutes on a healthy disk.
    const ended = which === lane.removal ? null : this.#watch.begin(which === lane.change ? 'write' : 'other');
    let over = false;
    run(() => {
      if (over) return;
      over = true;
      ended?.();
      this.#inFlight--;
      if (which !== lane.change) this.#othersInFlight--;
      if (isLong(which)) this.#longInFlight--;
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

function isLong(which: OperationLane): boolean {
  return which === lane.sync || which === lane.removal;
}
