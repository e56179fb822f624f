import type { Socket } from 'node:net';
import { getSystemErrorName } from 'node:util';
import { offerDescriptor } from '#native/descriptors.ts';
import { piecesAtOnce, pollIn, pollOut, pollPeerDone, watchNothing } from '#native/sockets.ts';
import { assert } from '../../base/assert.ts';
import { transportLimits } from '../../base/io-limits.ts';
import {
  type FileRange,
  type Sendable,
  sendableBytes,
  type Transport,
  type TransportEvents,
} from '../../base/transport.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import { Addressed } from './addressed.ts';
import type { BufferingSocket } from './buffered-reads.ts';
import { closeOfferedConnection, descriptorOf } from './hand-over.ts';
import { hasTimeForSockets, type PolledSocket, type SocketTable } from './native-sockets.ts';

type WriteDone = (failed: boolean) => void;

/** Reads and writes a connection's bytes, either as plaintext or through TLS. */
export interface ByteChannel {
  read(slot: number, into: Uint8Array): number;
  write(slot: number, pieces: readonly unknown[], from: number, to: number, skipBytes: number, more: number): number;
  shutDown(slot: number): number;
  /** Returns 1 if buffered bytes remain that will trigger no poll event. Absent if that cannot happen. */
  hasPending?(slot: number): number;
  /** Called instead of `release` to offer the connection's state to other threads. Absent if there is no state. */
  offer?(slot: number, offer: number): number;
  /** Details of the last call's failure with this negative errno, if any. */
  reason?(errno: number): string | undefined;
  /** Called before the socket is closed. */
  release?(slot: number): void;
}

/** A connection that cannot exchange bytes yet. */
export interface PendingConnection {
  /** The owner is ready to read bytes. */
  wanted(): void;
  destroy(): void;
}

const eagain = 11;
const ebadf = 9;
const econnreset = 104;
/** The set of watched events is unknown. */
const watchUnknown = -2;

/**
 * A Transport over a native socket. Writes reach the kernel immediately, or in one system call at `uncork`. Bytes that
 * it does not accept are queued until the socket is writable. File regions are sent with zero copy.
 */
export class NativeTransport extends Addressed implements Transport, PolledSocket, BufferingSocket {
  readonly #table: SocketTable;
  #events!: TransportEvents;
  #slot = -1;
  #channel: ByteChannel;
  #connecting: Socket | PendingConnection | null = null;
  #watched = pollIn;
  #corks = 0;
  #isReading = true;
  /** Used while reading is paused. */
  #closesWithPeer = false;
  #hasEnded = false;
  #isEnding = false;
  #isClosed = false;
  #isSending = false;
  /** True before there is a socket, while the kernel accepts no more bytes, and after a turn's budget is used. */
  #isBlocked = true;
  #hasPriority = false;
  /** The bytes received in the connection's last turn. */
  #lastReadBytes = 0;
  #error: Error | undefined;
  #unsentBytes = 0;
  /** The parts to send, from `#head` to `#end`, and how much of the first is already sent. */
  #queue: (Sendable | undefined)[] = [];
  #callbacks: (WriteDone | undefined)[] = [];
  #head = 0;
  #end = 0;
  #headSentBytes = 0;

  constructor(table: SocketTable) {
    super();
    this.#table = table;
    this.#channel = table.native;
  }

  get isBulk(): boolean {
    return !this.#hasPriority && (this.#isBlocked || this.#lastReadBytes >= turnLimits.bulkBytes);
  }

  prioritize(): void {
    this.#hasPriority = true;
  }

  /** Prepares for a socket that is connecting: `startWith` must be called when it is connected. */
  waitFor(socket: Socket, events: TransportEvents): void {
    this.#events = events;
    this.#connecting = socket;
    socket.once('error', (error: Error) => {
      if (this.#connecting !== socket) return;
      this.#error = error;
      this.destroy();
    });
  }

  /** Prepares for a connection that begins with a handshake. Call `startAfterHandshake` when that is done. */
  waitForHandshake(beginning: PendingConnection, events: TransportEvents): void {
    this.#events = events;
    this.#connecting = beginning;
    // Zero-copy sends would bypass encryption.
    this.writeFile = undefined;
    if (this.#isReading) beginning.wanted();
  }

  /** Takes over the socket in this slot after its handshake. */
  startAfterHandshake(slot: number, channel: ByteChannel): void {
    this.#connecting = null;
    this.#table.setOwner(slot, this);
    this.#slot = slot;
    this.#channel = channel;
    this.#watched = watchUnknown;
    this.#isBlocked = false;
    this.#send();
    this.#watch(this.#interestFlags());
    this.#readPending();
  }

  /** Closes the connection with this reason. */
  fail(error: Error): void {
    if (this.#isClosed) return;
    this.#error = error;
    this.destroy();
  }

  /** Takes over a connected, unread Node socket by duplicating its descriptor. */
  startWith(socket: Socket, events: TransportEvents): void {
    this.#connecting = null;
    this.#add(descriptorOf(socket));
    socket.destroy();
    this.#begin(events);
  }

  /** Adopts a connection from another thread. The caller still owns `fd`. */
  startOn(fd: number, events: TransportEvents): void {
    this.#add(fd);
    this.#begin(events);
  }

  /**
   * Like `startOn`, for an already encrypted connection. `take` moves its TLS state to the slot, and returns 0 or the
   * negative errno.
   */
  startEncryptedWithFd(
    fd: number,
    events: TransportEvents,
    channel: ByteChannel,
    take: (slot: number) => number,
  ): void {
    this.#events = events;
    this.writeFile = undefined;
    this.#add(fd);
    const failure = this.#slot < 0 ? this.#slot : take(this.#slot);
    if (failure < 0) this.#fail('accept', failure);
    else this.startAfterHandshake(this.#slot, channel);
  }

  #add(fd: number | null): void {
    assert(this.#slot === -1, 'one socket');
    this.#slot = fd === null ? -ebadf : this.#table.add(fd, this);
  }

  #begin(events: TransportEvents): void {
    this.#events = events;
    if (this.#slot < 0) {
      this.#fail('accept', this.#slot);
      return;
    }
    this.#isBlocked = false;
    this.#send();
  }

  cork(): void {
    this.#corks++;
  }

  uncork(): void {
    assert(this.#corks > 0, 'uncork without cork');
    if (--this.#corks === 0) this.#send();
  }

  write(bytes: Uint8Array, done?: WriteDone): void {
    this.#push(bytes, done);
  }

  writeFile: Transport['writeFile'] = this.#writeFile;

  #writeFile(range: FileRange, done?: WriteDone): void {
    this.#push(range, done);
  }

  unsentBytes(): number {
    return this.#unsentBytes + (this.#end - this.#head) * transportLimits.queuedPieceBytes;
  }

  heldMemory(): unknown {
    const at = this.#callbacks.findIndex(
      (done, index) => done !== undefined && this.#queue[index] instanceof Uint8Array,
    );
    return at === -1 ? undefined : this.#queue[at];
  }

  pauseReading(closesWithPeer = false): void {
    this.#isReading = false;
    this.#closesWithPeer = closesWithPeer;
  }

  resumeReading(): void {
    this.#isReading = true;
    this.#watch(this.#interestFlags());
    if (this.#channel.hasPending !== undefined) this.#readPending();
    if (this.#connecting !== null && 'wanted' in this.#connecting) this.#connecting.wanted();
  }

  /** Reads bytes that are already decrypted and buffered, since they trigger no poll event. */
  #readPending(): void {
    if (!this.#isReading || this.#isClosed || this.#channel.hasPending?.(this.#slot) !== 1) return;
    this.#table.bufferedReads.add(this.#slot, this);
  }

  readBuffered(): void {
    if (!this.#isClosed && this.#isReading && !this.#hasEnded) this.readable();
  }

  end(): void {
    if (this.#isEnding || this.#isClosed) return;
    this.#isEnding = true;
    this.#send();
  }

  detach(): number | null {
    if (this.#isClosed || this.#isEnding || this.#slot < 0) return null;
    assert(this.#unsentBytes === 0, 'what is unsent would be lost');
    const offer = offerDescriptor(this.#table.native.descriptor(this.#slot));
    if (offer === null) return null;
    if ((this.#channel.offer?.(this.#slot, offer) ?? 0) < 0) {
      closeOfferedConnection(offer);
      return null;
    }
    this.#channel = this.#table.native;
    this.destroy();
    return offer;
  }

  destroy(reset = false): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#connecting?.destroy();
    if (this.#slot >= 0) {
      this.#channel.release?.(this.#slot);
      this.#table.close(this.#slot, reset);
    }
    this.#notifyClosed();
  }

  readable(): void {
    if (this.#hasEnded) {
      // After EOF, an event can only mean that the other direction has closed too.
      this.#fail('read', -econnreset);
      return;
    }
    if (!this.#isReading) {
      this.#suppressReadEvents();
      return;
    }
    const channel = this.#channel;
    let bytes = 0;
    for (let reads = 0; reads < transportLimits.readsAtOnce && bytes < transportLimits.readBytesAtOnce; reads++) {
      const into = this.#events.receiveBuffer();
      const length = channel.read(this.#slot, into);
      if (length <= 0) {
        if (length === 0) this.#ended();
        else if (length === -eagain) this.#events.idle?.();
        else this.#fail('read', length);
        return;
      }
      bytes += length;
      this.#lastReadBytes = bytes;
      this.#events.received(length);
      // A short read means that the socket is drained.
      if (length < into.length || this.#isClosed || !this.#isReading) return;
      if (!this.#hasPriority && !hasTimeForSockets()) break;
    }
    if (channel.hasPending !== undefined) this.#readPending();
  }

  writable(): void {
    this.#isBlocked = false;
    this.#send();
    if (this.#isClosed || this.#isBlocked) return;
    this.#watch(this.#interestFlags());
    if (this.#unsentBytes === 0) this.#events.drained?.();
  }

  #push(what: Sendable, done: WriteDone | undefined): void {
    if (this.#isEnding || this.#isClosed) {
      done?.(true);
      return;
    }
    this.#unsentBytes += sendableBytes(what);
    this.#queue[this.#end] = what;
    this.#callbacks[this.#end++] = done;
    if (this.#corks === 0) this.#send();
  }

  /**
   * Sends the queue, including writes that callbacks add meanwhile. Anything over the budget waits for a later turn.
   */
  #send(): void {
    if (this.#isSending || this.#isBlocked || this.#isClosed) return;
    this.#isSending = true;
    const budgetBytes = this.writeFile === undefined ? turnLimits.encryptedBytes : turnLimits.sentBytes;
    for (let bytes = 0; this.#head < this.#end && !this.#isBlocked && !this.#isClosed; ) {
      if (bytes < budgetBytes) bytes += this.#sendNext(budgetBytes);
      else this.#awaitWritable();
    }
    this.#isSending = false;
    if (this.#isClosed || this.#isBlocked) return;
    this.#head = 0;
    this.#end = 0;
    if (this.#isEnding) this.#finish();
  }

  #awaitWritable(): void {
    this.#isBlocked = true;
    this.#watch(this.#interestFlags());
  }

  /** Sends a file region, or the buffers before the next one, up to about `maxBytes`. Returns the byte count. */
  #sendNext(maxBytes: number): number {
    const { native } = this.#table;
    const queue = this.#queue;
    const first = queue[this.#head]!;
    const skip = this.#headSentBytes;
    if (!(first instanceof Uint8Array)) {
      const leftBytes = Math.min(first.lengthBytes - skip, maxBytes);
      const sent = leftBytes === 0 ? 0 : native.sendFile(this.#slot, first.fd, first.positionBytes + skip, leftBytes);
      if (sent === 0 && leftBytes > 0) this.#fail('send', 0);
      else this.#onSent(sent, leftBytes);
      return leftBytes;
    }
    let end = this.#head;
    let bytes = -skip;
    const limit = Math.min(this.#end, this.#head + piecesAtOnce);
    for (; end < limit && bytes < maxBytes; end++) {
      const piece = queue[end]!;
      if (!(piece instanceof Uint8Array)) break;
      bytes += piece.length;
    }
    const more = end < this.#end ? 1 : 0;
    this.#onSent(this.#channel.write(this.#slot, queue, this.#head, end, skip, more), bytes);
    return bytes;
  }

  /** The kernel accepted `sent` of `wanted` bytes, or failed. */
  #onSent(sent: number, wanted: number): void {
    if (sent < 0 && sent !== -eagain) {
      this.#fail('write', sent);
      return;
    }
    let left = Math.max(sent, 0);
    this.#unsentBytes -= left;
    if (left < wanted) this.#awaitWritable();
    while (this.#head < this.#end) {
      const length = sendableBytes(this.#queue[this.#head]!);
      if (this.#headSentBytes + left < length) break;
      left -= length - this.#headSentBytes;
      this.#headSentBytes = 0;
      const done = this.#callbacks[this.#head];
      this.#callbacks[this.#head] = undefined;
      this.#queue[this.#head++] = undefined;
      done?.(false);
      if (left === 0) break;
    }
    this.#headSentBytes += left;
    if (this.#head < 1024) return;
    this.#queue = this.#queue.slice(this.#head, this.#end);
    this.#callbacks = this.#callbacks.slice(this.#head, this.#end);
    this.#end -= this.#head;
    this.#head = 0;
  }

  #interestFlags(): number {
    const toRead = this.#isReading ? pollIn : this.#closesWithPeer ? pollPeerDone : 0;
    return (this.#hasEnded ? 0 : toRead) | (this.#isBlocked ? pollOut : 0);
  }

  #watch(flags: number): void {
    if (this.#watched === flags || this.#slot < 0 || this.#isClosed) return;
    this.#watched = flags;
    const done = this.#table.native.watch(this.#slot, flags);
    // Without a watch, the socket would never get another event.
    if (done < 0) this.#fail('watch', done);
  }

  /** Handles data or an error while reading is paused. Otherwise the poll event would fire forever. */
  #suppressReadEvents(): void {
    const wanted = this.#interestFlags();
    if (this.#watched !== wanted) this.#watch(wanted);
    else if (this.#closesWithPeer) this.destroy();
    // A blocked write still needs its event, and reports the error if there is one.
    else if (this.#isBlocked) this.writable();
    else this.#watch(watchNothing);
  }

  #ended(): void {
    this.#hasEnded = true;
    this.#watch(this.#interestFlags());
    this.#events.ended();
    if (this.#isEnding) this.#finish();
  }

  /**
   * After `end`, shuts down the write side once everything is sent. The connection closes when the peer closes its
   * side.
   */
  #finish(): void {
    if (this.#isClosed || this.#unsentBytes > 0) return;
    if (this.#hasEnded) this.destroy();
    else this.#channel.shutDown(this.#slot);
  }

  #fail(call: string, errno: number): void {
    if (this.#isClosed) return;
    const name = errno === 0 ? 'unexpected end of file' : getSystemErrorName(errno);
    this.#error = Object.assign(new Error(`${call} ${this.#channel.reason?.(errno) ?? name}`), { code: name });
    this.destroy();
  }

  /** Finishes closing asynchronously. */
  #notifyClosed(): void {
    setImmediate(() => {
      const callbacks = this.#callbacks.slice(this.#head, this.#end);
      this.#queue = [];
      this.#callbacks = [];
      this.#head = 0;
      this.#end = 0;
      this.#unsentBytes = 0;
      for (const done of callbacks) done?.(true);
      this.#events.closed(this.#error);
    });
  }
}
