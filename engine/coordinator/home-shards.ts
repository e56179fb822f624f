import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { canMoveConnections } from './can-move-connections.ts';
import { minShards } from './planned-shards.ts';

/**
 * The number of shards that are always in use. All are if work could not follow the load: with tiered storage, or with
 * connections that cannot move.
 */
export function homeShards(config: BrokerConfig, maxShards: number): number {
  const wanted = minShards(config);
  if (wanted >= maxShards || config.values.boolean('remote.log.storage.system.enable')) return maxShards;
  return canMoveConnections(config) ? wanted : maxShards;
}
