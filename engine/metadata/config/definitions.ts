/** All configuration keys of Kafka 4.4, by resource type. */
import { readTable } from './definition-table.ts';
import { authorizerTable } from './definitions/authorizer.ts';
import { brokerDynamicOnlyTable } from './definitions/broker-dynamic-only.ts';
import { brokerGroupsTable } from './definitions/broker-groups.ts';
import { brokerInternalTable } from './definitions/broker-internal.ts';
import { brokerKraftTable } from './definitions/broker-kraft.ts';
import { brokerLogTable } from './definitions/broker-log.ts';
import { brokerNetworkTable } from './definitions/broker-network.ts';
import { brokerRemoteTable } from './definitions/broker-remote.ts';
import { brokerReplicationTable } from './definitions/broker-replication.ts';
import { brokerSecurityTable } from './definitions/broker-security.ts';
import { brokerTransactionsTable } from './definitions/broker-transactions.ts';
import { clientMetricsTable } from './definitions/client-metrics.ts';
import { groupInternalTable, groupTable, millraceGroupTable } from './definitions/group.ts';
import { millraceTable } from './definitions/millrace.ts';
import { schemaCheckTable, topicTable } from './definitions/topic.ts';
import type { ConfigKey } from './types.ts';

export type ConfigKeys = ReadonlyMap<string, ConfigKey>;

const described = () => false;
const internal = () => true;

/** The sections of broker keys, in documentation order. */
export const brokerTables: readonly { readonly title: string; readonly table: string }[] = [
  { title: 'Node and metadata quorum', table: brokerKraftTable },
  { title: 'Listeners, connections, requests, quotas, metrics', table: brokerNetworkTable },
  { title: 'Logs', table: brokerLogTable },
  { title: 'Replication', table: brokerReplicationTable },
  { title: 'Transactions and producers', table: brokerTransactionsTable },
  { title: 'Groups, offsets, share state', table: brokerGroupsTable },
  { title: 'Security', table: brokerSecurityTable },
  { title: 'Tiered storage', table: brokerRemoteTable },
];

/** Keys of brokers and controllers, as in server.properties. */
export const brokerKeys: ConfigKeys = index([
  ...brokerTables.flatMap((part) => readTable(part.table, described)),
  ...readTable(brokerInternalTable, internal),
]);

/** Millrace-specific keys of server.properties. Kafka's tools see them only if they are set. */
export const millraceKeys: ConfigKeys = index(readTable(millraceTable, described));

/** Keys of the authorizer. Apache Kafka's tools see them only if they are set. */
export const authorizerKeys: ConfigKeys = index(readTable(authorizerTable, described));

/** All keys that a node reads from server.properties. */
export const nodeKeys: ConfigKeys = index([
  ...brokerKeys.values(),
  ...authorizerKeys.values(),
  ...millraceKeys.values(),
]);

/** The replication quotas, which can only be set dynamically. */
export const dynamicOnlyBrokerKeys: ConfigKeys = index(readTable(brokerDynamicOnlyTable, described));

/** Topic keys that Apache Kafka does not have. Its tools see them only if they are set. */
export const schemaCheckKeys: ConfigKeys = index(readTable(schemaCheckTable, internal));

export const topicKeys: ConfigKeys = index([
  ...readTable(topicTable, (name) => name.startsWith('internal.')),
  ...schemaCheckKeys.values(),
]);

/** Keys of groups that Apache Kafka does not have. */
export const millraceGroupKeys: ConfigKeys = index(readTable(millraceGroupTable, internal));

/** Keys of groups (resource type GROUP). */
export const groupKeys: ConfigKeys = index([
  ...readTable(groupTable, described),
  ...readTable(groupInternalTable, internal),
  ...millraceGroupKeys.values(),
]);

/** Keys of client metrics subscriptions (KIP-714). */
export const clientMetricsKeys: ConfigKeys = index(readTable(clientMetricsTable, described));

function index(keys: readonly ConfigKey[]): ConfigKeys {
  const sorted = [...keys].sort((a, b) => (a.name < b.name ? -1 : 1));
  return new Map(sorted.map((key) => [key.name, key]));
}
