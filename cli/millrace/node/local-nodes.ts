/** The nodes that run on this machine, with their configurations. */
import { realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Address } from '#client/addresses.ts';
import { isThisMachine } from '#engine/coordinator/machine-name.ts';
import { type BrokerConfig, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { installation } from '#features/common/installation.ts';
import { readPropertiesIfPresent } from '#features/common/properties-file.ts';
import { listProcesses, nodesAmong } from '../../kit/server/running-nodes.ts';

export interface ConfiguredNode {
  readonly config: BrokerConfig;
  readonly metadataDirectory: string;
  readonly logDirectories: readonly string[];
}

/** The node with this listener; undefined for a remote address. */
export function nodeAt({ host, port }: Address, nodes: readonly ConfiguredNode[]): ConfiguredNode | undefined {
  return nodes.find(({ config }) => config.listeners.some((each) => each.port === port) && isThisMachine(host, config));
}

export function localNodes(): ConfiguredNode[] {
  const processes = listProcesses();
  const launcher = realpathSync(join(installation, 'bin/millrace.js'));
  return nodesAmong(processes, launcher, readPropertiesIfPresent).flatMap(({ pid, properties }) => {
    try {
      const config = parseBrokerConfig(properties);
      const directory = processes.find((each) => each.pid === pid)?.directory ?? '';
      const logDirectories = config.isBroker ? config.logDirs.map((path) => resolve(directory, path)) : [];
      return [{ config, metadataDirectory: resolve(directory, config.metadataLogDir), logDirectories }];
    } catch (error) {
      // The file was edited or removed after that node started.
      if (error instanceof ConfigError) return [];
      throw error;
    }
  });
}
