import type { Uuid } from '../base/brands.ts';
import type { Checksum, Compression } from '../base/codec.ts';
import type { LogLevels } from '../base/log-levels.ts';
import type { Logger } from '../base/logger.ts';
import type { NodeNetwork } from '../io/net/node-network.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { ControlCodec } from '../threads/mesh.ts';
import type { ChosenPorts } from './chosen-ports.ts';
import type { ShardRunner } from './shard-pool.ts';

export interface NodeOptions {
  readonly properties: ReadonlyMap<string, string>;
  /** The configuration with its ephemeral ports resolved: see `choosePorts`. */
  readonly config: BrokerConfig;
  /** The ephemeral ports in `config`. */
  readonly ports?: ChosenPorts;
  /** The configuration file as it was given; undefined without one. */
  readonly file?: string | undefined;
  readonly logger: Logger;
  readonly logLevels: LogLevels;
  /** The cluster for which new directories are formatted; without it see `mayFormat`. */
  readonly newClusterId?: Uuid | undefined;
  /** Runs the shards, if it was started beforehand; otherwise the node starts threads. */
  readonly threads?: ShardRunner | undefined;
  /** Replaces the system's network between nodes. */
  readonly network?: NodeNetwork;
  /** The module of the shards' resident task. */
  readonly shardEntry: URL;
  /** The module of the thread that serves metrics; without it none are served. */
  readonly metricsEntry?: URL;
  /** The module of the gateway thread. Without it, no gateway runs. */
  readonly gatewayEntry?: URL;
  /** The module of the thread for tiered storage; needed if that is on. */
  readonly remoteEntry?: URL;
  /** The module of the mirror thread. */
  readonly mirrorEntry?: URL;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly codec: ControlCodec;
  /** How many shard crashes per minute the process tolerates. The default is two. */
  readonly shardDeathsAllowed?: number;
  /** A limit for each shard's heap, in place of V8's own. */
  readonly shardHeapMb?: number;
  /** The node cannot continue. Called once, with the reason to log. `status`: the exit status, default 3. */
  readonly fatal: (reason: string, error: unknown, status?: number) => void;
}
