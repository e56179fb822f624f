import type { ConnectionCounts } from '../net/connection-counts.ts';
import type { ServedConnection } from './served-connection.ts';
import { WaitingConnections, type WaitingConnectionsOptions } from './waiting-connections.ts';

/** For each listener, as many as Apache Kafka's accept queue holds. They count towards the node's limit meanwhile. */
const maxWaiting = 50;

interface Options extends WaitingConnectionsOptions<ServedConnection> {
  readonly counts: ConnectionCounts;
  readonly limitOf: (listener: string) => number | undefined;
}

/** Applies `listener.name.NAME.max.connections`, over all shards, to connections that the node's limits admit. */
export class ListenerSlots {
  private readonly options: Options;
  private readonly queues = new Map<string, WaitingConnections<ServedConnection>>();

  constructor(options: Options) {
    this.options = options;
  }

  *waiting(): Iterable<ServedConnection> {
    for (const queue of this.queues.values()) yield* queue;
  }

  /** A connection that comes from another shard has had a slot there, so it never waits. */
  enter(connection: ServedConnection, hasMoved: boolean): 'served' | 'waits' | 'refused' {
    const { listenerName: listener } = connection.settings;
    if ((hasMoved || !this.queues.get(listener)?.size) && this.take(listener, hasMoved)) return 'served';
    if (!this.options.counts.enterCategory(`waiting ${listener}`, maxWaiting)) return 'refused';
    this.queueOf(listener).add(connection);
    return 'waits';
  }

  /** Frees the slot of a served connection. */
  leave({ settings }: ServedConnection): void {
    this.options.counts.leaveCategory(`served ${settings.listenerName}`);
  }

  /** Removes a closed connection and releases its counts. Returns whether it was waiting. */
  deleteWaiting(connection: ServedConnection): boolean {
    return this.queues.get(connection.settings.listenerName)?.delete(connection) === true;
  }

  private take(listener: string, isExempt = false): boolean {
    const limit = isExempt ? undefined : this.options.limitOf(listener);
    return this.options.counts.enterCategory(`served ${listener}`, limit ?? Number.POSITIVE_INFINITY);
  }

  private queueOf(listener: string): WaitingConnections<ServedConnection> {
    const { counts } = this.options;
    const admit = (): boolean => {
      if (!this.take(listener)) return false;
      counts.leaveCategory(`waiting ${listener}`);
      return true;
    };
    const leaveWaiting = (address: string): void => {
      counts.leaveCategory(`waiting ${listener}`);
      counts.leave(address);
    };
    const queue =
      this.queues.get(listener) ?? new WaitingConnections({ ...this.options, counts: { admit, leaveWaiting } });
    this.queues.set(listener, queue);
    return queue;
  }
}
