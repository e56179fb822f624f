import { Pool } from '../base/pool.ts';
import { Writer } from './writer.ts';

const smallestBytes = 64 * 1024;
/** Each size is four times the previous one. A larger output gets a buffer that is not recycled. */
const keptCounts = [32, 16, 8, 4];

/** Memory for several outputs, one after the other. It is recycled when all of them have been released. */
export class OutputBuffer {
  readonly writer: Writer;
  private readonly memory: Uint8Array;
  private readonly pool: Pool<OutputBuffer> | undefined;
  private useCount = 0;

  constructor(bytes: number, pool: Pool<OutputBuffer> | undefined) {
    this.memory = new Uint8Array(bytes);
    this.writer = new Writer(this.memory);
    this.pool = pool;
  }

  /** Begins another output in `writer`. Returns false if there may be no room for it. */
  tryBegin(expectedBytes: number): boolean {
    if (this.useCount === 0) this.writer.reset(this.memory);
    if (!this.writer.tryNextIn(this.memory, expectedBytes)) return false;
    this.useCount += 1;
    return true;
  }

  /** One output is no longer needed. If it is never released, the buffer is collected instead of recycled. */
  release(): void {
    if (--this.useCount === 0 && this !== current) this.pool?.give(this);
  }

  retire(): void {
    if (this.useCount === 0) this.pool?.give(this);
  }
}

const pools: Pool<OutputBuffer>[] = keptCounts.map(
  (count, size) => new Pool(() => new OutputBuffer(smallestBytes * 4 ** size, pools[size]), count),
);
let current: OutputBuffer | undefined;

/**
 * Begins an output of about `expectedBytes` in this thread's recycled memory. It must be complete before the next one
 * begins. An output that turns out larger continues in new memory.
 */
export function beginOutput(expectedBytes: number): OutputBuffer {
  if (current?.tryBegin(expectedBytes) === true) return current;
  let size = 0;
  while (size < pools.length && smallestBytes * 4 ** size < expectedBytes) size += 1;
  const buffer = size < pools.length ? pools[size].take() : new OutputBuffer(expectedBytes, undefined);
  buffer.tryBegin(expectedBytes);
  // A small output that is never read must not pin a large buffer, so only the smallest size is shared.
  if (size === 0) {
    current?.retire();
    current = buffer;
  }
  return buffer;
}
