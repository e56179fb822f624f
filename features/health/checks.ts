/** The checks of a cluster's health. The console's overview, `millrace status` and the health alert all run this list. */

import type { Client } from '#client/client.ts';
import { schemasTopic as defaultSchemasTopic } from '#engine/base/feature-topics.ts';
import { unfinishedRestores } from '../backup/restore/unfinished.ts';
import { mirrorWarnings } from '../mirror/admin/warnings.ts';
import { brokerDifferences } from './broker-differences.ts';
import { brokerConditions } from './conditions.ts';
import { unloadedCoordinators } from './coordinators.ts';
import { corruptionWarnings } from './corruption.ts';
import { unwritableDirectories } from './directories.ts';
import { diskWarnings, unreadDisks } from './disks.ts';
import type { HealthFacts } from './facts.ts';
import type { HealthFinding } from './finding.ts';
import { flushLimits, unflushedReplicas } from './flushes.ts';
import { internalReplication } from './internal-replication.ts';
import { sharedMachines } from './machines.ts';
import { partitionWarnings } from './partitions.ts';
import { stalledQueues } from './queues.ts';
import { quorumWarnings, twoVotersWarning } from './quorum.ts';
import { downBrokers, hiddenTopics, offlineReplicas } from './replicas.ts';
import type { StatusCheck } from './run-checks.ts';
import { registryWarnings } from './schemas.ts';
import { unappliedSettings } from './settings/check.ts';
import { singleReplicas } from './single-replicas.ts';
import { strayLogFindings } from './stray-logs.ts';
import { remoteMetadataReplication, tierWarnings } from './tier.ts';
import { hangingTransactions } from './transactions.ts';

/** The metrics count the overview's problems. */
type HealthView = 'overview' | 'status';

export interface HealthCheck extends Omit<StatusCheck, 'run'> {
  /** Its label in metrics, which never changes. A check without one is left to the alerts on the brokers' metrics. */
  readonly name?: string;
  /** May throw like that of a `StatusCheck`. */
  readonly run: (client: Client, facts: HealthFacts) => Promise<HealthFinding[]>;
  readonly onlyIn?: HealthView;
  /** `millrace status` shows its findings in a table, and does not repeat them as warnings. */
  readonly isTabulated?: true;
  /** Whether its findings stop work or endanger records. */
  readonly isCritical?: true;
  /** The console's page for its findings, as the address after `#/`. */
  readonly page?: string;
  /** Its findings name topics, which Describe on the cluster does not reveal. */
  readonly namesTopics?: true;
  /** It works without Describe on the cluster. */
  readonly isForEveryone?: true;
}

const factChecks: readonly HealthCheck[] = [
  {
    subject: 'the brokers',
    run: async (_client, facts) => diskWarnings(await facts.brokers()),
    page: 'brokers',
    isForEveryone: true,
    // A disk that is nearly full must not fail `status --check` on a developer's machine.
    onlyIn: 'overview',
  },
  { subject: 'the controllers', run: async (_client, facts) => quorumWarnings(await facts.members(), facts.server) },
  {
    subject: 'the number of voters',
    run: async (_client, facts) => twoVotersWarning(await facts.members()),
    onlyIn: 'status',
  },
  {
    subject: 'whether voters share a machine',
    run: async (_client, facts) => sharedMachines(await facts.members(), await facts.controllerProperties()),
    mayBeUnknown: true,
    onlyIn: 'status',
  },
  {
    subject: 'the partitions',
    run: async (_client, facts) => partitionWarnings(await facts.partitions()),
    isForEveryone: true,
    isTabulated: true,
  },
  {
    subject: 'the disks',
    run: async (_client, facts) => unreadDisks(await facts.brokers()),
    isForEveryone: true,
    onlyIn: 'overview',
  },
  {
    subject: 'for leftovers of maintenance',
    run: async (_client, facts) => (await facts.maintenance()).warnings,
    onlyIn: 'status',
  },
  {
    subject: 'for stray logs',
    run: async (_client, facts) => strayLogFindings(await facts.strayLogs()),
    mayBeUnknown: true,
    page: 'brokers',
  },
];

export const differencesCheck = {
  subject: "for differences between the brokers' settings",
  run: brokerDifferences,
  mayBeUnknown: true,
  onlyIn: 'status',
} as const satisfies HealthCheck;

const metadataChecks: readonly HealthCheck[] = [
  {
    name: 'brokers',
    subject: 'for brokers that are down',
    run: downBrokers,
    isCritical: true,
    page: 'brokers',
    isForEveryone: true,
  },
  { name: 'hidden-topics', subject: 'for hidden topics', run: hiddenTopics },
  {
    name: 'replicas',
    subject: 'offline replicas',
    run: offlineReplicas,
    isCritical: true,
    page: 'brokers',
    namesTopics: true,
    isForEveryone: true,
  },
];

export function healthChecks(schemasTopic = defaultSchemasTopic): HealthCheck[] {
  return [
    ...factChecks,
    ...metadataChecks,
    {
      name: 'directories',
      subject: 'the log directories',
      run: unwritableDirectories,
      isCritical: true,
      page: 'brokers',
    },
    {
      name: 'conditions',
      subject: 'certificates and stalled replicas',
      run: brokerConditions,
      isCritical: true,
      page: 'brokers',
    },
    {
      name: 'corruption',
      subject: 'for corrupt records',
      run: corruptionWarnings,
      isCritical: true,
      page: 'brokers',
      namesTopics: true,
    },
    {
      name: 'coordinators',
      subject: 'the coordinators',
      run: (client) => unloadedCoordinators(client),
      isCritical: true,
      page: 'brokers',
    },
    {
      name: 'queues',
      subject: 'for stalled queues',
      run: stalledQueues,
      isCritical: true,
      page: 'groups',
      namesTopics: true,
    },
    {
      name: 'transactions',
      subject: 'for hanging transactions',
      run: hangingTransactions,
      isCritical: true,
      page: 'transactions',
      namesTopics: true,
    },
    {
      name: 'internal-replication',
      subject: 'the replication of internal topics',
      run: (client, { server }) => internalReplication(client, schemasTopic, server),
      page: 'reassignments',
    },
    { subject: 'for topics with one replica', run: singleReplicas, onlyIn: 'status' },
    { name: 'tier', subject: 'tiered storage', run: tierWarnings },
    {
      name: 'tier-replication',
      subject: 'the replication of __remote_log_metadata',
      run: remoteMetadataReplication,
      page: 'reassignments',
    },
    { name: 'restores', subject: 'unfinished restores', run: unfinishedRestores, namesTopics: true },
    { name: 'mirrors', subject: 'mirrors', run: mirrorWarnings, page: 'mirrors', namesTopics: true },
    { name: 'schemas', subject: 'the schema topic', run: (client) => registryWarnings(client, schemasTopic) },
    { subject: 'the flushes', run: flushLimits, mayBeUnknown: true, onlyIn: 'status' },
    {
      subject: 'which replicas older brokers do not flush',
      run: unflushedReplicas,
      mayBeUnknown: true,
      onlyIn: 'status',
    },
    differencesCheck,
    { subject: 'for settings that do not apply', run: unappliedSettings, mayBeUnknown: true, onlyIn: 'status' },
  ];
}

export function checksFor(view: HealthView, schemasTopic?: string): HealthCheck[] {
  return healthChecks(schemasTopic).filter(({ onlyIn = view }) => onlyIn === view);
}

export function withFacts(check: HealthCheck, facts: HealthFacts): StatusCheck {
  return { ...check, run: (client) => check.run(client, facts) };
}
