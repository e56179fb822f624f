/** Nodes that the benchmark starts itself, as processes with a temporary directory. */

import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { inParallel } from '#engine/base/in-parallel.ts';
import { CommandError } from '#features/common/command-error.ts';
import { installation } from '#features/common/installation.ts';
import { bootstrapServers, type LocalNode, layOut, layoutProperties } from '#features/common/local-cluster/layout.ts';
import { NodeChild } from '#features/common/local-cluster/node-child.ts';
import { type PreparedCluster, type PreparedNode, prepareCluster } from '#features/common/local-cluster/prepare.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { cpuSeconds, fileSystemOf, residentMb } from './process-stats.ts';
import { LocalSecurity, writeProperties } from './security.ts';
import { type NodeWatchdog, startWatchdog } from './watchdog.ts';

/** Below the ephemeral port range, so that a node can restart on the same port. */
const portRange = { min: 20_000, max: 30_000 };
const keptLines = 20;
const removalsAtOnce = 16;
/** The CPU time of a process cannot be read after its exit, so it is read this often while the process stops. */
const stoppingPollMs = 50;
/** What Millrace and Apache Kafka log when they accept clients. */
const servingLine = /serving on |Kafka Server started/;

const benchProperties = {
  'millrace.metrics.listener': '',
  'millrace.http.listeners': '',
  // Free a round's disk space promptly for the next round.
  'log.segment.delete.delay.ms': '100',
  'log.initial.task.delay.ms': '100',
};

export interface LocalOptions {
  readonly count: number;
  /** The number of dedicated controllers. Without any, the brokers are controllers too. */
  readonly controllers?: number;
  /** The IDs of the nodes that are only formatted, until `start` is called for them. */
  readonly later?: readonly number[];
  /** The directory in which the temporary one is created. */
  readonly parent: string;
  readonly properties: Readonly<Record<string, string>>;
  /** Further properties, which `setup` does not list. */
  readonly unlistedProperties?: Readonly<Record<string, string>> | undefined;
  /** An installation of Apache Kafka or Millrace to start instead of this one. */
  readonly home?: string | undefined;
  /** What differs for single nodes, by their IDs. */
  readonly ofNode?: Readonly<Record<number, Partial<Pick<LocalOptions, 'home' | 'properties'>>>>;
  /** If set, all listeners use TLS, and ACLs grant the load generator access to topics and groups with this prefix. */
  readonly securedPrefix?: string | undefined;
  /** A node that takes longer to start or stop is killed, and that call throws. By default, it may take any time. */
  readonly timeoutMs?: number;
}

export class LocalNodes implements AsyncDisposable {
  readonly directory: string;
  readonly security: LocalSecurity | null;
  /** A human-readable description of the setup. */
  readonly setup: string;
  private readonly homeOf: (id: number) => string | undefined;
  private readonly watchdog: NodeWatchdog;
  private readonly properties: Readonly<Record<string, string>>;
  private readonly timeoutMs: number | undefined;
  private readonly children = new Map<number, NodeChild>();
  /** The last reading of each process, including those that have ended. */
  private readonly cpuByPid = new Map<number, { readonly id: number; readonly seconds: number }>();
  private prepared: PreparedCluster = { clusterId: '', nodes: [], isOld: false };
  private isDisposed = false;
  private logRemoval: Promise<void> | undefined;

  private constructor({
    parent,
    properties,
    unlistedProperties,
    home,
    ofNode,
    securedPrefix,
    timeoutMs,
  }: LocalOptions) {
    try {
      this.directory = mkdtempSync(join(resolve(parent), 'millrace-bench-'));
    } catch (error) {
      throw new CommandError(`Cannot create a directory in ${parent}: ${(error as Error).message}`);
    }
    this.properties = { ...benchProperties, ...unlistedProperties, ...properties };
    this.timeoutMs = timeoutMs;
    this.homeOf = (id) => ofNode?.[id]?.home ?? home;
    this.security = securedPrefix === undefined ? null : new LocalSecurity(this.directory);
    // Only numeric and boolean values are shown, because others may be credentials.
    const overrides = Object.entries(properties).map(([key, value]) =>
      /^(-?[\d.]+|true|false)$/.test(value) && !/password|secret/.test(key) ? `${key}=${value}` : key,
    );
    this.setup = [
      this.security === null ? 'plaintext' : 'TLS and ACLs',
      `logs on ${fileSystemOf(parent)}`,
      ...overrides,
    ].join(', ');
    this.watchdog = startWatchdog(this.directory);
    process.on('exit', this.remove);
  }

  /** Resolves when all nodes serve clients. Throws CommandError. */
  static async start(options: LocalOptions): Promise<LocalNodes> {
    const nodes = new LocalNodes(options);
    try {
      const { count: brokers, controllers = 0, later = [] } = options;
      const asked = { brokers, controllers, basePort: await freePorts(2 * (brokers + controllers) + 1) };
      const change = (node: LocalNode) => ({
        ...nodes.security?.propertiesOf(node),
        ...nodes.properties,
        ...options.ofNode?.[node.nodeId]?.properties,
      });
      nodes.prepared = await prepareCluster({ directory: nodes.directory, clean: false, asked, overrides: [], change });
      await nodes.start(nodes.ids.filter((id) => !later.includes(id)));
      await nodes.security?.grant(nodes.bootstrap, nodes.ids, options.securedPrefix!);
      return nodes;
    } catch (error) {
      await nodes[Symbol.asyncDispose]();
      throw error;
    }
  }

  get nodes(): readonly PreparedNode[] {
    return this.prepared.nodes;
  }

  get ids(): number[] {
    return this.prepared.nodes.map(({ nodeId }) => nodeId);
  }

  get bootstrap(): string {
    return bootstrapServers(this.prepared.nodes);
  }

  pidOf(id: number): number | undefined {
    return this.children.get(id)?.pid;
  }

  async start(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.startNode(id)));
  }

  /** Resolves when the processes have ended. */
  async stop(ids: readonly number[], signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.cpuSeconds();
    const stopping = ids.map((id) => {
      const child = this.children.get(id);
      child?.signal(signal);
      return child && this.inTime(child, child.ended, `node ${id} did not stop`);
    });
    const polling = setInterval(() => this.cpuSeconds(), stoppingPollMs);
    await Promise.all(stopping).finally(() => clearInterval(polling));
  }

  /** Starts one more node, which is only a broker, and returns its ID. */
  async addBroker(): Promise<number> {
    const { clusterId, nodes } = this.prepared;
    const last = layOut({ brokers: nodes.length + 1, controllers: 0, basePort: nodes[0].port }).at(-1)!;
    const directory = join(this.directory, `node-${last.nodeId}`);
    const node = { ...last, isController: false, directory, file: `${directory}.properties` };
    writeProperties(node.file, { ...layoutProperties(node, nodes, directory), ...this.properties });
    await formatNode(node.file, clusterId, { noInitialControllers: true });
    this.prepared = { ...this.prepared, nodes: [...nodes, node] };
    await this.startNode(node.nodeId);
    return node.nodeId;
  }

  /** The total CPU time of all nodes. Null except on Linux. */
  cpuSeconds(): number | null {
    return (
      this.cpuSecondsByNode()
        ?.values()
        .reduce((sum, seconds) => sum + seconds, 0) ?? null
    );
  }

  /** The CPU time of each node by its ID, including its earlier processes. Null except on Linux. */
  cpuSecondsByNode(): Map<number, number> | null {
    const readings = this.read((pid, id) => {
      this.cpuByPid.set(pid, { id, seconds: cpuSeconds(pid) });
      return 0;
    });
    if (readings === null) return null;
    const totals = new Map<number, number>();
    for (const { id, seconds } of this.cpuByPid.values()) totals.set(id, (totals.get(id) ?? 0) + seconds);
    return totals;
  }

  /** The resident memory of all nodes. Null except on Linux. */
  residentMb(): number | null {
    return this.read((pid) => residentMb(pid).now);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isDisposed = true;
    await this.stop(this.ids, 'SIGKILL');
    await (this.logRemoval ??= this.removeLogs());
    this.remove();
    process.off('exit', this.remove);
  }

  /** Removing millions of files one after the other would take longer than the benchmark that wrote them. */
  private async removeLogs(): Promise<void> {
    if (!existsSync(this.directory)) return;
    for (const node of await readdir(this.directory, { withFileTypes: true })) {
      const path = join(this.directory, node.name);
      const remove = (name: string) => rm(join(path, name), { recursive: true, force: true, maxRetries: 10 });
      if (node.isDirectory()) await inParallel(await readdir(path), removalsAtOnce, remove);
    }
  }

  private readonly remove = (): void => {
    for (const child of this.children.values()) child.signal('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10 });
    this.watchdog.stop();
  };

  private read(figureOf: (pid: number, id: number) => number): number | null {
    if (process.platform !== 'linux') return null;
    let sum = 0;
    for (const [id, { isRunning, pid }] of this.children) {
      try {
        if (isRunning && pid !== undefined) sum += figureOf(pid, id);
      } catch {
        // The process is exiting, so its statistics are unavailable.
      }
    }
    return sum;
  }

  private startNode(id: number): Promise<void> {
    if (this.isDisposed) throw new CommandError('the nodes have been stopped');
    const { file } = this.prepared.nodes.find(({ nodeId }) => nodeId === id)!;
    const serving = Promise.withResolvers<void>();
    const lines: string[] = [];
    const events = {
      line: (text: string) => {
        if (servingLine.test(text)) serving.resolve();
        if (lines.push(text) > keptLines) lines.shift();
      },
      ended: () => {
        this.updateWatchdog();
        serving.reject(new CommandError(`node ${id} did not start: ${lines.join('\n')}`));
      },
    };
    const env = {
      ...process.env,
      // Apache Kafka's start script would otherwise write its logs into the installation.
      LOG_DIR: join(this.directory, `logs-${id}`),
      // A higher level would hide the line that says that the node serves clients.
      MILLRACE_LOG_LEVEL: process.env.MILLRACE_LOG_LEVEL === 'debug' ? 'debug' : 'info',
    };
    const home = this.homeOf(id);
    const command =
      home === undefined ? [process.execPath, join(installation, 'bin/millrace.js')] : [startScriptOf(home)];
    const child = new NodeChild([...command, file], events, env);
    this.children.set(id, child);
    this.updateWatchdog();
    return this.inTime(child, serving.promise, `node ${id} did not start`, lines);
  }

  private async inTime(child: NodeChild, step: Promise<unknown>, problem: string, lines: readonly string[] = []) {
    const { timeoutMs } = this;
    const late = Promise.withResolvers<never>();
    const giveUp = (): void => {
      child.signal('SIGKILL');
      late.reject(new CommandError([`${problem} within ${timeoutMs} ms`, ...lines].join('\n')));
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs);
    await Promise.race([step, late.promise]).finally(() => clearTimeout(timer));
  }

  private updateWatchdog(): void {
    this.watchdog.watch([...this.children.values()].flatMap(({ isRunning, pid }) => (isRunning ? (pid ?? []) : [])));
  }
}

export function startScriptOf(home: string): string {
  return resolve(home, 'bin/kafka-server-start.sh');
}

/** Returns the first of `count` consecutive free ports. */
async function freePorts(count: number): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = randomInt(portRange.min, portRange.max);
    const areFree = await Promise.all(Array.from({ length: count }, (_, index) => isFree(first + index)));
    if (!areFree.includes(false)) return first;
  }
  throw new CommandError(`there are no ${count} consecutive free ports from ${portRange.min} to ${portRange.max}`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((settle) => {
    const server = createServer().once('error', () => settle(false));
    server.listen(port, '127.0.0.1', () => server.close(() => settle(true)));
  });
}
