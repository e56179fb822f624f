import type { TopicId } from '../../base/brands.ts';
import { noLeader } from '../../metadata/image/partition-state.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { ElectLeadersRequest } from '../../protocol/generated/elect-leaders-request.js';
import type {
  ElectLeadersResponse,
  PartitionResult,
  ReplicaElectionResult,
} from '../../protocol/generated/elect-leaders-response.js';
import type { Init } from '../../protocol/types.ts';
import { type ApiError, apiError, noError } from '../api-error.ts';
import { type Decision, type DecisionContext, respond } from '../decision.ts';
import { controllerLimits } from '../limits.ts';
import type { Election } from '../partition-change.ts';
import { PartitionChanger } from '../partition-changer.ts';
import { decideStop } from '../safe-stop.ts';

type Response = Init<ElectLeadersResponse>;

const electionTypes: readonly (Election | undefined)[] = ['preferred', 'unclean'];

/** ElectLeaders (KIP-183, KIP-460): runs the requested type of election for the given partitions, or for all. */
export function electLeaders(context: DecisionContext, request: ElectLeadersRequest): Decision<Response> {
  if (request.nodeToStop !== undefined) return decideStop(context, request.nodeToStop);
  const election = electionTypes[request.electionType];
  if (election === undefined)
    return respond(refuseElectLeaders(request, errorCode.INVALID_REQUEST, null, context.version));
  const elector = new Elector(context, election);
  const replicaElectionResults = request.topicPartitions === null ? electAll(context, elector) : [];
  for (const { topic, partitions } of request.topicPartitions ?? []) {
    const partitionResult = partitions.map((index) => resultOf(index, elector.electByName(topic, index)));
    replicaElectionResults.push({ topic, partitionResult });
  }
  const { records } = elector.changer;
  if (records.length > controllerLimits.recordsPerRequest) {
    return respond(refuseElectLeaders(request, errorCode.POLICY_VIOLATION, null, context.version));
  }
  const response = { throttleTimeMs: 0, errorCode: 0, replicaElectionResults };
  return { records, atomic: false, response };
}

/** Runs an election for every partition that needs one. */
function electAll({ image }: DecisionContext, elector: Elector): Init<ReplicaElectionResult>[] {
  const results: Init<ReplicaElectionResult>[] = [];
  for (const [topicId, { name }] of image.topics()) {
    const partitionResult: Init<PartitionResult>[] = [];
    const count = image.partitionCount(topicId);
    for (let i = 0; i < count; i++) {
      // Stop early, because the whole request will be rejected as too large.
      if (elector.changer.records.length > controllerLimits.recordsPerRequest) return results;
      const outcome = elector.elect(topicId, name, i);
      if (outcome.errorCode !== errorCode.ELECTION_NOT_NEEDED) partitionResult.push(resultOf(i, outcome));
    }
    results.push({ topic: name, partitionResult });
  }
  return results;
}

class Elector {
  readonly changer: PartitionChanger;
  readonly #election: Election;

  constructor(context: DecisionContext, election: Election) {
    this.#election = election;
    this.changer = new PartitionChanger(context);
  }

  electByName(name: string, index: number): ApiError {
    const topic = this.changer.context.image.topicByName(name);
    if (topic !== undefined) return this.elect(topic.id, name, index);
    return apiError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such topic as ${name}`);
  }

  elect(topicId: TopicId, name: string, index: number): ApiError {
    const partition = this.changer.partition(topicId, index);
    if (partition === undefined) {
      return apiError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such partition as ${name}-${index}`);
    }
    const isPreferred = this.#election === 'preferred';
    const unavailable = defaultError(
      isPreferred ? errorCode.PREFERRED_LEADER_NOT_AVAILABLE : errorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
    );
    // A fenced broker remains the leader if it has the only replica, so there is no other candidate.
    if (this.changer.context.image.broker(partition.leader)?.fenced === true) return unavailable;
    const isThere = isPreferred ? partition.leader === partition.replicas[0] : partition.leader !== noLeader;
    if (isThere) return defaultError(errorCode.ELECTION_NOT_NEEDED);
    return this.changer.change(topicId, index, { election: this.#election }) === null ? unavailable : noError;
  }
}

function defaultError(code: number): ApiError {
  return apiError(code, errorMessage(code));
}

function resultOf(partitionId: number, { errorCode, errorMessage }: ApiError): Init<PartitionResult> {
  return { partitionId, errorCode, errorMessage };
}

/** Version 0 has no error code for the whole request. */
export function refuseElectLeaders(
  { topicPartitions }: ElectLeadersRequest,
  code: number,
  _message: string | null,
  version: number,
): Response {
  const refused = defaultError(code);
  const replicaElectionResults = (topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((index) => resultOf(index, refused)),
  }));
  return { throttleTimeMs: 0, errorCode: version === 0 ? 0 : code, replicaElectionResults };
}
