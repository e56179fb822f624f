import type { NodeId } from '../../base/brands.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { FindCoordinatorRequest } from '../../protocol/generated/find-coordinator-request.js';
import type { Coordinator, FindCoordinatorResponse } from '../../protocol/generated/find-coordinator-response.js';
import { partitionOfGroup } from '../../protocol/group-partition.ts';
import { parseShareKey, shareKeyText, shareStateTopic } from '../../protocol/share-state.ts';
import type { Init } from '../../protocol/types.ts';
import { coordinatorTopics, warnTopicCreationFailed } from '../coordinator-topics.ts';
import { endpointOf } from '../endpoint-of.ts';
import { offsetsTopic } from '../group-requests.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { transactionTopic } from '../transaction-requests.ts';

/**
 * FindCoordinator, versions 0 to 6, with batched keys from version 4. The first lookup creates the internal topic for
 * groups, transactions or share partitions, and the response waits for that.
 */
const keyType = { group: 0, transaction: 1, share: 2 } as const;
const topicNames = [offsetsTopic, transactionTopic, shareStateTopic];
const topicOfType = [coordinatorTopics.group, coordinatorTopics.transaction, coordinatorTopics.share];
const severalSince = 4;
const sharesSince = 6;
const noNode = { nodeId: -1, host: '', port: -1 } as const;

export const handleFindCoordinator: HandlerOf<'FindCoordinator'> = (request, context, services, respond) => {
  const reply = (): void => respond(responseOf(request, context, services));
  const { keyType: type, coordinatorKeys } = request;
  const keys = context.version >= severalSince ? coordinatorKeys : [request.key];
  const isThere = services.topics.findByNameString(topicNames[type] ?? '') >= 0;
  if (isThere || !keys.some((key) => isValid(key, type, context.version))) {
    reply();
    return;
  }
  const topic = topicOfType[type]!(services.config(), services.cluster());
  services.createInternalTopic(topic, context, (code) => {
    if (code !== 0) warnTopicCreationFailed(services.logger, topic, code, services.cluster(), context.identity.host);
    try {
      reply();
    } catch (error) {
      services.fail(context, error);
    }
  });
};

/** Share partitions have coordinators from version 6 on. */
function isValid(key: string, type: number, version: number): boolean {
  if (type === keyType.share) return version >= sharesSince && parseShareKey(key) !== null;
  return type === keyType.group || type === keyType.transaction;
}

function responseOf(
  request: FindCoordinatorRequest,
  context: Request,
  services: BrokerServices,
): Init<FindCoordinatorResponse> {
  const keys = context.version >= severalSince ? request.coordinatorKeys : [request.key];
  const coordinators = keys.map((key) => coordinatorOf(key, request.keyType, context, services));
  const [found] = coordinators as [Init<Coordinator>];
  // A request for several groups comes from an admin tool, and not from a member that waits for its group.
  if (coordinators.length === 1 && found.nodeId === services.nodeId)
    services.lostClients?.directedHere(context, services);
  if (context.version >= severalSince) return { coordinators };
  const { nodeId, host, port, errorCode: code = 0 } = found;
  const message = code === 0 ? 'NONE' : found.errorMessage || errorMessage(code);
  return { nodeId, host, port, errorCode: code, errorMessage: message };
}

function coordinatorOf(key: string, type: number, context: Request, services: BrokerServices): Init<Coordinator> {
  if (!isValid(key, type, context.version)) {
    const code = errorCode.INVALID_REQUEST;
    return { key, ...noNode, errorCode: code, errorMessage: type === keyType.share ? '' : errorMessage(code) };
  }
  const { topics, partitions } = services;
  const topicRow = topics.findByNameString(topicNames[type]!);
  // The number in a share partition's key may have a sign or leading zeros.
  const hashed = type === keyType.share ? shareKeyText(parseShareKey(key)!) : key;
  const count = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
  const row = count === 0 ? -1 : topics.partitionRow(topicRow, partitionOfGroup(hashed, count));
  return coordinatorEndpoint(key, row < 0 ? -1 : partitions.leader(row), context, services);
}

/** The coordinator's address, if it is up and has the listener that the client used. */
function coordinatorEndpoint(
  key: string,
  leader: NodeId,
  context: Request,
  services: BrokerServices,
): Init<Coordinator> {
  const broker = services.cluster().brokers.find(({ id, fenced }) => id === leader && !fenced);
  const endpoint = broker === undefined ? undefined : endpointOf(broker, context.identity.listenerName);
  if (endpoint === undefined) return { key, ...noNode, errorCode: errorCode.COORDINATOR_NOT_AVAILABLE };
  return { key, nodeId: leader, host: endpoint.host, port: endpoint.port };
}
