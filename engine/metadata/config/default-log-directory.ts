import type { BrokerConfig } from './broker-config.ts';

/**
 * Why the node's log directory must not be formatted; null if it may be. Apache Kafka's default lies in /tmp, which
 * systems clean, so it serves only a node that already has its data there.
 */
export function unnamedDirectoryProblem({ originals, isBroker, logDirs }: BrokerConfig): string | null {
  const keys = ['log.dirs', 'log.dir', ...(isBroker ? [] : ['metadata.log.dir'])];
  if (keys.some((key) => originals.has(key))) return null;
  return `log.dirs is not set, and its default ${logDirs[0]} is in a directory that systems clean. Set log.dirs to where the data belongs.`;
}
