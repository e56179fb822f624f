/** A Millrace node inside the test's process, so that tests can inject shard failures and inspect shard state. */

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BroadcastChannel } from 'node:worker_threads';
import { Node } from '#engine/coordinator/node.ts';
import type { NodeOptions } from '#engine/coordinator/node-options.ts';
import { type LogLevel, levelsFrom } from '#engine/io/logger.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { ShardStats } from '#engine/shard/shard-stats.ts';
import type { ShardCommand } from '#engine/shard/shard-task.ts';
import { LinkError } from '#engine/threads/link-error.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { controlCodec } from '#workers/control-codec.ts';
import { MemoryLogger } from '../worlds/memory-logger.ts';
import { type Fault, faultChannel } from './faulty-shard.ts';
import { freePorts } from './free-port.ts';
import { makeTempDir, removeTempDir } from './temp-dir.ts';
import { waitTimeoutMs } from './until.ts';

/** Use an in-memory file system if available, because tests create and flush thousands of logs. */
const sharedMemory = '/dev/shm';

export interface EmbeddedOptions extends Pick<NodeOptions, 'shardDeathsAllowed' | 'shardHeapMb'> {
  readonly properties?: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** Gives brokers a listener of their own, on `brokersPort`. */
  readonly hasBrokerListener?: boolean;
}

export class EmbeddedNode {
  readonly port: number;
  readonly brokersPort: number;
  readonly node: Node;
  readonly logger: MemoryLogger;
  /** The node's fatal errors, if any. */
  readonly fatal: string[];
  readonly directory: string;
  readonly #faults = new BroadcastChannel(faultChannel);

  private constructor(ports: readonly number[], node: Node, logger: MemoryLogger, fatal: string[], directory: string) {
    [this.port, this.brokersPort] = ports as [number, number];
    this.node = node;
    this.logger = logger;
    this.fatal = fatal;
    this.directory = directory;
  }

  static async start(t: { after(run: () => unknown): void }, options: EmbeddedOptions = {}): Promise<EmbeddedNode> {
    const directory =
      options.directory ?? makeTempDir('millrace-', existsSync(sharedMemory) ? sharedMemory : undefined);
    const [port, brokersPort, controllerPort] = await freePorts(3);
    const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`;
    const properties = new Map(
      Object.entries({
        'process.roles': 'broker,controller',
        'node.id': '1',
        'controller.quorum.voters': `1@127.0.0.1:${controllerPort}`,
        listeners,
        'controller.listener.names': 'CONTROLLER',
        'log.dirs': directory,
        'num.io.threads': '2',
        'millrace.shards.max': '8',
        'millrace.shards.min': '8',
        // The coordinator shares its thread with the test, which can delay its heartbeats.
        'broker.session.timeout.ms': '60000',
        'offsets.topic.replication.factor': '1',
        'millrace.http.listeners': '',
        'millrace.metrics.listener': '',
        ...(options.hasBrokerListener === true ? brokerListener(listeners, brokersPort!) : {}),
        ...options.properties,
      }),
    );
    const logger = new MemoryLogger();
    const fatal: string[] = [];
    const { shardDeathsAllowed, shardHeapMb } = options;
    const node = new Node({
      properties,
      config: parseBrokerConfig(properties),
      logger,
      logLevels: levelsFrom((process.env.MILLRACE_LOG_LEVEL as LogLevel | undefined) ?? 'silent'),
      shardEntry: new URL('./faulty-shard.ts', import.meta.url),
      remoteEntry: new URL('../../../workers/remote.ts', import.meta.url),
      metricsEntry: new URL('../../../workers/metrics.ts', import.meta.url),
      checksum,
      compression,
      codec: controlCodec(),
      ...(shardDeathsAllowed === undefined ? {} : { shardDeathsAllowed }),
      ...(shardHeapMb === undefined ? {} : { shardHeapMb }),
      fatal: (reason) => fatal.push(reason),
    });
    await node.start();
    const embedded = new EmbeddedNode([port!, brokersPort!], node, logger, fatal, directory);
    t.after(async () => {
      await embedded.stop();
      if (options.directory === undefined) removeTempDir(directory);
    });
    return embedded;
  }

  #stopped: Promise<void> | undefined;

  stop(): Promise<void> {
    this.#faults.close();
    this.#stopped ??= this.node.stop();
    return this.#stopped;
  }

  /** Injects a fault once every shard is listening, because a shard may still be restarting. */
  async inflict(fault: Fault): Promise<void> {
    await this.stats();
    this.#faults.postMessage(fault);
  }

  /** Sends a shard a command as the coordinator would. */
  command(shard: number, command: ShardCommand): void {
    this.#faults.postMessage({ shard, command });
  }

  /** The number of shard deaths that the node has handled. */
  deaths(): number {
    return this.logger.lines.filter(({ message }) => message === 'a shard died').length;
  }

  /** Retries while a shard is dead or blocked. */
  async stats(): Promise<ShardStats[]> {
    for (;;) {
      try {
        return await this.node.stats();
      } catch (error) {
        if (!(error instanceof LinkError) || error.reason === 'closed') throw error;
        await sleep(50);
      }
    }
  }

  /** Returns the shards' statistics once two consecutive samples are equal. */
  async quietStats(withinMs = waitTimeoutMs): Promise<ShardStats[]> {
    const deadline = performance.now() + withinMs;
    let last = '';
    while (performance.now() < deadline) {
      const stats = await this.stats();
      const text = JSON.stringify(stats);
      if (text === last && stats.every((shard) => shard.waiting === 0 && shard.requestsInFlight === 0)) return stats;
      last = text;
      await sleep(50);
    }
    return this.stats();
  }
}

function brokerListener(listeners: string, port: number): Readonly<Record<string, string>> {
  return {
    listeners: `${listeners},BROKERS://127.0.0.1:${port}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'BROKERS',
  };
}

/** The resource counts that must return to their initial values after any workload. */
export function resourcesInUse(stats: readonly ShardStats[]): object[] {
  return stats.map(
    ({ shard, arena, links, connections, requestsInFlight, fetchCalls, fetchGuests, waiting, heapBytes }) => ({
      shard,
      chunks: arena.liveChunks,
      counts: arena.heldCounts,
      links: links.map(({ creditsOutstanding, pending, returnsPending, controlQueued }) => ({
        creditsOutstanding,
        pending,
        returnsPending,
        controlQueued,
      })),
      connections,
      requestsInFlight,
      fetchCalls,
      fetchGuests,
      waiting,
      heapBytes,
    }),
  );
}
