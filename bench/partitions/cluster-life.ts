/** Three nodes with very many partitions: one is killed and comes back, and partitions move to a fourth that joins. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readBrokerConfig } from '../../cli/kit/properties-file.ts';
import { parseStorageArguments } from '../../cli/kit/storage/arguments.ts';
import { format } from '../../cli/kit/storage/format.ts';
import { planFormat } from '../../cli/kit/storage/format-plan.ts';
import { layoutProperties } from '../../cli/millrace/cluster/layout.ts';
import { type PreparedNode, prepareCluster } from '../../cli/millrace/cluster/prepare.ts';
import type { AlterPartitionReassignmentsResponse } from '../../engine/protocol/generated/alter-partition-reassignments-response.js';
import type { ListPartitionReassignmentsResponse } from '../../engine/protocol/generated/list-partition-reassignments-response.js';
import { freeRange } from '../../test/support/nodes/free-port.ts';
import { WireClient } from '../load/wire-client.ts';
import type { Options } from '../options.ts';
import { logRoot } from '../peer/node-properties.ts';
import { launch, type Target } from '../target.ts';
import type { Life } from './life.ts';
import { createTopic, partitionsPerTopic, produceOne, sampleOf } from './requests.ts';
import { SteadyClient, steadyPartitions, steadyTopic } from './steady-client.ts';
import { Steps } from './steps.ts';

const nodes = 3;
const joining = nodes + 1;
const entry = join(import.meta.dirname, '../../bin/millrace.js');
const portsWanted = 100 + 2 * joining;
const idleMs = 3000;
const connectionsPerNode = 2;
const timeoutMs = 300_000;
const maxMoved = 100_000;
/** Partitions that one request moves. */
const movedAtOnce = 5000;
const alterReassignments = { key: 45, version: 0 };
const listReassignments = { key: 46, version: 0 };

export async function liveInCluster(options: Options, replicas: number, said: (step: string) => void): Promise<Life> {
  const cluster = await Cluster.prepare(options, replicas, said);
  const { steps } = cluster;
  try {
    await cluster.live();
    return { figures: steps.figures, ended: undefined, timeline: steps.monitor.end() };
  } catch (error) {
    const ended = error instanceof Error ? error.message : String(error);
    return { figures: steps.figures, ended, timeline: steps.monitor.end() };
  } finally {
    await cluster.end();
  }
}

class Cluster {
  readonly steps: Steps;
  private readonly directory: string;
  private readonly nodes: ReadonlyMap<number, PreparedNode>;
  private readonly partitions: number;
  private readonly replicas: number;
  private readonly targets = new Map<number, Target>();

  private constructor(directory: string, all: readonly PreparedNode[], steps: Steps, shape: readonly [number, number]) {
    this.directory = directory;
    this.nodes = new Map(all.map((node) => [node.nodeId, node]));
    this.steps = steps;
    [this.partitions, this.replicas] = shape;
    for (const { nodeId } of all) steps.monitor.node(`node ${nodeId}`, this.holdsOf(nodeId));
  }

  static async prepare(options: Options, replicas: number, said: (step: string) => void): Promise<Cluster> {
    const directory = mkdtempSync(join(logRoot(options.logRoot), 'millrace-bench-'));
    const properties = {
      'millrace.metrics.listener': '',
      // A node that is back leads again as soon as its replicas are in sync.
      'leader.imbalance.check.interval.seconds': '2',
      ...options.properties,
    };
    const overrides = Object.entries(properties);
    const basePort = await freeRange(portsWanted);
    const asked = { brokers: nodes, controllers: 0, basePort };
    const { clusterId, nodes: first } = await prepareCluster({ directory, clean: false, asked, overrides });
    const last = await prepareJoining(directory, clusterId, first, { basePort, properties });
    return new Cluster(directory, [...first, last], new Steps(true, said), [options.partitions, replicas]);
  }

  async live(): Promise<void> {
    const { steps } = this;
    const { figures } = steps;
    const first = [1, 2, 3];
    await Promise.all(first.map((id) => this.start(id)));
    const rest = {
      partitions: steadyPartitions,
      replicasOf: (partition: number) => this.replicasOf(partition, nodes),
    };
    await this.each(1, [0], (client) => createTopic(client, steadyTopic, rest));
    await this.beginSteady(first);
    await steps.run('empty', () => sleep(idleMs));
    await steps.run('create', () => this.create());
    await steps.run('idle', () => sleep(idleMs));
    figures['idle MB'] = steps.monitor.residentMb();
    await steps.run('produce', () => this.produce(first));
    await steps.endSteady();
    // Node 3, which is killed, leads none of the partitions that the client uses meanwhile.
    await this.beginSteady([1, 2]);
    await steps.run('node lost', () => this.lose(3));
    await steps.run('node back', async () => {
      await this.start(3);
      await this.produce([3]);
    });
    await this.start(joining);
    await steps.run('move', () => this.move());
    figures['moved MB'] = steps.monitor.residentMb();
    await steps.endSteady();
    await steps.run('stop', () => this.stopAll());
  }

  async end(): Promise<void> {
    this.steps.steady?.drop();
    for (const { pid } of this.targets.values()) if (existsSync(`/proc/${pid}`)) process.kill(pid, 'SIGKILL');
    await this.stopAll();
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10 });
  }

  private async stopAll(): Promise<void> {
    await Promise.all([...this.targets.values()].map((target) => target.stop(true)));
    this.targets.clear();
  }

  private holdsOf(nodeId: number): string {
    return join(this.directory, `holds-${nodeId}`);
  }

  private async start(nodeId: number): Promise<void> {
    const { port, directory, file } = this.nodes.get(nodeId)!;
    const preload = join(import.meta.dirname, 'holds.ts');
    const env = { MILLRACE_BENCH_HOLDS: this.holdsOf(nodeId), NODE_OPTIONS: `--import ${preload}` };
    const spawned = (pid: number): void => this.steps.monitor.runs(`node ${nodeId}`, pid);
    const command = { command: process.execPath, args: [entry, file], env };
    this.targets.set(nodeId, await launch({ name: 'ours', ...command, port, directory, spawned }));
  }

  /** Nodes lead partitions in turn. */
  private replicasOf(partition: number, count = this.replicas): number[] {
    return Array.from({ length: count }, (_, place) => ((partition + place) % nodes) + 1);
  }

  /** The steady client uses only partitions that these nodes lead. */
  private async beginSteady(leaders: readonly number[]): Promise<void> {
    const led = Array.from({ length: steadyPartitions }, (_, index) => index).filter((index) =>
      leaders.includes(this.replicasOf(index)[0]!),
    );
    const ports = led.map((index) => ({ index, port: this.nodes.get(this.replicasOf(index)[0]!)!.port }));
    this.steps.steady = await SteadyClient.start(ports);
  }

  private create(): Promise<void> {
    const topics = Array.from({ length: Math.ceil(this.partitions / partitionsPerTopic) }, (_, topic) => topic);
    return this.each(1, topics, (client, topic) => {
      const partitions = Math.min(partitionsPerTopic, this.partitions - topic * partitionsPerTopic);
      const replicasOf = (partition: number): number[] => this.replicasOf(partition);
      return createTopic(client, `t${topic}`, { partitions, replicasOf });
    });
  }

  /** Writes a record to each partition of the sample whose preferred leader is one of these nodes. */
  private async produce(leaders: readonly number[]): Promise<void> {
    const sample = sampleOf(this.partitions);
    await Promise.all(
      leaders.map((leader) =>
        this.produceTo(
          leader,
          sample.filter((one) => this.leads(leader, one)),
        ),
      ),
    );
  }

  private leads(nodeId: number, partition: number): boolean {
    return this.replicasOf(partition % partitionsPerTopic)[0] === nodeId;
  }

  private async produceTo(nodeId: number, partitions: readonly number[]): Promise<void> {
    await this.each(nodeId, partitions, async (client, partition) => {
      const giveUpAtMs = performance.now() + timeoutMs;
      while ((await produceOne(client, partition)) !== 0) {
        if (performance.now() > giveUpAtMs) throw new Error(`partition ${partition} has no leader on node ${nodeId}`);
        await sleep(10);
      }
    });
  }

  /**
   * Kills a node. If there are other replicas, waits until the next node accepts records for all sampled partitions.
   */
  private async lose(nodeId: number): Promise<void> {
    const target = this.targets.get(nodeId)!;
    this.targets.delete(nodeId);
    process.kill(target.pid, 'SIGKILL');
    await target.stop(true);
    if (this.replicas === 1) return;
    const lost = sampleOf(this.partitions).filter((partition) => this.leads(nodeId, partition));
    await this.produceTo((nodeId % nodes) + 1, lost);
  }

  /** Moves whole partitions of the first topics, until the controller has no move in progress. */
  private async move(): Promise<void> {
    const count = Math.min(maxMoved, this.partitions);
    const parts = Array.from({ length: Math.ceil(count / movedAtOnce) }, (_, part) => part * movedAtOnce);
    await this.each(1, parts, async (client, from) => {
      const topics = [];
      for (let first = from; first < Math.min(count, from + movedAtOnce); first += partitionsPerTopic) {
        const length = Math.min(partitionsPerTopic, count - first);
        const partitions = Array.from({ length }, (_, partitionIndex) => ({
          partitionIndex,
          replicas: [joining, ...this.replicasOf(partitionIndex).slice(1)],
        }));
        topics.push({ name: `t${first / partitionsPerTopic}`, partitions });
      }
      const { key, version } = alterReassignments;
      const response = await client.call<AlterPartitionReassignmentsResponse>(key, version, {
        timeoutMs: 60_000,
        topics,
      });
      const refused = response.responses
        .flatMap(({ partitions }) => partitions)
        .find(({ errorCode }) => errorCode !== 0);
      const code = response.errorCode || (refused?.errorCode ?? 0);
      if (code !== 0) throw new Error(`partitions cannot be moved: ${code} ${refused?.errorMessage ?? ''}`);
    });
    await this.each(1, [0], async (client) => {
      const { key, version } = listReassignments;
      for (;;) {
        const body = { timeoutMs: 60_000, topics: null };
        const { topics } = await client.call<ListPartitionReassignmentsResponse>(key, version, body);
        if (topics.length === 0) return;
        await sleep(500);
      }
    });
  }

  private async each(
    nodeId: number,
    items: readonly number[],
    run: (client: WireClient, item: number) => Promise<void>,
  ): Promise<void> {
    let next = 0;
    const work = async (): Promise<void> => {
      const client = await WireClient.connect(this.nodes.get(nodeId)!.port);
      try {
        while (next < items.length) await run(client, items[next++]!);
      } finally {
        client.close();
      }
    };
    await Promise.all(Array.from({ length: Math.min(connectionsPerNode, items.length) }, work));
  }
}

/** The files of a fourth node, a broker that finds the controllers of the others. */
async function prepareJoining(
  root: string,
  clusterId: string,
  others: readonly PreparedNode[],
  { basePort, properties }: { readonly basePort: number; readonly properties: Readonly<Record<string, string>> },
): Promise<PreparedNode> {
  const port = basePort + 2 * nodes;
  const node = { nodeId: joining, isBroker: true, isController: false, port, controllerPort: port + 1 };
  const directory = join(root, `node-${joining}`);
  const file = `${directory}.properties`;
  const all = { ...layoutProperties(node, others, directory), ...properties };
  writeFileSync(
    file,
    Object.entries(all)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  const args = parseStorageArguments(['format', '-t', clusterId, '-c', file, '--no-initial-controllers']);
  const config = readBrokerConfig(file);
  await format(config, planFormat(config, args), true, () => {});
  return { ...node, file, directory };
}
