type NativeCopy = (this: Uint8Array, target: Uint8Array, at: number, start: number, end: number) => number;

/**
 * V8's own copies to and from shared memory go byte by byte unless both sides are aligned, and `set` needs a view of
 * the source. Node's copy is eight times as fast, and allocates nothing.
 */
const nativeCopy = (globalThis as { Buffer?: { prototype: { copy: NativeCopy } } }).Buffer?.prototype.copy;

/** Copies `length` bytes. The two ranges may overlap. */
export function copyBytes(source: Uint8Array, start: number, target: Uint8Array, at: number, length: number): void {
  if (nativeCopy === undefined) target.set(source.subarray(start, start + length), at);
  else if (nativeCopy.call(source, target, at, start, start + length) !== length) {
    throw new RangeError(`${length} bytes cannot be copied from position ${start} to position ${at}`);
  }
}
