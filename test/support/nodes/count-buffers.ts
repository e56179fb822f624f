/**
 * A preloaded module. Each worker thread keeps a file in `COUNTS_DIRECTORY` with the bytes of the array buffers that it
 * has allocated, and the bytes that it has copied, in memory or from files.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { isMainThread, threadId } from 'node:worker_threads';

export interface BufferCounts {
  allocatedBytes: number;
  copiedBytes: number;
  writtenAtMs: number;
}

const counts: BufferCounts = { allocatedBytes: 0, copiedBytes: 0, writtenAtMs: 0 };

/** Calls `count` with the arguments and the result of each call. */
function observe(owner: object, name: string, count: (args: never[], result: never) => void): void {
  const observed = (args: unknown[], result: unknown) => {
    count(args as never[], result as never);
    return result as object;
  };
  const proxy = new Proxy(Reflect.get(owner, name), {
    apply: (target, self, args) => observed(args, Reflect.apply(target, self, args)),
    construct: (target, args, as) => observed(args, Reflect.construct(target, args, as === proxy ? target : as)),
  }) as object;
  Reflect.set(owner, name, proxy);
}

if (!isMainThread) {
  const allocated = ([size]: unknown[], made: Uint8Array) => {
    if (typeof size === 'number') counts.allocatedBytes += made.byteLength;
  };
  for (const name of ['Uint8Array', 'Int32Array', 'Float64Array', 'ArrayBuffer']) observe(globalThis, name, allocated);
  for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow']) observe(Buffer, name, allocated);
  const typedArray = Object.getPrototypeOf(Uint8Array.prototype);
  observe(typedArray, 'set', ([source]: Uint8Array[]) => void (counts.copiedBytes += source.byteLength ?? 0));
  observe(typedArray, 'copyWithin', ([, from, to]: number[]) => void (counts.copiedBytes += to - from || 0));
  observe(typedArray, 'slice', (_, made: Uint8Array) => {
    counts.allocatedBytes += made.byteLength;
    counts.copiedBytes += made.byteLength;
  });
  observe(Buffer.prototype, 'copy', (_, length: number) => void (counts.copiedBytes += length));
  observe(fs, 'readSync', (_, length: number) => void (counts.copiedBytes += length));
  observe(fs, 'read', ([, , , length]: number[]) => void (counts.copiedBytes += length));
  syncBuiltinESMExports();
  const path = `${process.env.COUNTS_DIRECTORY}/${process.pid}-${threadId}`;
  setInterval(() => {
    fs.writeFileSync(`${path}.tmp`, JSON.stringify({ ...counts, writtenAtMs: Date.now() }));
    fs.renameSync(`${path}.tmp`, `${path}.json`);
  }, 50).unref();
}
