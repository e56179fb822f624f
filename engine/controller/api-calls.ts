import { apiKey, apiRow } from '../protocol/api-table.ts';
import type { MessageCodec } from '../protocol/types.ts';
import { type Authorization, checkedBy, needs, nothing } from '../security/checks/authorization.ts';
import type { AnyCheck } from '../security/checks/check.ts';
import {
  alterCluster,
  checkAlterConfigs,
  clusterAction,
  describeCluster,
  onCluster,
} from '../security/checks/cluster.ts';
import { checkCreateToken, checkExpireToken } from '../security/checks/tokens.ts';
import { checkCreatePartitions, checkCreateTopics, checkDeleteTopics } from '../security/checks/topics.ts';
import type { Decision, DecisionContext } from './decision.ts';

/** One controller API, with its decision function and its error response. */
export interface ApiCall {
  readonly apiKey: number;
  readonly check: AnyCheck;
  readonly request: MessageCodec;
  readonly response: MessageCodec;
  decide(context: DecisionContext, request: never): Decision<object>;
  /** The response that rejects the request as a whole. */
  refuse(request: never, code: number, message: string | null, version: number): object;
  /** The request's timeout in milliseconds, or Infinity if it has none. */
  timeoutMs(request: never): number;
}

type Call = Omit<ApiCall, 'apiKey' | 'check' | 'request' | 'response'>;

interface DecidedApi {
  readonly key: number;
  readonly authorize: Authorization;
  load(): Promise<Call>;
}

/** Also used for requests whose `timeoutMs` Apache Kafka ignores. */
const noTimeout = () => Number.POSITIVE_INFINITY;
const requestTimeout = (request: { readonly timeoutMs: number }) => request.timeoutMs;

const retryTopicPermissions = [
  needs('Read', 'Topic', 'to give it a dead-letter topic'),
  needs('Write', 'Topic', 'to name it as a dead-letter topic'),
];

const mayAlterConfigs = checkedBy(
  checkAlterConfigs,
  needs('AlterConfigs', 'Topic'),
  needs('AlterConfigs', 'Group'),
  needs('AlterConfigs', 'Cluster', 'for brokers and client metrics'),
  ...retryTopicPermissions,
);

/**
 * The APIs that the controller decides, all of which its listener serves. Decisions and codecs are loaded at the first
 * request, so that unused APIs cost nothing.
 */
export const decidedApis: readonly DecidedApi[] = [
  {
    key: apiKey.CreateTopics,
    authorize: checkedBy(
      checkCreateTopics,
      needs('Create', 'Topic', 'unless Create on Cluster is allowed'),
      needs('DescribeConfigs', 'Topic', 'to receive the configuration of the new topic'),
      needs('Alter', 'Cluster', 'to restore it from a backup'),
      ...retryTopicPermissions,
    ),
    load: async () => {
      const { createTopics, refuseCreateTopics } = await import('./apis/19-create-topics.ts');
      return { decide: createTopics, refuse: refuseCreateTopics, timeoutMs: requestTimeout };
    },
  },
  {
    key: apiKey.DeleteTopics,
    authorize: checkedBy(
      checkDeleteTopics,
      needs('Delete', 'Topic', 'unless Delete on Cluster is allowed'),
      needs('Describe', 'Topic', 'to name topics by id'),
    ),
    load: async () => {
      const { deleteTopics, refuseDeleteTopics } = await import('./apis/20-delete-topics.ts');
      return { decide: deleteTopics, refuse: refuseDeleteTopics, timeoutMs: requestTimeout };
    },
  },
  {
    key: apiKey.CreateAcls,
    authorize: alterCluster,
    load: async () => {
      const { createAcls, refuseCreateAcls } = await import('./apis/30-create-acls.ts');
      return { decide: createAcls, refuse: refuseCreateAcls, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.DeleteAcls,
    authorize: alterCluster,
    load: async () => {
      const { deleteAcls, refuseDeleteAcls } = await import('./apis/31-delete-acls.ts');
      return { decide: deleteAcls, refuse: refuseDeleteAcls, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AlterConfigs,
    authorize: mayAlterConfigs,
    load: async () => {
      const { alterConfigs } = await import('./apis/33-alter-configs.ts');
      return { decide: alterConfigs, refuse: refuseResources, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.CreatePartitions,
    authorize: checkedBy(checkCreatePartitions, needs('Alter', 'Topic')),
    load: async () => {
      const { createPartitions, refuseCreatePartitions } = await import('./apis/37-create-partitions.ts');
      return { decide: createPartitions, refuse: refuseCreatePartitions, timeoutMs: requestTimeout };
    },
  },
  {
    key: apiKey.CreateDelegationToken,
    authorize: checkedBy(checkCreateToken, needs('CreateTokens', 'User', 'for another user')),
    load: async () => {
      const { createDelegationToken, refuseCreateToken } = await import('./apis/38-create-delegation-token.ts');
      return { decide: createDelegationToken, refuse: refuseCreateToken, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.RenewDelegationToken,
    // Each token lists the users that may change it.
    authorize: nothing,
    load: async () => {
      const { refuseTokenChange, renewDelegationToken } = await import('./apis/39-renew-delegation-token.ts');
      return { decide: renewDelegationToken, refuse: refuseTokenChange, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.ExpireDelegationToken,
    authorize: checkedBy(checkExpireToken, needs('Alter', 'Cluster', "to end another user's token at once")),
    load: async () => {
      const { refuseTokenChange } = await import('./apis/39-renew-delegation-token.ts');
      const { expireDelegationToken } = await import('./apis/40-expire-delegation-token.ts');
      return { decide: expireDelegationToken, refuse: refuseTokenChange, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.ElectLeaders,
    authorize: alterCluster,
    load: async () => {
      const { electLeaders, refuseElectLeaders } = await import('./apis/43-elect-leaders.ts');
      return { decide: electLeaders, refuse: refuseElectLeaders, timeoutMs: requestTimeout };
    },
  },
  {
    key: apiKey.IncrementalAlterConfigs,
    authorize: mayAlterConfigs,
    load: async () => {
      const { incrementalAlterConfigs } = await import('./apis/44-incremental-alter-configs.ts');
      return { decide: incrementalAlterConfigs, refuse: refuseResources, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AlterPartitionReassignments,
    authorize: alterCluster,
    load: async () => {
      const found = await import('./apis/45-alter-partition-reassignments.ts');
      return {
        decide: found.alterPartitionReassignments,
        refuse: found.refuseEachReassignment,
        timeoutMs: requestTimeout,
      };
    },
  },
  {
    key: apiKey.ListPartitionReassignments,
    authorize: describeCluster,
    load: async () => {
      const { listPartitionReassignments } = await import('./apis/46-list-partition-reassignments.ts');
      return { decide: listPartitionReassignments, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AlterUserScramCredentials,
    authorize: alterCluster,
    load: async () => {
      const found = await import('./apis/51-alter-user-scram-credentials.ts');
      return { decide: found.alterUserScramCredentials, refuse: found.refuseScramCredentials, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AlterClientQuotas,
    authorize: onCluster('AlterConfigs'),
    load: async () => {
      const { alterClientQuotas, refuseClientQuotas } = await import('./apis/49-alter-client-quotas.ts');
      return { decide: alterClientQuotas, refuse: refuseClientQuotas, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AlterPartition,
    authorize: clusterAction,
    load: async () => {
      const { alterPartition } = await import('./apis/56-alter-partition.ts');
      return { decide: alterPartition, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.UpdateFeatures,
    authorize: alterCluster,
    load: async () => {
      const { updateFeatures } = await import('./apis/57-update-features.ts');
      return { decide: updateFeatures, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.BrokerRegistration,
    authorize: clusterAction,
    load: async () => {
      const { registerBroker } = await import('./apis/62-broker-registration.ts');
      return { decide: registerBroker, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.BrokerHeartbeat,
    authorize: clusterAction,
    load: async () => {
      const { brokerHeartbeat } = await import('./apis/63-broker-heartbeat.ts');
      return { decide: brokerHeartbeat, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.UnregisterBroker,
    authorize: alterCluster,
    load: async () => {
      const { decideUnregisterBroker } = await import('./apis/64-unregister-broker.ts');
      return { decide: decideUnregisterBroker, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AllocateProducerIds,
    authorize: clusterAction,
    load: async () => {
      const { allocateProducerIds } = await import('./apis/67-allocate-producer-ids.ts');
      return { decide: allocateProducerIds, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.ControllerRegistration,
    authorize: clusterAction,
    load: async () => {
      const { registerController } = await import('./apis/70-controller-registration.ts');
      return { decide: registerController, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.AssignReplicasToDirs,
    authorize: clusterAction,
    load: async () => {
      const { assignReplicasToDirs } = await import('./apis/73-assign-replicas-to-dirs.ts');
      return { decide: assignReplicasToDirs, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
  {
    key: apiKey.UnregisterController,
    authorize: alterCluster,
    load: async () => {
      const { unregisterController } = await import('./apis/94-unregister-controller.ts');
      return { decide: unregisterController, refuse: topLevelError, timeoutMs: noTimeout };
    },
  },
];

const loaded = new Map<number, ApiCall>();

/** The API, if it is loaded already. */
export function loadedCall(key: number): ApiCall | undefined {
  return loaded.get(key);
}

/** Null for an API that the controller does not decide. */
export async function loadCall(key: number): Promise<ApiCall | null> {
  const found = decidedApis.find((api) => api.key === key);
  const row = apiRow(key);
  if (found === undefined || row === undefined) return null;
  const [call, request, response] = await Promise.all([found.load(), row.loadRequest(), row.loadResponse()]);
  const complete: ApiCall = { ...call, apiKey: key, check: found.authorize.check, request, response };
  loaded.set(key, complete);
  return complete;
}

/** For responses with one error code for the whole request. Fields that a version lacks are not written. */
function topLevelError(_request: object, errorCode: number, errorMessage: string | null): object {
  return { throttleTimeMs: 0, errorCode, errorMessage };
}

interface Resources {
  readonly resources: readonly { readonly resourceType: number; readonly resourceName: string }[];
}

function refuseResources({ resources }: Resources, errorCode: number, errorMessage: string | null): object {
  const responses = resources.map(({ resourceType, resourceName }) => ({
    errorCode,
    errorMessage,
    resourceType,
    resourceName,
  }));
  return { throttleTimeMs: 0, responses };
}
