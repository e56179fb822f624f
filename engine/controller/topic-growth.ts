/** Gives internal topics more replicas as the cluster grows (docs/decisions/0077). */
import type { NodeId, TopicId } from '../base/brands.ts';
import { acceptedFactorKey, defaultReplicaCount } from '../base/replication-factor.ts';
import { resizeReplicas } from '../base/resize-replicas.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { growingTopics } from '../metadata/config/growing-topics.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import { noLeader } from '../metadata/image/partition-state.ts';
import { growsWithCluster } from './default-replicas.ts';
import type { PartitionChanger } from './partition-changer.ts';
import { isActive, isCordoned } from './placement.ts';
import { isReassigning, planReassignment, type Reassignment } from './reassignment.ts';

interface Growth {
  readonly topicId: TopicId;
  readonly index: number;
  readonly plan: Reassignment;
}

type Racks = ReadonlyMap<NodeId, string | null>;

export function hasTopicsToGrow(image: WrittenView): boolean {
  return growths(image).next().done !== true;
}

/**
 * Starts ordinary reassignments, whose new replicas count toward the default minimum ISR only once they are in sync.
 * Returns whether partitions are left.
 */
export function growTopics(changer: PartitionChanger): boolean {
  for (const { topicId, index, plan } of growths(changer.context.image)) {
    if (!changer.hasRoom()) return true;
    changer.change(topicId, index, { replicas: plan.replicas, addingReplicas: plan.addingReplicas });
  }
  return false;
}

function* growths(image: WrittenView): Generator<Growth> {
  const brokers = Array.from(image.brokers(), ([, broker]) => broker);
  // A broker that is down or being drained gets no replica, so an operator can take replicas away from it.
  const open = brokers.filter((broker) => isActive(broker) && !isCordoned(broker));
  const racks = new Map(open.map(({ id, rack }) => [id, rack]));
  for (const name of growingTopics) {
    const topic = image.topicByName(name);
    if (topic === undefined) continue;
    const accepted = Number(image.configs(configResourceType.topic, name).get(acceptedFactorKey) ?? Infinity);
    const wanted = Math.min(accepted, defaultReplicaCount(brokers.length));
    if (image.partitionShapes(topic.id)?.every(({ replicas }) => replicas.length >= wanted)) continue;
    if (growsWithCluster(image, name)) yield* growthsOf(image, topic.id, wanted, racks);
  }
}

function* growthsOf(image: WrittenView, topicId: TopicId, wanted: number, racks: Racks): Generator<Growth> {
  const partitions = Array.from({ length: image.partitionCount(topicId) }, (_, at) => image.partition(topicId, at)!);
  const loads = new Map<NodeId, number>();
  for (const { replicas } of partitions) for (const id of replicas) loads.set(id, (loads.get(id) ?? 0) + 1);
  for (const [index, partition] of partitions.entries()) {
    const { replicas, leader, isr } = partition;
    if (replicas.length >= wanted || leader === noLeader || isReassigning(partition)) continue;
    const count = Math.min(wanted, new Set([...replicas, ...racks.keys()]).size);
    if (count === replicas.length) continue;
    const target = resizeReplicas({ replicas, leader, inSyncReplicas: isr }, count, { racks, loads });
    yield { topicId, index, plan: planReassignment(replicas, target) };
  }
}
