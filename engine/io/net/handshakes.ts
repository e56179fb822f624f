import type { Clock, Timer } from '../../base/clock.ts';
import { Fifo } from '../../base/fifo.ts';
import { handshakeLimits as limits } from '../../base/io-limits.ts';
import { systemClock } from '../clock.ts';

/** A connection that is not encrypted yet. */
export interface Handshake {
  /** Begins the handshake. Called after `ready`. */
  readonly begin: () => void;
  /** Closes the connection, because its handshake takes too long or there are too many. */
  readonly giveUp: (reason: string) => void;
}

/**
 * The handshakes of one thread, limited in number and time. A client that sends nothing costs only a socket: its
 * handshake begins with its first bytes. A few begin at a time, so that many clients together do not block the thread.
 */
export class Handshakes {
  readonly #clock: Clock;
  readonly #defer: (run: () => void) => void;
  /** Unfinished handshakes and their timeouts, oldest first. */
  readonly #open = new Map<Handshake, Timer>();
  /** Started handshakes and their start times. */
  readonly #begun = new Map<Handshake, number>();
  readonly #ready = new Set<Handshake>();
  readonly #waitingSteps = new Fifo<(stepped: () => void) => void>();
  #runningSteps = 0;
  #isBeginning = false;
  /** Runs while new handshakes wait for the oldest to finish or become stale. */
  #staleTimer: Timer | undefined;

  constructor(clock: Clock, defer: (run: () => void) => void) {
    this.#clock = clock;
    this.#defer = defer;
  }

  get size(): number {
    return this.#open.size;
  }

  add(handshake: Handshake): void {
    if (this.#open.size >= limits.atOnce) this.#abortOldest(this.#open.keys().filter((each) => !this.#begun.has(each)));
    this.#startTimer(handshake, limits.ms);
  }

  #startTimer(handshake: Handshake, timeoutMs: number): void {
    const late = (): void => this.#abort(handshake, `it took more than ${timeoutMs / 1000} seconds`);
    this.#open.set(handshake, this.#clock.schedule(timeoutMs, late));
  }

  /**
   * Called on the client's first bytes. The timeout restarts when the handshake begins, or a long queue would time out
   * every client.
   */
  ready(handshake: Handshake): void {
    if (!this.#open.has(handshake)) return;
    this.#open.get(handshake)!.cancel();
    this.#ready.add(handshake);
    this.#startNextBatch();
  }

  /** Called when the handshake completes or the connection closes. */
  done(handshake: Handshake): void {
    this.#open.get(handshake)?.cancel();
    this.#open.delete(handshake);
    this.#begun.delete(handshake);
    this.#ready.delete(handshake);
    if (this.#ready.size > 0) this.#startNextBatch();
  }

  /** Runs a step on another thread once a slot is free. Started handshakes take priority over new ones. */
  step(run: (stepped: () => void) => void): void {
    if (this.#runningSteps === limits.stepsAtOnce) {
      this.#waitingSteps.push(run);
      return;
    }
    this.#runningSteps += 1;
    run(() => {
      this.#runningSteps -= 1;
      const next = this.#waitingSteps.shift();
      if (next !== undefined) this.step(next);
      else if (this.#ready.size > 0) this.#startNextBatch();
    });
  }

  #startNextBatch(): void {
    if (this.#isBeginning) return;
    this.#isBeginning = true;
    this.#defer(() => {
      this.#isBeginning = false;
      this.#staleTimer?.cancel();
      let begins = 0;
      for (const handshake of this.#ready) {
        if (this.#runningSteps === limits.stepsAtOnce) return;
        if (begins++ === limits.stepsAtOnce) {
          this.#startNextBatch();
          return;
        }
        if (!this.#makeRoom()) return;
        this.#ready.delete(handshake);
        this.#begun.set(handshake, this.#clock.monotonicMs());
        this.#startTimer(handshake, limits.begunMs);
        handshake.begin();
      }
    });
  }

  /** Returns false if new handshakes must wait, because the started ones may still finish. */
  #makeRoom(): boolean {
    if (this.#begun.size < limits.begunAtOnce) return true;
    const [oldestMs] = this.#begun.values();
    const remainingMs = oldestMs + limits.staleMs - this.#clock.monotonicMs();
    if (remainingMs > 0) this.#staleTimer = this.#clock.schedule(Math.ceil(remainingMs), () => this.#startNextBatch());
    else this.#abortOldest(this.#begun.keys());
    return remainingMs <= 0;
  }

  #abortOldest(handshakes: Iterable<Handshake>): void {
    for (const oldest of handshakes) {
      this.#abort(oldest, 'too many handshakes are in progress');
      return;
    }
  }

  #abort(handshake: Handshake, reason: string): void {
    this.done(handshake);
    handshake.giveUp(reason);
  }
}

/** The handshakes of this thread, over all its listeners. */
export const handshakes = new Handshakes(systemClock, (run) => void setImmediate(run));
