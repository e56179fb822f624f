/**
 * Simulates waits between threads within a single thread. A woken waiter resumes in the microtasks of the event that
 * woke it, rather than whenever the real event loop gets to it.
 */

/** The keys are weak, because a waiter of a stopped node is never woken and would keep the whole node in memory. */
const waiting = new WeakMap<SharedArrayBuffer, Map<number, (() => void)[]>>();

function waitAsync(words: Int32Array<SharedArrayBuffer>, index: number, value: number): object {
  if (Atomics.load(words, index) !== value) return { async: false, value: 'not-equal' };
  const at = words.byteOffset / 4 + index;
  const ofBuffer = waiting.get(words.buffer) ?? new Map<number, (() => void)[]>();
  waiting.set(words.buffer, ofBuffer);
  const woken = new Promise((resolve) => {
    const waiters = ofBuffer.get(at) ?? [];
    ofBuffer.set(at, [...waiters, () => resolve('ok')]);
  });
  return { async: true, value: woken };
}

function notify(words: Int32Array<SharedArrayBuffer>, index: number): number {
  const at = words.byteOffset / 4 + index;
  const waiters = waiting.get(words.buffer)?.get(at) ?? [];
  waiting.get(words.buffer)?.delete(at);
  for (const wake of waiters) wake();
  return waiters.length;
}

/** Replaces `Atomics.waitAsync` and `Atomics.notify` for the rest of this process. */
export function installWaits(): void {
  Object.defineProperty(Atomics, 'waitAsync', { value: waitAsync });
  Object.defineProperty(Atomics, 'notify', { value: notify });
}
