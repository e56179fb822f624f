import { type Address, addressText, type NodeAddress } from './addresses.ts';
import { KnownBroker } from './broker.ts';
import type { ConnectionOptions } from './connection.ts';
import { NoResponse } from './errors.ts';
import { type IdentityCheck, PeerChecks } from './peer-checks.ts';

/**
 * A pool with one connection per broker, opened on demand and reopened after a disconnect. Responses arrive in order,
 * so requests that block at the broker (Fetch, JoinGroup) need their own pool.
 */
export class ClientConnections implements AsyncDisposable {
  private readonly options: ConnectionOptions;
  private readonly brokers = new Map<string, Promise<KnownBroker>>();
  private readonly connecting = new Set<AbortController>();
  private readonly peers: PeerChecks;
  private isClosed = false;

  constructor(options: ConnectionOptions & { readonly identityCheck: IdentityCheck }) {
    this.options = options;
    this.peers = new PeerChecks(options.identityCheck);
  }

  /** Throws NoResponse or KafkaError. */
  async to(address: NodeAddress): Promise<KnownBroker> {
    const key = addressText(address);
    for (;;) {
      if (this.isClosed) throw new NoResponse('closed', 'the client was closed');
      const known = this.brokers.get(key) ?? this.connect(key, address);
      const broker = await known;
      if (address.identity !== undefined && !broker.connection.isClosed)
        await this.peers.check(broker, address.identity);
      if (!broker.connection.isClosed) return broker;
      if (this.brokers.get(key) === known) this.brokers.delete(key);
    }
  }

  /** Ends all connections, so that later requests resolve their host names again. */
  async disconnect(why: string): Promise<void> {
    for (const each of await Promise.allSettled(this.brokers.values())) {
      if (each.status === 'fulfilled') each.value.connection.disconnect(why);
    }
  }

  async close(): Promise<void> {
    this.isClosed = true;
    for (const attempt of this.connecting) attempt.abort();
    const brokers = await Promise.allSettled(this.brokers.values());
    await Promise.all(brokers.map((each) => (each.status === 'fulfilled' ? each.value.connection.close() : null)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private connect(key: string, address: Address): Promise<KnownBroker> {
    const attempt = new AbortController();
    this.connecting.add(attempt);
    const connecting = KnownBroker.connect(address, { ...this.options, signal: attempt.signal });
    this.brokers.set(key, connecting);
    connecting.catch(() => this.brokers.delete(key)).finally(() => this.connecting.delete(attempt));
    return connecting;
  }
}
