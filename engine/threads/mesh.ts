import { assert } from '../base/assert.ts';
import type { ThreadIndex } from '../base/brands.ts';
import { Fifo } from '../base/fifo.ts';
import { FreshMap } from '../base/fresh-map.ts';
import { joinedBytes } from '../base/joined-bytes.ts';
import { limits } from '../base/limits.ts';
import { type Arena, type ArenaDescription, arenaClass, type ChunkRef } from '../ring/arena.ts';
import { ArenaView } from '../ring/arena-view.ts';
import { applyChunkReturn, ChunkReturns } from '../ring/chunk-returns.ts';
import { ringDoorbell } from '../ring/doorbell.ts';
import { descriptorWord, wordsOfArena } from '../ring/layout.ts';
import { PeerSender } from '../ring/peer-sender.ts';
import { ReadyRings, senderBits } from '../ring/ready-rings.ts';
import { RingConsumer } from '../ring/ring.ts';
import { kind } from './kinds.ts';
import { OversizeRegion } from './oversize.ts';

/** One thread's view of its link to another. */
export interface LinkDescription {
  readonly thread: ThreadIndex;
  readonly outbound: SharedArrayBuffer;
  readonly inbound: SharedArrayBuffer;
  readonly arena: ArenaDescription;
  readonly oversize: SharedArrayBuffer;
  /** Increases whenever either thread dies, so it identifies the pair of rings. */
  readonly epoch: number;
}

export interface MeshDescription {
  readonly self: ThreadIndex;
  readonly doorbells: SharedArrayBuffer;
  readonly credits: number;
  readonly controlSlots: number;
  readonly links: readonly LinkDescription[];
  /** This thread's own oversize region. */
  readonly oversize: SharedArrayBuffer;
}

/** Encodes control messages (msgpackr in production). */
export interface ControlCodec {
  encode(message: object): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

export interface MeshOptions {
  /** Wakes the thread with this token: see `Sleeper`. */
  readonly wake?: ((token: number) => void) | undefined;
  readonly arena: Arena;
  readonly codec: ControlCodec;
  readonly onControl: (peer: ThreadIndex, message: unknown) => void;
}

/** A control message, or a part of one. */
interface ControlPiece {
  readonly bytes: Uint8Array;
  /** The message continues in the next piece. */
  readonly isPartial: boolean;
}

/** Handles a descriptor; it must read the descriptor's words before it returns. */
export type DescriptorHandler = (link: MeshLink, words: Int32Array, position: number) => void;

/** The context of a request to another thread. `api` identifies the router that owns it. */
export interface PendingRequest {
  readonly api: 'produce' | 'fetch';
}

/** One peer: the ring to it and the ring back, its arena, and what waits to be sent to it. */
export class MeshLink {
  readonly thread: ThreadIndex;
  readonly epoch: number;
  /** The peer died. Code that still holds this link may write to it, but nothing reads it. */
  isDead = false;
  /** The link is in the mesh's list for the next `publish`. */
  hasUnpublished = false;
  needsDoorbell = false;
  readonly sender: PeerSender;
  readonly consumer: RingConsumer;
  readonly arena: ArenaView;
  /** The peer's arena as words: a byte offset divided by four is an index. */
  readonly arenaWords: Int32Array;
  readonly oversize: SharedArrayBuffer;
  readonly returns: ChunkReturns;
  /** The context of each outstanding request, by token slot. */
  readonly pending: (PendingRequest | undefined)[];
  /** Our produces that the peer has appended and that still await replication, by the peer's wait ID. */
  readonly written = new FreshMap<number, unknown>();
  /** How many more of the peer's produces may await replication without getting an early response. */
  pendingWaitsLeft: number = limits.pendingWaitsPerPeer;
  /** The id of the last wait that got an early response. */
  lastWait = 0;
  /** Encoded control messages for which there was no room, oldest first. */
  readonly controlQueue: ControlPiece[] = [];
  /** The pieces received so far of a message that is larger than a piece. */
  readonly inboundPieces: Uint8Array[] = [];
  /** Descriptors without a chunk that wait for a control slot: kind and three arguments each. */
  readonly smallQueue = new Fifo<number>();
  /** The number of produces among our outstanding requests. Produces and fetches each have a limit. */
  produces = 0;
  private readonly maxOfOneKind: number;

  constructor(description: LinkDescription, mesh: MeshDescription) {
    this.thread = description.thread;
    this.epoch = description.epoch;
    this.sender = new PeerSender(description.outbound, mesh.credits, mesh.controlSlots);
    this.consumer = new RingConsumer(description.inbound);
    this.arena = new ArenaView(description.arena);
    this.oversize = description.oversize;
    this.arenaWords = wordsOfArena(description.arena.buffer);
    this.returns = new ChunkReturns(
      description.arena.slabs * (description.arena.largestBytes / description.arena.smallestBytes),
    );
    this.pending = new Array(mesh.credits).fill(undefined);
    this.maxOfOneKind = Math.ceil(mesh.credits * limits.creditsOfOneKind);
  }

  /** Whether there is a credit for another produce. */
  get canSendProduce(): boolean {
    const { credits } = this.sender;
    return this.produces < this.maxOfOneKind && credits.outstanding < credits.capacity;
  }

  /** Whether there is a credit for another fetch. */
  get canSendFetch(): boolean {
    const { credits } = this.sender;
    return credits.outstanding - this.produces < this.maxOfOneKind && credits.outstanding < credits.capacity;
  }
}

/** This thread's end of every ring: drained at the start of a turn, published at its end. Nothing here waits. */
export class Mesh {
  readonly self: ThreadIndex;
  readonly arena: Arena;
  readonly arenaWords: Int32Array;
  readonly links: MeshLink[];
  readonly oversize: OversizeRegion;
  /** Called after a write that needs a `publish` to become visible. */
  onWrite: () => void = () => {};
  private readonly byThread: (MeshLink | undefined)[] = [];
  private readonly handlers: (DescriptorHandler | undefined)[] = [];
  private readonly doorbells: Int32Array;
  private readonly ready: ReadyRings;
  /** The first `unpublishedCount` entries are the links with unpublished writes. The array never shrinks. */
  private readonly unpublished: MeshLink[] = [];
  private unpublishedCount = 0;
  private readonly options: MeshOptions;
  private readonly description: MeshDescription;

  constructor(description: MeshDescription, options: MeshOptions) {
    this.self = description.self;
    this.description = description;
    this.options = options;
    this.arena = options.arena;
    this.arenaWords = wordsOfArena(options.arena.description.buffer);
    this.doorbells = new Int32Array(description.doorbells);
    this.ready = new ReadyRings(this.doorbells, description.self);
    this.links = description.links.map((link) => new MeshLink(link, description));
    for (const link of this.links) this.byThread[link.thread] = link;
    this.oversize = new OversizeRegion(description.oversize);
    this.handle(kind.oversizeTaken, (link) => this.oversize.taken(link));
    this.handle(kind.chunkReturn, (link, words, position) =>
      applyChunkReturn(words, position, this.arena, link.thread),
    );
    this.handle(kind.control, (link, words, position) => this.receiveControl(link, words, position));
  }

  /**
   * Replaces the link to a restarted peer, and frees the chunks that its predecessor held. Returns the dead link, whose
   * requests the caller must fail. Returns undefined if the new rings are already in use, because both threads died and
   * this one started with them.
   */
  renew(description: LinkDescription): MeshLink | undefined {
    const dead = this.link(description.thread);
    if (dead.epoch === description.epoch) return undefined;
    dead.isDead = true;
    // The successor may have announced descriptors already.
    this.ready.keep(description.thread);
    this.arena.sweep(description.thread);
    const link = new MeshLink(description, this.description);
    this.links[this.links.indexOf(dead)] = link;
    this.byThread[description.thread] = link;
    return dead;
  }

  link(thread: ThreadIndex): MeshLink {
    const link = this.byThread[thread];
    assert(link !== undefined, 'mesh: no such thread');
    return link;
  }

  handle(descriptorKind: number, handler: DescriptorHandler): void {
    this.handlers[descriptorKind] = handler;
  }

  /** Handles at most `limit` descriptors of each peer. True: there may be more. */
  drain(limit: number): boolean {
    let more = false;
    for (let ready = this.ready.take(); ready !== 0; ready &= ready - 1) {
      const lowestBit = 31 - Math.clz32(ready & -ready);
      for (let thread = lowestBit; thread < this.byThread.length; thread += senderBits) {
        const link = this.byThread[thread];
        if (link === undefined || this.drainLink(link, limit)) continue;
        this.ready.keep(thread);
        more = true;
      }
    }
    return more;
  }

  /** False: the ring has more than `limit` descriptors. */
  private drainLink(link: MeshLink, limit: number): boolean {
    const { consumer } = link;
    let left = limit;
    for (let position = consumer.peek(); position !== -1; position = consumer.peek()) {
      if (left-- === 0) return false;
      const handler = this.handlers[consumer.words[position + descriptorWord.kind]!];
      assert(handler !== undefined, 'mesh: a descriptor of no known kind');
      handler(link, consumer.words, position);
      consumer.advance();
    }
    return true;
  }

  /** Whether a ring may have descriptors. */
  hasInbound(): boolean {
    return this.ready.hasAny;
  }

  /**
   * Publishes this turn's writes, and wakes sleeping peers. Returns true if some data did not fit and is still queued.
   */
  publish(): boolean {
    const { unpublished } = this;
    let waitingCount = 0;
    for (let index = 0; index < this.unpublishedCount; index++) {
      const link = unpublished[index]!;
      link.hasUnpublished = !link.isDead && !this.publishLink(link);
      if (link.hasUnpublished) unpublished[waitingCount++] = link;
    }
    this.unpublishedCount = waitingCount;
    return waitingCount > 0;
  }

  /** Makes the descriptors written so far visible at once. A sleeping peer is still woken only at the end of the turn. */
  publishEarly(link: MeshLink): void {
    if (link.isDead) return;
    this.flushSmall(link);
    if (!link.sender.publish()) return;
    link.needsDoorbell = true;
    this.ready.announce(link.thread);
  }

  /** Returns false if some data did not fit. */
  private publishLink(link: MeshLink): boolean {
    const areReturned = link.returns.flush(link.sender);
    const areSmallSent = this.flushSmall(link);
    const isControlSent = this.flushControl(link);
    if (link.sender.publish() || link.needsDoorbell) {
      link.needsDoorbell = false;
      this.ready.announce(link.thread);
      ringDoorbell(this.doorbells, link.thread, this.options.wake);
    }
    return areReturned && areSmallSent && isControlSent;
  }

  private markWritten(link: MeshLink): void {
    if (!link.hasUnpublished) this.unpublished[this.unpublishedCount++] = link;
    link.hasUnpublished = true;
    this.onWrite();
  }

  /**
   * Sends a control message. It leaves at the end of the turn, in order with the other messages to that thread, and in
   * pieces if it is large. False: it is larger than the limit (a client can cause that), and nothing is sent.
   */
  sendControl(thread: ThreadIndex, message: object): boolean {
    const bytes = this.options.codec.encode(message);
    if (bytes.length > limits.controlMessageBytes) return false;
    const link = this.link(thread);
    const step = limits.controlPieceBytes;
    for (let from = 0; from < bytes.length; from += step) {
      link.controlQueue.push({ bytes: bytes.subarray(from, from + step), isPartial: from + step < bytes.length });
    }
    this.markWritten(link);
    return true;
  }

  /** Sends a descriptor with three numbers and no chunk, on a control slot. */
  sendSmall(link: MeshLink, descriptorKind: number, first: number, second = 0, third = 0): void {
    link.smallQueue.push(descriptorKind);
    link.smallQueue.push(first);
    link.smallQueue.push(second);
    link.smallQueue.push(third);
    this.markWritten(link);
  }

  /** Stores a request's context until its completion arrives. */
  remember(link: MeshLink, token: number, request: PendingRequest): void {
    link.pending[token & 0xffff] = request;
  }

  /** Position of a completion whose words are still to be filled in. */
  reserveCompletion(link: MeshLink, token: number): number {
    this.markWritten(link);
    return link.sender.reserveCompletion(token);
  }

  /** Position of a request, or -1: no credit. */
  reserveRequest(link: MeshLink): number {
    this.markWritten(link);
    return link.sender.reserveRequest();
  }

  /** Releases this thread's reference to one of the peer's chunks. */
  releaseChunk(link: MeshLink, chunk: ChunkRef): void {
    if (link.isDead) return;
    link.returns.add(chunk);
    this.markWritten(link);
  }

  /** Releases a completed request's credit, and returns its context. */
  complete(link: MeshLink, token: number): PendingRequest {
    const slot = token & 0xffff;
    const request = link.pending[slot];
    assert(request !== undefined, 'mesh: a completion of nothing');
    link.pending[slot] = undefined;
    link.sender.release(token);
    return request;
  }

  /**
   * Encodes a message into one of our control chunks, which the peer will give back. The chunk is -1 if none is free.
   */
  sendMessage(link: MeshLink, message: object): { readonly chunk: ChunkRef; readonly length: number } {
    const bytes = this.options.codec.encode(message);
    const chunk = this.arena.alloc(bytes.length, arenaClass.control);
    if (chunk === -1) return { chunk, length: 0 };
    this.arena.bytes.set(bytes, this.arena.offsetOf(chunk));
    this.handOver(chunk, link);
    return { chunk, length: bytes.length };
  }

  /** Decodes a message that a peer put into one of its chunks, and gives the chunk back. */
  receiveMessage(link: MeshLink, chunk: ChunkRef, length: number): unknown {
    const message = this.options.codec.decode(link.arena.view(chunk, 0, length).slice());
    this.releaseChunk(link, chunk);
    return message;
  }

  /** Copies the bytes out of a peer's oversize region, and acknowledges them. */
  takeOversize(link: MeshLink, length: number): Uint8Array {
    const bytes = new Uint8Array(link.oversize, 0, length).slice();
    this.sendSmall(link, kind.oversizeTaken, 0);
    return bytes;
  }

  private flushSmall(link: MeshLink): boolean {
    const queue = link.smallQueue;
    while (queue.length > 0) {
      const position = link.sender.reserveControl();
      if (position === -1) break;
      const { words } = link.sender;
      words[position + descriptorWord.kind] = queue.shift()!;
      words[position + descriptorWord.argument] = queue.shift()!;
      words[position + descriptorWord.argument + 1] = queue.shift()!;
      words[position + descriptorWord.argument + 2] = queue.shift()!;
    }
    return queue.length === 0;
  }

  private flushControl(link: MeshLink): boolean {
    const queue = link.controlQueue;
    let sent = 0;
    while (sent < queue.length && this.pushControl(link, queue[sent]!)) sent += 1;
    if (sent > 0) queue.splice(0, sent);
    return queue.length === 0;
  }

  private pushControl(link: MeshLink, { bytes, isPartial }: ControlPiece): boolean {
    const chunk = this.arena.alloc(bytes.length, arenaClass.control);
    if (chunk === -1) return false;
    const position = link.sender.reserveControl();
    if (position === -1) {
      this.arena.release(chunk, this.self);
      return false;
    }
    this.arena.bytes.set(bytes, this.arena.offsetOf(chunk));
    this.handOver(chunk, link);
    const { words } = link.sender;
    words[position + descriptorWord.kind] = kind.control;
    words[position + descriptorWord.chunk] = chunk;
    words[position + descriptorWord.length] = bytes.length;
    words[position + descriptorWord.argument] = isPartial ? 1 : 0;
    return true;
  }

  /** Transfers this thread's reference to a chunk to the peer, unless the peer is dead and could never release it. */
  handOver(chunk: ChunkRef, link: MeshLink): void {
    if (!link.isDead) this.arena.hold(chunk, link.thread);
    this.arena.release(chunk, this.self);
  }

  private receiveControl(link: MeshLink, words: Int32Array, position: number): void {
    const chunk = words[position + descriptorWord.chunk]!;
    const bytes = link.arena.view(chunk, 0, words[position + descriptorWord.length]!).slice();
    this.releaseChunk(link, chunk);
    const { inboundPieces } = link;
    inboundPieces.push(bytes);
    if (words[position + descriptorWord.argument] === 1) return;
    const message = inboundPieces.length === 1 ? bytes : joinedBytes(inboundPieces);
    inboundPieces.length = 0;
    this.options.onControl(link.thread, this.options.codec.decode(message));
  }
}
