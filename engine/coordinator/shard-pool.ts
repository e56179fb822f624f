import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import type { Piscina } from 'piscina';
import type { Logger } from '../base/logger.ts';
import { takeDescriptor } from '../io/net/hand-over.ts';
import type { ShardCommand, ShardReport, ShardTask } from '../shard/shard-task.ts';
import { ConnectionRelay } from './connection-relay.ts';
import type { NodeOptions } from './node-options.ts';
import { minShards, plannedShards } from './planned-shards.ts';

/** For a package that is loaded when threads are needed: a node for tests has none. */
const require = createRequire(import.meta.url);

/** What runs the shards' resident tasks: a pool of threads, or the thread that it was made on. */
export interface ShardRunner extends Pick<Piscina, 'threads' | 'destroy'> {
  run(task: ShardTask, options: { readonly transferList: MessagePort[] }): Promise<unknown>;
  on(event: 'error', listener: (error: unknown) => void): unknown;
}

export interface ShardPoolOptions {
  readonly shards: number;
  shardsInUse(): number;
  readonly connectionCounts: SharedArrayBuffer;
  readonly threads: ShardRunner;
  readonly logger: Logger;
  taskOf(shard: number): Omit<ShardTask, 'port'>;
  onReport(shard: number, report: ShardReport): void;
  /** A shard's thread has ended, because of `error`. True: start it again. */
  onDeath(shard: number, error: unknown): boolean;
}

/**
 * Starts a thread for each shard that is certainly needed, without its task. They boot while the node does its first
 * steps, which saves a third of the start. Undefined for a node that is only a controller.
 */
export function bootThreads(options: Pick<NodeOptions, 'config' | 'shardEntry' | 'shardHeapMb'>): Piscina | undefined {
  const { config, shardEntry, shardHeapMb } = options;
  if (!config.isBroker) return undefined;
  const shards = plannedShards(config);
  const { Piscina: Pool } = require('piscina') as typeof import('piscina');
  // 'sync' would block a thread's event loop between tasks. These tasks never end, and their event loops must run.
  return new Pool({
    filename: shardEntry.href,
    minThreads: minShards(config),
    maxThreads: shards,
    idleTimeout: Number.POSITIVE_INFINITY,
    atomics: 'disabled',
    ...(shardHeapMb === undefined ? {} : { resourceLimits: { maxOldGenerationSizeMb: shardHeapMb } }),
  });
}

/** The threads of the shards: a pool with one task for each thread, which lasts as long as the process. */
export class ShardPool {
  private readonly options: ShardPoolOptions;
  private readonly pool: ShardRunner;
  private readonly ports: (MessagePort | undefined)[] = [];
  /** By shard: resolves when its thread is gone, and everything that it had under way. */
  private readonly exits: (Promise<void> | undefined)[] = [];
  private readonly relay: ConnectionRelay;
  private isClosing = false;

  constructor(options: ShardPoolOptions) {
    this.options = options;
    this.relay = new ConnectionRelay({
      shards: options.shardsInUse,
      connectionCounts: options.connectionCounts,
      accept: takeDescriptor,
      isAlive: (shard) => this.isAlive(shard),
      send: (shard, command) => this.send(shard, command),
    });
    this.pool = options.threads;
  }

  start(shard: number): void {
    const { port1, port2 } = new MessageChannel();
    this.ports[shard] = port1;
    port1.on('message', (report: ShardReport) => {
      if (report.kind === 'ready') this.watchExit(shard, report.threadId);
      if (report.kind === 'handOver') this.relay.take(shard, report);
      else if (report.kind === 'adopted') this.relay.adopted(report.fd);
      else if (report.kind === 'pass') this.pass(shard, report);
      else this.options.onReport(shard, report);
    });
    const task = { ...this.options.taskOf(shard), port: port2 };
    this.pool.run(task, { transferList: [port2] }).then(
      () => this.ended(shard, undefined),
      (error: unknown) => this.ended(shard, error ?? new Error('the thread ended')),
    );
  }

  /** False between a death and the next start, and for good if the shard is not started again. */
  isAlive(shard: number): boolean {
    return this.ports[shard] !== undefined;
  }

  send(shard: number, command: ShardCommand): void {
    this.ports[shard]?.postMessage(command);
  }

  broadcast(command: ShardCommand): void {
    for (let shard = 0; shard < this.options.shards; shard++) this.send(shard, command);
  }

  async close(): Promise<void> {
    this.isClosing = true;
    for (const port of this.ports) port?.close();
    await this.pool.destroy();
  }

  /** From now on a thread that ends is not started again. */
  expectEnds(): void {
    this.isClosing = true;
  }

  /** The connection is not read from on its way, so that the shard gets all of it. */
  private pass(from: number, { socket, address, listener }: Extract<ShardReport, { kind: 'pass' }>): void {
    const to = this.relay.choose(from, address);
    const port = to === undefined ? undefined : this.ports[to];
    const command: ShardCommand = { kind: 'receive', socket, address, listener };
    // The types of Node 24 do not know yet that sockets can be transferred.
    if (port === undefined) (socket as Socket).destroy();
    else port.postMessage(command, [socket as MessagePort]);
  }

  private watchExit(shard: number, threadId: number): void {
    const worker: Worker | undefined = this.pool.threads.find((thread) => thread.threadId === threadId);
    this.exits[shard] = worker && new Promise((resolve) => worker.once('exit', () => resolve()));
  }

  /**
   * The task ended with an error, and its thread is about to end. Until it has, it may have writes under way, which
   * would hit its successor's files.
   */
  private ended(shard: number, error: unknown): void {
    // The thread's last reports may still be in the port.
    if (this.isClosing && error === undefined) return;
    this.ports[shard]?.close();
    this.ports[shard] = undefined;
    const exited = this.exits[shard] ?? Promise.resolve();
    this.exits[shard] = undefined;
    exited.then(() => {
      this.relay.died(shard);
      if (!this.isClosing) this.options.logger.error({ err: error, shard }, 'a shard died');
      if (this.options.onDeath(shard, error) && !this.isClosing) this.start(shard);
    });
  }
}
