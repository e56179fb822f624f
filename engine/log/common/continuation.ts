import { Fifo } from '../../base/fifo.ts';
import { repeat } from '../../base/repeat.ts';
import type { Finished, LogFailure } from './log-error.ts';

/** Calls `action` for each item, one after the other, until one fails. */
export function eachInOrder<T>(
  items: readonly T[],
  action: (item: T, next: Finished, index: number) => void,
  done: Finished,
): void {
  let index = 0;
  repeat((again) => {
    if (index >= items.length) {
      done(null);
      return;
    }
    const at = index++;
    action(
      items[at],
      (error) => {
        if (error !== null) done(error);
        else again();
      },
      at,
    );
  });
}

/**
 * Calls `action` for each item, for at most `atOnce` of them at a time. After a failure no more are started; the first
 * error is reported when those in flight have ended.
 */
export function eachConcurrently<T>(
  items: readonly T[],
  atOnce: number,
  action: (item: T, next: Finished) => void,
  done: Finished,
): void {
  let index = 0;
  let failure: LogFailure | null = null;
  let runners = Math.min(atOnce, items.length);
  if (runners === 0) done(null);
  const run = (): void =>
    repeat((again) => {
      if (failure === null && index < items.length) {
        action(items[index++], (error) => {
          failure ??= error;
          again();
        });
        return;
      }
      runners--;
      if (runners === 0) done(failure);
    });
  for (let runner = runners; runner > 0; runner--) run();
}

/** Runs `steps` one after the other, until one fails. */
export function inOrder(steps: readonly ((next: Finished) => void)[], done: Finished): void {
  eachInOrder(steps, (step, next) => step(next), done);
}

/** Runs tasks one at a time; a task holds the lock until it calls `release`. */
export class TaskQueue {
  #busy = false;
  readonly #waiting = new Fifo<() => void>();

  get isBusy(): boolean {
    return this.#busy;
  }

  /** Takes the lock if it is free and nothing waits for it. */
  tryAcquire(): boolean {
    if (this.#busy) return false;
    this.#busy = true;
    return true;
  }

  /** Runs `task` with the lock: at once if it is free, otherwise when the earlier tasks have released it. */
  run(task: () => void): void {
    if (this.#busy) this.#waiting.push(task);
    else {
      this.#busy = true;
      task();
    }
  }

  release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#busy = false;
    else next();
  }

  /** Runs `task` with the lock, and releases it before `done` is called. */
  runUntilDone(task: (finished: Finished) => void, done: Finished): void {
    this.run(() =>
      task((error: LogFailure | null) => {
        this.release();
        done(error);
      }),
    );
  }
}
