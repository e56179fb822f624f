import { doorbellPosition } from './doorbell.ts';
import { doorbellState, doorbellTokenWord } from './layout.ts';

/**
 * How a thread goes to sleep without missing a descriptor. At the end of a turn:
 *
 *     sleeper.prepareToSleep();
 *     if (anyInboundRingHasSomething() || !sleeper.sleep()) { sleeper.stayAwake(); takeAnotherTurn(); }
 *
 * At the start of a turn, whatever its cause, call `stayAwake()`. The order of the first two steps matters: a producer
 * publishes and then looks at the bell; this thread sets the bell and then looks at the rings. So one of them sees the
 * other. No bell rings when a ring has room again, so a thread with something left to send must not sleep. A pending
 * wait does not keep an event loop alive; the code that runs the loop must.
 */
export class Sleeper {
  private readonly words: Int32Array;
  private readonly position: number;
  private readonly rung: () => void;
  /** An `Atomics.waitAsync` is pending. It is reused across turns with other causes, so that waits do not pile up. */
  private waiting = false;
  private readonly hasToken: boolean;

  /**
   * `onRing` is called from the event loop when another thread rang, never inside `sleep`. `onWake` replaces
   * `Atomics.waitAsync`, unless the token that it returns is 0.
   */
  constructor(
    doorbells: SharedArrayBuffer,
    thread: number,
    onRing: () => void,
    onWake?: (woken: () => void) => number,
  ) {
    this.words = new Int32Array(doorbells);
    this.position = doorbellPosition(this.words, thread);
    const token = onWake?.(onRing) ?? 0;
    this.hasToken = token !== 0;
    this.words[this.position + doorbellTokenWord] = token;
    this.rung = () => {
      this.waiting = false;
      onRing();
    };
  }

  /** Asks producers to ring the doorbell. Check every inbound ring after this and before `sleep`. */
  prepareToSleep(): void {
    Atomics.store(this.words, this.position, doorbellState.asleep);
  }

  /** Producers need not ring: this thread will look at its rings before it sleeps. */
  stayAwake(): void {
    Atomics.store(this.words, this.position, doorbellState.awake);
  }

  /** True: `onRing` will be called. False: another thread rang since `prepareToSleep`; take another turn. */
  sleep(): boolean {
    // A wait that was woken and whose callback is still queued counts too: the callback comes after this turn.
    if (this.hasToken || this.waiting) return true;
    const wait = Atomics.waitAsync(this.words, this.position, doorbellState.asleep);
    if (!wait.async) return false;
    this.waiting = true;
    wait.value.then(this.rung);
    return true;
  }
}
