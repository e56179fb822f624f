import type { Socket } from 'node:net';

/** The faults on the link from one node to another. */
export interface Link {
  /** A blocked link holds back both data and the closing of connections. */
  isBlocked: boolean;
  delayMs: number;
}

interface QueuedChunk {
  readonly dueMs: number;
  /** Null marks the end of the connection. */
  readonly bytes: Buffer | null;
}

/** The source is paused while more than this many bytes are buffered. */
const maxWaitingBytes = 1 << 20;

/** One direction of a connection. */
export class Pump {
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly #link: Link;
  readonly #waiting: QueuedChunk[] = [];
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(source: Socket, sink: Socket, link: Link) {
    this.#source = source;
    this.#sink = sink;
    this.#link = link;
    source.on('data', (bytes: Buffer) => this.#enqueue(bytes));
    source.on('error', () => {});
    source.on('close', () => this.#enqueue(null));
    sink.on('drain', () => this.drain());
    sink.on('close', () => clearTimeout(this.#timer));
    if (link.isBlocked) source.pause();
  }

  /** Forwards the data that is due. Call this whenever the link changes. */
  drain(): void {
    clearTimeout(this.#timer);
    while (!this.#link.isBlocked && this.#waiting.length > 0 && !this.#sink.writableNeedDrain) {
      const { dueMs, bytes } = this.#waiting[0];
      const remainingMs = dueMs - performance.now();
      if (remainingMs > 0) {
        this.#timer = setTimeout(() => this.drain(), remainingMs);
        break;
      }
      this.#waiting.shift();
      this.#waitingBytes -= bytes?.length ?? 0;
      if (bytes === null) this.#sink.destroy();
      else this.#sink.write(bytes);
    }
    if (this.#link.isBlocked || this.#waitingBytes > maxWaitingBytes) this.#source.pause();
    else this.#source.resume();
  }

  #enqueue(bytes: Buffer | null): void {
    this.#waiting.push({ dueMs: performance.now() + this.#link.delayMs, bytes });
    this.#waitingBytes += bytes?.length ?? 0;
    this.drain();
  }
}
