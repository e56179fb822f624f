import { availableCores } from '../io/available-cores.ts';
import { availableMemory } from '../io/available-memory.ts';
import { type BrokerConfig, shardCount } from '../metadata/config/broker-config.ts';

/** Read once, because the thread pool and the node must agree even if a quota changes during the start. */
let host: { readonly cores: number; readonly memoryBytes: number } | undefined;

/** A background thread may hold a batch of `batchLimits.inflatedBytes`, and its recompressed form. */
const memoryBytesPerBackgroundThread = 512 * 1024 * 1024;

export function hostResources(): NonNullable<typeof host> {
  host ??= { cores: availableCores(), memoryBytes: availableMemory() };
  return host;
}

/** The maximum number of shards on this host. */
export function plannedShards(config: BrokerConfig): number {
  const { cores, memoryBytes } = hostResources();
  return shardCount(config, cores, memoryBytes);
}

/** The maximum number of shards that the cores and the configuration would allow with enough memory. */
export function shardsWithEnoughMemory(config: BrokerConfig): number {
  return shardCount(config, hostResources().cores);
}

export function nodeCores({ values }: BrokerConfig): number {
  return values.number('millrace.cores') || hostResources().cores;
}

/** The number of threads that recompress and validate batches at a time. */
export function backgroundThreads(config: BrokerConfig): number {
  const affordable = Math.floor(hostResources().memoryBytes / memoryBytesPerBackgroundThread);
  return Math.max(1, Math.min(nodeCores(config), affordable));
}

/** The number of shards that `millrace.shards.min` keeps in use. */
export function minShards(config: BrokerConfig): number {
  return Math.min(plannedShards(config), config.values.number('millrace.shards.min'));
}
