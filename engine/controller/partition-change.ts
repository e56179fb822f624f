import { assert } from '../base/assert.ts';
import type { DirectoryId, NodeId } from '../base/brands.ts';
import type { ReplicaSets } from '../base/min-isr.ts';
import { containsAll, noLeader, type PartitionState, sameList } from '../metadata/image/partition-state.ts';
import { directoryId } from '../protocol/uuid.ts';
import { completedReassignment } from './reassignment.ts';
import type { PartitionChange } from './records.ts';

/**
 * The election type. `online` elects from the ISR, or from the ELR if the ISR is empty, and keeps a valid leader.
 * `preferred` elects the first replica if possible. `unclean` falls back to a live out-of-sync replica.
 */
export type Election = 'online' | 'preferred' | 'unclean';

/** A partition's target state. Omitted fields are kept unless the change requires otherwise. */
export interface PartitionTarget {
  readonly isr?: readonly NodeId[] | undefined;
  readonly replicas?: readonly NodeId[];
  readonly removingReplicas?: readonly NodeId[];
  readonly addingReplicas?: readonly NodeId[];
  readonly leaderRecoveryState?: number;
  /** A replica's log directory (KIP-858). */
  readonly directory?: { readonly broker: NodeId; readonly id: DirectoryId };
  /** A broker whose log may lack acknowledged records, so that it is no longer an eligible leader. */
  readonly uncleanBroker?: NodeId | undefined;
  readonly election?: Election;
  /** The leader asks for this ISR. */
  readonly isFromLeader?: boolean;
  /** The last ISR of a leaderless partition, if all of its members crashed together. */
  readonly crashedIsr?: readonly NodeId[];
}

/** Overrides for brokers whose registrations the decision is about to change. */
export interface BrokerOverrides {
  /** This broker may not lead. */
  readonly leaving?: NodeId;
  /** Nor may these. */
  readonly excluded?: ReadonlySet<NodeId>;
  /** This broker may lead. */
  readonly returning?: NodeId;
}

/** The cluster state that determines which replicas may lead. */
export interface PartitionRules {
  isAcceptableLeader(id: NodeId): boolean;
  /** The broker is elected only if no other replica may lead. */
  isLastResort?(id: NodeId): boolean;
  /** The replica's log directory is full or hung, so it does not replace a leader. */
  isUnwritable?(id: NodeId): boolean;
  /** The broker runs, but without the log directory of its replica. */
  hasLostDirectory?(id: NodeId): boolean;
  /** The directory that a broker uses for a new replica. */
  defaultDirectory(id: NodeId): DirectoryId;
  /** Any of these replicas, as the leader, tells when those that remain after a reassignment have flushed. */
  confirmsRemovals?(replicas: readonly NodeId[]): boolean;
  /** One member of a crashed ISR may be elected as soon as a majority of these replicas can be compared. */
  electsWithMajority?(replicas: readonly NodeId[]): boolean;
  readonly elrEnabled: boolean;
  /** The ISR size below which nothing is committed while the partition has these replicas. */
  minIsr(lists: ReplicaSets): number;
  readonly hasDirectories: boolean;
  /** Before 3.6 every removal from the ISR raised the leader epoch. */
  readonly shrinkRaisesLeaderEpoch: boolean;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** The partition's new lists, while they are computed. */
interface ReplicaLists {
  replicas: readonly NodeId[];
  isr: readonly NodeId[];
  elr: readonly NodeId[];
  removingReplicas: readonly NodeId[];
  addingReplicas: readonly NodeId[];
}

/**
 * The one function that computes a partition's next state. It completes a reassignment if possible, elects a leader if
 * there is none or the present one may not lead, and maintains the eligible leaders (KIP-966). Null: nothing changes.
 */
export function changePartition(
  partition: PartitionState,
  target: PartitionTarget,
  rules: PartitionRules,
): PartitionChange | null {
  const lists = targetLists(partition, target, rules);
  lists.elr = eligibleLeaders(partition, lists, target, rules);
  const change: Mutable<PartitionChange> = {};
  const elected = elect(partition, lists, target, rules);
  if (elected.leader !== partition.leader) {
    change.leader = elected.leader;
    if (elected.isUnclean) {
      const lastKnown = [...partition.lastKnownElr, ...(target.crashedIsr ?? [])];
      const isAllowed =
        target.election === 'unclean' || lastKnown.some((id) => id === elected.leader || rules.hasLostDirectory?.(id));
      assert(isAllowed, 'a replica out of sync may lead only where an unclean election is allowed');
      lists.isr = [elected.leader];
      lists.elr = [];
      if (partition.leaderRecoveryState === 0) change.leaderRecoveryState = 1;
    } else if (lists.elr.includes(elected.leader)) {
      restoreIsr(partition, lists, elected.leader, rules);
    }
  }
  if (!rules.elrEnabled) lists.elr = [];
  // Bump the leader epoch, so that the leader cannot count a removed follower again before it learns of the removal.
  if (change.leader === undefined && !containsAll(lists.replicas, partition.replicas)) change.leader = partition.leader;
  recordListChanges(partition, lists, change, rules);
  const keepsLastKnown = elected.isUnclean
    ? elected.isSubstitute
    : hasSubstitute(partition) && target.leaderRecoveryState !== 0;
  if (keepsLastKnown !== true) noteLastKnownLeader(partition, change, rules);
  recordDirectoryChanges(partition, lists.replicas, target, change, rules);
  const recovery = target.leaderRecoveryState;
  if (recovery !== undefined && recovery !== partition.leaderRecoveryState) change.leaderRecoveryState = recovery;
  return Object.keys(change).length === 0 ? null : change;
}

/** The directory of a replica; records of old versions do not name one. */
export function directoryOf(partition: PartitionState, id: NodeId): DirectoryId {
  return partition.directories[partition.replicas.indexOf(id)] ?? directoryId.migrating;
}

function targetLists(partition: PartitionState, target: PartitionTarget, rules: PartitionRules): ReplicaLists {
  const lists = {
    replicas: target.replicas ?? partition.replicas,
    isr: target.isr ?? partition.isr,
    elr: partition.elr,
    removingReplicas: target.removingReplicas ?? partition.removingReplicas,
    addingReplicas: target.addingReplicas ?? partition.addingReplicas,
  };
  // The replicas that are removed may be the only ones that have flushed the last committed records.
  const awaitsLeader =
    lists.removingReplicas.length > 0 && !target.isFromLeader && rules.confirmsRemovals?.(lists.replicas);
  const completed = awaitsLeader ? null : completedReassignment(lists);
  return completed === null ? lists : { ...lists, ...completed, removingReplicas: [], addingReplicas: [] };
}

/**
 * While the ISR is smaller than min.insync.replicas, a replica that leaves it stays eligible, because nothing has been
 * acknowledged since. A broker that no longer hosts a replica loses its eligibility, because any later replica there
 * starts with a new log. (Apache Kafka keeps such a broker, and may elect it.)
 */
function eligibleLeaders(
  partition: PartitionState,
  lists: ReplicaLists,
  target: PartitionTarget,
  rules: PartitionRules,
): readonly NodeId[] {
  // Replicas that were eligible when the feature was switched off may still be elected; after that the list is cleared.
  if (!rules.elrEnabled) return partition.elr;
  const { replicas, isr } = lists;
  if (isr.length >= rules.minIsr(lists)) return [];
  const candidates = new Set([...partition.elr, ...partition.isr]);
  const left = [...candidates].filter(
    (id) => replicas.includes(id) && !isr.includes(id) && id !== target.uncleanBroker,
  );
  return left.sort((a, b) => a - b);
}

/**
 * An eligible leader replica was elected. Others that returned while the partition had no leader enter the ISR with it,
 * because they have every committed record too. That only happens where elections lag behind unfencing, as in the
 * restart of a large cluster (docs/decisions/0052).
 */
function restoreIsr(partition: PartitionState, lists: ReplicaLists, leader: NodeId, rules: PartitionRules): void {
  const mayJoin = rules.elrEnabled && partition.leader === noLeader;
  const isr = lists.replicas.filter(
    (id) => id === leader || (mayJoin && lists.elr.includes(id) && rules.isAcceptableLeader(id)),
  );
  // With enough replicas in sync, the high watermark advances without the absent ones.
  const isEnough = isr.length >= rules.minIsr({ ...lists, isr });
  lists.elr = isEnough ? [] : lists.elr.filter((id) => !isr.includes(id));
  lists.isr = isr;
}

interface ElectionResult {
  readonly leader: NodeId;
  readonly isUnclean: boolean;
  /** It is elected in place of the last known leader. */
  readonly isSubstitute?: boolean;
}

function elect(
  partition: PartitionState,
  lists: ReplicaLists,
  { election = 'online', crashedIsr = [] }: PartitionTarget,
  rules: PartitionRules,
): ElectionResult {
  const eligible = lists.isr.length === 0 ? lists.elr : lists.isr;
  const mayLead = (id: NodeId): boolean => eligible.includes(id) && rules.isAcceptableLeader(id);
  const clean = (leader: NodeId): ElectionResult => ({ leader, isUnclean: false });
  const [preferred] = lists.replicas;
  if (election === 'preferred' && mayLead(preferred) && rules.isUnwritable?.(preferred) !== true)
    return clean(preferred);
  if (mayLead(partition.leader) || isSoleReplica(partition, lists)) return clean(partition.leader);
  const candidates = lists.replicas.filter(mayLead);
  const next =
    candidates.find((id) => rules.isLastResort?.(id) !== true) ??
    candidates.at(0) ??
    lastKnownLeader(partition, lists, rules);
  if (next !== undefined) return typeof next === 'number' ? clean(next) : next;
  const present = lists.replicas.filter((id) => rules.isAcceptableLeader(id));
  // As many as could have committed a record are back, and the new leader compares its log with the others.
  const returned = present.filter((id) => crashedIsr.includes(id));
  const hasMajority = returned.length > 0 && 2 * present.length > lists.replicas.length;
  const isEnough =
    returned.length >= rules.minIsr(lists) || (hasMajority && rules.electsWithMajority?.(lists.replicas));
  const [survivor] = isEnough ? returned : election === 'unclean' ? present : [];
  return survivor === undefined ? clean(noLeader) : { leader: survivor, isUnclean: true };
}

/**
 * A stopped broker remains the leader if it hosts the only replica (see `handleBrokerUnavailable`), even when other
 * fields change.
 */
function isSoleReplica({ leader }: PartitionState, { replicas, isr }: ReplicaLists): boolean {
  return replicas.length === 1 && replicas[0] === leader && isr.includes(leader);
}

/**
 * No replica is in sync or eligible. The last leader is better than none; it is marked as recovering (KIP-966). If its disk
 * is lost and each commit needed two replicas, one of the others has every record, and the new leader compares them all.
 */
function lastKnownLeader(
  partition: PartitionState,
  lists: ReplicaLists,
  rules: PartitionRules,
): ElectionResult | undefined {
  if (!rules.elrEnabled || lists.isr.length > 0 || lists.elr.length > 0) return undefined;
  if (partition.lastKnownElr.length !== 1) return undefined;
  const [leader] = partition.lastKnownElr;
  if (!lists.replicas.includes(leader)) return undefined;
  if (rules.isAcceptableLeader(leader)) return { leader, isUnclean: true };
  const others = lists.replicas.filter((id) => id !== leader);
  const hasEveryRecord = rules.minIsr(lists) >= 2 && others.every((id) => rules.isAcceptableLeader(id));
  const isReplaced = hasEveryRecord && rules.hasLostDirectory?.(leader) && rules.electsWithMajority?.(lists.replicas);
  return isReplaced && others.length > 0 ? { leader: others[0], isUnclean: true, isSubstitute: true } : undefined;
}

function recordListChanges(
  partition: PartitionState,
  lists: ReplicaLists,
  change: Mutable<PartitionChange>,
  rules: PartitionRules,
): void {
  if (!sameList(lists.elr, partition.elr)) change.elr = lists.elr;
  // Without ELR the last member stays in the ISR, because no other field can remember it.
  const mayChange = lists.isr.length > 0 || rules.elrEnabled;
  if (mayChange && !sameList(lists.isr, partition.isr)) {
    change.isr = lists.isr;
    const shrinks = !containsAll(lists.isr, partition.isr);
    if (rules.shrinkRaisesLeaderEpoch && shrinks && change.leader === undefined) change.leader = partition.leader;
  }
  if (!sameList(lists.replicas, partition.replicas)) change.replicas = lists.replicas;
  if (!sameList(lists.removingReplicas, partition.removingReplicas)) change.removingReplicas = lists.removingReplicas;
  if (!sameList(lists.addingReplicas, partition.addingReplicas)) change.addingReplicas = lists.addingReplicas;
}

/**
 * A substitute may have been out of sync, so it must not trust its own log. The last known leader stays recorded until the
 * substitute has recovered, which tells it so, also after another crash.
 */
function hasSubstitute({ leaderRecoveryState, lastKnownElr, elr, leader }: PartitionState): boolean {
  const candidates = leader === noLeader ? elr : [leader];
  return leaderRecoveryState !== 0 && lastKnownElr.length === 1 && candidates.some((id) => id !== lastKnownElr[0]);
}

function noteLastKnownLeader(partition: PartitionState, change: Mutable<PartitionChange>, rules: PartitionRules): void {
  if (!rules.elrEnabled) return;
  const leader = change.leader ?? partition.leader;
  if (change.isr?.length === 0) {
    const last = partition.leader === noLeader && partition.isr.length === 1 ? partition.isr[0] : partition.leader;
    if (last !== noLeader && !sameList(partition.lastKnownElr, [last])) change.lastKnownElr = [last];
  } else if (leader !== noLeader && partition.lastKnownElr.length > 0) {
    change.lastKnownElr = [];
  }
}

function recordDirectoryChanges(
  partition: PartitionState,
  replicas: readonly NodeId[],
  target: PartitionTarget,
  change: Mutable<PartitionChange>,
  rules: PartitionRules,
): void {
  if (!rules.hasDirectories) return;
  const next = replicas.map((id) => {
    if (target.directory?.broker === id) return target.directory.id;
    return partition.replicas.includes(id) ? directoryOf(partition, id) : rules.defaultDirectory(id);
  });
  const before = partition.replicas.map((id) => directoryOf(partition, id));
  if (!sameList(next, before)) change.directories = next;
}
