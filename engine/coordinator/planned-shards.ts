import type { Logger } from '../base/logger.ts';
import { availableCores } from '../io/available-cores.ts';
import { availableMemory } from '../io/available-memory.ts';
import { type BrokerConfig, coreCount, shardCount, shardsThatFit } from '../metadata/config/broker-config.ts';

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

/** Logs if the host's memory reduces the number of shards, or is too little for those that are configured. */
export function logMemoryForShards(config: BrokerConfig, logger: Logger): void {
  const { cores, memoryBytes } = hostResources();
  const shards = plannedShards(config);
  const fit = shardsThatFit(memoryBytes);
  const withEnoughMemory = shardCount(config, cores);
  if (shards > fit) {
    logger.warn(
      { shards, fit },
      'the node may run out of memory when its shards are saturated: add memory, or lower millrace.shards.max',
    );
  } else if (shards < withEnoughMemory) {
    logger.info(
      { shards, withEnoughMemory },
      'the available memory limits the number of shards: add memory, or set both num.io.threads and millrace.shards.max',
    );
  }
}

export function nodeCores(config: BrokerConfig): number {
  return coreCount(config, hostResources().cores);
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
