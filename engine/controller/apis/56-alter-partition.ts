import type { NodeId, TopicId } from '../../base/brands.ts';
import { isUnwritable } from '../../base/directory-health.ts';
import { restoreEpochStep } from '../../base/restore.ts';
import { noLeader, type PartitionState } from '../../metadata/image/partition-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { AlterPartitionRequest, PartitionData } from '../../protocol/generated/alter-partition-request.js';
import type {
  AlterPartitionResponse,
  PartitionData as PartitionResult,
} from '../../protocol/generated/alter-partition-response.js';
import type { Init } from '../../protocol/types.ts';
import { currentBroker, type Decision, type DecisionContext, respond } from '../decision.ts';
import { replicaCondition, responsiveReplicas } from '../impaired-replicas.ts';
import { directoryOf, type Election } from '../partition-change.ts';
import { electionOf, PartitionChanger } from '../partition-changer.ts';
import { hasOnlineDirectory, isActive } from '../placement.ts';

type Response = Init<AlterPartitionResponse>;

/**
 * AlterPartition (KIP-497, KIP-704): a leader changes its ISR or reports that it has recovered. Partitions succeed or
 * fail independently.
 */
export function alterPartition(context: DecisionContext, request: AlterPartitionRequest): Decision<Response> {
  if (currentBroker(context, request) === undefined) {
    return respond({ throttleTimeMs: 0, errorCode: errorCode.STALE_BROKER_EPOCH, topics: [] });
  }
  const changer = new PartitionChanger(context);
  const topics = request.topics.map(({ topicId, partitions }) => {
    const election = electionOf(context, topicId);
    return {
      topicId,
      partitions: partitions.map((one) => alterOne(changer, request.brokerId, topicId, election, one)),
    };
  });
  return { records: changer.records, atomic: false, response: { throttleTimeMs: 0, errorCode: 0, topics } };
}

function alterOne(
  changer: PartitionChanger,
  brokerId: NodeId,
  topicId: TopicId,
  election: Election,
  wanted: PartitionData,
): Init<PartitionResult> {
  const { context } = changer;
  const { partitionIndex } = wanted;
  const refuse = (code: number) => ({ partitionIndex, errorCode: code });
  if (context.image.topicById(topicId) === undefined) return refuse(errorCode.UNKNOWN_TOPIC_ID);
  const partition = changer.partition(topicId, partitionIndex);
  if (partition === undefined) return refuse(errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const isr = context.version >= 3 ? wanted.newIsrWithEpochs.map((state) => state.brokerId) : wanted.newIsr;
  const code = alterError(context, brokerId, partition, wanted, isr);
  if (code !== 0) return refuse(code);
  if (addsUnwritable(changer, topicId, partition, isr)) return refuse(errorCode.INELIGIBLE_REPLICA);
  const { leaderRecoveryState, logEpoch = -1 } = wanted;
  if (logEpoch - partition.leaderEpoch >= restoreEpochStep) return refuse(errorCode.INVALID_REQUEST);
  const after =
    logEpoch > partition.leaderEpoch
      ? changer.raiseLeaderEpoch(topicId, partitionIndex, partition, logEpoch + 1)
      : (changer.change(topicId, partitionIndex, { isr, leaderRecoveryState, election, isFromLeader: true }) ??
        partition);
  // The change may complete a reassignment that moves leadership away from the requesting broker.
  if (after.leader !== brokerId) return refuse(errorCode.NEW_LEADER_ELECTED);
  return {
    partitionIndex,
    errorCode: 0,
    leaderId: after.leader,
    leaderEpoch: after.leaderEpoch,
    isr: after.isr,
    leaderRecoveryState: after.leaderRecoveryState,
    partitionEpoch: after.partitionEpoch,
  };
}

/** A replica in a full or hung directory would be removed again at once, unless the partition needs it. */
function addsUnwritable(
  changer: PartitionChanger,
  topicId: TopicId,
  partition: PartitionState,
  isr: readonly NodeId[],
): boolean {
  const { context } = changer;
  return (
    isr.some((id) => !partition.isr.includes(id) && isUnwritable(replicaCondition(context, topicId, partition, id))) &&
    responsiveReplicas(context, topicId, partition, isr).length >= changer.minIsr(topicId, partition)
  );
}

function alterError(
  context: DecisionContext,
  brokerId: NodeId,
  partition: PartitionState,
  wanted: PartitionData,
  isr: readonly NodeId[],
): number {
  // A leader with newer epochs than this controller's has heard of a newer controller.
  if (wanted.leaderEpoch > partition.leaderEpoch || wanted.partitionEpoch > partition.partitionEpoch) {
    return errorCode.NOT_CONTROLLER;
  }
  if (wanted.leaderEpoch < partition.leaderEpoch) return errorCode.FENCED_LEADER_EPOCH;
  if (partition.leader !== brokerId || brokerId === noLeader) return errorCode.INVALID_REQUEST;
  if (wanted.partitionEpoch < partition.partitionEpoch) return errorCode.INVALID_UPDATE_VERSION;
  const valid = isr.every((id, at) => partition.replicas.includes(id) && isr.indexOf(id) === at);
  if (!valid || !isr.includes(brokerId)) return errorCode.INVALID_REQUEST;
  const recovering = wanted.leaderRecoveryState !== 0;
  if (recovering && (isr.length > 1 || partition.leaderRecoveryState === 0)) return errorCode.INVALID_REQUEST;
  return isr.every((id) => isEligible(context, partition, wanted, id)) ? 0 : errorCode.INELIGIBLE_REPLICA;
}

/**
 * A replica whose broker has re-registered may have lost records (KIP-903). A replica in a failed directory has lost
 * all of them, but its last fetch may still be in flight.
 */
function isEligible(context: DecisionContext, partition: PartitionState, wanted: PartitionData, id: NodeId): boolean {
  const broker = context.image.broker(id);
  if (!isActive(broker) || !hasOnlineDirectory(broker, directoryOf(partition, id))) return false;
  if (context.version < 3) return true;
  const epoch = wanted.newIsrWithEpochs.find((state) => state.brokerId === id)?.brokerEpoch ?? -1n;
  return epoch === -1n || epoch === BigInt(broker?.epoch ?? -1);
}
