/** Runs the workload once on a cluster, and keeps the copies of its directories from which all histories begin. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { freeNodePorts, type Place } from '../../support/nodes/cluster.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually, waitTimeoutMs } from '../../support/nodes/until.ts';
import { type DirectoryImage, filesBelow, type Moment, type NodeImages, takeImage } from './images.ts';
import type { Product } from './products.ts';
import * as layout from './topologies.ts';
import { recordCount, WorkloadClient } from './workload.ts';

export interface PreparedCluster {
  /** Histories use the same ports, because the metadata names them. */
  readonly places: readonly Place[];
  readonly images: ReadonlyMap<number, NodeImages>;
}

/** Checkpoints and compaction follow soon, so that one product's copies are as current as the other's. */
const promptTasks = {
  'replica.high.watermark.checkpoint.interval.ms': '700',
  'log.flush.offset.checkpoint.interval.ms': '700',
  'log.flush.start.offset.checkpoint.interval.ms': '3000',
  'log.initial.task.delay.ms': '0',
  'log.cleaner.backoff.ms': '700',
};

class Preparation {
  readonly images = new Map<number, Partial<Record<Moment, DirectoryImage>>>();
  private readonly product: Product;
  private readonly topology: layout.Topology;
  private readonly nodes: readonly layout.SiteNode[];
  private readonly client: WorkloadClient;
  private readonly partitions: layout.WrittenPartition[] = [];
  private written = 0;

  constructor(product: Product, topology: layout.Topology, nodes: readonly layout.SiteNode[], client: WorkloadClient) {
    this.product = product;
    this.topology = topology;
    this.nodes = nodes;
    this.client = client;
  }

  async run(): Promise<void> {
    const flags = layout.quorumFlagsOf(this.topology, this.nodes);
    for (const node of this.nodes) await this.product.format(node, layout.clusterIds.same, flags);
    await this.startAll();
    await this.createTopics((topic) => topic !== layout.laterTopic);
    await this.writeUpTo(10);
    await this.stopAll('first stop');
    await this.startAll();
    await this.writeUpTo(14);
    await this.copyAll('copy begins');
    await this.createTopics((topic) => topic === layout.laterTopic);
    // This much metadata is followed by a snapshot, which has the new topic in both products.
    for (let count = 0; count < 4; count++) await this.writeMetadata(recordCount + count);
    await this.writeUpTo(19);
    await this.copyAll('copy ends');
    await this.stopAll('second stop');
    await this.startAll();
    await this.writeUpTo(recordCount);
    await this.copyAll('crash');
    await this.stopAll('last stop');
  }

  private async startAll(): Promise<void> {
    for (const node of this.nodes) await this.product.start(node);
    await this.untilBalanced();
  }

  /** Brokers stop in the order of their IDs, so the last one remains in every ISR. Dedicated controllers follow. */
  private async stopAll(moment: Moment): Promise<void> {
    const isBroker = ({ id }: Place): boolean => this.topology.brokers.includes(id);
    for (const node of this.nodes.filter(isBroker)) await this.product.stop(node);
    await Promise.all(this.nodes.filter((node) => !isBroker(node)).map((node) => this.product.stop(node)));
    await this.copyAll(moment);
  }

  /** The copy of a suspended process has what `kill -9` would leave. */
  private async copyAll(moment: Moment): Promise<void> {
    const pids = this.product.pids();
    try {
      await Promise.all(pids.map(suspend));
      for (const { id, directory } of this.nodes)
        this.images.set(id, { ...this.images.get(id), [moment]: takeImage(directory) });
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
  }

  private async createTopics(isDue: (topic: string) => boolean): Promise<void> {
    const due = layout.writtenPartitionsOf(this.topology).filter(({ topic }) => isDue(topic));
    for (const partitions of Map.groupBy(due, ({ topic }) => topic).values())
      await eventually(() => this.client.createTopic(this.topology.brokers[0], partitions).then(() => true));
    this.partitions.push(...due);
    await this.untilBalanced();
  }

  /** Waits until every broker knows that all replicas are in sync, and that the preferred ones lead. */
  private async untilBalanced(): Promise<void> {
    for (const broker of this.topology.brokers) {
      await eventually(async () => {
        assert.deepEqual([...this.product.exits], []);
        const { brokers, topics } = await this.client.metadata(broker);
        const states = topics.flatMap(({ partitions }) => partitions);
        if (brokers.length < this.topology.brokers.length || states.length < this.partitions.length) return false;
        if (states.some(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length)) return false;
        if (states.every(({ leaderId, replicaNodes }) => leaderId === replicaNodes[0])) return true;
        await this.client.electPreferredLeaders(broker);
        return false;
      }, `broker ${broker} sees a balanced cluster`);
    }
  }

  private async writeMetadata(number: number): Promise<void> {
    await eventually(() => this.client.writeMetadata(this.topology.brokers[0], number).then(() => true));
  }

  private async writeUpTo(count: number): Promise<void> {
    const { client } = this;
    // A retry could write a record twice, and is needed only while a leader loads its state and rejects the write.
    const write = (partition: layout.WrittenPartition, number: number): Promise<boolean> =>
      eventually(async () => {
        const [leader] = partition.replicas;
        if (partition.topic === layout.offsetsTopic) await client.commit(leader, 'replicated', number);
        else await client.write(leader, partition, number);
        return true;
      }, `record ${number} of ${partition.name} is written`);
    for (; this.written < count; this.written++) {
      await Promise.all(this.partitions.map((partition) => write(partition, this.written)));
      await this.writeMetadata(this.written);
    }
    await this.untilBalanced();
    for (const node of this.nodes) await eventually(() => this.isAtRest(node), `node ${node.id} is at rest`);
  }

  /** Whether the node has all metadata, has compacted its log, and has checkpointed its high watermarks. */
  private isAtRest({ id, directory }: layout.SiteNode): boolean {
    const files = filesBelow(directory);
    const segmentsOf = (name: string): string[] =>
      files.filter((path) => path.startsWith(name) && path.endsWith('.log'));
    const textOf = (path: string): string =>
      existsSync(join(directory, path)) ? readFileSync(join(directory, path), 'latin1') : '';
    const hasMetadata = [...segmentsOf('__cluster_metadata-0'), ...files.filter((path) => path.endsWith('.checkpoint'))]
      .map(textOf)
      .some((text) => text.includes(`<<metadata ${this.written - 1}>>`));
    if (!hasMetadata || !this.topology.brokers.includes(id)) return hasMetadata;
    const offsetIn = (file: string, topic: string): number =>
      Number(new RegExp(`^${topic} 0 (\\d+)$`, 'm').exec(textOf(file))?.[1]);
    const activeOffset = Number(segmentsOf('compacted-0').at(-1)!.slice(-24, -4));
    const offsets = [
      offsetIn('cleaner-offset-checkpoint', 'compacted'),
      offsetIn('replication-offset-checkpoint', 'compacted'),
      offsetIn('replication-offset-checkpoint', layout.offsetsTopic),
    ];
    return (
      isDeepStrictEqual(offsets, [activeOffset, 2 * this.written, this.written]) &&
      !files.some((path) => /\.(cleaned|swap|deleted)$/.test(path))
    );
  }
}

export async function prepareCluster(product: Product, topology: layout.Topology): Promise<PreparedCluster> {
  const places = await freeNodePorts(layout.nodeIdsOf(topology).length);
  const home = makeTempDir(`millrace-${topology.name}-`);
  using client = new WorkloadClient(places, waitTimeoutMs);
  const nodes = layout.configureNodes(topology, places, home, promptTasks);
  const preparation = new Preparation(product, topology, nodes, client);
  try {
    await preparation.run();
  } catch (cause) {
    throw new Error(`the workload failed on ${topology.name}\n${product.output(1).slice(-4000)}`, { cause });
  } finally {
    await product.discard();
    removeTempDir(home);
  }
  return { places, images: preparation.images as Map<number, NodeImages> };
}
