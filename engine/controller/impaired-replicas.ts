/** Replicas in full or hung log directories give way to healthy ones, if there are enough (docs/decisions/0058). */
import type { NodeId, TopicId } from '../base/brands.ts';
import { directoryCondition, isUnwritable } from '../base/directory-health.ts';
import type { PartitionState } from '../metadata/image/partition-state.ts';
import { isSystemTopic } from '../metadata/image/states.ts';
import { isReservedDirectoryId } from '../protocol/uuid.ts';
import type { SessionView } from './broker-sessions.ts';
import type { DecisionContext } from './decision.ts';
import { type BrokerOverrides, directoryOf, type PartitionTarget } from './partition-change.ts';
import { isActive } from './placement.ts';

const { healthy, slow, full, hung } = directoryCondition;

/** The condition of a replica's log directory. Internal topics use the reserve, so no directory is full for them. */
export function replicaCondition(
  { image, sessions }: DecisionContext,
  topicId: TopicId,
  partition: PartitionState,
  id: NodeId,
): number {
  const impaired = sessions.impairedLogDirs(id);
  if (impaired.length === 0) return healthy;
  const directory = directoryOf(partition, id);
  const isOnlyDirectory = isReservedDirectoryId(directory) && (image.broker(id)?.logDirs.length ?? 0) <= 1;
  const condition = impaired.find((each) => isOnlyDirectory || each.id === directory)?.condition ?? healthy;
  return condition === full && isSystemTopic(image.topicById(topicId)?.name ?? '') ? healthy : condition;
}

/** The members of `isr` whose disks are responsive. */
export function responsiveReplicas(
  context: DecisionContext,
  topicId: TopicId,
  partition: PartitionState,
  isr: readonly NodeId[],
): NodeId[] {
  return isr.filter(
    (id) => isActive(context.image.broker(id)) && replicaCondition(context, topicId, partition, id) < slow,
  );
}

/**
 * The change that demotes a partition's full and hung replicas, or null for no change. They leave the ISR only if
 * `minIsr` responsive replicas remain. Otherwise only a hung leader is replaced, because a full leader still serves
 * reads and returns a clear error to producers.
 */
export function demotion(
  context: DecisionContext,
  topicId: TopicId,
  partition: PartitionState,
  minIsr: number,
): readonly [PartitionTarget, BrokerOverrides] | null {
  const conditionOf = (id: NodeId): number => replicaCondition(context, topicId, partition, id);
  const isr = partition.isr.filter((id) => !isUnwritable(conditionOf(id)));
  if (isr.length === partition.isr.length) return null;
  const responsiveCount = responsiveReplicas(context, topicId, partition, isr).length;
  if (responsiveCount === 0) return null;
  if (responsiveCount >= minIsr) return [{ isr }, {}];
  return conditionOf(partition.leader) === hung ? [{}, { leaving: partition.leader }] : null;
}

/** Whether fencing a broker with a hung disk can help: there are other brokers, and none of their disks stalls. */
export function areOtherDisksResponsive({ image, sessions }: DecisionContext, id: NodeId): boolean {
  const others = [...image.brokers()].filter(([other, broker]) => other !== id && isActive(broker));
  return others.length > 0 && !others.some(([other]) => hasStallingDisk(sessions, other));
}

export function hasStallingDisk(sessions: SessionView, id: NodeId): boolean {
  return sessions.impairedLogDirs(id).some(({ condition }) => condition === slow || condition === hung);
}
