import {
  eventsAtOnce,
  type NativeSockets,
  nativeSockets,
  pollError,
  pollHangUp,
  pollIn,
  pollOut,
  pollPeerDone,
  wakerSlot,
} from '../../../native-bindings/sockets.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import { turnTimer } from '../turn-timer.ts';
import { BulkEvents } from './bulk-events.ts';

const looksAtOnce = 3;

/** Whether the current turn has time for more bulk traffic. */
export function hasTimeForSockets(): boolean {
  return turnTimer.elapsedMs < turnLimits.socketsMs;
}

/** A connection that is told when its socket can be read from or written to. */
export interface PolledSocket {
  /** The connection moves so many bytes that it waits for the others: see `BulkEvents`. */
  readonly isBulk?: boolean;
  readable(): void;
  writable(): void;
}

/** The native sockets of this thread: their owners, and the events on them. */
class SocketTable {
  readonly native: NativeSockets;
  readonly #events = new Int32Array(2 * eventsAtOnce);
  readonly #sockets: (PolledSocket | undefined)[] = [];
  readonly #free: number[] = [];
  /**
   * Slots closed while events are being delivered. Remaining events may name these slots, so they are reused only after
   * that.
   */
  readonly #freedMeanwhile: number[] = [];
  readonly #bulkEvents = new BulkEvents((slot, flags) => this.#deliver(slot, flags), hasTimeForSockets);
  #isTelling = false;
  #afterEvents: (() => void) | undefined;
  readonly #wakeListeners: (() => void)[] = [];

  constructor(native: NativeSockets) {
    this.native = native;
  }

  open(): boolean {
    return this.native.open(this.#events, (count) => this.#happened(count));
  }

  /** Returns the socket's slot, with a descriptor of its own, or the negative errno. The caller still owns `fd`. */
  add(fd: number, socket: PolledSocket): number {
    const slot = this.#free.pop() ?? this.#sockets.length;
    if (slot === this.#sockets.length) this.#sockets.push(undefined);
    const failure = this.native.add(slot, fd);
    if (failure < 0) {
      this.#free.push(slot);
      return failure;
    }
    this.#sockets[slot] = socket;
    return slot;
  }

  /** From now on, another owner gets the events of the socket. */
  passOn(slot: number, socket: PolledSocket): void {
    this.#sockets[slot] = socket;
  }

  close(slot: number, reset: boolean): void {
    this.#sockets[slot] = undefined;
    (this.#isTelling ? this.#freedMeanwhile : this.#free).push(slot);
    this.native.close(slot, reset ? 1 : 0);
  }

  /** Has `woken` called whenever another thread uses the token that is returned. 0: that is not possible. */
  onWake(woken: () => void): number {
    this.#wakeListeners.push(woken);
    return this.native.wakeToken();
  }

  /** Runs a function after the events at hand. That is cheaper than `setImmediate` while they are those of sockets. */
  readonly defer = (run: () => void): void => {
    if (this.#isTelling && this.#afterEvents === undefined) this.#afterEvents = run;
    else turnTimer.defer(run);
  };

  /**
   * Events that come while others are handled share their writes to files and sockets. With small requests that saves
   * half the system calls.
   */
  #happened(count: number): void {
    turnTimer.begin();
    this.#isTelling = true;
    try {
      let hasSockets = this.#tell(count);
      for (let looks = 1; hasSockets && looks < looksAtOnce && hasTimeForSockets(); looks++) {
        hasSockets = this.#tell(this.native.lookAgain());
      }
    } finally {
      this.#isTelling = false;
      while (this.#freedMeanwhile.length > 0) this.#free.push(this.#freedMeanwhile.pop()!);
      const run = this.#afterEvents;
      this.#afterEvents = undefined;
      run?.();
      turnTimer.end();
    }
  }

  /** False: no socket had an event. */
  #tell(count: number): boolean {
    const events = this.#events;
    let hasSockets = false;
    for (let index = 0; index < count; index++) {
      const slot = events[2 * index]!;
      const flags = events[2 * index + 1]!;
      if (slot === wakerSlot) {
        for (const woken of this.#wakeListeners) woken();
        continue;
      }
      hasSockets = true;
      if (this.#sockets[slot]?.isBulk === true) this.#bulkEvents.add(slot, flags);
      else this.#deliver(slot, flags);
    }
    this.#bulkEvents.serve();
    return hasSockets;
  }

  #deliver(slot: number, flags: number): void {
    // The next read returns the error.
    if ((flags & (pollIn | pollError | pollHangUp | pollPeerDone)) !== 0) this.#sockets[slot]?.readable();
    if ((flags & pollOut) !== 0) this.#sockets[slot]?.writable();
  }
}

/** Wakes the thread that got this token from `onWake`. Without native sockets no thread has a token. */
export const wakeThread = nativeSockets?.wake;

let table: SocketTable | null | undefined;

/** The sockets of this thread, made at the first call; null if there are none, and Node's streams are used. */
export function threadSockets(): SocketTable | null {
  if (table !== undefined) return table;
  const made = nativeSockets === null ? null : new SocketTable(nativeSockets);
  table = made?.open() === true ? made : null;
  return table;
}

export type { SocketTable };
