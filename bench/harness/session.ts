/** One run of the benchmark: its clusters, its generator and its results. It cleans up after itself, also on Ctrl-C. */
import { tmpdir } from 'node:os';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isConfirmed } from '#features/common/confirm.ts';
import type { Streams } from '#features/common/streams.ts';
import { countText } from '#features/common/text/count-text.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import manifest from '#package.json' with { type: 'json' };
import { type HostNoise, monitorMachine } from './cluster/host-noise.ts';
import { LocalNodes } from './cluster/local-nodes.ts';
import { currentCommit, describeMachine, fileSystemOf, machineText } from './cluster/process-stats.ts';
import {
  type BenchTarget,
  connectTarget,
  isOnThisHost,
  mayHideTopics,
  replicasOn,
  visibleTopicsOn,
} from './cluster/target.ts';
import { Generator } from './load/generator.ts';
import { Monitor } from './monitor.ts';
import { interimLines } from './results/interim.ts';
import type { BenchReport, MeasuredCluster, Measurement } from './results/report.ts';
import { totalOf } from './results/summary.ts';

export interface RemoteCluster {
  readonly bootstrap: string;
  readonly configFile?: string | undefined;
  /** Its name in the results. */
  readonly name: string;
}

/** Nodes that the benchmark starts. */
export interface OwnCluster {
  readonly name: string;
  /** The installation that they run from, if it is not this one. */
  readonly home?: string | undefined;
  /** Properties of this cluster alone. They may change during a run, so the report's setup does not list them. */
  readonly properties?: Readonly<Record<string, string>> | undefined;
}

export interface SessionOptions {
  /** One cluster, or two that take turns. */
  readonly clusters: readonly (RemoteCluster | OwnCluster)[];
  /** Whether the benchmark's own nodes use TLS and ACLs. */
  readonly isSecured: boolean;
  readonly nodes: number;
  readonly directory?: string | undefined;
  readonly nodeProperties: Readonly<Record<string, string>>;
  readonly topicPrefix: string;
  readonly maxDiskBytes?: number | undefined;
  readonly threads: number;
  readonly waitMs?: number | undefined;
  /** Skips the confirmation prompt for a cluster that has other topics. */
  readonly isConfirmed: boolean;
}

export class Session {
  readonly options: SessionOptions;
  readonly generator: Generator;
  readonly monitor: Monitor;
  readonly signal: AbortSignal;
  readonly measurements: Measurement[] = [];
  readonly warnings: string[] = [];
  readonly failures: string[] = [];
  targets: BenchTarget[] = [];
  private readonly streams: Streams;
  private readonly clusters = new Map<string, MeasuredCluster>();
  private readonly locals: LocalNodes[] = [];
  private shownCount = 0;

  constructor(options: SessionOptions, streams: Streams, signal: AbortSignal) {
    this.options = options;
    this.streams = streams;
    this.signal = signal;
    this.generator = new Generator(options.threads);
    this.monitor = new Monitor(streams.stderr);
  }

  /** Failures after the first measurement are recorded in the report. Earlier ones are thrown as CommandError. */
  async run(work: () => Promise<void>): Promise<BenchReport> {
    const header = reportHeader();
    const interrupt = (): void => void this.interrupt();
    this.signal.addEventListener('abort', interrupt);
    try {
      await this.connect();
      await work();
    } catch (error) {
      if (!this.signal.aborted && !isExpected(error)) throw error;
      this.failures.push(this.signal.aborted ? 'The run was interrupted.' : (error as Error).message);
    } finally {
      this.signal.removeEventListener('abort', interrupt);
      await this.cleanUp();
    }
    if (this.measurements.length === 0 && !this.signal.aborted) {
      throw new CommandError([...this.warnings, ...this.failures].join('\n'));
    }
    return this.report(header);
  }

  /** Runs one numbered step, and prints the results that it has added. */
  async step<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = await this.monitor.numbered(work);
    this.showResults();
    return result;
  }

  /** Prints the measurements that have been added since the last call. */
  showResults(): void {
    const added = this.measurements.slice(this.shownCount).filter(({ isTrial }) => isTrial !== true);
    this.shownCount = this.measurements.length;
    for (const line of added.flatMap(interimLines)) this.monitor.note(line);
  }

  /** Call it before a measurement, and the returned function afterwards. */
  watchHost(): () => HostNoise {
    // Brokers on this host that the benchmark did not start would be counted as other programs.
    const hasOtherBrokers = this.targets.some((target) => target.local === null && isOnThisHost(target));
    return hasOtherBrokers ? () => ({ warnings: [] }) : monitorMachine();
  }

  /** Replaces the benchmark's own nodes with empty ones. */
  async recreateLocalNodes(): Promise<void> {
    for (const [index, { local }] of this.targets.entries()) if (local !== null) await this.recreateNodesOf(index);
  }

  /** Replaces the nodes of one of the benchmark's own clusters. `changes` apply to the new nodes only. */
  async recreateNodesOf(index: number, changes: Pick<OwnCluster, 'properties'> = {}): Promise<void> {
    const { client, local } = this.targets[index];
    this.monitor.stopRecording();
    await client.close();
    await local?.[Symbol.asyncDispose]();
    this.signal.throwIfAborted();
    this.targets[index] = await this.startLocal({ ...this.options.clusters[index], ...changes });
  }

  private async connect(): Promise<void> {
    const { clusters, topicPrefix, maxDiskBytes, waitMs } = this.options;
    const { stderr } = this.streams;
    for (const cluster of clusters) {
      const target =
        'bootstrap' in cluster
          ? await connectTarget({ ...cluster, topicPrefix, maxDiskBytes, waitMs, stderr })
          : await this.startLocal(cluster);
      this.targets.push(target);
      this.signal.throwIfAborted();
      if (target.local === null) await this.checkRemote(target);
    }
    if (this.locals.some(({ directory }) => fileSystemOf(directory) === 'tmpfs')) {
      this.warnings.push('The logs were in memory. Use --dir to put them on a disk.');
    }
    for (const { facts, topics, disk } of this.targets) {
      this.clusters.set(facts.name, facts);
      const limit = sizeText(disk.maxBytes);
      this.monitor.note(`${facts.name}: using topics named ${topics.prefix}*, and at most ${limit} of disk space`);
    }
    if (this.targets.some(isOnThisHost)) {
      this.warnings.push('The generator and the brokers ran on the same host, so they competed for its cores.');
    }
  }

  private async startLocal({ name, home, properties: unlistedProperties }: OwnCluster): Promise<BenchTarget> {
    const { nodes: count, directory: parent = tmpdir(), nodeProperties: properties, ...options } = this.options;
    this.monitor.step(`Starting ${countText(count, 'node')}${home === undefined ? '' : ` of ${name}`}`);
    const securedPrefix = options.isSecured ? options.topicPrefix : undefined;
    const local = await LocalNodes.start({ count, parent, properties, unlistedProperties, home, securedPrefix });
    this.locals.push(local);
    this.signal.throwIfAborted();
    return connectTarget({
      ...options,
      name,
      bootstrap: local.bootstrap,
      configFile: local.security?.clientFile,
      local,
    });
  }

  private async checkRemote(target: BenchTarget): Promise<void> {
    const { name } = target.facts;
    const prefix = `${this.options.topicPrefix}-`;
    const topics = await visibleTopicsOn(target);
    const { left = [], others = [] } = Object.groupBy(topics, (each) => (each.startsWith(prefix) ? 'left' : 'others'));
    if (left.length > 0) {
      const runs = [...new Set(left.map((topic) => topic.replace(/[^-]*$/, '*')))].join(', ');
      this.warnings.push(
        `${name} has ${countText(left.length, 'topic')} of other runs: ${runs}. Delete them if those runs have ended.`,
      );
    }
    if (!this.options.isConfirmed) {
      if (others.length > 0)
        await this.confirm(`${name} has ${countText(others.length, 'other topic')}, such as ${others[0]}.`);
      else if (await mayHideTopics(target))
        await this.confirm(`${name} may have topics that ACLs hide from this user.`);
    }
    await target.topics.probe(replicasOn([target], null), this.signal);
  }

  private async confirm(found: string): Promise<void> {
    this.monitor.note(`${found} The benchmark will saturate it and slow down its clients. Continue? (y/n)`);
    if (!(await isConfirmed(this.streams.stdin, this.signal))) {
      throw new CommandError('Nothing was measured. Use --yes to run without this prompt.');
    }
  }

  /** Requests to external clusters are allowed to finish, so that no topic is created after the cleanup. */
  private async interrupt(): Promise<void> {
    this.monitor.stopRecording();
    this.monitor.note('Stopping and cleaning up. Press Ctrl-C again to exit at once.');
    const own = this.targets.filter(({ local }) => local !== null);
    await Promise.all([
      this.generator[Symbol.asyncDispose](),
      ...own.map(({ client }) => client.close()),
      ...this.locals.map((local) => local[Symbol.asyncDispose]()),
    ]);
  }

  private async cleanUp(): Promise<void> {
    this.monitor.stopRecording();
    await this.generator[Symbol.asyncDispose]();
    for (const { local, topics, client, facts } of this.targets) {
      try {
        if (local === null) await topics.deleteAll();
      } catch (error) {
        const left = `Topics named ${topics.prefix}* are left on ${facts.name}`;
        this.failures.push(`${left}: ${(error as Error).message}`);
      }
      await client.close();
    }
    if (this.locals.length > 0) this.monitor.step("Removing the nodes' data");
    for (const local of this.locals) await local[Symbol.asyncDispose]();
    this.monitor[Symbol.dispose]();
  }

  private report(header: ReturnType<typeof reportHeader>): BenchReport {
    const { lost, duplicates, reordered = 0 } = totalOf(this.measurements.map(({ verified }) => verified));
    const faults = `The consumers missed ${countText(lost, 'record')} and found ${countText(duplicates, 'duplicate')}.`;
    return {
      ...header,
      clusters: [...this.clusters.values()],
      measurements: this.measurements,
      timelines: this.monitor.timelines,
      warnings: this.warnings,
      failures: [
        ...(lost + duplicates > 0 ? [faults] : []),
        ...(reordered > 0 ? [`The consumers read ${countText(reordered, 'record')} out of order.`] : []),
        ...this.failures,
      ],
    };
  }
}

/** The report fields that record the run's start time, host and version. */
export function reportHeader() {
  return {
    format: 1,
    version: manifest.version,
    commit: currentCommit(),
    startedAt: new Date().toISOString(),
    generators: [machineText(describeMachine())],
  } as const;
}

/** Whether the cluster or the user caused the error, rather than a bug. */
export function isExpected(error: unknown): error is Error {
  return error instanceof CommandError || error instanceof KafkaError || error instanceof NoResponse;
}
