/** Runs the nodes of a local cluster until it is stopped. */
import { setTimeout as sleep } from 'node:timers/promises';
import { bootstrapServers } from '#features/common/local-cluster/layout.ts';
import { NodeChild } from '#features/common/local-cluster/node-child.ts';
import type { PreparedCluster, PreparedNode } from '#features/common/local-cluster/prepare.ts';

export interface ClusterRun {
  /** The command that runs a node on its properties file. */
  readonly command: (node: PreparedNode) => readonly string[];
  /** Whether a log line reports that the node is ready. */
  readonly serves: (line: string) => boolean;
  readonly say: (line: string) => void;
  /** How long to wait for a clean stop. */
  readonly stopTimeoutMs: number;
}

export class ClusterProcesses {
  private readonly cluster: PreparedCluster;
  private readonly run: ClusterRun;
  private readonly children = new Map<PreparedNode, NodeChild>();
  private readonly serving = new Set<PreparedNode>();
  private isStopping = false;
  private done: (status: number) => void = () => {};
  /** The exit status: 0 if all nodes shut down cleanly on request. */
  readonly ended: Promise<number>;

  constructor(cluster: PreparedCluster, run: ClusterRun) {
    this.cluster = cluster;
    this.run = run;
    this.ended = new Promise((resolve) => {
      this.done = resolve;
    });
  }

  start(): void {
    const width = String(this.cluster.nodes.length).length;
    for (const node of this.cluster.nodes) {
      const prefix = `node ${String(node.nodeId).padStart(width)} | `;
      const child = new NodeChild(this.run.command(node), {
        line: (text) => {
          this.run.say(prefix + text);
          if (this.run.serves(text)) this.onNodeReady(node);
        },
        ended: (status) => this.onNodeExit(node, status),
      });
      this.children.set(node, child);
    }
  }

  pidOf(nodeId: number): number | undefined {
    return [...this.children].find(([node]) => node.nodeId === nodeId)?.[1].pid;
  }

  /** Stops brokers before dedicated controllers, because controlled shutdown needs a controller. */
  async stop(): Promise<void> {
    if (this.isStopping) {
      this.kill();
      return;
    }
    this.isStopping = true;
    const statuses: (number | null)[] = [];
    for (const isBroker of [true, false]) {
      const children = [...this.children].filter(([node]) => node.isBroker === isBroker).map(([, child]) => child);
      for (const child of children) child.signal('SIGTERM');
      statuses.push(...(await this.waitForExit(children)));
    }
    const isClean = statuses.every((status) => status === 0);
    this.run.say(isClean ? 'all nodes stopped' : 'not all nodes stopped cleanly');
    this.done(isClean ? 0 : 1);
  }

  kill(): void {
    for (const child of this.children.values()) child.signal('SIGKILL');
  }

  private async waitForExit(children: readonly NodeChild[]): Promise<(number | null)[]> {
    const all = Promise.all(children.map(({ ended }) => ended));
    const timer = new AbortController();
    const late = sleep(this.run.stopTimeoutMs, null, { signal: timer.signal }).catch(() => null);
    const first = await Promise.race([all, late]);
    timer.abort();
    if (first !== null) return first;
    this.run.say(`some nodes did not stop in ${this.run.stopTimeoutMs / 1000} s, and are killed`);
    for (const child of children) child.signal('SIGKILL');
    return all;
  }

  private onNodeReady(node: PreparedNode): void {
    if (this.serving.has(node)) return;
    this.serving.add(node);
    const brokers = this.cluster.nodes.filter(({ isBroker }) => isBroker);
    if (!brokers.every((each) => this.serving.has(each))) return;
    this.run.say(`the cluster serves; bootstrap servers: ${bootstrapServers(brokers)} (Ctrl-C stops it)`);
  }

  private onNodeExit(node: PreparedNode, status: number | null): void {
    if (this.isStopping) return;
    const how = status === null ? 'was killed' : `exited with status ${status}`;
    this.run.say(`node ${node.nodeId} ${how}`);
    // The cluster keeps running to demonstrate failover, unless this node never became ready or was the last one.
    const isLast = [...this.children.values()].every(({ isRunning }) => !isRunning);
    if (!isLast && this.serving.has(node)) return;
    void this.stop().then(() => this.done(1));
    this.done(1);
  }
}
