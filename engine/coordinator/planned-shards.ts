import { availableCores } from '../io/available-cores.ts';
import { availableMemory } from '../io/available-memory.ts';
import { type BrokerConfig, shardCount } from '../metadata/config/broker-config.ts';
import { canMoveConnections } from './can-move-connections.ts';

/** Read once, because the thread pool and the node must agree even if a quota changes during the start. */
let host: { readonly cores: number; readonly memoryBytes: number } | undefined;

/** The most shards on this host. */
export function plannedShards(config: BrokerConfig): number {
  host ??= { cores: availableCores(), memoryBytes: availableMemory() };
  return shardCount(config, host.cores, host.memoryBytes);
}

/**
 * The number of shards that are always in use. All are if work could not follow the load: with tiered storage, or with
 * connections that cannot move.
 */
export function plannedHomeShards(config: BrokerConfig): number {
  const shards = plannedShards(config);
  if (config.values.boolean('remote.log.storage.system.enable') || !canMoveConnections(config)) return shards;
  return Math.min(shards, config.values.number('millrace.shards.min'));
}
