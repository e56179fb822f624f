import type { NodeId } from '../../base/brands.ts';
import type { Partition } from '../partition.ts';

/** Under a replication throttle, a copy may wait for minutes behind those of other partitions. */
export const maxStallMs = 300_000;

interface Hold {
  readonly offset: number;
  /** When the offset last changed. */
  readonly sinceMs: number;
}

/**
 * The positions of the replicas that are copying a compacted log from outside the ISR. No replica purges a tombstone or
 * a marker that one of them still lacks, or a copy that takes longer than `delete.retention.ms` would never finish. A
 * hold ends when its replica makes no progress, so a broker that never returns keeps nothing. Holds are only in memory,
 * because a replica finds out by itself when it has missed a purge.
 */
export class PurgeHolds {
  private readonly partition: Partition;
  private readonly followers = new Map<NodeId, Hold>();
  /** What the last leader has reported. It still applies after an election, until the copying replica has fetched. */
  private ofLeader: Hold | null = null;

  constructor(partition: Partition) {
    this.partition = partition;
  }

  /** As a leader: a follower outside the ISR fetches from `offset` on. */
  fetched(id: NodeId, offset: number): void {
    if (this.followers.get(id)?.offset !== offset) this.followers.set(id, { offset, sinceMs: this.nowMs });
  }

  /** As a follower: the leader keeps everything from `offset` on, or nothing for -1. */
  leaderResponded(offset: number): void {
    this.ofLeader = offset < 0 ? null : { offset, sinceMs: this.nowMs };
    this.followers.clear();
  }

  /** Nothing may be purged from this offset on. Infinity without a hold. */
  get retainedOffset(): number {
    const { leadership, logConfig, host } = this.partition;
    const { nowMs } = this;
    const aliveMs = Math.max(maxStallMs, logConfig.deleteRetentionMs);
    if (this.ofLeader !== null && (leadership?.isFullyReplicated || nowMs - this.ofLeader.sinceMs > aliveMs))
      this.ofLeader = null;
    let lowest = this.ofLeader?.offset ?? Number.POSITIVE_INFINITY;
    for (const [id, { offset, sinceMs }] of this.followers) {
      const isCopying = leadership === null || (leadership.stateOf(id) !== undefined && !leadership.isr.includes(id));
      const limitMs = host.replication.brokers.isAlive(id) ? aliveMs : logConfig.deleteRetentionMs;
      if (!isCopying) this.followers.delete(id);
      else if (nowMs - sinceMs <= limitMs) lowest = Math.min(lowest, offset);
    }
    return lowest;
  }

  private get nowMs(): number {
    return this.partition.host.clock.monotonicMs();
  }
}
