/** A cluster of real processes, with a proxy on every link between two nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type NodeWatchdog, startWatchdog } from '#bench/harness/cluster/watchdog.ts';
import type { LocalNode } from '#features/common/local-cluster/layout.ts';
import { prepareCluster } from '#features/common/local-cluster/prepare.ts';
import { freeRange } from '../support/nodes/free-port.ts';
import { ChaosNode, type Program } from './chaos-node.ts';
import { Network } from './proxy/network.ts';

export interface ChaosClusterOptions {
  /** The number of brokers. They are also controllers unless there are dedicated `controllers`. */
  readonly nodes: number;
  readonly controllers: number;
  /** The program of each node, brokers first and then controllers. The last entry applies to all remaining nodes. */
  readonly programs: readonly Program[];
  readonly directory: string;
  readonly properties?: Readonly<Record<string, string>>;
  /** Overrides a node's log directory. */
  readonly logDirectory?: (nodeId: number) => string | undefined;
}

/** Each node needs a client port, a controller port and three ports for proxying. Metrics ports are offset by 100. */
const portsFor = (nodes: number) => 100 + 2 * nodes + 3 * nodes;
const stopTimeoutMs = 180_000;
/** The shutdown timeout for a node that has no controller left to approve its controlled shutdown. */
const aloneTimeoutMs = 10_000;

/** Shorter timeouts than the defaults, so that a run sees more failovers. */
const quick: Readonly<Record<string, string>> = {
  'broker.heartbeat.interval.ms': '500',
  'broker.session.timeout.ms': '3000',
  // Other nodes can be slow to start when they all start at once.
  'initial.broker.registration.timeout.ms': '600000',
  'replica.lag.time.max.ms': '4000',
  'replica.socket.timeout.ms': '3000',
  'replica.fetch.wait.max.ms': '200',
  'controlled.shutdown.enable': 'true',
  'offsets.topic.num.partitions': '3',
  'group.initial.rebalance.delay.ms': '0',
  'log.cleaner.dedupe.buffer.size': '2097152',
  'millrace.metrics.listener': '',
  // The usual HTTP ports lie outside the reserved range, where another cluster may need them.
  'millrace.http.listeners': '',
};

export class ChaosCluster {
  readonly nodes: readonly ChaosNode[];
  readonly network: Network;
  /** Data directories, by node id. */
  readonly directories: ReadonlyMap<number, string>;
  readonly #watchdog: NodeWatchdog;

  private constructor(
    nodes: readonly ChaosNode[],
    network: Network,
    directories: ReadonlyMap<number, string>,
    watchdog: NodeWatchdog,
  ) {
    this.#watchdog = watchdog;
    this.nodes = nodes;
    this.network = network;
    this.directories = directories;
  }

  /** Formats the nodes and starts the proxies, but does not start the nodes. */
  static async make(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const { nodes: brokers, controllers, directory } = options;
    const count = brokers + controllers;
    const basePort = await freeRange(portsFor(count));
    const hidden = (nodeId: number) => basePort + 100 + 2 * count + 3 * (nodeId - 1);
    const prepared = await prepareCluster({
      directory,
      clean: false,
      asked: { brokers, controllers, basePort },
      overrides: Object.entries({ ...quick, ...options.properties }),
      change: (node) => {
        const logs = options.logDirectory?.(node.nodeId);
        return { ...listenersOf(node, hidden(node.nodeId)), ...(logs === undefined ? {} : { 'log.dirs': logs }) };
      },
    });
    const watch = () => watchdog.watch([...pidsOf(processes).keys()]);
    const processes: ChaosNode[] = prepared.nodes.map(
      (node, index) => new ChaosNode(node, options.programs[Math.min(index, options.programs.length - 1)], watch),
    );
    const network = new Network(() => pidsOf(processes));
    for (const { nodeId, controllerPort, isBroker, isController } of prepared.nodes) {
      if (isController) await network.listen(controllerPort, nodeId, hidden(nodeId));
      if (isBroker) await network.listen(hidden(nodeId) + 2, nodeId, hidden(nodeId) + 1);
    }
    const directories = prepared.nodes.map(
      ({ nodeId, directory: own }) => [nodeId, options.logDirectory?.(nodeId) ?? own] as const,
    );
    const watchdog = startWatchdog();
    return new ChaosCluster(processes, network, new Map(directories), watchdog);
  }

  get brokers(): readonly ChaosNode[] {
    return this.nodes.filter(({ layout }) => layout.isBroker);
  }

  get controllers(): readonly ChaosNode[] {
    return this.nodes.filter(({ layout }) => layout.isController);
  }

  /** Client ports of the brokers, by node id. */
  get ports(): ReadonlyMap<number, number> {
    return new Map(this.brokers.map(({ layout }) => [layout.nodeId, layout.port]));
  }

  node(nodeId: number): ChaosNode {
    return this.nodes.find((node) => node.nodeId === nodeId)!;
  }

  start(): void {
    for (const node of this.nodes) node.start();
  }

  /**
   * Stops all brokers at once, as a host shutdown would, and then the dedicated controllers. Returns the nodes that had
   * to be killed.
   */
  async stop(): Promise<number[]> {
    const killed: number[] = [];
    const stop = async (node: ChaosNode) => {
      if (!(await node.stop(stopTimeoutMs))) killed.push(node.nodeId);
      await this.#killNodesWithoutQuorum();
    };
    await Promise.all(this.brokers.map(stop));
    await Promise.all(this.controllers.filter(({ layout }) => !layout.isBroker).map(stop));
    return killed;
  }

  /** Without a quorum, an Apache Kafka broker waits five minutes for its controlled shutdown. That is not a finding. */
  async #killNodesWithoutQuorum(): Promise<void> {
    const hasQuorum = () => 2 * this.controllers.filter(({ isRunning }) => isRunning).length > this.controllers.length;
    if (hasQuorum()) return;
    const forsaken = this.brokers.filter(({ program, isRunning }) => program === 'apache' && isRunning);
    if (forsaken.length === 0) return;
    await sleep(aloneTimeoutMs);
    await Promise.all(forsaken.map((node) => node.kill()));
  }

  /** Kills all nodes and closes the proxies, regardless of their state. */
  async dispose(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    this.network.close();
    this.#watchdog.stop();
  }
}

/**
 * Uses three ports starting at `hidden`: the controller listener, the inter-broker listener, and the latter's proxy.
 */
function listenersOf(node: LocalNode, hidden: number): Record<string, string> {
  const { isBroker, isController, port, controllerPort } = node;
  const list = (broker: number, controller: number) =>
    [
      ...(isBroker ? [`PLAINTEXT://127.0.0.1:${port}`, `BROKER://127.0.0.1:${broker}`] : []),
      ...(isController ? [`CONTROLLER://127.0.0.1:${controller}`] : []),
    ].join(',');
  return {
    listeners: list(hidden + 1, hidden),
    'advertised.listeners': list(hidden + 2, controllerPort),
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT',
    ...(isBroker ? { 'inter.broker.listener.name': 'BROKER' } : {}),
  };
}

function pidsOf(nodes: readonly ChaosNode[]): Map<number, number> {
  const pids = new Map<number, number>();
  for (const { pid, nodeId } of nodes) if (pid !== undefined) pids.set(pid, nodeId);
  return pids;
}
