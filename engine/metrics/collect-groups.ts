import type { GroupEvent } from '../groups/types.ts';
import type { GroupGauge } from './cell-layout.ts';
import { sumGauge } from './collect-shards.ts';
import { sumScalar } from './collect-traffic.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';

const byState: readonly (readonly [string, GroupGauge])[] = [
  ['numgroupsempty', 'emptyGroups'],
  ['numgroupspreparingrebalance', 'preparingGroups'],
  ['numgroupscompletingrebalance', 'completingGroups'],
  ['numgroupsstable', 'stableGroups'],
  ['numgroupsdead', 'deadGroups'],
];

const consumersByState: readonly (readonly [string, GroupGauge])[] = [
  ['empty', 'emptyConsumerGroups'],
  ['assigning', 'assigningConsumerGroups'],
  ['reconciling', 'reconcilingConsumerGroups'],
  ['stable', 'stableConsumerGroups'],
];

const streamsByState: readonly (readonly [string, GroupGauge])[] = [
  ['empty', 'emptyStreamsGroups'],
  ['not_ready', 'notReadyStreamsGroups'],
  ['assigning', 'assigningStreamsGroups'],
  ['reconciling', 'reconcilingStreamsGroups'],
  ['stable', 'stableStreamsGroups'],
];

const byEvent: readonly (readonly [string, GroupEvent])[] = [
  ['group_completed_rebalance_count', 'completedRebalances'],
  ['consumer_group_rebalance_count', 'consumerRebalances'],
  ['streams_group_rebalance_count', 'streamsRebalances'],
  ['offset_commit_count', 'committedOffsets'],
  ['share_group_rebalance_count', 'shareRebalances'],
  ['offset_expiration_count', 'expiredOffsets'],
  ['offset_deletion_count', 'deletedOffsets'],
];

/** Writes the metrics of the groups that this node coordinates. */
export function collectGroups(out: Exposition, source: MetricsSource): void {
  const manager = 'kafka_coordinator_group_groupmetadatamanager_';
  const groups = byState.map(([name, gauge]) => [name, sumGauge(source, gauge)] as const);
  const consumers = consumersByState.map(([state, gauge]) => [state, sumGauge(source, gauge)] as const);
  const streams = streamsByState.map(([state, gauge]) => [state, sumGauge(source, gauge)] as const);
  const sum = (counts: readonly (readonly [string, number])[]): number => counts.reduce((all, [, one]) => all + one, 0);
  out.single(`${manager}numgroups`, sum(groups));
  out.begin('kafka_server_group_coordinator_metrics_group_count');
  out.sample(sum(groups), 'classic').sample(sum(consumers), 'consumer');
  const [emptyShares, stableShares] = [sumGauge(source, 'emptyShareGroups'), sumGauge(source, 'stableShareGroups')];
  out.sample(emptyShares + stableShares, 'share').sample(sum(streams), 'streams');
  out.begin('kafka_server_group_coordinator_metrics_share_group_count');
  out.sample(emptyShares, 'empty').sample(stableShares, 'stable');
  out.single('kafka_server_share_coordinator_metrics_write_total', sumScalar(source, 'shareStateWrites'));
  out.begin('kafka_server_group_coordinator_metrics_consumer_group_count');
  for (const [state, count] of consumers) out.sample(count, state);
  out.begin('kafka_server_group_coordinator_metrics_streams_group_count');
  for (const [state, count] of streams) out.sample(count, state);
  for (const [name, count] of groups) out.single(`${manager}${name}`, count);
  out.single(`${manager}numoffsets`, sumGauge(source, 'groupOffsets'));
  for (const [name, event] of byEvent) {
    out.single(`kafka_server_group_coordinator_metrics_${name}`, sumScalar(source, event));
  }
}
