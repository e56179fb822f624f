/** A cluster of three combined broker and controller nodes. Millrace and the peer use the same properties. */
import type { ClusterShape } from '#features/common/local-cluster/layout.ts';
import type { PreparedNode } from '#features/common/local-cluster/prepare.ts';
import { ClusterClient } from '#test/support/clients/cluster-client.ts';
import { makeTempDir } from '#test/support/nodes/temp-dir.ts';
import { LocalNodes, type LocalOptions } from '../harness/cluster/local-nodes.ts';
import type { Options } from '../options.ts';
import { writeApacheHome } from '../peer/apache.ts';
import { logRoot, propertiesOf } from '../peer/node-properties.ts';

export const clusterNodes = 3;
/** These benchmarks run unattended, so a node that hangs in its start or shutdown must end them. */
const timeoutMs = 300_000;

export class BenchCluster {
  readonly name: 'ours' | 'peer';
  readonly local: LocalNodes;
  readonly nodes: readonly PreparedNode[];
  readonly client: ClusterClient;

  private constructor(name: 'ours' | 'peer', local: LocalNodes) {
    this.name = name;
    this.local = local;
    this.nodes = local.nodes;
    this.client = new ClusterClient(new Map(local.nodes.map(({ nodeId, port }) => [nodeId, port])));
  }

  /** Leaves out the nodes that join `later`. */
  static async start(
    name: 'ours' | 'peer',
    options: Pick<Options, 'logRoot' | 'properties' | 'shards'> &
      Pick<LocalOptions, 'securedPrefix'> & { readonly javaMemory?: readonly string[] },
    { brokers, controllers }: Pick<ClusterShape, 'brokers' | 'controllers'> = { brokers: clusterNodes, controllers: 0 },
    later: readonly number[] = [],
  ): Promise<BenchCluster> {
    const home = name === 'peer' ? makeTempDir('millrace-peer-') : undefined;
    if (home !== undefined) writeApacheHome(home, options.javaMemory);
    const setup = { parent: logRoot(options.logRoot), properties: propertiesOf(name, options), home, timeoutMs };
    return new BenchCluster(
      name,
      await LocalNodes.start({ ...setup, count: brokers, controllers, later, securedPrefix: options.securedPrefix }),
    );
  }

  /** The client port and the latest process of a node that has been started. */
  targetOf(nodeId: number): { readonly port: number; readonly pid: number } {
    return { port: this.nodes[nodeId - 1].port, pid: this.local.pidOf(nodeId)! };
  }

  get targets(): { readonly port: number; readonly pid: number }[] {
    return this.local.ids.filter((id) => this.local.pidOf(id) !== undefined).map((id) => this.targetOf(id));
  }

  /** The data is thrown away, and a controlled shutdown of all of Apache Kafka's nodes can take minutes. */
  async stop(): Promise<void> {
    this.client.close();
    await this.local[Symbol.asyncDispose]();
  }
}
