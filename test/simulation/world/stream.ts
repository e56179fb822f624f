import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import { type SentPages, sentPages } from '../../support/worlds/sent-pages.ts';
import type { ProcessLife } from './process-life.ts';

/** The network operations that a stream needs. */
export interface StreamNetwork {
  joinsWrites: boolean;
  hasSendfile: boolean;
  /** Decides whether to drop a region of a file, as `isLost` does. */
  isFileLost(from: number, to: number): boolean;
  /** Delivers a message in order after the link's delay. Nothing is delivered while the link is cut. */
  transmit(from: number, to: number, arrive: () => void): void;
  /** Decides whether to drop a message, which also breaks the connection. */
  isLost(): boolean;
  isSilent(nodeId: number): boolean;
  gone(stream: Stream): void;
}

/** A byte stream between two processes. */
export class Stream {
  readonly client: StreamEnd;
  readonly server: StreamEnd;
  readonly #network: StreamNetwork;
  #isReset = false;

  constructor(network: StreamNetwork, from: ProcessLife, to: number, events: TransportEvents) {
    this.#network = network;
    this.client = new StreamEnd(this, from.nodeId);
    this.server = new StreamEnd(this, to);
    this.client.life = from;
    this.client.events = events;
  }

  ends(): readonly [StreamEnd, StreamEnd] {
    return [this.client, this.server];
  }

  touches(a: number, b: number): boolean {
    const ids = [this.client.nodeId, this.server.nodeId];
    return ids.includes(a) && ids.includes(b);
  }

  /** Notifies each end when the reset reaches it, unless that end is dead or unreachable. */
  reset(by?: StreamEnd): void {
    if (this.#isReset) return;
    this.#isReset = true;
    this.#network.gone(this);
    for (const end of this.ends()) {
      if (end === by) end.close();
      else this.#network.transmit(this.#other(end).nodeId, end.nodeId, () => end.receiveReset());
    }
  }

  #other(end: StreamEnd): StreamEnd {
    return end === this.client ? this.server : this.client;
  }

  carry(from: StreamEnd, part: Uint8Array | SentPages): void {
    const to = this.#other(from);
    if (this.#network.isLost() || ('file' in part && this.#network.isFileLost(from.nodeId, to.nodeId))) {
      this.reset();
      return;
    }
    this.#network.transmit(from.nodeId, to.nodeId, () => {
      if (this.#isReset || this.#network.isSilent(to.nodeId)) return;
      // If the receiving process has died, its kernel resets the connection.
      if (to.life?.isAlive !== true) this.reset();
      else to.life.enter(() => to.arrive('file' in part ? part.read() : part));
    });
  }

  get hasSendfile(): boolean {
    return this.#network.hasSendfile;
  }

  get joinsWrites(): boolean {
    return this.#network.joinsWrites;
  }

  get isReset(): boolean {
    return this.#isReset;
  }
}

/** One end of a stream, as a process's transport. */
export class StreamEnd implements Transport {
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 1;
  readonly localAddress = '127.0.0.1';
  readonly localPort = 2;
  readonly nodeId: number;
  readonly writeFile: Transport['writeFile'];
  readonly #stream: Stream;
  life: ProcessLife | null = null;
  events: TransportEvents | null = null;
  #receiveBuffer: Uint8Array | null = null;
  #arrived: Uint8Array[] = [];
  #isPaused = false;
  #isClosed = false;
  #corked: Uint8Array[] | null = null;

  constructor(stream: Stream, nodeId: number) {
    this.#stream = stream;
    this.nodeId = nodeId;
    if (!stream.hasSendfile) return;
    // Such a network joins no writes, so nothing is corked.
    this.writeFile = ({ fd }, done) => {
      const isUsable = !this.#isClosed && !stream.isReset;
      if (isUsable) stream.carry(this, sentPages.get(fd)!);
      done?.(!isUsable);
    };
  }

  open(): void {
    if (this.#isClosed) return;
    this.#receiveBuffer = this.events!.receiveBuffer();
    this.#read();
  }

  arrive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#arrived.push(bytes);
    this.#read();
  }

  #read(): void {
    while (this.#receiveBuffer !== null && !this.#isPaused && !this.#isClosed) {
      const next = this.#arrived.shift();
      if (next === undefined) return;
      const length = Math.min(next.length, this.#receiveBuffer.length);
      this.#receiveBuffer.set(next.subarray(0, length));
      if (length < next.length) this.#arrived.unshift(next.subarray(length));
      this.events!.received(length);
      if (!this.#isClosed) this.#receiveBuffer = this.events!.receiveBuffer();
    }
  }

  write(bytes: Uint8Array, done?: (failed: boolean) => void): void {
    const isUsable = !this.#isClosed && !this.#stream.isReset;
    if (isUsable && this.#corked !== null) this.#corked.push(Uint8Array.from(bytes));
    else if (isUsable) this.#stream.carry(this, Uint8Array.from(bytes));
    done?.(!isUsable);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#arrived = [];
    this.events?.closed(undefined);
    // The peer may keep its end of a closed stream, which must not keep this process in memory after it has died.
    this.events = null;
  }

  receiveReset(): void {
    if (this.life?.isAlive === true) this.life.enter(() => this.close());
    else this.events = null;
  }

  destroy(): void {
    const { life } = this;
    // Never call back synchronously.
    queueMicrotask(() => {
      if (life?.isAlive === true) this.#stream.reset(this);
    });
  }

  end(): void {
    this.destroy();
  }

  pauseReading(): void {
    this.#isPaused = true;
  }

  resumeReading(): void {
    this.#isPaused = false;
    this.#read();
  }

  unsentBytes(): number {
    return 0;
  }

  cork(): void {
    if (this.#stream.joinsWrites) this.#corked ??= [];
  }

  uncork(): void {
    const corked = this.#corked;
    this.#corked = null;
    if (corked === null || corked.length === 0 || this.#isClosed || this.#stream.isReset) return;
    this.#stream.carry(this, corked.length === 1 ? corked[0]! : Buffer.concat(corked));
  }
}
