import type { NodeId } from '../../base/brands.ts';
import type { ReplicationHost, ThrottledPartitions, TopicSettings } from '../common/host.ts';
import type { Leadership } from './leadership.ts';

/** Reads `leader.` or `follower.replication.throttled.replicas`: pairs `partition:broker`, or a single `*`. */
export function throttledPartitions(list: readonly string[], nodeId: NodeId): ThrottledPartitions {
  if (list.includes('*')) return 'all';
  const pairs = list.filter((one) => one !== '').map((one) => one.split(':').map(Number));
  return new Set(pairs.filter(([, broker]) => broker === nodeId).map(([partition]) => partition!));
}

/** The replication throttle of one partition, which limits the traffic of a reassignment (KIP-73). */
export class ReplicationThrottle {
  isLeaderThrottled = false;
  isFollowerThrottled = false;
  private readonly partition: number;
  private readonly host: ReplicationHost;

  constructor(partition: number, host: ReplicationHost, settings: TopicSettings) {
    this.partition = partition;
    this.host = host;
    this.configure(settings);
  }

  configure({ leaderThrottled, followerThrottled }: TopicSettings): void {
    this.isLeaderThrottled = this.isListedIn(leaderThrottled);
    this.isFollowerThrottled = this.isListedIn(followerThrottled);
  }

  /** A follower that is out of sync gets nothing while the leader's quota is exceeded. */
  holdsBack(follower: NodeId, leadership: Leadership | null): boolean {
    if (!this.isLeaderThrottled || leadership?.isr.includes(follower) === true) return false;
    return this.host.leaderQuota.isExceeded();
  }

  /** Counts bytes sent to a follower, whether it is in sync or not. */
  sent(bytes: number): void {
    if (this.isLeaderThrottled) this.host.leaderQuota.record(bytes);
  }

  private isListedIn(throttled: ThrottledPartitions): boolean {
    return throttled === 'all' || throttled.has(this.partition);
  }
}
