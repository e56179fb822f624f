import { limits } from '../base/limits.ts';
import type { Connection } from '../net/connection.ts';

interface Hold {
  readonly what: unknown;
  readonly sinceMs: number;
}

/**
 * Tracks connections that hold memory because the client does not read a response or finish a request. This matters
 * only under memory pressure, when each connection gets a deadline to release its memory. Progress does not extend the
 * deadline, or a client could hold memory forever by trickling bytes.
 */
export class MemoryHolders {
  private readonly holds = new Map<Connection, Hold>();
  /** Returns a stable token for the memory that a connection holds, or undefined if it holds none. */
  private readonly heldBy: (connection: Connection) => unknown;

  constructor(heldBy: (connection: Connection) => unknown) {
    this.heldBy = heldBy;
  }

  /** Returns the connections past their deadline. Call about once a second under memory pressure. */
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

  /** Called when the memory pressure ends. */
  clear(): void {
    this.holds.clear();
  }
}
