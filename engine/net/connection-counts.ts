import { normalizeAddress } from '../base/host-address.ts';
import { textHash } from '../base/text-hash.ts';

/**
 * Connections of the whole process, counted by all shards in shared memory, for `max.connections` and, by address,
 * `max.connections.per.ip`. An address takes a slot with its first connection and keeps it. Each shard also counts its
 * own connections, so that those of a dead shard can be subtracted.
 */
const places = 1 << 15;
/** The index of the waiting connection count, which follows the total and the per-address counts. */
const waitingAt = places + 1;
/** The index of the count of connections that are bound to a coordinator. */
const boundAt = places + 2;
const wordsPerShard = places + 3;
/** How many slots are tried for an address. If all are taken it shares one, and both addresses are limited together. */
const maxProbes = 64;

export interface ConnectionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerIp: number;
  /** `max.connections.per.ip.overrides`. */
  readonly perIpOverrides: ReadonlyMap<string, number>;
  /** The maximum number of sockets that the open file limit allows. */
  readonly ceiling: number;
  /** How many of these are reserved for brokers, beyond `max.connections`. */
  readonly keptForBrokers: number;
  /** How many connections beyond `max.connections` may wait for a slot, descriptors permitting. */
  readonly maxWaiting: number;
}

/** Why a new connection is closed. */
export type ConnectionRejection = 'max.connections' | 'max.connections.per.ip' | 'open files';

export class ConnectionCounts {
  private readonly words: Int32Array;
  /** Where the shard's own counts begin in `words`. */
  private readonly ownOffset: number;
  private readonly limits: () => ConnectionLimits;

  constructor(buffer: SharedArrayBuffer, shard: number, limits: () => ConnectionLimits) {
    this.words = new Int32Array(buffer);
    this.ownOffset = ownStart(shard);
    this.limits = limits;
  }

  static allocate(shards: number): SharedArrayBuffer {
    return new SharedArrayBuffer(((shards + 1) * wordsPerShard + places) * 4);
  }

  /** Subtracts the connections of a dead shard. */
  static forget(buffer: SharedArrayBuffer, shard: number): void {
    const words = new Int32Array(buffer);
    const own = ownStart(shard);
    for (let at = 0; at < wordsPerShard; at++) Atomics.sub(words, at, Atomics.exchange(words, own + at, 0));
  }

  /** Transfers a connection's count from one shard to another. */
  static move(buffer: SharedArrayBuffer, from: number, to: number, address: string): void {
    const words = new Int32Array(buffer);
    for (const at of [0, slotOf(words, normalizeAddress(address))]) {
      Atomics.sub(words, ownStart(from) + at, 1);
      Atomics.add(words, ownStart(to) + at, 1);
    }
  }

  /** The number of a shard's connections that take part in balancing: see `addBound`. */
  static of(buffer: SharedArrayBuffer, shard: number): number {
    return unboundCount(new Int32Array(buffer), ownStart(shard));
  }

  /** Whether some other shard has fewer connections. */
  isOverShare(shards: number): boolean {
    const own = unboundCount(this.words, this.ownOffset);
    for (let shard = 0; shard < shards; shard++) if (unboundCount(this.words, ownStart(shard)) < own) return true;
    return false;
  }

  /** A connection may move only to a shard that has no more connections than this one. */
  mayMoveTo(shard: number): boolean {
    return unboundCount(this.words, ownStart(shard)) <= unboundCount(this.words, this.ownOffset);
  }

  /**
   * Balancing ignores the connections that are bound to a coordinator. They may all be on one shard, and would keep
   * producers and consumers away from its partitions.
   */
  addBound(change: number): void {
    Atomics.add(this.words, boundAt, change);
    Atomics.add(this.words, this.ownOffset + boundAt, change);
  }

  get total(): number {
    return Atomics.load(this.words, 0);
  }

  /**
   * Counts a new connection as served, or as waiting for `admit`; otherwise returns the limit that forbids it. If
   * clients use all their connections, there is still room for brokers: a broker that could not connect would fall out
   * of the ISR.
   */
  enter(address: string, isOfBroker = false): 'served' | 'waits' | ConnectionRejection {
    const { maxConnectionsPerIp, perIpOverrides, keptForBrokers } = this.limits();
    const { maxClientConnections } = this;
    const ip = normalizeAddress(address);
    const place = slotOf(this.words, ip);
    if (!this.addBelow(place, perIpOverrides.get(ip) ?? maxConnectionsPerIp)) return 'max.connections.per.ip';
    if (isOfBroker) {
      if (this.addBelow(0, maxClientConnections + keptForBrokers)) return 'served';
    } else {
      // New connections queue behind those already waiting.
      if (Atomics.load(this.words, waitingAt) > 0 && this.addWaiting()) return 'waits';
      if (this.addBelow(0, maxClientConnections)) return 'served';
      if (this.addWaiting()) return 'waits';
    }
    this.add(place, -1);
    return maxClientConnections === this.limits().maxConnections ? 'max.connections' : 'open files';
  }

  /** Counts a waiting connection as served, if there is room. */
  admit(): boolean {
    if (!this.addBelow(0, this.maxClientConnections)) return false;
    this.add(waitingAt, -1);
    return true;
  }

  /**
   * This thread's share of the client connections to close. `max.connections` can be exceeded by inter-broker
   * connections, or by lowering the limit.
   */
  get excess(): number {
    const { total } = this;
    const excess = total - this.limits().maxConnections;
    return excess <= 0 ? 0 : Math.ceil((excess * Atomics.load(this.words, this.ownOffset)) / total);
  }

  private get maxClientConnections(): number {
    const { maxConnections, ceiling, keptForBrokers } = this.limits();
    return Math.min(maxConnections, ceiling - keptForBrokers);
  }

  private addWaiting(): boolean {
    const { maxConnections, ceiling, keptForBrokers, maxWaiting } = this.limits();
    const descriptors = ceiling - keptForBrokers - Math.max(maxConnections, this.total);
    return this.addBelow(waitingAt, Math.min(maxWaiting, descriptors));
  }

  /** Releases the count of a waiting connection that has closed. */
  leaveWaiting(address: string): void {
    this.add(waitingAt, -1);
    this.add(slotOf(this.words, normalizeAddress(address)), -1);
  }

  leave(address: string): void {
    this.add(0, -1);
    this.add(slotOf(this.words, normalizeAddress(address)), -1);
  }

  /** Counts a connection in a further category, such as a listener, if that has fewer than `limit`. */
  enterCategory(name: string, limit: number): boolean {
    return this.addBelow(slotOf(this.words, name), limit);
  }

  leaveCategory(name: string): void {
    this.add(slotOf(this.words, name), -1);
  }

  private add(at: number, amount: number): void {
    Atomics.add(this.words, this.ownOffset + at, amount);
    Atomics.add(this.words, at, amount);
  }

  /** Never counts a rejected connection even briefly, or another shard could wrongly reject one meanwhile. */
  private addBelow(at: number, limit: number): boolean {
    for (let count = Atomics.load(this.words, at); count < limit; ) {
      const found = Atomics.compareExchange(this.words, at, count, count + 1);
      if (found === count) {
        Atomics.add(this.words, this.ownOffset + at, 1);
        return true;
      }
      count = found;
    }
    return false;
  }
}

function ownStart(shard: number): number {
  return (shard + 1) * wordsPerShard;
}

/** The index of an address's count. Slot owners are stored after all the counts, as a hash, or 0 for a free slot. */
function slotOf(words: Int32Array, address: string): number {
  const hash = textHash(address) | 0;
  const owner = hash === 0 ? 1 : hash;
  const owners = words.length - places;
  for (let look = 0; look < maxProbes; look++) {
    const place = (hash + look) & (places - 1);
    const found = Atomics.compareExchange(words, owners + place, 0, owner);
    if (found === 0 || found === owner) return 1 + place;
  }
  return 1 + (hash & (places - 1));
}

function unboundCount(words: Int32Array, ownOffset: number): number {
  return Atomics.load(words, ownOffset) - Atomics.load(words, ownOffset + boundAt);
}
