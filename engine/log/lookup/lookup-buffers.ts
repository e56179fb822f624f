/** Memory for reading batch headers. Allocating it would cost a fetch more than the read, for each partition. */
import { logLimits } from '../../base/limits.ts';

const maxSpareCount = 16;
const spare: Uint8Array[] = [];

export function takeLookupBuffer(): Uint8Array {
  return spare.pop() ?? new Uint8Array(logLimits.lookupChunkBytes);
}

/** Only after a read that succeeded: one that has timed out may still write into the buffer. */
export function returnLookupBuffer(buffer: Uint8Array): void {
  if (spare.length < maxSpareCount) spare.push(buffer);
}
