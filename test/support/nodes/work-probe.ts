/**
 * Preloaded into a node with `--import`. It counts the work of the node's worker threads, and reports the totals to
 * each connection on the Unix socket that MILLRACE_PROBE_SOCKET names. See `counted-work.ts`.
 */
import fs from 'node:fs';
import { createServer } from 'node:net';
import { getHeapStatistics } from 'node:v8';
import { BroadcastChannel, isMainThread } from 'node:worker_threads';
import type { CountedWork } from './counted-work.ts';

type ProbeMessage = 'started' | 'count' | CountedWork;

const channel = new BroadcastChannel('work-probe');
channel.unref();

if (isMainThread) serveTotals();
else countThread();

function serveTotals(): void {
  let threadCount = 0;
  let onCounts = (_: CountedWork): void => {};
  channel.onmessage = ({ data }: { data: ProbeMessage }) => {
    if (data === 'started') threadCount += 1;
    else if (data !== 'count') onCounts(data);
  };
  const server = createServer((socket) => {
    const all: CountedWork[] = [];
    onCounts = (counts) => {
      if (all.push(counts) === threadCount) socket.end(JSON.stringify(all));
    };
    channel.postMessage('count');
  });
  const path = process.env.MILLRACE_PROBE_SOCKET!;
  // The launcher replaces its process, which leaves the first socket behind.
  fs.rmSync(path, { force: true });
  server.listen(path).unref();
}

function countThread(): void {
  let fileReads = 0;
  let arrayBuffers = 0;
  for (const name of ['read', 'readSync'] as const) {
    fs[name] = new Proxy(fs[name], {
      apply(read, self, parameters) {
        fileReads += 1;
        return Reflect.apply(read, self, parameters);
      },
    }) as never;
  }
  // The proxies allocate, so a node counts either its buffers or its bytes.
  if (process.env.MILLRACE_PROBE_BUFFERS === '1') onNewBuffer(() => arrayBuffers++);
  channel.onmessage = ({ data }: { data: ProbeMessage }) => {
    if (data !== 'count') return;
    const heapBytes = (getHeapStatistics() as { total_allocated_bytes?: number }).total_allocated_bytes ?? null;
    channel.postMessage({ heapBytes, fileReads, arrayBuffers });
  };
  channel.postMessage('started');
}

/** A typed array gets a new ArrayBuffer unless it is constructed over an existing one. */
function onNewBuffer(count: () => void): void {
  const isBuffer = (value: unknown) => value instanceof ArrayBuffer || value instanceof SharedArrayBuffer;
  const counted = <T extends object>(target: T): T =>
    new Proxy(target, {
      construct(Type, parameters) {
        if (!isBuffer(parameters[0])) count();
        return Reflect.construct(Type as new () => object, parameters);
      },
      apply(method, self, parameters) {
        count();
        return Reflect.apply(method as () => unknown, self, parameters);
      },
    });
  for (const name of ['Uint8Array', 'Int32Array', 'Float64Array'] as const) {
    globalThis[name].prototype.slice = counted(globalThis[name].prototype.slice) as never;
    globalThis[name] = counted(globalThis[name]) as never;
  }
  for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow'] as const) Buffer[name] = counted(Buffer[name]);
}
