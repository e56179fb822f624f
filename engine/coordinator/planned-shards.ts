import { availableCores } from '../io/available-cores.ts';
import { availableMemory } from '../io/available-memory.ts';
import { type BrokerConfig, shardCount } from '../metadata/config/broker-config.ts';

/** Read once, because the thread pool and the node must agree even if a quota changes during the start. */
let host: { readonly cores: number; readonly memoryBytes: number } | undefined;

/** The maximum number of shards on this host. */
export function plannedShards(config: BrokerConfig): number {
  host ??= { cores: availableCores(), memoryBytes: availableMemory() };
  return shardCount(config, host.cores, host.memoryBytes);
}

/** The number of shards that `millrace.shards.min` keeps in use. */
export function minShards(config: BrokerConfig): number {
  return Math.min(plannedShards(config), config.values.number('millrace.shards.min'));
}
