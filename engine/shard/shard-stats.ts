import type { ThreadIndex } from '../base/brands.ts';
import type { Connections } from '../connections/connections.ts';
import type { ShardReplicas } from '../replica/manager/shard-replicas.ts';
import type { ArenaStats } from '../ring/arena.ts';
import type { Service } from '../threads/link.ts';
import type { Mesh } from '../threads/mesh.ts';
import type { Waiters } from '../threads/waiters.ts';
import type { DelayedFetches } from './fetch/delayed-fetches.ts';
import type { HeapBudget } from './shard-ingress.ts';

/** A snapshot of a shard's resource usage. When the shard is idle, every number returns to its initial value. */
export interface ShardStats {
  readonly shard: ThreadIndex;
  readonly arena: ArenaStats;
  readonly links: readonly LinkStats[];
  readonly connections: number;
  /** Connections waiting for a free slot. */
  readonly waitingConnections: number;
  /** Requests that have started and have no response yet. */
  readonly requestsInFlight: number;
  /** Fetches of connections here, and parts of other threads' fetches. */
  readonly fetchCalls: number;
  readonly fetchGuests: number;
  /** Requests that wait for a credit, for memory, or for their turn. */
  readonly waiting: number;
  /** Request and response bytes in spans or on the heap. */
  readonly heapBytes: number;
  /** `heapBytes` summed over all shards. */
  readonly heapBytesOfAll: number;
  readonly partitions: number;
}

export interface LinkStats {
  readonly thread: ThreadIndex;
  readonly creditsOutstanding: number;
  readonly pending: number;
  readonly returnsPending: number;
  readonly controlQueued: number;
}

export interface CountedParts {
  readonly mesh: Mesh;
  readonly fetch: DelayedFetches;
  readonly connections: Connections;
  readonly waiters: Waiters;
  readonly heapBudget: HeapBudget;
  readonly replicas: ShardReplicas;
}

export function countStats({ mesh, fetch, connections, waiters, heapBudget, replicas }: CountedParts): ShardStats {
  const { calls, peerFetches } = fetch.counts();
  return {
    shard: mesh.self,
    arena: mesh.arena.stats(),
    links: mesh.links.map((link) => ({
      thread: link.thread,
      creditsOutstanding: link.sender.credits.outstanding,
      pending: link.pending.filter((about) => about !== undefined).length,
      returnsPending: link.returns.pending,
      controlQueued: link.controlQueue.length + link.smallQueue.length / 4,
    })),
    connections: connections.size,
    waitingConnections: connections.waitingCount,
    requestsInFlight: connections.requestsInFlight,
    fetchCalls: calls,
    fetchGuests: peerFetches,
    waiting: waiters.size,
    ...heapBudget.stats(),
    partitions: replicas.table.liveCount,
  };
}

/** The coordinator thread requests these from a shard. */
export const statsService: Service<null, ShardStats> = { name: 'stats', timeoutMs: 5000 };
