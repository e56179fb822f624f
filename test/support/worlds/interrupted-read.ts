/**
 * Runs `read`, and calls `write` just before its atomic load number `at`, as another thread might. Returns false if
 * `read` performs fewer loads.
 */
export function interruptedRead(at: number, read: () => void, write: () => void): boolean {
  const { load } = Atomics;
  let left = at;
  Atomics.load = ((words: Int32Array, index: number) => {
    left -= 1;
    if (left === 0) {
      Atomics.load = load;
      write();
    }
    return load(words, index);
  }) as typeof Atomics.load;
  try {
    read();
  } finally {
    Atomics.load = load;
  }
  return left <= 0;
}
