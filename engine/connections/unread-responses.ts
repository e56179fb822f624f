import { limits } from '../base/limits.ts';
import type { Connection } from '../net/connection.ts';
import { apiKey } from '../protocol/generated/api-rows.js';
import { MemoryHolders } from './memory-holders.ts';

/**
 * Requests whose responses may be far larger than they are: they describe everything that exists, or say much about
 * each thing named.
 */
const describing: ReadonlySet<number> = new Set([
  apiKey.Metadata,
  apiKey.OffsetFetch,
  apiKey.DescribeGroups,
  apiKey.ListGroups,
  apiKey.CreateTopics,
  apiKey.DescribeConfigs,
  apiKey.DescribeLogDirs,
  apiKey.ElectLeaders,
  apiKey.ListPartitionReassignments,
  apiKey.DescribeProducers,
  apiKey.ListConfigResources,
  apiKey.DescribeTopicPartitions,
]);

/**
 * Backpressure on clients that do not read their responses. A response may take hundreds of megabytes of heap, and a
 * request of a few bytes can ask for it. While unread responses take too much, no client gets another one before it has
 * read the last, describe requests wait, and a client that holds more than its share for a while is disconnected.
 * Requests for records and groups continue.
 */
export class UnreadResponses {
  private bytes = 0;
  private readonly waiting = new Set<Connection>();
  private readonly holders = new MemoryHolders((connection) =>
    connection.unreadBytes > this.shareBytes ? this : undefined,
  );
  private shareBytes = 0;
  private readonly requestTurn: () => void;

  constructor(requestTurn: () => void) {
    this.requestTurn = requestTurn;
  }

  private get areTooMany(): boolean {
    return this.bytes > limits.unreadResponseBytes;
  }

  grew(byBytes: number): void {
    this.bytes += byBytes;
    if (byBytes < 0 && this.waiting.size > 0 && !this.areTooMany) this.requestTurn();
  }

  /**
   * Whether a request has to wait. Its connection continues when its client has read its responses, or in `release`.
   */
  holdBack(connection: Connection, key: number): boolean {
    if (!this.areTooMany) return false;
    if (connection.unreadBytes > 0) return true;
    if (!describing.has(key)) return false;
    this.waiting.add(connection);
    return true;
  }

  /** A step of every turn: connections that waited continue, as long as there is room. */
  release(): void {
    for (const connection of this.waiting) {
      if (this.areTooMany) return;
      this.waiting.delete(connection);
      connection.proceed();
    }
  }

  forget(connection: Connection): void {
    this.waiting.delete(connection);
    this.holders.forget(connection);
  }

  /** To be called about once a second. Returns the connections that are to be closed. */
  overdue(connections: ReadonlySet<Connection>, nowMs: number): readonly Connection[] {
    if (this.areTooMany) for (const connection of connections) connection.countUnread();
    if (!this.areTooMany) {
      this.holders.clear();
      return [];
    }
    this.shareBytes = limits.unreadResponseBytes / connections.size;
    return this.holders.overdue(connections, nowMs);
  }
}
