/** A cluster of three combined broker and controller nodes. Millrace and the peer use the same properties. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterShape } from '#features/common/local-cluster/layout.ts';
import { type PreparedNode, prepareCluster } from '#features/common/local-cluster/prepare.ts';
import { ClusterClient } from '#test/support/clients/cluster-client.ts';
import { freeRange } from '#test/support/nodes/free-port.ts';
import type { Options } from '../options.ts';
import { brokerArgs } from '../peer/apache.ts';
import { logRoot, propertiesOf } from '../peer/node-properties.ts';
import { launch, type Target } from '../target.ts';

export const clusterNodes = 3;

const entry = join(import.meta.dirname, '../../bin/millrace.js');
/** The nodes' listener ports, followed by their metrics ports. */
const portsWanted = 100 + 2 * clusterNodes;

export class BenchCluster {
  readonly name: 'ours' | 'peer';
  readonly nodes: readonly PreparedNode[];
  readonly client: ClusterClient;
  private readonly directory: string;
  private readonly javaMemory: readonly string[] | undefined;
  private readonly byNode = new Map<number, Target>();

  private constructor(
    name: 'ours' | 'peer',
    directory: string,
    nodes: readonly PreparedNode[],
    javaMemory: readonly string[] | undefined,
  ) {
    this.javaMemory = javaMemory;
    this.name = name;
    this.nodes = nodes;
    this.directory = directory;
    this.client = new ClusterClient(new Map(nodes.map(({ nodeId, port }) => [nodeId, port])));
  }

  /** Leaves out the nodes that join `later`. */
  static async start(
    name: 'ours' | 'peer',
    options: Pick<Options, 'logRoot' | 'properties' | 'shards'> & { readonly javaMemory?: readonly string[] },
    shape: Pick<ClusterShape, 'brokers' | 'controllers'> = { brokers: clusterNodes, controllers: 0 },
    later: readonly number[] = [],
  ): Promise<BenchCluster> {
    const directory = mkdtempSync(join(logRoot(options.logRoot), 'millrace-bench-'));
    const properties = {
      // Each round's topic must be deleted quickly to free space for the next round.
      'log.segment.delete.delay.ms': '100',
      'log.initial.task.delay.ms': '100',
      'millrace.metrics.listener': '',
      // The usual HTTP ports lie outside the reserved range, where another cluster may need them.
      'millrace.http.listeners': '',
      ...propertiesOf(name, options),
    };
    const { nodes } = await prepareCluster({
      directory,
      clean: false,
      asked: { ...shape, basePort: await freeRange(portsWanted) },
      overrides: Object.entries(properties),
    });
    const cluster = new BenchCluster(name, directory, nodes, options.javaMemory);
    try {
      const first = nodes.filter(({ nodeId }) => !later.includes(nodeId));
      await Promise.all(first.map(({ nodeId }) => cluster.startNode(nodeId)));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Resolves when the node first responds. */
  async startNode(nodeId: number): Promise<void> {
    const node = this.nodes.find((each) => each.nodeId === nodeId)!;
    const port = node.isBroker ? node.port : node.controllerPort;
    this.byNode.set(nodeId, await launch({ name: this.name, ...this.command(node), ...node, port }));
  }

  targetOf(nodeId: number): Target {
    return this.byNode.get(nodeId)!;
  }

  get targets(): Target[] {
    return [...this.byNode.values()];
  }

  kill(nodeId: number): void {
    const { pid } = this.targetOf(nodeId);
    if (existsSync(`/proc/${pid}`)) process.kill(pid, 'SIGKILL');
  }

  async stop(): Promise<void> {
    this.client.close();
    // The data is thrown away, and a controlled shutdown of all of Apache Kafka's nodes can take minutes.
    await Promise.all(this.targets.map((target) => target.stop(true, 'SIGKILL')));
    rmSync(this.directory, { recursive: true, force: true });
  }

  private command({ file }: PreparedNode): { readonly command: string; readonly args: readonly string[] } {
    if (this.name === 'ours') return { command: process.execPath, args: [entry, file] };
    return { command: 'java', args: [...brokerArgs(this.directory, this.javaMemory), file] };
  }
}
