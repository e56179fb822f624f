import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import type { Controller } from '../controller/controller.ts';
import { sharedMs } from '../io/clock.ts';
import { javaOptions } from '../io/java-options.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import type { MetadataDescription, SegmentMessage } from '../metadata/columns/shared-metadata.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { ConfiguredHttpListener } from '../metadata/config/http-listeners.ts';
import { brokerMinIsr, staticMinIsr } from '../metadata/config/min-insync-replicas.ts';
import { otlpSettings } from '../metadata/config/otlp-settings.ts';
import type { MetadataImage } from '../metadata/image/metadata-image.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { CommitTimes } from '../metrics/commit-times.ts';
import { Metrics } from '../metrics/metrics.ts';
import type { MetricsTask } from '../metrics/metrics-task.ts';
import { brokerState, NodeCells } from '../metrics/node-cells.ts';
import { RaftRates, type RaftTraffic, raftTrafficFields } from '../metrics/raft-traffic.ts';
import { missingVote } from '../quorum/missing-vote.ts';
import { silentVoters } from '../quorum/quorum-description.ts';
import type { RaftDriver } from '../quorum/raft-driver.ts';
import { allowedHosts } from './gateway-thread.ts';
import { HttpThread } from './http-thread.ts';
import { exporterAddress } from './jmx-exporter.ts';
import type { NodeDirectory } from './log-directories.ts';
import type { ShardFailures } from './shard-failures.ts';
import { millraceVersion } from './version.ts';

export interface NodeObserverOptions {
  readonly config: BrokerConfig;
  readonly shards: number;
  readonly failures: ShardFailures;
  readonly logger: Logger;
  /** The module of the thread that serves metrics; without it metrics are only counted. */
  readonly metricsEntry: URL | undefined;
}

/** The components that are polled a few times a second. */
export interface ObservedParts {
  readonly controller: Controller;
  readonly raft: RaftDriver;
  readonly raftTraffic: RaftTraffic;
  readonly image: MetadataImage;
  readonly publishedOffset: () => number;
  readonly lacksController: () => boolean;
  readonly warnings: () => readonly string[];
  /** Absent on a controller-only node. */
  readonly placement?: ShardPlacement | undefined;
}

/** Writes the node's state to shared memory, and runs the thread that serves it as metrics. */
export class NodeObserver {
  /** Counters of the coordinator thread. */
  readonly metrics: Metrics;
  state: number = brokerState.starting;
  certificates: readonly CertificateExpiry[] = [];
  storeWarnings: readonly StoreWarning[] = [];
  /** Called while the node is starting and has a warning about the quorum. */
  onWarning: (() => void) | undefined;
  private warnings: readonly string[] = [];
  private readonly options: NodeObserverOptions;
  private readonly cells: NodeCells;
  private readonly cellsBuffer: SharedArrayBuffer;
  private readonly metricsBuffer = Metrics.allocate(0);
  private readonly commitTimes: CommitTimes;
  private readonly raftRates = new RaftRates();
  private parts: ObservedParts | undefined;
  private timer: NodeJS.Timeout | undefined;
  private service: HttpThread | undefined;

  constructor(options: NodeObserverOptions) {
    this.options = options;
    this.cellsBuffer = NodeCells.allocate(options.shards);
    this.cells = new NodeCells(this.cellsBuffer);
    this.metrics = new Metrics(this.metricsBuffer);
    this.metrics.listeners = listenersOf(options.config);
    this.commitTimes = new CommitTimes(sharedMs, (ms) => this.metrics.countCommit(ms));
  }

  /** The port that serves metrics; undefined before it does. */
  get port(): number | undefined {
    return this.service?.port;
  }

  /** Resolves once the metrics listener has opened or failed. See `port`. */
  get settled(): Promise<void> {
    return this.service?.settled ?? Promise.resolve();
  }

  /** The observer that records the controller's metrics. */
  get controllerObserver(): NonNullable<ConstructorParameters<typeof Controller>[0]['observer']> {
    let leaderlessSinceMs: number | null = null;
    return {
      onResponse: (apiKey, response) => this.metrics.countErrorsIn(apiKey, response),
      appended: (endOffset) => this.commitTimes.appended(endOffset),
      committed: (highWatermark) => this.commitTimes.committed(highWatermark),
      resigned: () => this.commitTimes.resigned(),
      failed: () => this.metrics.add('metadataErrors', 1),
      requestQueued: () => {
        const queuedMs = sharedMs();
        return (process) => {
          const startMs = sharedMs();
          process();
          this.metrics.countTime('controllerQueue', startMs - queuedMs);
          this.metrics.countTime('controllerProcessing', sharedMs() - startMs);
        };
      },
      leaderChanged: (hasLeader) => {
        if (hasLeader && leaderlessSinceMs !== null) this.metrics.countTime('election', sharedMs() - leaderlessSinceMs);
        leaderlessSinceMs = hasLeader ? null : (leaderlessSinceMs ?? sharedMs());
      },
    };
  }

  watch(parts: ObservedParts): void {
    this.parts = parts;
    this.timer = setInterval(() => {
      this.sample();
      if (this.warnings.length > 0 && this.state === brokerState.starting) this.onWarning?.();
    }, limits.pulseIntervalMs);
    this.timer.unref();
  }

  /** Starts serving metrics, unless they are served already. */
  serve(clusterId: string, directories: readonly NodeDirectory[], metadata: () => MetadataDescription): void {
    if (this.service !== undefined) return;
    this.sample();
    const { config, shards, failures, logger, metricsEntry } = this.options;
    const listener = config.metricsListener;
    const { values } = config;
    const otlp = otlpSettings(values);
    const exporter = exporterAddress(javaOptions(), listener, logger);
    if ((listener === null && otlp === null) || metricsEntry === undefined) return;
    const takesClients = values.boolean('millrace.metrics.clients.enable');
    const common = {
      otlp,
      exporter,
      allowedHosts: allowedHosts(config),
      tokenFile: values.text('millrace.metrics.token.file'),
      nodeId: config.nodeId,
      clusterId,
      version: millraceVersion(),
      machine: values.text('millrace.machine'),
      hasSafeShutdown: values.number('millrace.safe.shutdown.timeout.ms') > 0,
      shards,
      maxPartitions: values.number('millrace.metrics.partitions.max'),
      measuresLag: values.number('millrace.metrics.lag.offsets.max') > 0,
      lagNames: values.list('millrace.metrics.lag.names'),
      servesStrimzi: values.boolean('millrace.metrics.strimzi.enable'),
      maxClientSeries: takesClients ? values.number('millrace.metrics.clients.series.max') : null,
      startedAtMs: Math.round(performance.timeOrigin),
      listeners: listenersOf(config),
      threads: [...failures.metrics, this.metricsBuffer],
      node: this.cellsBuffer,
      replicationRates: failures.replicationRates,
      directories: directories.map(({ path, stateWord, logsWord }) => ({ path, state: stateWord, logs: logsWord })),
    };
    const task = ([served]: readonly ConfiguredHttpListener[]): MetricsTask => ({
      ...common,
      listener: served ?? null,
      metadata: metadata(),
      certificates: this.certificates,
      storeWarnings: this.storeWarnings,
      quorumWarnings: this.warnings,
    });
    const withoutListener =
      otlp === null ? "metrics have only the JMX exporter's address" : 'metrics are exported over OTLP';
    this.service = new HttpThread({
      name: 'metrics',
      listeners: listener === null ? [] : [listener],
      ...((otlp ?? exporter) !== null && { whenNeeded: () => Promise.resolve() }),
      entry: metricsEntry,
      logger,
      task,
      // Pages with many metrics are large.
      heapMb: 256,
      served: ([address]) =>
        address === undefined ? withoutListener : `metrics on ${address}/metrics, health on /healthz`,
      notServed: 'metrics are not served',
      key: 'millrace.metrics.listener',
    });
    this.service.start();
  }

  /** Adds shared memory for more rows. It is called before any message refers to those rows. */
  addSegments(segments: readonly SegmentMessage[]): void {
    this.service?.send({ kind: 'segments', segments });
  }

  setCertificates(certificates: readonly CertificateExpiry[], storeWarnings: readonly StoreWarning[]): void {
    this.storeWarnings = storeWarnings;
    this.certificates = certificates;
    this.service?.send({ kind: 'certificates', certificates, storeWarnings });
  }

  /** Sets the broker state. */
  enter(state: number): void {
    this.state = state;
    this.sample();
    // The polled components are being closed.
    if (state === brokerState.shuttingDown) clearInterval(this.timer);
  }

  async close(): Promise<void> {
    await this.service?.close();
  }

  /** Counts unclean elections, except those replayed from before this process started. */
  committed({ uncleanElections }: ImageChanges, timestampMs: number): void {
    if (uncleanElections === 0 || timestampMs < performance.timeOrigin) return;
    this.cells.set('uncleanElections', this.cells.get('uncleanElections') + uncleanElections);
  }

  private sample(): void {
    const { cells, parts, options } = this;
    if (parts === undefined) return;
    const { raft, image, controller } = parts;
    const { nodeId, isBroker, isController } = options.config;
    const { committed } = image;
    const fenced = [...committed.brokers.values()].filter((broker) => broker.fenced).map(({ id }) => id);
    cells.set('brokerState', this.state);
    cells.set('isFenced', isBroker && (committed.brokers.get(nodeId)?.fenced ?? true));
    cells.set('isActiveController', controller.isActive);
    cells.set('activeBrokers', committed.brokers.size - fenced.length);
    cells.setFenced(fenced);
    cells.set('publishedOffset', parts.publishedOffset());
    cells.set('imageOffset', committed.offset);
    cells.set('imageTimestampMs', committed.timestampMs);
    cells.raftRole = raft.role === 'follower' && !raft.isVoter ? 'observer' : raft.role;
    cells.set('raftLeader', raft.leaderId());
    cells.set('raftVote', raft.votedId);
    cells.set('raftEpoch', raft.epoch());
    cells.set('raftHighWatermark', raft.highWatermark());
    cells.set('raftEndOffset', raft.endOffset());
    const rates = this.raftRates.note(sharedMs(), raft.endOffset(), raft.isLeader());
    cells.set('raftAppendRate', rates.appended);
    cells.set('raftFetchRate', rates.fetched);
    for (const field of raftTrafficFields) cells.set(field, parts.raftTraffic[field]);
    const quorum = raft.describeQuorum();
    cells.set('raftVoters', quorum?.voters.length ?? 0);
    cells.set('raftObservers', quorum?.observers.length ?? 0);
    cells.set('silentVoters', quorum === null ? 0 : silentVoters(quorum).length);
    cells.set('isVoter', raft.isVoter);
    cells.set('lacksVote', isController && missingVote(raft) !== null);
    cells.set('hasMetadataLoss', isController && raft.hasLoss);
    cells.set('hasLostMetadata', raft.losses.hasLostMetadata);
    this.setWarnings(parts.warnings());
    cells.set('lacksController', parts.lacksController());
    this.sampleTopicDefaults(image);
    if (parts.placement !== undefined) this.sampleShards(parts.placement);
    cells.set('writtenAtMs', sharedMs());
  }

  private setWarnings(warnings: readonly string[]): void {
    if (warnings.join() === this.warnings.join()) return;
    this.warnings = warnings;
    this.service?.send({ kind: 'quorumWarnings', warnings });
  }

  private sampleShards({ runningShards, shardsInUse, handoffs, failedHandoffs }: ShardPlacement): void {
    const { shards, failures } = this.options;
    for (let shard = 0; shard < runningShards; shard++) {
      const lateMs = failures.pulseMonitor.silentMs(shard);
      this.cells.setShardField(shard, 'isAlive', lateMs !== undefined);
      this.cells.setShardField(shard, 'lateMs', lateMs ?? 0);
      this.cells.setShardField(shard, 'deaths', failures.deathCountOf(shard));
      const { load, saturation } = failures.pulseMonitor.usageOf(shard);
      this.cells.setShardField(shard, 'load', load);
      this.cells.setShardField(shard, 'saturation', saturation);
    }
    this.cells.set('unstartedShards', shards - runningShards);
    this.cells.set('shardsInUse', shardsInUse);
    this.cells.set('handoffs', handoffs);
    this.cells.set('failedHandoffs', failedHandoffs);
  }

  /** The current defaults for topics that do not override these configs. */
  private sampleTopicDefaults({ committed }: MetadataImage): void {
    const { config } = this.options;
    const ofBroker = committed.configs(configResourceType.broker, String(config.nodeId));
    const clusterWide = committed.configs(configResourceType.broker, '');
    this.cells.set('minInsyncReplicas', brokerMinIsr(staticMinIsr(config), { ofBroker, clusterWide }) ?? 0);
    const key = 'log.retention.bytes';
    this.cells.set('retentionBytes', Number(ofBroker.get(key) ?? clusterWide.get(key) ?? config.values.number(key)));
  }
}

/** The listener names, by which all threads index their connection counts. */
function listenersOf(config: BrokerConfig): string[] {
  return config.listeners.map(({ listener }) => listener);
}
