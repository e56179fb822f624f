/** Describes the controller's administrative decisions for the log. Fields are picked by name, so that none is secret. */
import { isLeaseClaim } from '../base/lease-names.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { clientMetricsKeys, groupKeys, topicKeys } from '../metadata/config/definitions.ts';
import { findBrokerKey } from '../metadata/config/describe.ts';
import { type ConfigKey, isSensitive } from '../metadata/config/types.ts';
import { apiKey } from '../protocol/api-table.ts';
import type { ApiMessages } from '../protocol/generated/api-messages.d.ts';
import type { ClientQuotaRecord } from '../protocol/generated/client-quota-record.js';
import type { ConfigRecord } from '../protocol/generated/config-record.js';
import { recordKey } from '../protocol/record-keys.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '../security/acl-codes.ts';
import type { AclContent } from '../security/acl-filter.ts';
import type { AdminChange } from '../security/event-log.ts';
import type { Decision } from './decision.ts';

type Messages<Name extends keyof typeof apiKey> = ApiMessages[(typeof apiKey)[Name]];
type Describers = {
  readonly [Name in keyof typeof apiKey]?: (
    decision: Decision<Messages<Name>['response']>,
    request: Messages<Name>['request'],
  ) => Iterable<AdminChange>;
};

const succeeded = ({ errorCode }: { readonly errorCode?: number }): boolean => !errorCode;

const describers: Describers = {
  *CreateTopics({ response }, request) {
    for (const { name, topicId, numPartitions: partitions, replicationFactor } of response.topics.filter(succeeded)) {
      const fields = () => {
        const { configs } = request.topics.find((each) => each.name === name)!;
        return {
          topic: name,
          topicId,
          partitions,
          replicationFactor,
          configs: shown(configResourceType.topic, configs),
        };
      };
      yield ['a topic was created', fields];
    }
  },
  *DeleteTopics({ response }) {
    for (const { name, topicId } of response.responses.filter(succeeded))
      yield ['a topic was deleted', () => ({ topic: name, topicId })];
  },
  *CreatePartitions({ response }, { topics }) {
    const counts = new Map(topics.map(({ name, count }) => [name, count]));
    for (const { name } of response.results.filter(succeeded))
      yield ['partitions were added to a topic', () => ({ topic: name, partitions: counts.get(name) })];
  },
  *DeleteAcls({ response }) {
    for (const { matchingAcls } of response.filterResults.filter(succeeded))
      for (const acl of matchingAcls) yield ['an ACL was deleted', () => aclFields(acl)];
  },
  *AlterPartitionReassignments({ response }, { topics }) {
    const accepted = new Set(
      response.responses.flatMap(({ name, partitions }) =>
        partitions.filter(succeeded).map(({ partitionIndex }) => `${name}-${partitionIndex}`),
      ),
    );
    for (const { name, partitions } of topics) {
      const replicas = partitions
        .filter(({ partitionIndex }) => accepted.has(`${name}-${partitionIndex}`))
        .map((each) => [each.partitionIndex, each.replicas ?? 'cancelled']);
      if (replicas.length > 0)
        yield ['partitions were reassigned', () => ({ topic: name, replicas: Object.fromEntries(replicas) })];
    }
  },
  *ElectLeaders({ response }, { electionType }) {
    const election = electionType === 0 ? 'preferred' : 'unclean';
    for (const { topic, partitionResult } of response.replicaElectionResults) {
      const partitions = partitionResult.filter(succeeded).map(({ partitionId }) => partitionId);
      if (partitions.length > 0) yield ['leaders were elected', () => ({ topic, partitions, election })];
    }
  },
  *UpdateFeatures(_decision, { featureUpdates }) {
    for (const { feature, maxVersionLevel: version } of featureUpdates)
      yield ['a feature level was set', () => ({ feature, version })];
  },
  AlterConfigs: configChanges,
  IncrementalAlterConfigs: configChanges,
  CreateAcls: recordChanges,
  AlterClientQuotas: recordChanges,
  AlterUserScramCredentials: recordChanges,
  CreateDelegationToken: recordChanges,
  RenewDelegationToken: recordChanges,
  ExpireDelegationToken: recordChanges,
  UnregisterBroker: recordChanges,
  UnregisterController: recordChanges,
};

const describersByKey = new Map<number, (decision: never, request: never) => Iterable<AdminChange>>(
  Object.entries(describers).map(([name, describe]) => [apiKey[name as keyof typeof apiKey], describe]),
);

/** Undefined if the API is not administrative, or if the request has changed nothing. */
export function adminChangesOf(
  key: number,
  request: never,
  decision: Decision<object>,
): Iterable<AdminChange> | undefined {
  if (decision.records.length === 0 && decision.kraftVersion === undefined) return undefined;
  return describersByKey.get(key)?.(decision as never, request);
}

const pick =
  (...names: string[]) =>
  (message: Record<string, unknown>) =>
    Object.fromEntries(names.map((name) => [name, message[name]]));

const recordLines: Readonly<Record<number, readonly [string, (message: never) => object] | undefined>> = {
  [recordKey.accessControlEntry]: ['an ACL was created', aclFields],
  [recordKey.clientQuota]: ['a quota was changed', quotaFields],
  [recordKey.userScramCredential]: ["a user's SCRAM credential was set", credentialFields],
  [recordKey.removeUserScramCredential]: ["a user's SCRAM credential was deleted", credentialFields],
  [recordKey.delegationToken]: ['a delegation token was created or given a new expiry', pick('tokenId', 'owner')],
  [recordKey.removeDelegationToken]: ['a delegation token was deleted', pick('tokenId')],
  [recordKey.unregisterBroker]: ['a broker was unregistered', pick('brokerId')],
  [recordKey.unregisterController]: ['a controller was unregistered', pick('controllerId')],
};

function* recordChanges({ records }: Decision<object>): Iterable<AdminChange> {
  for (const record of records) {
    const line = recordLines[record.apiKey];
    if (line !== undefined) yield [line[0], () => line[1](record.message as never)];
  }
}

function* configChanges({ records }: Decision<object>): Iterable<AdminChange> {
  const configs = records.flatMap((each) => (each.apiKey === recordKey.config ? (each.message as ConfigRecord) : []));
  for (const own of Map.groupBy(configs, (each) => `${each.resourceType} ${each.resourceName}`).values()) {
    const { resourceType: type, resourceName: name } = own[0]!;
    // A command renews its claim to a lease every few seconds, which would bury the operators' changes in the log.
    if (type === configResourceType.clientMetrics && isLeaseClaim(name)) continue;
    const resource = { [nameOf(configResourceType, type)]: name || '<default>' };
    yield ['configs were changed', () => ({ ...resource, configs: shown(type, own) })];
  }
}

function definitionOf(type: number, name: string): ConfigKey | undefined {
  if (type === configResourceType.broker) return findBrokerKey(name);
  if (type === configResourceType.topic) return topicKeys.get(name);
  return (type === configResourceType.group ? groupKeys : clientMetricsKeys).get(name);
}

/** As in DescribeConfigs, the value of an unknown key counts as secret. A deleted config is null. */
function shown(type: number, configs: readonly { readonly name: string; readonly value: string | null }[]): object {
  return Object.fromEntries(
    configs.map(({ name, value }) => [
      name,
      value !== null && isSensitive(definitionOf(type, name)?.type) ? '[hidden]' : value,
    ]),
  );
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(codes).find((name) => codes[name] === code) ?? String(code);
}

function aclFields(acl: AclContent): object {
  return {
    acl: {
      permission: nameOf(aclPermission, acl.permissionType),
      principal: acl.principal,
      host: acl.host,
      operation: nameOf(aclOperation, acl.operation),
      resource: nameOf(aclResource, acl.resourceType),
      pattern: nameOf(aclPattern, acl.patternType),
      name: acl.resourceName,
    },
  };
}

function quotaFields({ entity, key, value, remove }: ClientQuotaRecord): object {
  const names = entity.map(({ entityType, entityName }) => [entityType, entityName ?? '<default>']);
  return { entity: Object.fromEntries(names), quota: key, value: remove ? null : value };
}

function credentialFields({ name, mechanism }: { readonly name: string; readonly mechanism: number }): object {
  return { user: name, mechanism: mechanism === 1 ? 'SCRAM-SHA-256' : 'SCRAM-SHA-512' };
}
