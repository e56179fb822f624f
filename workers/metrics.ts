import './thread-start.ts';
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { assert } from '#engine/base/assert.ts';
import { limits } from '#engine/base/limits.ts';
import type { ChannelLink } from '#engine/io/channel-link.ts';
import { sharedMs, systemClock } from '#engine/io/clock.ts';
import { collectWhenIdle } from '#engine/io/collect-when-idle.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { SpaceMonitor } from '#engine/io/disk/space-monitor.ts';
import { type HttpResponse, type HttpServer, serveHttp } from '#engine/io/net/http-server.ts';
import { processStats } from '#engine/io/process-facts.ts';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import type { OtlpSettings } from '#engine/metadata/config/otlp-settings.ts';
import { ClientMetrics } from '#engine/metrics/client-metrics.ts';
import {
  contentType,
  type ExpositionFormat,
  formatFor,
  type MetricFamily,
  renderFamilies,
} from '#engine/metrics/exposition.ts';
import { healthOf } from '#engine/metrics/health.ts';
import { LagReports } from '#engine/metrics/lag-reports.ts';
import { MetadataReader } from '#engine/metrics/metadata-reader.ts';
import * as services from '#engine/metrics/metrics-services.ts';
import type { MetricsMoment, MetricsSource } from '#engine/metrics/metrics-source.ts';
import type { MetricsCommand, MetricsTask } from '#engine/metrics/metrics-task.ts';
import { NodeCells } from '#engine/metrics/node-cells.ts';
import { readinessOf } from '#engine/metrics/readiness.ts';
import { noteIntervalMs, RecentSums } from '#engine/metrics/recent-sums.ts';
import { renderMetrics } from '#engine/metrics/render-metrics.ts';
import { ShareTotals } from '#engine/metrics/share-activity.ts';
import { sumThreads } from '#engine/metrics/thread-sums.ts';
import type { MirrorReport } from '#engine/protocol/mirror-report.ts';
import type { TierReport } from '#engine/protocol/tier-report.ts';
import type { TrafficReport } from '#engine/protocol/traffic-report.ts';
import { readReplicationRates } from '#engine/shard/partitions/replication-quotas.ts';
import type { HttpReport } from '#engine/threads/http-report.ts';
import { threadLink } from './thread-links.ts';

/**
 * The thread that serves /metrics and /healthz, and exports metrics over OTLP. It reads shared memory, and queries the
 * shards only for consumer lag, share group activity and their clients.
 */
class MetricsThread {
  private readonly task: MetricsTask;
  private readonly port: NonNullable<typeof parentPort>;
  private readonly source: MetricsSource;
  private readonly timer: NodeJS.Timeout;
  private readonly spaces: readonly SpaceMonitor[];
  private readonly toShards: readonly ChannelLink[];
  private readonly links: readonly ChannelLink[];
  private readonly lag = new LagReports(systemClock, (shard) => this.requestReports(shard));
  private readonly shares: ShareTotals;
  private readonly closing = new AbortController();
  private tierReport: TierReport | undefined;
  private mirrorReports: readonly MirrorReport[] = [];
  private certificates: MetricsTask['certificates'];
  private storeWarnings: MetricsTask['storeWarnings'];
  private quorumWarnings: MetricsTask['quorumWarnings'];
  private readonly servers: HttpServer[] = [];

  constructor(task: MetricsTask, port: NonNullable<typeof parentPort>, clients: ClientMetrics | undefined) {
    this.task = task;
    this.port = port;
    this.certificates = task.certificates;
    this.storeWarnings = task.storeWarnings;
    this.quorumWarnings = task.quorumWarnings;
    this.spaces = task.directories.map(({ path }) => new SpaceMonitor(path));
    this.shares = new ShareTotals(task.maxPartitions);
    this.source = {
      ...sourceOf(task, this.spaces),
      clients,
      lag: (nowMs) => this.lag.all(nowMs),
      shares: (nowMs) => this.shares.all(nowMs),
      tier: () => this.tierReport,
      mirrors: () => this.mirrorReports,
      certificates: () => this.certificates,
      storeWarnings: () => this.storeWarnings,
      quorumWarnings: () => this.quorumWarnings,
    };
    this.toShards = Array.from({ length: task.shards }, (_, shard) => threadLink(task, 'metrics', shard));
    this.links = [...this.toShards, threadLink(task, 'metrics', 'remote'), threadLink(task, 'metrics', 'mirror')];
    for (const link of this.links) {
      link.serve(services.clientPushed, (push) => clients?.take(push, sharedMs()));
      link.serve(services.tierReported, (report) => (this.tierReport = report));
      link.serve(services.mirrorsReported, (reports) => (this.mirrorReports = reports));
      link.open();
    }
    const note = (): void => {
      this.source.recent.note(sharedMs(), sumThreads(this.source.threads));
      for (const space of this.spaces) space.refresh();
    };
    note();
    this.timer = setInterval(note, noteIntervalMs);
    port.on('message', (command: MetricsCommand) => this.handleCommand(command));
    void this.listen();
    // An export error terminates the thread, which is then restarted.
    if (task.otlp !== null) void this.export(task.otlp);
    collectWhenIdle();
  }

  /** After a failure, the shard's last reports stay in use until they are stale. */
  private requestReports(shard: number): void {
    const link = this.toShards[shard]!;
    link.ask(services.shareActivityService, null, (error, report) => {
      if (error === null) this.shares.reported(shard, report!, sharedMs());
    });
    link.ask(services.lagService, null, (error, report) => {
      if (error === null) this.lag.reported(shard, report!, sharedMs());
    });
  }

  private async listen(): Promise<void> {
    const { listener, exporter } = this.task;
    const ports: number[] = [];
    let refusal: string | undefined;
    try {
      if (listener !== null) ports.push(await this.serve(listener, (path) => path === '/metrics'));
    } catch (error) {
      refusal = (error as Error).message;
    }
    try {
      // The agent has served its metrics under any path.
      if (exporter !== null) await this.serve(exporter, (path) => path !== '/healthz');
    } catch (error) {
      const message = "metrics are not served on the JMX exporter's address";
      this.report({ kind: 'warning', message, reason: (error as Error).message });
    }
    if (refusal === undefined) return this.report({ kind: 'listening', ports });
    this.report({ kind: 'refused', message: refusal });
    // Nodes on one host share our default port, but each has its own port for the exporter.
    if (this.servers.length === 0) this.close();
  }

  /** Resolves to the port. */
  private async serve({ host, port }: NonNullable<MetricsTask['listener']>, isPage: (path: string) => boolean) {
    const server = await serveHttp({
      host,
      port,
      allowedHosts: this.task.allowedHosts,
      tokenFileOf: (path) => (isPage(path) ? this.task.tokenFile : ''),
      respond: (path, accept, query) => (isPage(path) ? this.page(formatFor(accept)) : this.health(path, query)),
      failed: (error) =>
        this.report({ kind: 'failed', message: error instanceof Error ? String(error.stack) : String(error) }),
    });
    this.servers.push(server);
    // The thread may have been closed while it was starting.
    if (this.closing.signal.aborted) server.close();
    return server.port;
  }

  private async export(settings: OtlpSettings): Promise<void> {
    const { exportMetrics } = await import('./otlp/exporter.ts');
    const { nodeId, clusterId, version, startedAtMs } = this.task;
    await exportMetrics({
      ...settings,
      resource: [
        ['service.name', 'millrace'],
        ['service.instance.id', String(nodeId)],
        ['service.version', version],
        ['kafka.cluster.id', clusterId],
      ],
      version,
      startedAtMs,
      signal: this.closing.signal,
      counts: this.source.exports!,
      collect: () => this.collect(),
      warn: (reason) => this.report({ kind: 'warning', message: 'metrics could not be exported over OTLP', reason }),
    });
  }

  private async page(format: ExpositionFormat): Promise<HttpResponse> {
    return { status: 200, contentType: contentType[format], body: renderFamilies(await this.collect(), format) };
  }

  private async collect(): Promise<MetricFamily[]> {
    const { node } = this.source;
    const respondsTo = (shard: number): boolean =>
      node.getShardField(shard, 'isAlive') === 1 && node.getShardField(shard, 'lateMs') <= limits.lateShardMs;
    const shards = [...this.toShards.keys()].filter(respondsTo);
    const [traffic] = await Promise.all([this.trafficOf(shards), this.task.measuresLag && this.lag.refresh(shards)]);
    this.drainCommands();
    return renderMetrics({ ...this.source, traffic }, processStats(this.task.startedAtMs), now());
  }

  /** Call this before reading rows, because pending messages may carry shared memory that rows already refer to. */
  private drainCommands(): void {
    for (let next = receiveMessageOnPort(this.port); next !== undefined; next = receiveMessageOnPort(this.port)) {
      this.handleCommand(next.message as MetricsCommand);
    }
  }

  private async trafficOf(shards: readonly number[]): Promise<Map<number, TrafficReport>> {
    const reports = new Map<number, TrafficReport>();
    const ask = (shard: number) =>
      new Promise<void>((resolve) => {
        this.toShards[shard]!.ask(services.trafficService, null, (error, report) => {
          if (error === null) reports.set(shard, report!);
          resolve();
        });
      });
    await Promise.all(shards.map(ask));
    return reports;
  }

  private health(path: string, query: URLSearchParams): HttpResponse | undefined {
    if (path !== '/healthz') return undefined;
    this.drainCommands();
    const health = (query.has('ready') ? readinessOf : healthOf)(this.source, now());
    const status = health.status === 'ok' ? 200 : 503;
    return { status, contentType: 'application/json; charset=utf-8', body: `${JSON.stringify(health)}\n` };
  }

  private handleCommand(command: MetricsCommand): void {
    if (command.kind === 'close') this.close();
    else if (command.kind === 'certificates')
      [this.certificates, this.storeWarnings] = [command.certificates, command.storeWarnings];
    else if (command.kind === 'quorumWarnings') this.quorumWarnings = command.warnings;
    else for (const segment of command.segments) this.source.metadata.addSegment(segment);
  }

  private close(): void {
    this.closing.abort();
    clearInterval(this.timer);
    for (const link of this.links) link[Symbol.dispose]();
    for (const server of this.servers) server.close();
    this.port.close();
  }

  private report(report: HttpReport): void {
    this.port.postMessage(report);
  }
}

function now(): MetricsMoment {
  return { sharedMs: sharedMs(), wallMs: Date.now() };
}

async function clientMetricsOf({ maxClientSeries }: MetricsTask): Promise<ClientMetrics | undefined> {
  if (maxClientSeries === null) return undefined;
  return new ClientMetrics(maxClientSeries, (await import('./otlp/read-points.ts')).readPoints);
}

function sourceOf(
  task: MetricsTask,
  spaces: readonly SpaceMonitor[],
): Omit<MetricsSource, 'lag' | 'shares' | 'clients'> {
  const metadata = new SharedMetadata(task.metadata);
  const { nodeId, clusterId, version, shards, listeners, maxPartitions, lagNames } = task;
  return {
    nodeId,
    clusterId,
    version,
    shards,
    listeners,
    maxPartitions,
    lagNames,
    machine: task.machine,
    hasSafeShutdown: task.hasSafeShutdown,
    servesStrimzi: task.servesStrimzi,
    exports: task.otlp === null ? undefined : { sent: 0, failed: 0 },
    threads: task.threads.map((cells) => new Float64Array(cells)),
    node: new NodeCells(task.node),
    metadata,
    reader: new MetadataReader(metadata, nodeId),
    recent: new RecentSums(),
    throttled: readReplicationRates(task.replicationRates, sharedMs),
    directories: task.directories.map(({ path, state, logs }, index) => {
      const word = new DirectoryState(new Int32Array(state));
      const count = new Int32Array(logs);
      const space = () => (word.isOnline() ? spaces[index]!.space : undefined);
      return { path, isOnline: () => word.isOnline(), logs: () => Atomics.load(count, 0), space, health: word.health };
    }),
  };
}

assert(parentPort !== null, 'the metrics thread is started by the coordinator');
const task = workerData as MetricsTask;
new MetricsThread(task, parentPort, await clientMetricsOf(task));
