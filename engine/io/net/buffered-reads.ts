import { turnTimer } from '../turn-timer.ts';
import { BulkEvents } from './bulk-events.ts';

/** A connection that can have received bytes in a buffer of its own. */
export interface BufferingSocket {
  readonly isBulk: boolean;
  readBuffered(): void;
}

/**
 * The connections with bytes in OpenSSL's buffer, which trigger no poll event. They share one turn between two polls,
 * in the same order and with the same time limit as polled sockets.
 */
export class BufferedReads {
  /** By slot. */
  readonly #waiting = new Map<number, BufferingSocket>();
  readonly #bulk: BulkEvents;
  #isScheduled = false;

  constructor(hasTime: () => boolean) {
    this.#bulk = new BulkEvents((slot) => this.#read(slot), hasTime);
  }

  add(slot: number, socket: BufferingSocket): void {
    this.#waiting.set(slot, socket);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    turnTimer.defer(this.#serve);
  }

  readonly #serve = (): void => {
    this.#isScheduled = false;
    // A read may add its connection again.
    for (const [slot, socket] of [...this.#waiting]) {
      if (socket.isBulk) this.#bulk.add(slot, 0);
      else this.#read(slot);
    }
    this.#bulk.serve();
    this.#schedule();
  };

  #read(slot: number): void {
    const socket = this.#waiting.get(slot)!;
    this.#waiting.delete(slot);
    socket.readBuffered();
  }
}
