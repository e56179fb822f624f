import { Fifo } from '../base/fifo.ts';
import { limits } from '../base/limits.ts';
import { connectionMoveLimits } from '../base/move-limits.ts';
import {
  type HeldRequest,
  type Sendable,
  sendableBytes,
  type Transport,
  type TransportEvents,
} from '../base/transport.ts';
import { ConnectionState } from './connection-state.ts';
import { Exchange } from './exchange.ts';
import { IngressBuffer } from './ingress-buffer.ts';
import type { IngressMemory } from './ingress-memory.ts';
import { likelySender } from './likely-sender.ts';
import { UnreadMemory } from './unread-memory.ts';

/** Handles the requests of connections. */
export interface RequestHandler {
  /**
   * Starts a request, or returns false if it is blocked by a barrier, a missing credit or a loading codec. The handler
   * then calls `connection.proceed()` to retry, and gets a new exchange for the same frame.
   */
  start(exchange: Exchange): boolean;
  /** A reply is ready: `connection.flush()` must be called before the turn ends. */
  replyReady(connection: Connection): void;
  /** The response to the exchange is being written to the socket. */
  sending(exchange: Exchange): void;
  /** The responses that `sending` announced have been handed to the socket. */
  sent?(): void;
  /** The total weight of in-flight requests has decreased by this amount. */
  onWeightReduced(by: number): void;
  /** Reports a positive or negative change in the heap used by unread responses. */
  onUnreadResponse(byBytes: number): void;
  /** `isRefused` means that this side closed the connection because the peer misbehaved. */
  closed(connection: Connection, reason: string, isRefused: boolean): void;
  /** No request of the connection is in flight and no response is unsent, so it may be moved to another shard. */
  quiet?(connection: Connection): void;
  /** The client has exceeded its quotas, and must wait for this time. */
  throttled?(connection: Connection, forMs: number, held?: HeldRequest): void;
  nowMs(): number;
}

export interface ConnectionSettings {
  /** `socket.request.max.bytes`. */
  readonly requestMaxBytes: number;
  /** `sasl.server.max.receive.size`: the request size limit before authentication. */
  readonly saslMaxReceiveBytes: number;
  readonly listenerName: string;
}

/**
 * Splits a stream into requests, and sends their responses in the same order. It applies backpressure by pausing reads
 * while it is muted, has too much in flight, or finds no memory.
 */
export class Connection implements TransportEvents {
  readonly memory: IngressMemory;
  readonly settings: ConnectionSettings;
  transport!: Transport;
  /** What the dispatcher knows about the peer (principal, client software, ...). */
  session: unknown = undefined;
  lastActiveMs: number;
  /** A response became ready since the last flush; the handler sets this. */
  needsFlush = false;
  private readonly handler: RequestHandler;
  private readonly buffer: IngressBuffer;
  private readonly state = new ConnectionState();
  /** What the transport was last told. Backpressure pauses reading in any state. */
  private readingPaused = false;
  /** A request that starts may call `proceed`, which must not start the same frame a second time. */
  private isParsing = false;
  /** A callback waits for ingress memory to be freed. It cannot be cancelled, so it may outlive any state. */
  private waitsForMemory = false;
  /** When the oldest complete frame began waiting to start; -1 if no frame is waiting. */
  private waitingSinceMs = -1;
  /** The unsent bytes when `isSending` was last called. */
  private unsentBefore = 0;
  /** The heap that responses take until the peer has read them, as of the last count. */
  unreadBytes = 0;
  private readonly unread = new UnreadMemory();
  private readonly inFlight = new Fifo<Exchange>();

  constructor(memory: IngressMemory, handler: RequestHandler, settings: ConnectionSettings) {
    this.memory = memory;
    this.handler = handler;
    this.settings = settings;
    this.buffer = new IngressBuffer(memory);
    this.lastActiveMs = handler.nowMs();
  }

  get isClosed(): boolean {
    return this.state.isClosed;
  }

  /** Whether the client has not authenticated yet. */
  protected get isAuthenticating(): boolean {
    return false;
  }

  /** Requests started whose responses are not written yet. */
  get inFlightCount(): number {
    return this.inFlight.length;
  }

  /** The last request in flight before `exchange`, which decides whether `exchange` may start concurrently with it. */
  newestBefore(exchange: Exchange): Exchange | undefined {
    const newest = this.inFlight.newest();
    return newest === exchange ? this.inFlight.newest(1) : newest;
  }

  /**
   * A stable token for memory that the peer can make this connection hold indefinitely: an unread response, a partial
   * or held request, or the buffer given to a Node stream for the next read. Undefined if there is none.
   */
  get heldForPeer(): unknown {
    const { buffer, waitsForMemory, inFlightCount } = this;
    // A request that waits for a quota counts against the peer. Otherwise a client could exceed its quota, send a large
    // request on each of many connections, and keep that memory from all others for as long as it is throttled.
    const isBlocked = !this.state.isMutedWithRequest && (waitsForMemory || this.hasBlockedFrame());
    const isPeersTurn = buffer.available > 0 ? !isBlocked : inFlightCount === 0;
    return this.transport.heldMemory?.() ?? (isPeersTurn && buffer.block !== undefined ? buffer.frameCount : undefined);
  }

  /** Whether the peer has read any response bytes since the last call. A slow reader does not count as idle. */
  isSending(nowMs: number): boolean {
    const unsentBytes = this.transport.unsentBytes();
    const isSending = unsentBytes < this.unsentBefore;
    this.unsentBefore = unsentBytes;
    if (isSending) this.lastActiveMs = nowMs;
    return isSending;
  }

  /**
   * Pauses reading until `release`. With `closesWithPeer`, a disconnect closes the connection even if data is unread.
   */
  hold(closesWithPeer = false): void {
    this.state.hold();
    this.pauseReading(closesWithPeer);
  }

  release(): void {
    this.state.release();
    this.resumeReading();
  }

  /** Stops reading, and starts none of the received requests, until `unmute`. */
  mute(held?: HeldRequest): void {
    this.state.mute(held !== undefined);
    this.pauseReading(held === 'dropped');
  }

  unmute(): void {
    this.state.unmute();
    this.proceed();
  }

  /** Whether the connection could move to another thread once its in-flight requests complete. */
  get mayMove(): boolean {
    return this.state.isReceiving && this.buffer.available <= connectionMoveLimits.carriedBytes;
  }

  /** Until `stopDraining`, pauses reads and new requests whenever the connection is eligible to move. */
  drain(): void {
    this.state.startDraining();
    this.proceed();
    this.notifyIfQuiet();
  }

  stopDraining(): void {
    if (!this.state.isDraining) return;
    this.state.stopDraining();
    this.proceed();
  }

  private get isPausedForMove(): boolean {
    return this.state.isDraining && this.mayMove;
  }

  /** Called by an exchange whose client is throttled. */
  throttled(forMs: number, held?: HeldRequest): void {
    if (!this.isClosed) this.handler.throttled?.(this, forMs, held);
  }

  receiveBuffer(): Uint8Array {
    return this.buffer.receiveBuffer();
  }

  idle(): void {
    this.buffer.idle();
  }

  received(length: number): void {
    if (this.isClosed) return;
    this.lastActiveMs = this.handler.nowMs();
    this.buffer.received(length);
    this.parseFrames();
    if (this.isClosed) return;
    const hasRoom = this.buffer.planReceive(length, this.hasBlockedFrame());
    this.setReading(hasRoom && !this.state.isRestricted && !this.isBackedUp);
    if (!hasRoom && !this.hasBlockedFrame()) this.resumeWhenFreed();
    if (!this.isPausedForMove) return;
    this.setReading(false);
    this.notifyIfQuiet();
  }

  /** Starts as many of the received frames as possible. */
  proceed(): void {
    if (this.isClosed) return;
    this.parseFrames();
    this.buffer.rest();
    if (this.isPausedForMove) this.setReading(false);
    else this.resumeReading();
    if (this.state.isHalfClosed && !this.hasBlockedFrame()) this.destroy('closed by the peer');
  }

  /** Called by an exchange whose weight has fallen, even when the connection is gone. */
  onWeightReduced(by: number): void {
    this.handler.onWeightReduced(by);
  }

  /** Called by an exchange that has its response. */
  replyReady(exchange: Exchange): void {
    this.unread.hold(exchange.heapParts);
    this.countUnread();
    this.handler.replyReady(this);
  }

  /** Recounts the unread response bytes, since the peer may have read some. */
  countUnread(): void {
    this.unread.releaseSent(this.transport.unsentBytes());
    const bytes = this.isClosed ? 0 : this.unread.bytes;
    if (bytes === this.unreadBytes) return;
    const before = this.unreadBytes;
    this.unreadBytes = bytes;
    this.handler.onUnreadResponse(bytes - before);
  }

  /** Sends the responses that are ready, oldest first, then starts requests that waited for them. */
  flush(): void {
    this.needsFlush = false;
    const { inFlight, handler } = this;
    let exchange = inFlight.first;
    if (this.isClosed || exchange?.responded !== true) return;
    this.transport.cork();
    for (; exchange?.responded === true; exchange = inFlight.first) {
      inFlight.shift();
      handler.sending(exchange);
      this.send(exchange);
    }
    this.transport.uncork();
    handler.sent?.();
    this.countUnread();
    this.lastActiveMs = this.handler.nowMs();
    this.proceed();
    this.notifyIfQuiet();
  }

  /** Complete requests are still started: a producer with acks=0 sends its last batches and closes. */
  ended(): void {
    this.state.halfClose();
    this.proceed();
  }

  closed(error: Error | undefined): void {
    this.tearDown(error === undefined ? 'closed' : error.message);
  }

  /** Called when the kernel has accepted all queued bytes. */
  drained(): void {
    this.countUnread();
    this.proceed();
    this.notifyIfQuiet();
  }

  /** Whether the peer must read responses before it may send more requests. */
  private get isBackedUp(): boolean {
    const unsentBytes = this.transport.unsentBytes();
    return unsentBytes > 0 && Math.max(unsentBytes, this.unread.bytes) > limits.unsentBytesPerConnection;
  }

  private notifyIfQuiet(): void {
    if (this.isQuiet) this.handler.quiet?.(this);
  }

  private get isQuiet(): boolean {
    return !this.isClosed && this.inFlightCount === 0 && this.transport.unsentBytes() === 0;
  }

  /**
   * Detaches a quiet connection from this thread. Returns its offer and the received bytes that belong to no started
   * request, or null if it cannot move.
   */
  detach(): { readonly offer: number; readonly received: Uint8Array } | null {
    const offer = this.transport.detach?.() ?? null;
    if (offer === null) return null;
    this.state.close();
    const received = this.buffer.copyAvailable();
    this.buffer.release();
    this.countUnread();
    return { offer, received };
  }

  /** Adopts the bytes that another thread received, before the first read. `proceed` starts their requests. */
  reattach(received: Uint8Array): void {
    this.buffer.beginWith(received);
  }

  destroy(reason: string): void {
    this.close(reason, false);
  }

  /** Closes the connection because the peer misbehaved, and logs the reason. */
  refuse(reason: string): void {
    this.close(reason, true);
  }

  private close(reason: string, isRefused: boolean): void {
    if (this.isClosed) return;
    this.tearDown(reason, isRefused);
    this.transport.destroy();
  }

  private send(exchange: Exchange): void {
    const { parts, releases } = exchange;
    exchange.parts = undefined;
    exchange.releases = undefined;
    if (parts === undefined || parts.length === 0) return;
    const sizeBytes = parts.reduce((sum, part) => sum + sendableBytes(part), 0);
    this.unread.wrote(exchange.heapParts, sizeBytes);
    parts.forEach((part, index) => {
      this.write(part, releases?.[index]);
    });
  }

  private write(part: Sendable, done?: () => void): void {
    if (part instanceof Uint8Array) this.transport.write(part, done);
    else this.transport.writeFile!(part, done);
  }

  private parseFrames(): void {
    if (this.isParsing) return;
    this.isParsing = true;
    try {
      while (!this.isClosed && this.parseFrame());
    } finally {
      this.isParsing = false;
    }
  }

  private parseFrame(): boolean {
    const { buffer } = this;
    if (this.state.isMuted || buffer.available < 4 || this.isPausedForMove) return false;
    const size = buffer.frameSize();
    const { requestMaxBytes, saslMaxReceiveBytes } = this.settings;
    if (size < 0 || size > (this.isAuthenticating ? saslMaxReceiveBytes : requestMaxBytes)) {
      this.rejectFrameSize(size);
      return false;
    }
    if (buffer.available < 4 + size) return false;
    if (this.inFlightCount >= limits.inFlightPerConnection) return false;
    if (this.isBackedUp) return false;
    const at = buffer.start + 4;
    const sinceMs = this.waitingSinceMs < 0 ? this.lastActiveMs : this.waitingSinceMs;
    const exchange = new Exchange(this, buffer.block!, at, at + size, sinceMs);
    // Queued before it starts, because it may complete at once.
    this.inFlight.push(exchange);
    if (!this.handler.start(exchange)) {
      this.waitingSinceMs = sinceMs;
      exchange.releaseRequest();
      if (!this.isClosed) this.inFlight.pop();
      return false;
    }
    if (this.isClosed) return false;
    this.waitingSinceMs = -1;
    buffer.consume(4 + size);
    return true;
  }

  private rejectFrameSize(size: number): void {
    const { requestMaxBytes, saslMaxReceiveBytes } = this.settings;
    const sender = likelySender(size);
    const limit = this.isAuthenticating
      ? `sasl.server.max.receive.size = ${saslMaxReceiveBytes}`
      : `socket.request.max.bytes = ${requestMaxBytes}`;
    this.refuse(`invalid receive (size = ${size}, ${limit})${sender === undefined ? '' : `: most likely ${sender}`}`);
  }

  /** Whether a complete frame is waiting to start. */
  private hasBlockedFrame(): boolean {
    return this.buffer.available >= 4 && this.buffer.available >= 4 + this.buffer.frameSize();
  }

  /** Tells the transport even if reading is already paused, because `closesWithPeer` may have changed. */
  private pauseReading(closesWithPeer: boolean): void {
    this.readingPaused = true;
    this.transport.pauseReading(closesWithPeer);
  }

  private resumeReading(): void {
    if (!this.readingPaused || this.isClosed || this.hasBlockedFrame() || this.waitsForMemory) return;
    if (this.state.isRestricted || this.isBackedUp || this.isPausedForMove) return;
    this.setReading(true);
  }

  private resumeWhenFreed(): void {
    if (this.waitsForMemory) return;
    this.waitsForMemory = true;
    this.memory.whenFreed(() => {
      this.waitsForMemory = false;
      if (this.isClosed) return;
      if (this.buffer.makeRoom()) this.resumeReading();
      else this.resumeWhenFreed();
    });
  }

  private setReading(on: boolean): void {
    if (this.readingPaused !== on) return;
    this.readingPaused = !on;
    if (on) this.transport.resumeReading();
    else this.transport.pauseReading();
  }

  private tearDown(reason: string, isRefused = false): void {
    if (this.isClosed) return;
    this.state.close();
    this.buffer.release();
    for (let exchange = this.inFlight.shift(); exchange !== undefined; exchange = this.inFlight.shift()) {
      const { releases } = exchange;
      exchange.parts = undefined;
      exchange.releases = undefined;
      if (releases !== undefined) for (const release of releases) release?.();
    }
    this.countUnread();
    this.handler.closed(this, reason, isRefused);
  }
}
