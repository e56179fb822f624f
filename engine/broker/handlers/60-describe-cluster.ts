import type { NodeId } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { DescribeClusterRequest } from '../../protocol/generated/describe-cluster-request.js';
import type {
  DescribeClusterBroker,
  DescribeClusterResponse,
} from '../../protocol/generated/describe-cluster-response.js';
import type { Init } from '../../protocol/types.ts';
import { clusterBits } from '../authorized-operations.ts';
import { endpointOf } from '../endpoint-of.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { anyBroker } from '../topic-descriptions.ts';

/**
 * DescribeCluster, versions 0 to 2: the brokers, with their addresses for the listener that the client used. From
 * version 1 a client says whether it wants brokers or controllers (KIP-919), and only a controller's listener returns
 * controllers. From 2, fenced brokers are listed if the client asks for them (KIP-1073). The response names some live
 * broker as controller, because each broker forwards requests to the real one.
 */
const endpointType = { brokers: 1, controllers: 2 } as const;
/** The first version with an endpoint type and its error codes. */
const endpointTypeSince = 1;

/** The controllers as the controller's listener describes them. */
export interface ControllerView {
  readonly clusterId: string;
  /** -1 if there is none. */
  readonly leaderId: number;
  readonly controllers: readonly { readonly id: number; readonly endpoints: readonly ControllerEndpoint[] }[];
}

interface ControllerEndpoint {
  /** The name of the listener. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export const handleDescribeCluster: HandlerOf<'DescribeCluster'> = (request, context, services, respond) => {
  respond(describeBrokers(request, context, services));
};

function describeBrokers(
  request: DescribeClusterRequest,
  context: Request,
  services: BrokerServices,
): Init<DescribeClusterResponse> {
  if (request.endpointType === endpointType.controllers) {
    const message = mismatch('BROKER', 'CONTROLLER');
    return { errorCode: errorCode.MISMATCHED_ENDPOINT_TYPE, errorMessage: message };
  }
  if (request.endpointType !== endpointType.brokers) {
    const message = `Unsupported endpoint type ${request.endpointType}`;
    return { errorCode: errorCode.UNSUPPORTED_ENDPOINT_TYPE, errorMessage: message };
  }
  const cluster = services.cluster();
  const brokers: Init<DescribeClusterBroker>[] = [];
  const alive: NodeId[] = [];
  for (const broker of cluster.brokers) {
    if (broker.fenced && !request.includeFencedBrokers) continue;
    const endpoint = endpointOf(broker, context.identity.listenerName);
    if (endpoint === undefined) continue;
    if (!broker.fenced) alive.push(broker.id);
    const { id: brokerId, rack, fenced } = broker;
    const described = { brokerId, host: endpoint.host, port: endpoint.port, rack };
    brokers.push(context.version >= 2 ? { ...described, isFenced: fenced } : described);
  }
  const response: Init<DescribeClusterResponse> = {
    clusterId: cluster.clusterId,
    controllerId: anyBroker(alive, services.random),
    brokers,
  };
  if (!request.includeClusterAuthorizedOperations) return response;
  return { ...response, clusterAuthorizedOperations: clusterBits(context.access) };
}

/** DescribeCluster on a controller listener. It lists the controllers that have a listener of the same name. */
export const handleDescribeControllers: HandlerOf<'DescribeCluster', ControllerView> = (
  request,
  context,
  view,
  respond,
) => {
  respond(describeControllers(request, context, view));
};

function describeControllers(
  request: DescribeClusterRequest,
  context: Request,
  view: ControllerView,
): Init<DescribeClusterResponse> {
  if (request.endpointType === endpointType.brokers) {
    const message = mismatch('CONTROLLER', 'BROKER');
    const knowsCode = context.version >= endpointTypeSince;
    const code = knowsCode ? errorCode.MISMATCHED_ENDPOINT_TYPE : errorCode.INVALID_REQUEST;
    return { errorCode: code, errorMessage: message };
  }
  if (request.endpointType !== endpointType.controllers) {
    const message = `Unsupported endpoint type ${request.endpointType}`;
    return { errorCode: errorCode.UNSUPPORTED_ENDPOINT_TYPE, errorMessage: message };
  }
  const brokers: Init<DescribeClusterBroker>[] = [];
  for (const { id, endpoints } of view.controllers) {
    const endpoint = endpoints.find(({ name }) => name === context.identity.listenerName);
    if (endpoint !== undefined) brokers.push({ brokerId: id, host: endpoint.host, port: endpoint.port });
  }
  return {
    endpointType: endpointType.controllers,
    clusterId: view.clusterId,
    controllerId: view.leaderId,
    brokers,
    ...(request.includeClusterAuthorizedOperations ? { clusterAuthorizedOperations: clusterBits(context.access) } : {}),
  };
}

function mismatch(own: string, wanted: string): string {
  return `The request was sent to an endpoint of type ${own}, but we wanted an endpoint of type ${wanted}`;
}
