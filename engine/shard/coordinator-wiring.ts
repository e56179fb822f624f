/** Creates a shard's group, transaction and share coordinators, which keep their state in internal topics. */

import type { LoggerName } from '../base/log-levels.ts';
import { loggerOf } from '../base/logger.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { ClusterView } from '../metadata/delta.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { Forwarder } from './controller/forwarder.ts';
import { createGroupMachines, type GroupMachines } from './groups/group-machines.ts';
import { findLogStarts } from './groups/log-starts.ts';
import type { Shard } from './shard.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';
import { ShardShareState } from './share/state/shard-share-state.ts';
import type { TopicMachinesOptions } from './topic-machines/topic-machines.ts';
import { ShardTransactions } from './transactions/shard-transactions.ts';

export interface CoordinatorParts {
  /** The shard is still being constructed, so its later parts are accessed through functions. */
  readonly shard: Shard;
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly metrics: Metrics;
  readonly forwarder: () => Forwarder;
  readonly cluster: () => ClusterView;
}

export function createGroups(parts: CoordinatorParts): GroupMachines {
  const { shard, start, environment, metrics } = parts;
  return createGroupMachines({
    ...machinesOptions(parts, 'org.apache.kafka.coordinator.group'),
    environment,
    topics: shard.groupTopics,
    authorizer: shard.access.authorizer,
    configsOf: (groupId) => shard.resourceConfigs.ofType(configResourceType.group).get(groupId),
    count: (event, times) => metrics.add(event, times),
    shareState: () => shard.shareState.client,
    findLogStarts: (partitions) =>
      findLogStarts({ nodeId: start.nodeId, metadata: shard.metadata, calls: shard.monitoring.calls }, partitions),
  });
}

export function createTransactions(parts: CoordinatorParts): ShardTransactions {
  const { shard, start, environment, cluster } = parts;
  return new ShardTransactions({
    machines: {
      ...machinesOptions(parts, 'kafka.coordinator.transaction'),
      clock: environment.expiryClock ?? environment.clock,
      onLoaded: (ms) => parts.metrics.countTime('transactionLoad', ms),
    },
    start,
    environment,
    metadata: shard.metadata,
    openBrokerCalls: shard.openBrokerCalls,
    groups: shard.groups,
    requests: () => shard.requests,
    produce: () => shard.produce,
    cluster,
  });
}

export function createShareState(parts: CoordinatorParts): ShardShareState {
  const { shard, start, environment, metrics, forwarder, cluster } = parts;
  return new ShardShareState({
    machines: machinesOptions(parts, 'org.apache.kafka.coordinator.share'),
    start,
    environment,
    metrics,
    openBrokerCalls: shard.openBrokerCalls,
    requests: () => shard.requests,
    forwarder,
    cluster,
  });
}

function machinesOptions({ shard, start, environment }: CoordinatorParts, name: LoggerName): TopicMachinesOptions {
  const { clock, checksum, compression } = environment;
  const logger = loggerOf(environment.clientLog, name);
  const { replicas, config } = shard;
  return { replicas, config, nodeId: start.nodeId, clock, logger, checksum, compression };
}
