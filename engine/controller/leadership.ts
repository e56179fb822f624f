import type { DirectoryId, NodeId, TopicId } from '../base/brands.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import { noLeader, type PartitionShape, type PartitionState } from '../metadata/image/partition-state.ts';
import { isReservedDirectoryId } from '../protocol/uuid.ts';
import type { BrokerSessions } from './broker-sessions.ts';
import type { DecisionContext } from './decision.ts';
import { controllerLimits } from './limits.ts';
import { type BrokerOverrides, directoryOf, type PartitionTarget } from './partition-change.ts';
import { electionOf, type PartitionChanger } from './partition-changer.ts';
import { isActive } from './placement.ts';

type TargetOf = (
  partition: PartitionState,
  topicId: TopicId,
  index: number,
) => Pick<PartitionTarget, 'isr' | 'uncleanBroker'> | null;
/** Whether any partition of the topic may have to change, determined without inspecting them. */
type TopicFilter = (image: WrittenView, topicId: TopicId) => boolean;

/**
 * Removes an unavailable broker from ISRs, and elects new leaders for its partitions. It remains the leader where it
 * hosts the only replica: there is no other candidate, clients are not sent to a fenced broker, and it will return with
 * the same log, unless that log is in none of `logDirs` (empty if unknown). Otherwise each restart would change all of
 * those partitions twice, and there may be millions.
 *
 * If all other brokers of a large cluster are stopping too, they leave the ISR in the same change and become eligible
 * leaders, so that each partition changes once instead of once per replica.
 */
export function handleBrokerUnavailable(
  changer: PartitionChanger,
  id: NodeId,
  logDirs: readonly DirectoryId[] = [],
): void {
  const stays = (shape: PartitionShape): boolean => isOnlyReplica(shape, id) && isIn(shape.directories[0], logDirs);
  const isLeft = (partition: PartitionState): boolean => involves(partition, id) && !stays(partition);
  const emptiesIsr = changer.hasEligibleLeaders && isLargeClusterStopped(changer.context, id);
  const targetOf: TargetOf = (partition) => {
    if (!isLeft(partition)) return null;
    return emptiesIsr ? { isr: [] } : outOfIsr(partition, id);
  };
  const mayBeLeft = (shape: PartitionShape): boolean => shape.replicas.includes(id) && !stays(shape);
  changeEach(changer, { leaving: id }, targetOf, mayInvolve(id, mayBeLeft));
}

/**
 * The session of a broker has expired. Where no member of an ISR has been heard from since this controller became active,
 * and too few are about to return, all leave it at once, so that the order of fencing does not single one out.
 */
export function emptyCrashedIsrs(changer: PartitionChanger, id: NodeId, sessions: BrokerSessions): void {
  const { silentSinceActivation: silent, returning, crashedIsrs } = sessions;
  if (!changer.hasEligibleLeaders || !silent.has(id)) return;
  const targetOf: TargetOf = (partition, topicId, index) => {
    const { isr, leaderEpoch } = partition;
    if (isr.length < 2 || !isr.includes(id) || !isr.every((member) => silent.has(member))) return null;
    const minIsr = changer.guaranteedMinIsr(topicId, { ...partition, isr: [] });
    if (isr.length < minIsr || isr.filter((member) => returning.has(member)).length >= minIsr) return null;
    if (!changer.hasRoom()) return null;
    crashedIsrs.add(topicId, index, isr, leaderEpoch + 1);
    return { isr: [] };
  };
  changeEach(changer, { leaving: id, excluded: silent }, targetOf, mayInvolve(id));
}

/** Like `handleBrokerUnavailable`, for a removed broker. Its single-replica partitions lose their leader too. */
export function handleBrokerRemoved(changer: PartitionChanger, id: NodeId): void {
  const targetOf: TargetOf = (partition) => (involves(partition, id) ? outOfIsr(partition, id) : null);
  changeEach(changer, { leaving: id }, targetOf, mayInvolve(id));
}

/** Removes the broker's replicas in the given directories from leadership and ISRs. */
export function handleDirectoriesOffline(changer: PartitionChanger, id: NodeId, gone: ReadonlySet<DirectoryId>): void {
  const targetOf: TargetOf = (partition) => {
    const isGone = partition.replicas.includes(id) && gone.has(directoryOf(partition, id));
    return isGone && involves(partition, id) ? outOfIsr(partition, id) : null;
  };
  changeEach(changer, { leaving: id }, targetOf, mayInvolve(id));
}

/** Removes the broker's replica of one partition from leadership and the ISR. */
export function handleReplicaOffline(changer: PartitionChanger, id: NodeId, topicId: TopicId, index: number): void {
  const partition = changer.partition(topicId, index);
  if (partition === undefined) return;
  const target = { ...outOfIsr(partition, id), election: electionOf(changer.context, topicId) };
  changer.change(topicId, index, target, { leaving: id });
}

/** Runs elections for leaderless partitions, now that the broker can lead again. */
export function handleBrokerUnfenced(changer: PartitionChanger, id: NodeId): void {
  const isLeaderless = (partition: PartitionState): boolean => partition.leader === noLeader;
  const mayLackLeaders: TopicFilter = (image, topicId) => image.mayLackLeaders(topicId);
  changeEach(changer, { returning: id }, (partition) => (isLeaderless(partition) ? {} : null), mayLackLeaders);
}

/**
 * A broker came back after an unclean stop. Its logs may lack acknowledged records, so it is neither in sync nor
 * eligible any more.
 */
export function handleUncleanShutdown(changer: PartitionChanger, id: NodeId): void {
  const targetOf: TargetOf = (partition) => {
    if (!involves(partition, id) && !partition.elr.includes(id)) return null;
    return { ...outOfIsr(partition, id), uncleanBroker: id };
  };
  const isEligible: TopicFilter = (image, topicId) => hasShape(image, topicId, ({ elr }) => elr.includes(id));
  const isConcerned = mayInvolve(id);
  changeEach(changer, { leaving: id }, targetOf, (image, topicId) => {
    return isConcerned(image, topicId) || isEligible(image, topicId);
  });
}

/**
 * Whether no broker besides `id` could take over a partition, and the cluster has more partitions than one decision
 * changes (docs/decisions/0052).
 */
export function isLargeClusterStopped({ image, settings }: DecisionContext, id: NodeId): boolean {
  for (const [other, broker] of image.brokers()) if (other !== id && isActive(broker)) return false;
  let left = settings.changesPerPart ?? controllerLimits.changesPerPart;
  for (const [topicId] of image.topics()) {
    left -= image.partitionCount(topicId);
    if (left < 0) return true;
  }
  return false;
}

export function hasLeaderships({ image }: DecisionContext, id: NodeId): boolean {
  for (const [topicId] of image.topics()) {
    if (!image.mayLeadAny(topicId, id)) continue;
    const count = image.partitionCount(topicId);
    for (let i = 0; i < count; i++) if (image.partitionLeader(topicId, i) === id) return true;
  }
  return false;
}

function involves(partition: PartitionState, id: NodeId): boolean {
  return partition.leader === id || partition.isr.includes(id);
}

function isOnlyReplica({ replicas }: PartitionShape, id: NodeId): boolean {
  return replicas.length === 1 && replicas[0] === id;
}

function isIn(directory: DirectoryId | undefined, logDirs: readonly DirectoryId[]): boolean {
  if (directory === undefined || isReservedDirectoryId(directory) || logDirs.length === 0) return true;
  return logDirs.includes(directory);
}

/** Whether any partition of the topic may have a shape that matches `isSuch`. */
function hasShape(image: WrittenView, topicId: TopicId, isSuch: (shape: PartitionShape) => boolean): boolean {
  const shapes = image.partitionShapes(topicId);
  return shapes === null || shapes.some(isSuch);
}

/** Selects topics in which the broker may be the leader or an ISR member of a partition that matches `isSuch`. */
function mayInvolve(id: NodeId, isSuch: (shape: PartitionShape) => boolean = () => true): TopicFilter {
  return (image, topicId) => {
    const mayLead = image.mayLeadAny(topicId, id);
    return hasShape(image, topicId, (shape) => (mayLead || shape.isr.includes(id)) && isSuch(shape));
  };
}

function outOfIsr(partition: PartitionState, id: NodeId): PartitionTarget {
  return { isr: partition.isr.filter((member) => member !== id) };
}

/** Changes as many partitions as there is room for: see `isPartial` of the changer. */
function changeEach(
  changer: PartitionChanger,
  exceptions: BrokerOverrides,
  targetOf: TargetOf,
  mayChange: TopicFilter,
): void {
  const { image } = changer.context;
  for (const [topicId] of image.topics()) {
    if (!changer.hasChanged(topicId) && !mayChange(image, topicId)) continue;
    const count = image.partitionCount(topicId);
    const election = electionOf(changer.context, topicId);
    for (let i = 0; i < count; i++) {
      const partition = changer.partition(topicId, i);
      const target = partition === undefined ? null : targetOf(partition, topicId, i);
      if (target === null) continue;
      if (!changer.hasRoom()) return;
      changer.change(topicId, i, { isr: target.isr, uncleanBroker: target.uncleanBroker, election }, exceptions);
    }
  }
}
