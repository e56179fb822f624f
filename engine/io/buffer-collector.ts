import { collector } from './collect-when-idle.ts';

/** V8 starts a major GC after about 8 MB of new buffers, and a socket's bytes pass through two buffers. */
const collectEveryBytes = 2 * 1024 * 1024;

/**
 * Returns a function that counts the bytes of discarded buffers, and frees them with a minor GC. A streaming thread
 * allocates too few objects to trigger one, so V8 would otherwise run major GCs.
 */
export function bufferCollector(): (bytes: number) => void {
  const collect = collector();
  let spentBytes = 0;
  return (bytes) => {
    spentBytes += bytes;
    if (spentBytes < collectEveryBytes) return;
    spentBytes = 0;
    collect({ type: 'minor', execution: 'sync' });
  };
}
