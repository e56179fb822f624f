export interface Countdown {
  /** Reports that one of the awaited operations is done. */
  (): void;
  /** Adds operations to wait for. The countdown must still be running, so reserve one count for the calling code. */
  add(count?: number): void;
}

/**
 * Waits for several callbacks: `done` runs when the returned function has been called `count` times, or at once for a
 * count of 0.
 */
export function countdown(count: number, done: () => void): Countdown {
  let remaining = count;
  const oneDone = (): void => {
    if (--remaining === 0) done();
  };
  const add = (more = 1): void => {
    remaining += more;
  };
  if (count === 0) done();
  // V8 would allocate `oneDone.add = () => {}` in the old generation, and keep all that `done` refers to until a full GC.
  return Object.assign(oneDone, { add });
}
