import type { Socket } from 'node:net';
import { assert } from '../../base/assert.ts';
import { transportLimits } from '../../base/io-limits.ts';
import type { Transport, TransportEvents } from '../../base/transport.ts';
import { Addressed } from './addressed.ts';
import { detach } from './hand-over.ts';
import { readableInto } from './rewrap.ts';

type WriteDone = (failed: boolean) => void;

/**
 * A Transport over a net.Socket. Everything written between `cork` and `uncork` is sent in one system call: small
 * pieces are copied together, long ones are passed on in place. (Measured on Node 26, ten 50-byte replies in a turn:
 * 4.6 us each when written singly, 0.8 corked, 0.5 copied together; the bare handle under the socket is no faster.)
 */
export class SocketTransport extends Addressed implements Transport {
  #socket: Socket | null = null;
  /** The raw socket before the handshake, and the function that starts the handshake. */
  #pendingSocket: Socket | null = null;
  #begin: (() => void) | null = null;
  #events: TransportEvents | null = null;
  #corks = 0;
  /** The socket was created with `onread`, so its handle is the plaintext connection itself. */
  #readsInPlace = false;
  #reading = true;
  #ending = false;
  #closed = false;
  #error: Error | undefined;
  #unsentBytes = 0;
  /** Pieces written while corked. */
  #held: Uint8Array[] = [];
  #heldDone: (WriteDone | undefined)[] = [];
  /** Buffers passed to the socket whose write callback is pending, oldest first. */
  readonly #sent: SentFifo = new SentFifo();
  readonly #onWritten = (): void => this.#written();

  /** Sets the event handlers. Call this before `attach`, which requests the first receive buffer. */
  setEvents(events: TransportEvents): void {
    this.#events = events;
  }

  /** The `onread` option for a socket that reads into our memory. */
  onread(): { buffer: () => Uint8Array; callback: (length: number) => boolean } {
    const events = this.#events;
    assert(events !== null, 'events are set before a socket is made');
    return {
      buffer: () => readableInto(events.receiveBuffer()),
      callback: (length) => {
        if (!this.#closed && !this.#socket?.destroyed) events.received(length);
        return true;
      },
    };
  }

  /**
   * Prepares for a TLS handshake, after which `attach` is called. `begin` is called once, when the owner first reads.
   * If the connection closes earlier, so does the transport.
   */
  waitFor(socket: Socket, begin: () => void): void {
    this.#pendingSocket = socket;
    this.#begin = begin;
    socket.on('error', (error: Error) => {
      this.#error ??= error;
    });
    socket.once('close', () => {
      if (this.#socket === null) this.#onClose();
    });
    if (this.#reading) this.#beginOnce();
  }

  #beginOnce(): void {
    const begin = this.#begin;
    this.#begin = null;
    begin?.();
  }

  /** Sets the reason with which the connection will be closed. */
  fail(error: Error): void {
    this.#error ??= error;
  }

  get isEnding(): boolean {
    return this.#ending;
  }

  /**
   * Attaches a socket. `lands` means that it was created with `onread`; otherwise its chunks are copied to the receive
   * buffer.
   */
  attach(socket: Socket, lands: boolean): void {
    const events = this.#events;
    assert(this.#socket === null && events !== null, 'one socket, and events for it');
    this.#socket = socket;
    this.#readsInPlace = lands;
    socket.on('error', (error: Error) => {
      this.#error = error;
    });
    socket.on('end', () => events.ended());
    socket.on('close', () => this.#onClose());
    if (!lands) socket.on('data', (chunk: Uint8Array) => this.#copyIn(chunk));
    if (this.#reading) socket.resume();
    else socket.pause();
    if (this.#corks === 0) this.#flush();
    if (this.#ending) socket.end();
  }

  cork(): void {
    this.#corks++;
  }

  uncork(): void {
    assert(this.#corks > 0, 'uncork without cork');
    if (--this.#corks === 0) this.#flush();
  }

  write(bytes: Uint8Array, done?: WriteDone): void {
    if (this.#ending || this.#closed) {
      done?.(true);
      return;
    }
    this.#unsentBytes += bytes.length;
    this.#held.push(bytes);
    this.#heldDone.push(done);
    if (this.#corks === 0) this.#flush();
  }

  unsentBytes(): number {
    return this.#unsentBytes + (this.#sent.length + this.#held.length) * transportLimits.queuedPieceBytes;
  }

  heldMemory(): unknown {
    return this.#sent.oldestHeld ?? this.#heldDone.find((done) => done !== undefined);
  }

  pauseReading(): void {
    this.#reading = false;
    this.#socket?.pause();
  }

  resumeReading(): void {
    this.#reading = true;
    this.#socket?.resume();
    this.#beginOnce();
  }

  end(): void {
    if (this.#ending || this.#closed) return;
    this.#ending = true;
    this.#flush();
    if (this.#socket === null) this.#pendingSocket?.destroy();
    else this.#socket.end();
  }

  detach(): number | null {
    const socket = this.#socket;
    if (socket === null || socket.destroyed || this.#ending || !this.#readsInPlace) return null;
    assert(this.#unsentBytes === 0, 'what is unsent would be lost');
    const offer = detach(socket);
    if (offer !== null) this.#ending = true;
    return offer;
  }

  destroy(reset = false): void {
    this.#ending = true;
    const socket = this.#socket ?? this.#pendingSocket;
    if (socket === null || socket.destroyed) return;
    if (reset && !('encrypted' in socket)) socket.resetAndDestroy();
    else socket.destroy();
  }

  #flush(): void {
    const held = this.#held;
    const socket = this.#socket;
    if (held.length === 0 || socket === null) return;
    const heldDone = this.#heldDone;
    this.#held = [];
    this.#heldDone = [];
    if (socket.destroyed) {
      // The socket's upcoming close event will fail these writes.
      for (let index = 0; index < held.length; index++) this.#sent.push(held[index]!.length, heldDone[index]);
      return;
    }
    if (held.length === 1) {
      this.#send(socket, held[0]!, heldDone[0]);
      return;
    }
    socket.cork();
    for (let index = 0; index < held.length; ) {
      const end = gatherableEnd(held, index);
      if (end - index < 2) {
        this.#send(socket, held[index]!, heldDone[index]);
        heldDone[index++] = undefined;
      } else {
        this.#send(socket, joined(held, index, end), undefined);
        index = end;
      }
    }
    socket.uncork();
    // The copied buffers can be released. Callbacks run last, so that any writes they make stay in order.
    for (let index = 0; index < heldDone.length; index++) heldDone[index]?.(false);
  }

  #send(socket: Socket, bytes: Uint8Array, done: WriteDone | undefined): void {
    this.#sent.push(bytes.length, done);
    socket.write(bytes, this.#onWritten);
  }

  /**
   * The oldest write is done. After a socket is destroyed its callbacks have no fixed order: its close event settles
   * them all.
   */
  #written(): void {
    if (this.#closed || this.#socket?.destroyed || this.#sent.length === 0) return;
    const done = this.#sent.oldestCallback;
    this.#unsentBytes -= this.#sent.shift();
    done?.(false);
    if (this.#unsentBytes === 0) this.#events?.drained?.();
  }

  #onClose(): void {
    this.#closed = true;
    this.#ending = true;
    while (this.#sent.length > 0) {
      const done = this.#sent.oldestCallback;
      this.#sent.shift();
      done?.(true);
    }
    const heldDone = this.#heldDone;
    this.#held = [];
    this.#heldDone = [];
    for (const done of heldDone) done?.(true);
    this.#unsentBytes = 0;
    this.#events?.closed(this.#error);
  }

  #copyIn(chunk: Uint8Array): void {
    const events = this.#events!;
    for (let offset = 0; offset < chunk.length; ) {
      if (this.#closed || this.#socket!.destroyed) return;
      if (!this.#reading) {
        this.#socket!.unshift(chunk.subarray(offset));
        return;
      }
      const receiveBuffer = events.receiveBuffer();
      const length = Math.min(receiveBuffer.length, chunk.length - offset);
      assert(length > 0, 'a landing buffer has room');
      receiveBuffer.set(chunk.subarray(offset, offset + length));
      offset += length;
      events.received(length);
    }
  }
}

/** Lengths and callbacks in the order of the writes, without an object for each write. */
class SentFifo {
  #bytes: number[] = [];
  #callbacks: (WriteDone | undefined)[] = [];
  #head = 0;

  get length(): number {
    return this.#bytes.length - this.#head;
  }

  get oldestCallback(): WriteDone | undefined {
    return this.#callbacks[this.#head];
  }

  get oldestHeld(): WriteDone | undefined {
    return this.#callbacks.find((done) => done !== undefined);
  }

  push(bytes: number, done: WriteDone | undefined): void {
    this.#bytes.push(bytes);
    this.#callbacks.push(done);
  }

  /** Removes the oldest write and returns its length. */
  shift(): number {
    const bytes = this.#bytes[this.#head]!;
    this.#callbacks[this.#head++] = undefined;
    if (this.#head === this.#bytes.length) {
      this.#bytes.length = 0;
      this.#callbacks.length = 0;
      this.#head = 0;
    } else if (this.#head >= 1024 && this.#head * 2 >= this.#bytes.length) {
      this.#bytes = this.#bytes.slice(this.#head);
      this.#callbacks = this.#callbacks.slice(this.#head);
      this.#head = 0;
    }
    return bytes;
  }
}

/** The end of the run of small pieces that begins at `start`. */
function gatherableEnd(pieces: readonly Uint8Array[], start: number): number {
  let bytes = 0;
  let end = start;
  for (; end < pieces.length; end++) {
    const { length } = pieces[end]!;
    if (length > transportLimits.gatherBytes || bytes + length > transportLimits.gatherBufferBytes) break;
    bytes += length;
  }
  return end;
}

function joined(pieces: readonly Uint8Array[], start: number, end: number): Uint8Array {
  let bytes = 0;
  for (let index = start; index < end; index++) bytes += pieces[index]!.length;
  const all = Buffer.allocUnsafe(bytes);
  for (let index = start, offset = 0; index < end; index++) {
    all.set(pieces[index]!, offset);
    offset += pieces[index]!.length;
  }
  return all;
}
