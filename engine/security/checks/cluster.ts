import { isMirrorConfig, mirrorNameKey, sourceEpochKey } from '../../base/mirror.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { AlterReplicaLogDirsRequest } from '../../protocol/generated/alter-replica-log-dirs-request.js';
import type { AlterReplicaLogDirsResponse } from '../../protocol/generated/alter-replica-log-dirs-response.js';
import type { DescribeAclsResponse } from '../../protocol/generated/describe-acls-response.js';
import type { DescribeClientQuotasResponse } from '../../protocol/generated/describe-client-quotas-response.js';
import type { FindCoordinatorRequest } from '../../protocol/generated/find-coordinator-request.js';
import type { Coordinator, FindCoordinatorResponse } from '../../protocol/generated/find-coordinator-response.js';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../access.ts';
import { type AclOperation, clusterName } from '../acl-codes.ts';
import { type Authorization, checkedBy, needs } from './authorization.ts';
import { type Check, inOrder, splitByAccess } from './check.ts';
import {
  type ConfigEntry,
  deadLetterError,
  groupDeadLetterError,
  mayNameDeadLetterTopic,
  mayWriteDeadLetterTopic,
} from './retry-topics.ts';

const clusterRefused = errorCode.CLUSTER_AUTHORIZATION_FAILED;

/** For requests about the cluster as a whole. */
export function onCluster(operation: AclOperation): Authorization {
  const check: Check<object> = (request, { access }) =>
    access.allows(operation, 'Cluster', clusterName) ? { request } : { errorCode: clusterRefused };
  return checkedBy(check, needs(operation, 'Cluster'));
}

/** For requests that only nodes of the cluster send. */
export const clusterAction = onCluster('ClusterAction');
export const alterCluster = onCluster('Alter');
export const describeCluster = onCluster('Describe');

const checkDescribeAcls: Check<object, DescribeAclsResponse> = (request, { access }) =>
  access.allows('Describe', 'Cluster', clusterName)
    ? { request }
    : { response: { errorCode: clusterRefused, errorMessage: errorMessage(clusterRefused) } };

export const mayDescribeAcls = checkedBy(checkDescribeAcls, needs('Describe', 'Cluster'));

export const checkDescribeClientQuotas: Check<object, DescribeClientQuotasResponse> = (request, { access }) =>
  access.allows('DescribeConfigs', 'Cluster', clusterName)
    ? { request }
    : { response: { errorCode: clusterRefused, errorMessage: null, entries: null } };

export const checkAlterReplicaLogDirs: Check<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse> = (
  request,
  { access },
) => {
  if (access.allows('Alter', 'Cluster', clusterName)) return { request };
  const results = request.dirs.flatMap(({ topics }) =>
    topics.map(({ name: topicName, partitions }) => ({
      topicName,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode: clusterRefused })),
    })),
  );
  return { response: { results } };
};

const keyType = { group: 0, transaction: 1 } as const;
const severalSince = 4;

export const checkFindCoordinator: Check<FindCoordinatorRequest, FindCoordinatorResponse> = (
  request,
  { access, version },
) => {
  const { keyType: type } = request;
  const codeFor = (key: string): number => {
    if (type === keyType.group) {
      return access.allows('Describe', 'Group', key) ? 0 : errorCode.GROUP_AUTHORIZATION_FAILED;
    }
    if (type === keyType.transaction) {
      return access.allows('Describe', 'TransactionalId', key) ? 0 : errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    return access.allows('ClusterAction', 'Cluster', clusterName) ? 0 : clusterRefused;
  };
  const noNode = { nodeId: -1, host: '', port: -1 };
  if (version < severalSince) {
    const code = codeFor(request.key);
    return code === 0 ? { request } : { response: { ...noNode, errorCode: code, errorMessage: errorMessage(code) } };
  }
  const codes = new Map(request.coordinatorKeys.map((key) => [key, codeFor(key)]));
  const errorOf = (key: string): Init<Coordinator> | null => {
    const code = codes.get(key) ?? 0;
    return code === 0 ? null : { key, ...noNode, errorCode: code };
  };
  const complete = ({ coordinators = [], ...rest }: Init<FindCoordinatorResponse>) => ({
    ...rest,
    coordinators: inOrder(request.coordinatorKeys, coordinators, errorOf),
  });
  const coordinatorKeys = request.coordinatorKeys.filter((key) => codes.get(key) === 0);
  return { request: { ...request, coordinatorKeys }, complete };
};

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** 0, or the error code if the client may not describe or alter the configs of the resource. */
export function configError(
  access: Access,
  operation: 'DescribeConfigs' | 'AlterConfigs',
  { resourceType, resourceName }: ConfigResource,
): number {
  if (resourceType === configResourceType.topic) {
    return access.allows(operation, 'Topic', resourceName) ? 0 : errorCode.TOPIC_AUTHORIZATION_FAILED;
  }
  if (resourceType === configResourceType.group) {
    return access.allows(operation, 'Group', resourceName) ? 0 : errorCode.GROUP_AUTHORIZATION_FAILED;
  }
  return access.allows(operation, 'Cluster', clusterName) ? 0 : clusterRefused;
}

/** The same message as Apache Kafka's, which has none for the cluster. */
export function alterErrorMessage(code: number): string | null {
  return code === clusterRefused ? null : errorMessage(code);
}

interface AlteredResource extends ConfigResource {
  readonly configs: readonly ConfigEntry[];
}

interface AlterConfigsRequest {
  readonly resources: readonly AlteredResource[];
}

function alterError(access: Access, resource: AlteredResource) {
  const { resourceType, resourceName, configs } = resource;
  const code = configError(access, 'AlterConfigs', resource);
  if (code !== 0) return { errorCode: code, errorMessage: alterErrorMessage(code) };
  // Brokers create topics and ACLs for a mirror with their own permissions.
  const isOfMirror = ({ name, value }: ConfigEntry): boolean =>
    isMirrorConfig(name) || ((name === mirrorNameKey || name === sourceEpochKey) && Boolean(value));
  if (configs.some(isOfMirror) && !access.allows('Alter', 'Cluster', clusterName)) {
    return { errorCode: clusterRefused, errorMessage: 'A mirror needs Alter on the cluster.' };
  }
  const refuse = (message: string) => ({ errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage: message });
  if (resourceType === configResourceType.group) {
    return mayWriteDeadLetterTopic(access, configs) ? null : refuse(groupDeadLetterError);
  }
  if (resourceType !== configResourceType.topic || mayNameDeadLetterTopic(access, resourceName, configs)) return null;
  return refuse(deadLetterError);
}

interface AlterConfigsResponse {
  readonly responses: readonly (ConfigResource & {
    readonly errorCode: number;
    readonly errorMessage: string | null;
  })[];
}

/** AlterConfigs and IncrementalAlterConfigs. */
export const checkAlterConfigs: Check<AlterConfigsRequest, AlterConfigsResponse> = (request, { access }) => {
  const errors = new Map(request.resources.map((resource) => [resource, alterError(access, resource)]));
  const { allowed, refused } = splitByAccess(request.resources, (resource) => errors.get(resource) === null);
  if (refused.length === 0) return { request };
  const results = refused.map((resource) => {
    const { resourceType, resourceName } = resource;
    return { ...errors.get(resource)!, resourceType, resourceName };
  });
  const complete = ({ responses = [], ...rest }: Init<AlterConfigsResponse>) => ({
    ...rest,
    responses: [...responses, ...results],
  });
  return { request: { ...request, resources: allowed }, complete };
};
