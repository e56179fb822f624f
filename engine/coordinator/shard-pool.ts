import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import type { Piscina } from 'piscina';
import type { Logger } from '../base/logger.ts';
import { systemClock } from '../io/clock.ts';
import { takeDescriptor } from '../io/net/hand-over.ts';
import type { ShardCommand, ShardReport, ShardTask } from '../shard/shard-task.ts';
import { Link } from '../threads/link.ts';
import { ConnectionRelay } from './connection-relay.ts';
import type { NodeOptions } from './node-options.ts';
import { minShards, plannedShards } from './planned-shards.ts';

/** The thread pool package is loaded lazily, because test nodes have no shard threads. */
const require = createRequire(import.meta.url);

/** Runs the shards' resident tasks, either in a thread pool or on the current thread. */
export interface ShardRunner extends Pick<Piscina, 'threads' | 'destroy'> {
  run(task: ShardTask, options: { readonly transferList: MessagePort[] }): Promise<unknown>;
  on(event: 'error', listener: (error: unknown) => void): unknown;
}

export interface ShardPoolOptions {
  readonly shards: number;
  shardsInUse(): number;
  /** Whether a shard has the metadata that it needs to serve connections. */
  isAttached(shard: number): boolean;
  readonly connectionCounts: SharedArrayBuffer;
  readonly threads: ShardRunner;
  readonly logger: Logger;
  taskOf(shard: number): Omit<ShardTask, 'port'>;
  onReport(shard: number, report: ShardReport): void;
  /** Called when a shard's thread has failed with `error`. Return true to restart it. */
  onDeath(shard: number, error: unknown): boolean;
}

/**
 * Pre-starts the minimum number of shard threads, without their tasks. They boot while the node initializes, which
 * saves a third of the startup time. Returns undefined on a controller-only node.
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
  /** The link over each shard's port. */
  readonly links: readonly Link[];
  private readonly options: ShardPoolOptions;
  private readonly pool: ShardRunner;
  private readonly ports: (MessagePort | undefined)[] = [];
  /** For each shard, resolves when its thread has exited and has no more operations in flight. */
  private readonly exits: (Promise<void> | undefined)[] = [];
  private readonly relay: ConnectionRelay;
  private isClosing = false;

  constructor(options: ShardPoolOptions) {
    this.options = options;
    this.relay = new ConnectionRelay({
      shards: options.shardsInUse,
      connectionCounts: options.connectionCounts,
      accept: takeDescriptor,
      isAlive: (shard) => this.isAlive(shard) && options.isAttached(shard),
      send: (shard, command) => this.send(shard, command),
    });
    this.pool = options.threads;
    this.links = Array.from({ length: options.shards }, (_, shard) => this.linkTo(shard));
  }

  start(shard: number): void {
    const { port1, port2 } = new MessageChannel();
    this.ports[shard] = port1;
    this.links[shard]!.peerStarted();
    port1.on('message', (report: ShardReport) => {
      if (report.kind === 'ready') this.watchExit(shard, report.threadId);
      if (report.kind === 'handOver') this.relay.take(shard, report);
      else if (report.kind === 'adopted') this.relay.adopted(report.fd);
      else if (report.kind === 'pass') this.pass(shard, report);
      else if (report.kind === 'link') this.links[shard]!.receive(report.message);
      else this.options.onReport(shard, report);
    });
    const task = { ...this.options.taskOf(shard), port: port2 };
    this.pool.run(task, { transferList: [port2] }).then(
      () => this.ended(shard, undefined),
      (error: unknown) => this.ended(shard, error ?? new Error('the thread exited')),
    );
  }

  /** False from a shard's crash until its restart, if any. */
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
    for (const link of this.links) link.close();
    for (const port of this.ports) port?.close();
    await this.pool.destroy();
  }

  /** Disables restarts for shutdown. */
  expectExits(): void {
    this.isClosing = true;
  }

  private linkTo(shard: number): Link {
    return new Link({
      clock: systemClock,
      send: (message) => {
        this.send(shard, { kind: 'link', message });
        return true;
      },
    });
  }

  /** The socket is not read in transit, so the new shard receives all of its data. */
  private pass(from: number, { socket, address, listener }: Extract<ShardReport, { kind: 'pass' }>): void {
    const to = this.relay.choose(from, address);
    const port = to === undefined ? undefined : this.ports[to];
    const command: ShardCommand = { kind: 'receive', socket, address, listener };
    // Node 24's type definitions do not list sockets as transferable.
    if (port === undefined) (socket as Socket).destroy();
    else port.postMessage(command, [socket as MessagePort]);
  }

  private watchExit(shard: number, threadId: number): void {
    const worker: Worker | undefined = this.pool.threads.find((thread) => thread.threadId === threadId);
    this.exits[shard] = worker && new Promise((resolve) => worker.once('exit', () => resolve()));
  }

  /** The task has failed. Wait for its thread to exit, because in-flight writes could hit its successor's files. */
  private ended(shard: number, error: unknown): void {
    // The thread's last reports may still be in the port.
    if (this.isClosing && error === undefined) return;
    this.ports[shard]?.close();
    this.ports[shard] = undefined;
    this.links[shard]!.peerStopped();
    const exited = this.exits[shard] ?? Promise.resolve();
    this.exits[shard] = undefined;
    exited.then(() => {
      this.relay.died(shard);
      if (!this.isClosing) this.options.logger.error({ err: error, shard }, 'a shard died');
      if (this.options.onDeath(shard, error) && !this.isClosing) this.start(shard);
    });
  }
}
