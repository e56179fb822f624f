import type { NodeId } from '../../base/brands.ts';
import type { CleaningJobs } from '../../log/compaction/cleaning-request.ts';
import type { LocalReplica } from '../common/local-replica.ts';
import type { Leadership } from './leadership.ts';

/** Under a replication throttle, a copy may wait for minutes behind those of other partitions. */
export const maxStallMs = 300_000;

export interface LeadingReplica extends LocalReplica {
  readonly leadership: Leadership | null;
}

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
  private readonly partition: LeadingReplica;
  private readonly followers = new Map<NodeId, Hold>();
  /** What the last leader has reported. It still applies after an election, until the copying replica has fetched. */
  private ofLeader: Hold | null = null;

  constructor(partition: LeadingReplica) {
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
    const { ofLeader, partition } = this;
    if (ofLeader !== null && (partition.leadership?.isFullyReplicated || this.nowMs - ofLeader.sinceMs > this.aliveMs))
      this.ofLeader = null;
    return Math.min(this.ofLeader?.offset ?? Number.POSITIVE_INFINITY, this.reportedOffset);
  }

  /** What a leader tells its followers. If it passed an inherited hold on, elections could renew that one for ever. */
  get reportedOffset(): number {
    const { leadership, logConfig, host } = this.partition;
    const { nowMs, aliveMs } = this;
    let lowest = Number.POSITIVE_INFINITY;
    for (const [id, { offset, sinceMs }] of this.followers) {
      const isCopying = leadership === null || (leadership.stateOf(id) !== undefined && !leadership.isr.includes(id));
      const limitMs = host.replication.brokers.isAlive(id) ? aliveMs : logConfig.deleteRetentionMs;
      if (!isCopying) this.followers.delete(id);
      else if (nowMs - sinceMs <= limitMs) lowest = Math.min(lowest, offset);
    }
    return lowest;
  }

  private get aliveMs(): number {
    return Math.max(maxStallMs, this.partition.logConfig.deleteRetentionMs);
  }

  private get nowMs(): number {
    return this.partition.host.clock.monotonicMs();
  }
}

/** Stops a cleaning at its next purge if a copy has begun since, which would otherwise have to start over. */
export function heedingHolds(
  jobs: CleaningJobs,
  { replication }: { replication: { readonly retainedOffset: number } },
): CleaningJobs {
  return {
    clean: (root, request, replace, done) => {
      const heeding: typeof replace = (cleaned, respond) => {
        const hasPurges = cleaned.purgedTombstoneOffset > 0 || cleaned.purgedMarkerOffset > 0;
        const isNewHold = replication.retainedOffset < (request.retainedOffset ?? Number.POSITIVE_INFINITY);
        if (hasPurges && isNewHold) respond('stop');
        else replace(cleaned, respond);
      };
      return jobs.clean(root, request, heeding, done);
    },
  };
}
