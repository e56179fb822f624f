import type { NodeId, TopicId } from '../../base/brands.ts';
import { pendingReplicas } from '../../base/min-isr.ts';
import { targetReplicas } from '../../base/reassignment.ts';
import type { PartitionState } from '../../metadata/image/partition-state.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type {
  AlterPartitionReassignmentsRequest,
  ReassignablePartition,
} from '../../protocol/generated/alter-partition-reassignments-request.js';
import type { AlterPartitionReassignmentsResponse } from '../../protocol/generated/alter-partition-reassignments-response.js';
import type { Init } from '../../protocol/types.ts';
import { type ApiError, apiError, isError, noError } from '../api-error.ts';
import { type Decision, type DecisionContext, respond } from '../decision.ts';
import { preferredLeaderProblem, topicConfigsOf } from '../delayed-topics.ts';
import { controllerLimits } from '../limits.ts';
import type { PartitionTarget } from '../partition-change.ts';
import { electionOf, PartitionChanger } from '../partition-changer.ts';
import { manualAssignmentProblem } from '../placement.ts';
import { isReassigning, planReassignment, revertedReassignment } from '../reassignment.ts';

type Response = Init<AlterPartitionReassignmentsResponse>;

/**
 * AlterPartitionReassignments (KIP-455): new replicas are added at once; the old ones are removed when the new ones are
 * in sync (see AlterPartition). Without a list of replicas the reassignment is cancelled, and the partition gets back
 * its earlier ones.
 */
export function alterPartitionReassignments(
  context: DecisionContext,
  request: AlterPartitionReassignmentsRequest,
): Decision<Response> {
  const changer = new PartitionChanger(context);
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((wanted) => {
      const { errorCode, errorMessage } = reassign(changer, name, wanted, request);
      return { partitionIndex: wanted.partitionIndex, errorCode, errorMessage };
    }),
  }));
  const { records } = changer;
  if (records.length > controllerLimits.recordsPerRequest) {
    return respond(refuseReassignments(request, errorCode.POLICY_VIOLATION));
  }
  return { records, atomic: true, response: response(request, noError, responses) };
}

function reassign(
  changer: PartitionChanger,
  name: string,
  wanted: ReassignablePartition,
  request: AlterPartitionReassignmentsRequest,
): ApiError {
  const { context } = changer;
  const unknown = (message: string) => apiError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, message);
  const topic = context.image.topicByName(name);
  if (topic === undefined) return unknown(`Unable to find a topic named ${name}.`);
  const partition = changer.partition(topic.id, wanted.partitionIndex);
  if (partition === undefined) return unknown(`Unable to find partition ${name}:${wanted.partitionIndex}.`);
  const target =
    wanted.replicas === null
      ? cancellationTarget(context, topic.id, `${name}:${wanted.partitionIndex}`, partition)
      : reassignmentTarget(changer, name, partition, wanted.replicas, request.allowReplicationFactorChange);
  if (isError(target)) return target;
  changer.change(topic.id, wanted.partitionIndex, target);
  return noError;
}

function cancellationTarget(
  context: DecisionContext,
  topicId: TopicId,
  title: string,
  partition: PartitionState,
): PartitionTarget | ApiError {
  if (!isReassigning(partition)) return apiError(errorCode.NO_REASSIGNMENT_IN_PROGRESS, null);
  const { replicas, isr, isUnclean } = revertedReassignment(partition);
  const election = electionOf(context, topicId);
  if (isUnclean && (election !== 'unclean' || replicas.length === 0)) {
    const message = `Unable to revert partition assignment for ${title} because it would require an unclean leader election.`;
    return apiError(errorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }
  return { replicas, isr, removingReplicas: [], addingReplicas: [], election };
}

function reassignmentTarget(
  changer: PartitionChanger,
  topic: string,
  partition: PartitionState,
  replicas: readonly NodeId[],
  mayChangeFactor: boolean,
): PartitionTarget | ApiError {
  const { context } = changer;
  const problem =
    manualAssignmentProblem(context.image, replicas, -1) ??
    preferredLeaderProblem(context, topicConfigsOf(context, topic), replicas);
  if (problem !== null) return apiError(errorCode.INVALID_REPLICA_ASSIGNMENT, problem);
  const factor = targetReplicas(partition).length;
  if (!mayChangeFactor && replicas.length !== factor) {
    const message = `The replication factor is changed from ${factor} to ${replicas.length}`;
    return apiError(errorCode.INVALID_REPLICATION_FACTOR, message);
  }
  const plan = planReassignment(partition.replicas, replicas);
  // Replicas that an earlier request is still adding would otherwise raise the default minimum, which stops the writes.
  const pending = changer.appliesDefaultMinIsr(plan.replicas)
    ? pendingReplicas(partition.addingReplicas, partition.isr)
    : [];
  const addingReplicas = [...pending, ...plan.addingReplicas].sort((a, b) => a - b);
  // Replicas that this request neither adds nor removes keep the state that an earlier request gave them.
  return {
    replicas: plan.replicas,
    ...(plan.removingReplicas.length > 0 ? { removingReplicas: plan.removingReplicas } : {}),
    ...(plan.addingReplicas.length > 0 ? { addingReplicas } : {}),
  };
}

function response(
  { allowReplicationFactorChange }: AlterPartitionReassignmentsRequest,
  { errorCode, errorMessage }: ApiError,
  responses: Response['responses'],
): Response {
  return { throttleTimeMs: 0, allowReplicationFactorChange, errorCode, errorMessage, responses };
}

/** Rejects the request with an error for each partition. */
export function refuseEachReassignment(request: AlterPartitionReassignmentsRequest, code: number): Response {
  const refused = apiError(code, errorMessage(code));
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...refused })),
  }));
  return response(request, refused, responses);
}

function refuseReassignments(request: AlterPartitionReassignmentsRequest, code: number): Response {
  return response(request, apiError(code, errorMessage(code)), []);
}
