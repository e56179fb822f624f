/** Two brokers with two log directories each, whose checkpoint of log start offsets is never written by a timer. */
import { globSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterNode, freeNodePorts, type Place } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { quickCleaner } from '../../support/samples/quick-compaction.ts';

type Properties = Readonly<Record<string, string>>;

/** The metrics of the alerts about lost or damaged records. */
const lossMetrics = [
  'millrace_damaged_logs_total',
  'millrace_abandoned_ranges_total',
  'millrace_corrupt_ranges_total',
  'millrace_corrupt_replica_fetches_total',
  'millrace_refused_truncations_total',
  'millrace_shard_restarts_total',
];

export function agingProperties(tier: string, replicaCount: number): Properties {
  return {
    ...tieringProperties(tier),
    ...quickCleaner,
    'rlmm.config.remote.log.metadata.topic.replication.factor': `${replicaCount}`,
    'rlmm.config.remote.log.metadata.topic.min.isr': '1',
    'offsets.topic.replication.factor': `${replicaCount}`,
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.replication.factor': `${replicaCount}`,
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.num.partitions': '1',
    'auto.create.topics.enable': 'false',
    'millrace.partition.idle.ms': '1000',
    'replica.high.watermark.checkpoint.interval.ms': '200',
    'log.flush.start.offset.checkpoint.interval.ms': '3600000',
  };
}

export class AgedCluster implements AsyncDisposable {
  /** The latest process of each node. */
  readonly nodes: ClusterNode[] = [];
  private readonly root: string;
  private readonly properties: Properties;
  private readonly places: readonly Place[];
  private readonly metricsPorts: readonly number[];

  private constructor(root: string, properties: Properties, places: readonly Place[], metricsPorts: readonly number[]) {
    this.root = root;
    this.properties = properties;
    this.places = places;
    this.metricsPorts = metricsPorts;
  }

  static async prepare(root: string, properties: Properties): Promise<AgedCluster> {
    return new AgedCluster(root, properties, await freeNodePorts(2), await freePorts(2));
  }

  directoriesOf(id: number): string[] {
    return ['a', 'b'].map((name) => join(this.root, `${id}${name}`));
  }

  async start(id: number, program?: string): Promise<void> {
    const properties = {
      ...this.properties,
      'log.dirs': this.directoriesOf(id).join(','),
      'num.io.threads': id === 1 ? '2' : '1',
      'millrace.metrics.listener': `http://127.0.0.1:${this.metricsPorts[id - 1]}`,
    };
    for (const directory of this.directoriesOf(id)) mkdirSync(directory, { recursive: true });
    await this.nodes[id - 1]?.end();
    const roles = id === 1 ? 'broker,controller' : 'broker';
    this.nodes[id - 1] = new ClusterNode(this.places[id - 1], [this.places[0]], {
      roles,
      properties,
      ...(program && { program }),
    });
    await this.nodes[id - 1].start();
  }

  async replaceDisks(id: number): Promise<void> {
    await this.nodes[id - 1].stop();
    for (const directory of this.directoriesOf(id)) rmSync(directory, { recursive: true });
    await this.start(id);
  }

  /** The alerts about losses and the errors of the running processes. */
  async alarms(): Promise<string[]> {
    const pages = await Promise.all(this.metricsPorts.map(scrape));
    const alerts = pages.flatMap((page) =>
      lossMetrics.filter((name) => page.sum(name) > 0 || !page.samples.some((each) => each.name === name)),
    );
    // Internal topics are written until the end, so a former leader may set aside a batch that it had not replicated.
    const isAlarm = (line: string) =>
      /"level":(50|"error")|cannot be read|"stray":"[^_]|lost records|truncated at/.test(line);
    return [...alerts, ...this.nodes.flatMap(({ running }) => running.lines.filter(isAlarm))];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.end()));
  }
}

/** A log writes a producer snapshot when it is closed, and one with a single segment has none before that. */
export function hasSleptIn(directories: readonly string[], topic: string): boolean {
  return directories.some((directory) => globSync(`${directory}/${topic}-0/*.snapshot`).length > 0);
}
