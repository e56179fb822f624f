import { limits } from '../base/limits.ts';
import type { Connection } from '../net/connection.ts';

interface Hold {
  readonly what: unknown;
  readonly sinceMs: number;
}

/**
 * Connections whose clients keep memory from others: they do not read a response, or do not finish a request. That does
 * not matter while there is enough memory. While memory is short, each connection has a limited time to release what it
 * holds, however many bytes move meanwhile: otherwise a client could hold memory forever by sending a byte now and
 * then.
 */
export class MemoryHolders {
  private readonly holds = new Map<Connection, Hold>();
  /**
   * An object that stands for what a connection holds, and stays the same as long as that does. Undefined: it holds
   * nothing.
   */
  private readonly heldBy: (connection: Connection) => unknown;

  constructor(heldBy: (connection: Connection) => unknown) {
    this.heldBy = heldBy;
  }

  /** To be called about once a second while memory is short. Returns the connections whose time is over. */
  overdue(connections: Iterable<Connection>, nowMs: number): readonly Connection[] {
    const overdue: Connection[] = [];
    for (const connection of connections) {
      const what = this.heldBy(connection);
      const known = this.holds.get(connection);
      if (what === undefined) this.holds.delete(connection);
      else if (known?.what !== what) this.holds.set(connection, { what, sinceMs: nowMs });
      else if (nowMs - known.sinceMs >= limits.heldWhileShortMs) overdue.push(connection);
    }
    return overdue;
  }

  forget(connection: Connection): void {
    this.holds.delete(connection);
  }

  /** There is enough memory again. */
  clear(): void {
    this.holds.clear();
  }
}
