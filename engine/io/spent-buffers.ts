import { collector } from './collect-when-idle.ts';

/** V8 begins a full collection at some 8 MB of new buffers, and a socket's bytes pass two buffers. */
const collectEveryBytes = 2 * 1024 * 1024;

/**
 * Returns a function that counts the bytes of buffers that are no longer used, and frees them by a collection of young
 * objects. A thread that streams bytes makes too few objects to cause one, so V8 would use full collections instead.
 */
export function spentBuffers(): (bytes: number) => void {
  const collect = collector();
  let spentBytes = 0;
  return (bytes) => {
    spentBytes += bytes;
    if (spentBytes < collectEveryBytes) return;
    spentBytes = 0;
    collect({ type: 'minor', execution: 'sync' });
  };
}
