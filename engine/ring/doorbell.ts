import { assert } from '../base/assert.ts';
import { doorbellState, doorbellStrideWords, doorbellTokenWord } from './layout.ts';

/** The doorbells of `threads` threads, all awake. */
export function createDoorbells(threads: number): SharedArrayBuffer {
  return new SharedArrayBuffer(threads * doorbellStrideWords * 4);
}

/**
 * Wakes `thread` if it is asleep. Call this after publishing. Returns true if a wake-up was sent, which costs tens of
 * microseconds, compared with one load for a running thread. `wake` is required if threads have tokens.
 */
export function ringDoorbell(words: Int32Array, thread: number, wake?: (token: number) => void): boolean {
  const position = thread * doorbellStrideWords;
  if (Atomics.load(words, position) !== doorbellState.asleep) return false;
  // If several threads call at once, only one sends the wake-up.
  const before = Atomics.compareExchange(words, position, doorbellState.asleep, doorbellState.awake);
  if (before !== doorbellState.asleep) return false;
  const token = words[position + doorbellTokenWord]!;
  if (token === 0) {
    Atomics.notify(words, position, 1);
  } else wake!(token);
  return true;
}

export function doorbellPosition(words: Int32Array, thread: number): number {
  assert(thread >= 0 && (thread + 1) * doorbellStrideWords <= words.length, 'doorbell: no such thread');
  return thread * doorbellStrideWords;
}
