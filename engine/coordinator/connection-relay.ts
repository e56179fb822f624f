import { closeSync } from 'node:fs';
import type { MovedConnection } from '../connections/moved-connection.ts';
import { tlsOffers } from '../io/net/native-tls.ts';
import { ConnectionCounts } from '../net/connection-counts.ts';
import { usesTls } from '../security/protocols.ts';
import type { ShardCommand, ShardReport } from '../shard/shard-task.ts';

type HandOverReport = Extract<ShardReport, { kind: 'handOver' }>;

export interface RelayOptions {
  /** The number of shards in use. */
  shards(): number;
  readonly connectionCounts: SharedArrayBuffer;
  /** Takes the descriptor that a shard offered. Null: the shard has ended, and the connection with it. */
  accept(offer: number): number | null;
  /** Replaces the native functions in tests. */
  readonly tls?: typeof tlsOffers;
  isAlive(shard: number): boolean;
  send(shard: number, command: ShardCommand): void;
}

/**
 * Relays connections between shards. A shard's excess connections go to the shard with the fewest, and others to the
 * destination that their old shard requests. They count towards the new shard immediately, so that bursts are spread
 * too.
 *
 * The relay owns a descriptor until the new shard has duplicated it, and the connection's TLS state until that shard
 * has taken it. Each thread closes only its own descriptors, because a number that another thread closed may have been
 * reused.
 */
export class ConnectionRelay {
  private readonly options: RelayOptions;
  /** The descriptors in transit, with their destination shards. */
  private readonly inFlight = new Map<number, { readonly to: number; readonly tlsOffer: number | undefined }>();
  private readonly tls: typeof tlsOffers;

  constructor(options: RelayOptions) {
    this.options = options;
    this.tls = options.tls ?? tlsOffers;
  }

  take(from: number, handOver: HandOverReport): void {
    const { connectionCounts } = this.options;
    const { offer, address, listener, moved } = handOver;
    const fd = this.options.accept(offer);
    if (fd === null) return;
    const tlsOffer = moved !== undefined && usesTls(moved.peer.identity.protocol) ? offer : undefined;
    // A dead shard's connection counts are reset, and its TLS state is freed.
    if (!this.options.isAlive(from) || (tlsOffer !== undefined && !this.tls.hold(tlsOffer))) {
      closeSync(fd);
      return;
    }
    const to = handOver.to === undefined ? this.leastBusy(from) : this.chooseShard(from, handOver.to, moved);
    if (to !== from) ConnectionCounts.move(connectionCounts, from, to, address);
    this.inFlight.set(fd, { to, tlsOffer });
    const state = { ...(moved && { moved }), ...(tlsOffer !== undefined && { tlsOffer }) };
    this.options.send(to, { kind: 'adopt', fd, address, listener, ...state });
  }

  /** Returns the destination shard, or undefined if the source shard has died and its counts were reset. */
  choose(from: number, address: string): number | undefined {
    if (!this.options.isAlive(from)) return undefined;
    const to = this.leastBusy(from);
    if (to !== from) ConnectionCounts.move(this.options.connectionCounts, from, to, address);
    return to;
  }

  private leastBusy(from: number): number {
    const { shards, connectionCounts } = this.options;
    let min = from;
    for (let shard = 0; shard < shards(); shard++) {
      const hasFewer = ConnectionCounts.of(connectionCounts, shard) < ConnectionCounts.of(connectionCounts, min);
      if (hasFewer && this.options.isAlive(shard)) min = shard;
    }
    return min;
  }

  /** The shard that a connection should move to; its old shard if the other one has died or filled up meanwhile. */
  private chooseShard(from: number, to: number, moved: MovedConnection | undefined): number {
    if (!this.options.isAlive(to)) return from;
    if (moved !== undefined && moved.reason !== 'fetches') return to;
    const { connectionCounts } = this.options;
    const isRoom = ConnectionCounts.of(connectionCounts, to) <= ConnectionCounts.of(connectionCounts, from);
    return isRoom ? to : from;
  }

  /** The shard has duplicated the descriptor, or does not want the connection. */
  adopted(fd: number): void {
    const tlsOffer = this.inFlight.get(fd)?.tlsOffer;
    if (tlsOffer !== undefined) this.tls.discard(tlsOffer);
    if (this.inFlight.delete(fd)) closeSync(fd);
  }

  /** Connections in transit to a dead shard are lost along with its existing ones. */
  died(shard: number): void {
    for (const [fd, { to }] of this.inFlight) if (to === shard) this.adopted(fd);
  }
}
