/** A region of an open file. Its owner keeps the descriptor open until the write that uses it is done. */
export interface FileRange {
  readonly fd: number;
  readonly positionBytes: number;
  readonly lengthBytes: number;
}

/** What can be sent: bytes, or a part of a file. */
export type Sendable = Uint8Array | FileRange;

export function sendableBytes(part: Sendable): number {
  return part instanceof Uint8Array ? part.length : part.lengthBytes;
}

/** Callbacks for the parts that are sent, by index. Each frees the memory or the file range of its part. */
export type Releases = readonly ((() => void) | undefined)[];

/** A byte stream to one peer, as engine/net uses it. All calls and events are on one thread. */
export interface Transport {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /** Collects later writes, up to `uncork`, into as few system calls as possible. */
  cork(): void;
  uncork(): void;
  /**
   * Queues bytes. `done` is called exactly once, when the memory may be used again: the bytes were written or copied,
   * or the connection failed or was closed. It may be called before `write` or `uncork` returns.
   */
  write(bytes: Uint8Array, done?: (failed: boolean) => void): void;
  /**
   * Queues a part of a file, which the kernel sends itself, so that its bytes never enter the process. Otherwise like
   * `write`. If the file ends too soon, the connection fails. Absent if the transport cannot do this.
   */
  readonly writeFile?: ((range: FileRange, done?: (failed: boolean) => void) => void) | undefined;
  /**
   * Bytes that are queued and not accepted by the kernel yet, plus the memory for keeping track of them. 0: nothing is
   * queued.
   */
  unsentBytes(): number;
  /**
   * An object that identifies the oldest unsent bytes in memory that have a `done`. It stays the same as long as they
   * are unsent; undefined: there are none.
   */
  heldMemory?(): unknown;
  /**
   * With `closesWithPeer`, the connection is closed if the peer closes it before reading is resumed. Transports that
   * cannot notice that do nothing.
   */
  pauseReading(closesWithPeer?: boolean): void;
  resumeReading(): void;
  /** From now on the connection never waits for bulk connections, however many bytes it moves itself. */
  prioritize?(): void;
  /** Sends what is queued, then closes the connection. */
  end(): void;
  /**
   * Takes the connection out of this thread, without any effect on it, and offers it to others. Returns the offer's
   * number. Nothing may be unsent. Null: it stays.
   */
  takeOut?(): number | null;
  /** Closes the connection at once. With `reset` the peer gets a reset, and loses what it has not read yet. */
  destroy(reset?: boolean): void;
}

/** What a Transport tells its owner. */
export interface TransportEvents {
  /**
   * The memory for the next read. Native sockets ask when there may be something to read. Node's streams ask right
   * after a read, however much later the next one comes, so an idle connection keeps a reference to this memory.
   */
  landing(): Uint8Array;
  /** `length` bytes came, in the memory that `landing` returned last. */
  received(length: number): void;
  /**
   * The connection is encrypted now. `subject`: the subject of the client's certificate, as `CN=name,O=organisation`;
   * null if it showed none. Comes before any bytes, and never on connections without TLS.
   */
  secured?(subject: string | null): void;
  /** No bytes came: `landing` is called again when some do. */
  idle?(): void;
  /** The kernel has accepted all bytes that had to wait: `unsentBytes` is zero again. */
  drained?(): void;
  /**
   * The peer will send nothing more. The other direction stays open until `end` or `destroy`, which the owner must
   * call.
   */
  ended(): void;
  /**
   * The connection is closed, for whatever reason, and no event follows. Every write's `done` has been or will be
   * called.
   */
  closed(error: Error | undefined): void;
}

export interface Listener {
  readonly port: number;
  /** Stops accepting until `resume`; open transports stay. */
  pause(): void;
  resume(): void;
  close(done: () => void): void;
}
