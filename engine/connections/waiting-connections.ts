import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Connection } from '../net/connection.ts';
import type { ConnectionCounts } from '../net/connection-counts.ts';

/** The interval between checks for a free slot. Jitter may up to double it. */
const pollIntervalMs = 25;

export interface WaitingConnectionsOptions<Waiting> {
  readonly counts: Pick<ConnectionCounts, 'admit' | 'leaveWaiting'>;
  readonly clock: Clock;
  /** Absent if no other thread has connections. */
  readonly random: Random | undefined;
  /** Called once the connection has obtained a slot. */
  readonly admit: (connection: Waiting) => void;
}

/**
 * Connections beyond `max.connections` wait for a slot, as in Apache Kafka, while the kernel buffers their data. Any
 * thread may free a slot without notifying the others, so each thread polls. The interval is random, so that no thread
 * always polls just after another.
 */
export class WaitingConnections<Waiting extends Connection> {
  private readonly options: WaitingConnectionsOptions<Waiting>;
  /** Oldest first. */
  private readonly waiting = new Set<Waiting>();
  private isPollScheduled = false;

  constructor(options: WaitingConnectionsOptions<Waiting>) {
    this.options = options;
  }

  get size(): number {
    return this.waiting.size;
  }

  [Symbol.iterator](): Iterator<Waiting> {
    return this.waiting.values();
  }

  /** The connection must already be counted as waiting. */
  add(connection: Waiting): void {
    connection.hold(true);
    this.waiting.add(connection);
    this.schedulePoll();
  }

  /** Removes a closed connection and releases its count. Returns whether it was waiting. */
  delete(connection: Waiting): boolean {
    if (!this.waiting.delete(connection)) return false;
    this.options.counts.leaveWaiting(connection.transport.remoteAddress);
    return true;
  }

  private schedulePoll(): void {
    if (this.isPollScheduled) return;
    this.isPollScheduled = true;
    const { clock, random } = this.options;
    clock.schedule(pollIntervalMs + (random?.below(pollIntervalMs) ?? 0), () => this.poll());
  }

  private poll(): void {
    this.isPollScheduled = false;
    for (const connection of this.waiting) {
      if (!this.options.counts.admit()) break;
      this.waiting.delete(connection);
      this.options.admit(connection);
    }
    if (this.waiting.size > 0) this.schedulePoll();
  }
}
