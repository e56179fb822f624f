import type { DirectoryId, TopicId } from '../../base/brands.ts';
import { noLeader } from '../../metadata/image/partition-state.ts';
import type { BrokerState } from '../../metadata/image/states.ts';
import { hasDirectoryAssignment } from '../../metadata/record-versions.ts';
import { errorCode } from '../../protocol/errors.ts';
import { metadataVersionFeature } from '../../protocol/features.ts';
import type { AssignReplicasToDirsRequest } from '../../protocol/generated/assign-replicas-to-dirs-request.js';
import type { AssignReplicasToDirsResponse } from '../../protocol/generated/assign-replicas-to-dirs-response.js';
import type { Init } from '../../protocol/types.ts';
import { currentBroker, type Decision, type DecisionContext, respond } from '../decision.ts';
import { handleReplicaOffline } from '../leadership.ts';
import { directoryOf } from '../partition-change.ts';
import { PartitionChanger } from '../partition-changer.ts';
import { hasOnlineDirectory } from '../placement.ts';

type Response = Init<AssignReplicasToDirsResponse>;

/** AssignReplicasToDirs (KIP-858): a broker reports the log directories of its replicas. */
export function assignReplicasToDirs(
  context: DecisionContext,
  request: AssignReplicasToDirsRequest,
): Decision<Response> {
  const refuse = (code: number) => respond({ throttleTimeMs: 0, errorCode: code, directories: [] });
  if (!hasDirectoryAssignment(context.image.featureLevel(metadataVersionFeature))) {
    return refuse(errorCode.UNSUPPORTED_VERSION);
  }
  const broker = currentBroker(context, request);
  if (broker === undefined) return refuse(errorCode.STALE_BROKER_EPOCH);
  const changer = new PartitionChanger(context);
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: assign(changer, broker, topicId, partitionIndex, id),
      })),
    })),
  }));
  for (const { topics } of directories) handleOfflineReplicas(changer, broker, topics);
  const response = { throttleTimeMs: 0, errorCode: 0, directories };
  return { records: changer.records, atomic: false, response };
}

function assign(
  changer: PartitionChanger,
  broker: BrokerState,
  topicId: TopicId,
  index: number,
  directory: DirectoryId,
): number {
  if (changer.context.image.topicById(topicId) === undefined) return errorCode.UNKNOWN_TOPIC_ID;
  const partition = changer.partition(topicId, index);
  if (partition === undefined) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (!partition.replicas.includes(broker.id)) return errorCode.NOT_LEADER_OR_FOLLOWER;
  // If the replica's old directory is gone, its log was recreated elsewhere and is still catching up, so the replica is
  // not eligible to lead.
  const isNew = partition.leader !== noLeader && !hasOnlineDirectory(broker, directoryOf(partition, broker.id));
  const target = { directory: { broker: broker.id, id: directory } };
  changer.change(topicId, index, isNew ? { ...target, uncleanBroker: broker.id } : target);
  return 0;
}

interface AssignedTopic {
  readonly topicId: TopicId;
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

/** Removes replicas that turn out to be in an offline directory from leadership and the ISR. */
function handleOfflineReplicas(changer: PartitionChanger, broker: BrokerState, topics: readonly AssignedTopic[]): void {
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex, errorCode } of partitions) {
      const partition = errorCode === 0 ? changer.partition(topicId, partitionIndex) : undefined;
      if (partition === undefined || hasOnlineDirectory(broker, directoryOf(partition, broker.id))) continue;
      handleReplicaOffline(changer, broker.id, topicId, partitionIndex);
    }
  }
}
