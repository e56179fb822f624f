import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { canMoveConnections } from './can-move-connections.ts';
import { minShards } from './planned-shards.ts';

/** The number of shards that are always in use. All are if connections cannot move, and so cannot follow the load. */
export function homeShards(config: BrokerConfig, maxShards: number): number {
  const wanted = minShards(config);
  return wanted < maxShards && canMoveConnections(config) ? wanted : maxShards;
}
