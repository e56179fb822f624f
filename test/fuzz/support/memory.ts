import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const gc = runInNewContext('gc') as () => void;

/** Frees the memory of finished rounds now, instead of when the heap is full. */
export function collectGarbage(): void {
  gc();
}

/** Returns the heap and buffer memory that remains after a full garbage collection. */
export async function heldBytes(): Promise<number> {
  for (let n = 0; n < 3; n++) {
    gc();
    await sleep(20);
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
