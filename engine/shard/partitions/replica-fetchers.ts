import type { NodeId, Offset, PartitionRow } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import { isDurable } from '../../base/log-config.ts';
import type { Logger } from '../../base/logger.ts';
import type { AllocateFrame } from '../../protocol/frame-assembler.ts';
import type { ReplicationQuota } from '../../replica/common/host.ts';
import { confirmEnd } from '../../replica/copying/confirm-end.ts';
import { Fetcher, stalledAfterMs } from '../../replica/following/fetcher.ts';
import type { FetcherSettings } from '../../replica/following/fetcher-options.ts';
import { FollowedPartition } from '../../replica/following/follower.ts';
import type { Followers } from '../../replica/following/followers.ts';
import { hasUncertainTail } from '../../replica/following/unclean-history.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { UncleanRecovery } from '../../replica/recovery/unclean-recovery.ts';
import { BrokerConnection, type BrokerConnectionOptions } from './broker-connection.ts';
import { FetcherAssignments } from './fetcher-assignments.ts';

export interface ReplicaFetchersOptions extends BrokerConnectionOptions {
  readonly logger: Logger;
  readonly checksum: Checksum;
  /** This broker's epoch; -1 if it is not registered. */
  brokerEpoch(): Offset;
  settings(): FetcherSettings;
  readonly quota: ReplicationQuota;
  /** A getter, because the replicas are created after their fetchers. */
  recovery(): UncleanRecovery | undefined;
  readonly allocateResponse?: AllocateFrame | undefined;
  /** The number of fetchers per leader on this thread. More are added if a fetcher would get too many partitions. */
  fetchersPerLeader(): number;
  isDurableByDefault(): boolean;
  /** Whether the broker responds to a waiting fetch at once when another request follows it. */
  canInterruptFetch(leader: NodeId): boolean;
}

interface FollowedAssignment {
  readonly leader: NodeId;
  readonly isInIsr: boolean;
  readonly log: FollowedPartition;
  /** The fetchers that may replicate the partition; undefined: it has no leader. */
  readonly group: string | undefined;
  /** The number of its fetcher in the group. */
  readonly place: number;
  /** Undefined until the log is open, because the fetcher depends on its directory. */
  fetcherKey: string | undefined;
}

/**
 * A shard's fetchers: one or more for each broker that it replicates from. A fetcher sends its next request after
 * appending the response, unless a write stalls. Out-of-sync replicas therefore get separate fetchers, so that acks=all producers do not
 * wait while they catch up, as in a reassignment. So does each log directory, so that a slow disk does not delay the
 * others, and so do durable topics, whose fetchers may wait for the disk.
 */
export class ReplicaFetchers implements Followers {
  private readonly options: ReplicaFetchersOptions;
  private readonly fetchers = new Map<string, Fetcher>();
  private readonly assignments = new FetcherAssignments();
  private readonly following = new Map<PartitionRow, FollowedAssignment>();
  /** Since when each partition has been comparing its log with the leader's. */
  private readonly comparingSinceMs = new Map<PartitionRow, number>();
  private readonly changed = new Set<string>();
  /** Fetchers that stay connected while they have no partitions. */
  private kept = new Set<string>();
  /** Whether fetchers wait for the disk: as topics do by default, and as each partition does that has been followed. */
  private readonly kinds = new Set<boolean>();
  /** Includes every partition that lags. */
  private readonly lagging = new Set<PartitionRow>();
  private readonly onLag = ({ identity }: Partition): void => void this.lagging.add(identity.row);
  private isWakeScheduled = false;
  private isClosed = false;

  constructor(options: ReplicaFetchersOptions) {
    this.options = options;
  }

  /** The number of partitions that this shard follows. */
  get size(): number {
    return this.following.size;
  }

  /** The maximum follower lag: the most committed records that any partition is missing. */
  maxLag(): number {
    let max = 0;
    for (const row of this.lagging) {
      const lag = this.following.get(row)?.log.partition.replication.lag ?? 0;
      if (lag === 0) this.lagging.delete(row);
      max = Math.max(max, lag);
    }
    return max;
  }

  /** The fetches per second of the slowest fetcher that has partitions. */
  minFetchRate(): number {
    const nowMs = this.options.clock.monotonicMs();
    const busy = this.fetchers.values().filter(({ size }) => size > 0);
    return Math.min(...busy.map(({ responses }) => responses.perSecond(nowMs)));
  }

  /** How many partitions are not being replicated, because their fetches fail. */
  stalledCount(): number {
    const beforeMs = this.options.clock.monotonicMs() - stalledAfterMs;
    const comparing = this.comparingSinceMs.values().reduce((sum, sinceMs) => sum + Number(sinceMs <= beforeMs), 0);
    return this.fetchers.values().reduce((sum, fetcher) => sum + fetcher.stalledCount(), comparing);
  }

  follow(partition: Partition, leader: NodeId, isInIsr: boolean): void {
    const { row } = partition.identity;
    const { leaderEpoch } = partition;
    const known = this.following.get(row);
    const index = partition.identity.partition % this.options.fetchersPerLeader();
    const waitsForDisk = isDurable(partition.logConfig);
    this.kinds.add(waitsForDisk);
    const group = leader < 0 ? undefined : groupOf(leader, index, isInIsr, waitsForDisk);
    const isSame = known?.log.partition === partition && known.log.leaderEpoch === leaderEpoch && known.group === group;
    if (isSame || this.isClosed) return;
    // The leader admits only a replica that has every committed record.
    const isAdmitted = isInIsr && known?.isInIsr === false && known.log.leaderEpoch === leaderEpoch;
    if (isInIsr && partition.isOnline && partition.hasLog && partition.sleepState.hasHeardFromLeader) {
      if (isAdmitted) confirmEnd(partition);
      partition.host.uncleanRecovery?.caughtUp(partition, leader);
    }
    this.remove(row);
    const place = group === undefined ? -1 : this.assignments.take(group);
    // A leader that has lost records soon removes its followers from the ISR, which must not allow them to
    // truncate.
    const hasRefused = known?.leader === leader && known.log.hasRefusedTruncation;
    const mustHaveCommitted = isInIsr || hasRefused;
    const log = new FollowedPartition(partition, leaderEpoch, this.options.checksum, {
      id: leader,
      mustHaveCommitted,
      countsFlushes: partition.host.replication.brokers.countsFlushes(leader),
      onLag: this.onLag,
    });
    log.hasRefusedTruncation = hasRefused;
    const following: FollowedAssignment = { leader, isInIsr, log, group, place, fetcherKey: undefined };
    this.following.set(row, following);
    if (group !== undefined) log.begin(() => this.compareThenFetch(following));
  }

  /**
   * Every member of the ISR has compared its log before it joined, or was eligible with the files that the controller
   * knows. So only the others compare, and a failover does not wait for it. A member that has just restarted still
   * needs the leader's unclean epochs.
   */
  private compareThenFetch(following: FollowedAssignment): void {
    const { log, leader, isInIsr } = following;
    const { identity } = log.partition;
    const recovery = this.options.recovery();
    const isSettled = isInIsr && log.partition.log.evidence.expectedEnd === null && !hasUncertainTail(log.partition);
    if (isSettled || recovery === undefined) this.fetch(following);
    else if (!this.isClosed && log.isCurrent) {
      this.comparingSinceMs.set(identity.row, this.options.clock.monotonicMs());
      recovery.checkFollower(log, leader, isInIsr, () => this.fetch(following));
    }
  }

  private fetch(following: FollowedAssignment): void {
    const { log, leader, isInIsr, group, place } = following;
    const { row, topicId, topic, partition } = log.partition.identity;
    if (this.isClosed || this.following.get(row) !== following) return;
    this.comparingSinceMs.delete(row);
    const fetcherKey = `${group}/${place}/${Math.max(0, log.partition.logDirectory)}`;
    following.fetcherKey = fetcherKey;
    this.fetcherOf(fetcherKey, leader).add({
      row,
      topicId,
      topic,
      partition,
      leaderEpoch: log.leaderEpoch,
      log,
      isInIsr,
    });
    this.scheduleWake(fetcherKey);
  }

  /** Moves a partition to another fetcher if the number of fetchers or its topic's durability has changed. */
  configChanged(partition: Partition): void {
    const known = this.following.get(partition.identity.row);
    if (known?.log.partition === partition) this.follow(partition, known.leader, known.isInIsr);
  }

  /**
   * Keeps the first fetchers connected to leaders whose partitions sleep, so that waking one needs no new connection:
   * the leader may refuse it, for example at `max.connections`. To be called about once a second.
   */
  keepConnectedTo(leaders: readonly NodeId[], directoryCount = 1): void {
    if (this.isClosed) return;
    this.kinds.add(this.options.isDurableByDefault());
    const before = this.kept;
    this.kept = new Set();
    for (const leader of leaders) {
      for (let index = 0; index < this.options.fetchersPerLeader(); index++) {
        for (let directory = 0; directory < directoryCount; directory++) {
          for (const waitsForDisk of this.kinds) {
            const key = `${groupOf(leader, index, true, waitsForDisk)}/0/${directory}`;
            this.kept.add(key);
            this.fetcherOf(key, leader).keepAlive();
          }
        }
      }
    }
    for (const key of before) if (!this.kept.has(key)) this.scheduleWake(key);
  }

  refusesTruncation(row: PartitionRow): boolean {
    return this.following.get(row)?.log.hasRefusedTruncation === true;
  }

  remove(row: PartitionRow): void {
    const known = this.following.get(row);
    if (known === undefined) return;
    this.following.delete(row);
    this.comparingSinceMs.delete(row);
    const { log, group, place, fetcherKey: key } = known;
    log.end();
    if (group === undefined) return;
    this.assignments.release(group, place);
    if (key === undefined) return;
    this.fetchers.get(key)?.remove(row);
    this.scheduleWake(key);
  }

  close(): void {
    this.isClosed = true;
    for (const fetcher of this.fetchers.values()) fetcher.close();
    this.fetchers.clear();
    for (const row of this.comparingSinceMs.keys()) this.remove(row);
    this.following.clear();
  }

  /** Runs once for all changes of an image. */
  private scheduleWake(key: string): void {
    this.changed.add(key);
    if (this.isWakeScheduled) return;
    this.isWakeScheduled = true;
    this.options.clock.schedule(0, () => {
      this.isWakeScheduled = false;
      const keys = [...this.changed];
      this.changed.clear();
      for (const each of keys) this.wakeFetcher(each);
    });
  }

  private wakeFetcher(key: string): void {
    const fetcher = this.fetchers.get(key);
    if (fetcher === undefined) return;
    if (fetcher.size > 0 || this.kept.has(key)) {
      fetcher.changed();
      return;
    }
    fetcher.close();
    this.fetchers.delete(key);
  }

  private fetcherOf(key: string, leader: NodeId): Fetcher {
    const known = this.fetchers.get(key);
    if (known !== undefined) return known;
    const { nodeId, clock, logger, settings, brokerEpoch, quota } = this.options;
    const made = new Fetcher({
      nodeId,
      leader,
      clock,
      logger,
      settings,
      brokerEpoch,
      quota,
      connection: new BrokerConnection(this.options, leader, {
        sharesBuffer: true,
        allocateResponse: this.options.allocateResponse,
        canInterruptFetch: () => this.options.canInterruptFetch(leader),
      }),
    });
    this.fetchers.set(key, made);
    return made;
  }
}

function groupOf(leader: NodeId, index: number, isInIsr: boolean, waitsForDisk: boolean): string {
  return `${leader}/${index}/${isInIsr ? 'in sync' : 'behind'}${waitsForDisk ? ', durable' : ''}`;
}
