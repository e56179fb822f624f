/** A cluster with its topics and running applications. */

import type { Client } from '#client/client.ts';
import { connectTo } from '#features/common/connect.ts';
import type { CleanupScope } from '../../../packaging/shipped/started-program.ts';
import { pick, SeededRandom } from '../../../support/samples/seeded-random.ts';
import { AppFolder, LoopbackCluster } from '../loopback-cluster.ts';
import { hostOf } from '../loopback-names.ts';
import {
  GroupConsumer,
  IdempotentProducer,
  maxLedgerBatchBytes,
  partitions,
  QueueApplication,
  TransactionalProducer,
  type Workload,
} from './workloads.ts';

export interface LiveNode {
  readonly id: number;
  readonly host: string;
  readonly isController: boolean;
}

const firstIds = [1, 2, 3];
const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
const initFlags = [
  'log.retention.check.interval.ms=2000',
  'log.initial.task.delay.ms=0',
  'millrace.partition.idle.ms=3000',
  'millrace.sasl.revocation.delay.ms=1000',
].map((setting) => `--override ${setting}`);

export class RunningApplication {
  readonly workload: Workload;
  user: string;
  folder: AppFolder;
  private readonly onFailure: (error: unknown) => void;
  private stopping = new AbortController();
  private running = Promise.resolve();

  constructor(workload: Workload, onFailure: (error: unknown) => void) {
    this.workload = workload;
    this.user = workload.name;
    this.folder = new AppFolder(workload.name);
    this.onFailure = onFailure;
  }

  async restart(folder = this.folder.path): Promise<void> {
    await this.stop();
    this.folder = new AppFolder(folder);
    this.stopping = new AbortController();
    this.running = this.workload
      .run(this.folder, this.stopping.signal)
      .catch((cause) => this.onFailure(new Error(`${this.user} has failed`, { cause })));
  }

  stop(): Promise<void> {
    this.stopping.abort();
    return this.running;
  }
}

export class Deployment {
  readonly cluster: LoopbackCluster;
  readonly random: SeededRandom;
  nodes: readonly LiveNode[] = firstIds.map((id) => ({ id, host: hostOf(id), isController: true }));
  readonly orders: IdempotentProducer;
  readonly apps: readonly RunningApplication[];
  /** Rejects when an application fails. */
  readonly failure: Promise<never>;

  private constructor(cluster: LoopbackCluster, seed: number) {
    const random = new SeededRandom(seed);
    const { promise, reject } = Promise.withResolvers<never>();
    this.cluster = cluster;
    this.random = random;
    this.failure = promise;
    this.orders = new IdempotentProducer(pick(random, codecs));
    const workloads = [
      this.orders,
      new TransactionalProducer(pick(random, codecs)),
      new GroupConsumer(),
      new QueueApplication(),
    ];
    this.apps = workloads.map((workload) => new RunningApplication(workload, reject));
  }

  static async start(t: CleanupScope, seed: number): Promise<Deployment> {
    const cluster = await LoopbackCluster.start(t, firstIds.map(hostOf), initFlags.join(' '));
    await cluster.passesChecks();
    for (const topic of ['orders', 'mails', `ledger --config max.message.bytes=${maxLedgerBatchBytes}`])
      await cluster.millrace(`topic create ${topic} --partitions ${partitions.length}`);
    await cluster.millrace('topic create sensors --partitions 1 --config retention.ms=1000');
    const deployment = new Deployment(cluster, seed);
    for (const { user, workload } of deployment.apps) await cluster.millrace(`app add ${user} ${workload.flags}`);
    await deployment.restartApps();
    return deployment;
  }

  get hosts(): string[] {
    return this.nodes.map(({ host }) => host);
  }

  folderOf(name: string): AppFolder {
    return this.apps.find(({ workload }) => workload.name === name)!.folder;
  }

  connectAdmin(): Promise<Client> {
    return connectTo({ bootstrap: process.env.MILLRACE_SERVER }, process.env.MILLRACE_COMMAND_CONFIG);
  }

  async restartApps(): Promise<void> {
    await Promise.all(this.apps.map((app) => app.restart()));
  }

  async stopApps(): Promise<void> {
    await Promise.all(this.apps.map((app) => app.stop()));
  }
}
