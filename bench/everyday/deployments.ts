/** The nodes of both brokers. Consecutive loads share them, so that each also warms them up for the next. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client } from '#client/client.ts';
import { connectTo } from '#features/common/connect.ts';
import { LocalNodes } from '../harness/cluster/local-nodes.ts';
import type { Options } from '../options.ts';
import { writeApacheHome } from '../peer/apache.ts';
import { logRoot, propertiesOf } from '../peer/node-properties.ts';
import type { Figures } from '../report.ts';
import { measuredRounds, sidesOf } from '../rounds.ts';
import type { Measure } from '../steps.ts';

export const topicPrefix = 'everyday';

/** Background work starts as soon as it is due, and the groups of a cluster have one coordinator. */
const properties = {
  'log.cleaner.backoff.ms': '100',
  'log.retention.check.interval.ms': '500',
  'offsets.topic.num.partitions': '1',
  'auto.leader.rebalance.enable': 'false',
};

const shapes = {
  node: { count: 1, properties: { ...properties, 'offsets.topic.num.partitions': '3' } },
  'default node': { count: 1, properties: {} },
  cluster: { count: 3, properties },
  'secured cluster': { count: 3, properties, securedPrefix: topicPrefix },
} as const;

export interface LoadStage {
  readonly nodes: LocalNodes;
  /** A super user. */
  readonly admin: Client;
  readonly options: Options;
  /** What is added here ends after the load's last round. */
  readonly cleanup: AsyncDisposableStack;
}

/** Prepares a load on one broker's nodes, and returns the function that measures a round. */
export type EverydayLoad = (stage: LoadStage) => Promise<() => Promise<Figures>>;

export class Deployments implements AsyncDisposable {
  private running = new AsyncDisposableStack();
  private shape: keyof typeof shapes | undefined;
  private shards: number | undefined;
  private sides: { readonly name: 'ours' | 'peer'; readonly nodes: LocalNodes }[] = [];

  measure(shape: keyof typeof shapes, load: EverydayLoad): Measure {
    return async (options, progress) => {
      const isFirst = shape !== this.shape || options.shards !== this.shards;
      if (isFirst) await this.start(shape, options);
      await using cleanup = new AsyncDisposableStack();
      const prepared = [];
      for (const { name, nodes } of this.sides) {
        const admin = cleanup.use(await connectTo({ bootstrap: nodes.bootstrap }, nodes.security?.adminFile));
        prepared.push({ name, round: await load({ nodes, admin, options, cleanup }) });
      }
      const rounds = await measuredRounds(prepared, isFirst ? forNewNodes(options) : options, progress, ({ round }) =>
        round(),
      );
      return { ...rounds, details: { shape, properties: shapes[shape].properties } };
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.running.disposeAsync();
  }

  private async start(shape: keyof typeof shapes, options: Options): Promise<void> {
    await this.running.disposeAsync();
    this.running = new AsyncDisposableStack();
    this.shape = undefined;
    this.sides = [];
    for (const { name } of sidesOf(options)) {
      const nodes = await LocalNodes.start({
        ...shapes[shape],
        parent: logRoot(options.logRoot),
        properties: { ...shapes[shape].properties, ...propertiesOf(name, options) },
        home: name === 'peer' ? installApache(this.running) : undefined,
      });
      this.sides.push({ name, nodes: this.running.use(nodes) });
    }
    this.shape = shape;
    this.shards = options.shards;
  }
}

/** A new JVM must also compile the code that all loads share. */
export function forNewNodes(options: Options): Options {
  return { ...options, warmSeconds: 4 * options.warmSeconds };
}

/** Returns the directory of the installation, which `cleanup` removes. */
export function installApache(cleanup: AsyncDisposableStack): string {
  const home = mkdtempSync(join(tmpdir(), 'millrace-peer-'));
  cleanup.defer(() => rmSync(home, { recursive: true }));
  writeApacheHome(home);
  return home;
}

/** The CPU time of all nodes while `work` runs, and its duration. */
export async function timed({ nodes }: LoadStage, work: () => Promise<unknown>) {
  const [startMs, cpuSeconds] = [performance.now(), nodes.cpuSeconds()!];
  await work();
  return { 'broker CPU ms': 1000 * (nodes.cpuSeconds()! - cpuSeconds), 'elapsed ms': performance.now() - startMs };
}

/** `--max-gb` below 1 shrinks a load's data in proportion. */
export function scaled({ options }: LoadStage, count: number): number {
  return Math.ceil(count * Math.min(1, options.maxGb));
}
