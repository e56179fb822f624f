import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { canMoveConnections } from './can-move-connections.ts';
import { minShards } from './planned-shards.ts';

/** The number of permanently active shards. If connections cannot move to follow the load, that is all of them. */
export function homeShards(config: BrokerConfig, maxShards: number): number {
  const wanted = minShards(config);
  return wanted < maxShards && canMoveConnections(config) ? wanted : maxShards;
}
