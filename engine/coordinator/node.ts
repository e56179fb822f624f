import type { Uuid } from '../base/brands.ts';
import { isMirrorConfig } from '../base/mirror.ts';
import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import { ControllerRegistration } from '../controller-access/channel/controller-registration.ts';
import { systemClock } from '../io/clock.ts';
import type { DirectoryLock } from '../io/directory-lock.ts';
import { freeAddress } from '../io/net/bind-addresses.ts';
import { probeBind, supportsReusePort } from '../io/net/bind-probe.ts';
import { serveMaterials } from '../io/tls/material-link.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import { SharedMetadataWriter } from '../metadata/columns/shared-metadata.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { hasControllerRegistration } from '../metadata/record-versions.ts';
import { type MetricName, Metrics } from '../metrics/metrics.ts';
import { brokerState } from '../metrics/node-cells.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import { randomUuid } from '../protocol/uuid.ts';
import type { ShardStats } from '../shard/shard-stats.ts';
import { BrokerSide } from './broker-side.ts';
import type { ClientThread } from './client-thread.ts';
import { mayFormat } from './first-start.ts';
import { gatewayThread } from './gateway-thread.ts';
import type { Handoffs } from './handoff.ts';
import type { HttpThread } from './http-thread.ts';
import { type NodeDirectory, openDirectories, readCleanShutdown } from './log-directories.ts';
import type { ShardActivity } from './log-threads.ts';
import { MetadataSide } from './metadata-side.ts';
import type { MirrorThread } from './mirror-thread.ts';
import { claimNewDirectories } from './new-directories.ts';
import { NodeObserver } from './node-observer.ts';
import type { NodeOptions } from './node-options.ts';
import { controllerFeatures, registeredEndpoint, registeredProperties } from './node-settings.ts';
import { evictDoubtfulPages } from './page-cache.ts';
import { plannedShards } from './planned-shards.ts';
import { SafeStop } from './safe-stop.ts';
import { ShardFailures } from './shard-failures.ts';
import { bootThreads, type ShardRunner } from './shard-pool.ts';
import { TlsStores } from './tls-stores.ts';

/** The third shard crash within a minute terminates the process. */
const defaultDeathsAllowed = 2;

/** A node: its quorum and broker roles, and the order of their startup and shutdown. */
export class Node {
  readonly observer: NodeObserver;
  private readonly options: NodeOptions;
  private readonly shards: number;
  private readonly failures: ShardFailures;
  private readonly metadata: MetadataSide;
  private readonly stores: TlsStores;
  /** Absent on a node that is only a controller. */
  private broker: BrokerSide | undefined;
  /** The registration of a node that is only a controller. On a broker with a controller, the broker registers both. */
  private controllerCertificates: readonly CertificateExpiry[] = [];
  private controllerWarnings: readonly StoreWarning[] = [];
  private registration: ControllerRegistration | undefined;
  private directories: readonly NodeDirectory[] = [];
  /** With the metadata directory. */
  private allDirectories: readonly NodeDirectory[] = [];
  private locks: readonly DirectoryLock[] = [];
  private readonly gateway: HttpThread | undefined;
  private servedMaterials: Disposable | undefined;
  private remote: ClientThread | undefined;
  private mirror: MirrorThread | undefined;
  /** The broker serves clients, and has not seen a mirror yet. */
  private awaitsMirror = false;
  /** Identifies this process in its registrations. */
  private incarnationId!: Uuid;
  private safeStop: SafeStop | undefined;

  constructor(options: NodeOptions) {
    this.options = options;
    const { config, logger, metricsEntry } = options;
    this.shards = config.isBroker ? plannedShards(config) : 0;
    this.failures = new ShardFailures({
      shards: this.shards,
      clock: systemClock,
      logger,
      deathsAllowed: options.shardDeathsAllowed ?? defaultDeathsAllowed,
      stuckAfterMs: config.values.number('broker.session.timeout.ms') / 2,
      config: config.values,
    });
    this.gateway = gatewayThread(options, this.failures, () => this.broker!.incarnationId);
    this.observer = new NodeObserver({ config, logger, metricsEntry, shards: this.shards, failures: this.failures });
    const { clientLog } = this.failures;
    this.stores = new TlsStores({
      config,
      logger,
      renewed: (listener, material) => {
        this.metadata.tls.renew(listener, material);
        this.broker?.threads.renewCertificates(listener, material);
      },
      dated: (certificates, warnings) => {
        this.observer.setCertificates(certificates, warnings);
        this.registration?.setCertificates(certificates, warnings);
        this.broker?.threads.announceExpiries();
      },
    });
    this.metadata = new MetadataSide({
      node: options,
      observer: this.observer.controllerObserver,
      metrics: this.observer.metrics,
      clientLog,
      committed: (changes) => this.committed(changes),
      hostsChanged: () => this.broker?.hostsChanged(),
    });
  }

  /** Counters of all shards, added up, and how connections were spread over them. */
  counters(): Record<MetricName, number> & { readonly connectionsByShard: readonly number[] } {
    const connectionsByShard = this.failures.metrics.map((cells) => Metrics.total([cells]).acceptedConnections);
    return { ...Metrics.total(this.failures.metrics), connectionsByShard };
  }

  /** What each shard is doing, also if it hangs. */
  activities(): readonly ShardActivity[] {
    const { pulseMonitor, threadIds } = this.failures;
    return pulseMonitor.activities().map((each) => ({ ...each, threadId: threadIds[each.shard] }));
  }

  /** The startup summary, available once the node has started. */
  get facts(): { clusterId: string; shards: number; directories: readonly NodeDirectory[] } {
    return { clusterId: this.metadata.clusterId, shards: this.shards, directories: this.directories };
  }

  /** Lets tests trigger handoffs between shards. Undefined until the broker has started. */
  get handoffs(): Handoffs | undefined {
    return this.broker?.threads.handoffs;
  }

  get placement(): ShardPlacement | undefined {
    return this.broker?.placement;
  }

  /** The id of the node that has a listener on this port, for a cluster on one host. */
  nodeAt(port: number): number | undefined {
    const voter = this.options.config.voters.find((each) => each.port === port);
    const brokers = this.metadata.image.committed.brokers.values();
    return voter?.nodeId ?? brokers.find(({ endpoints }) => endpoints.some((each) => each.port === port))?.id;
  }

  /** Each shard's resource usage and pending work. */
  stats(): Promise<ShardStats[]> {
    return this.broker?.threads.stats() ?? Promise.resolve([]);
  }

  async start(): Promise<void> {
    const { options } = this;
    const threads = options.threads ?? bootThreads(options);
    // A thread without a task has no state to lose.
    threads?.on('error', (error) => options.logger.warn({ err: error }, 'an idle thread died'));
    try {
      await this.startOn(threads);
    } catch (error) {
      // Once the threads have their tasks, they end with the process.
      if (this.broker === undefined) await threads?.destroy();
      throw error;
    } finally {
      options.ports?.release(options.config.listeners);
    }
  }

  private async startOn(threads: ShardRunner | undefined): Promise<void> {
    const { options, metadata, shards, failures, observer } = this;
    const isNew = options.newClusterId !== undefined || mayFormat(options.config, options.file);
    const newClusterId = isNew ? (options.newClusterId ?? randomUuid(metadata.random)) : null;
    await this.stores.load();
    metadata.useTls(this.stores.materials);
    const reusePort = await this.probeListeners();
    const opened = await openDirectories(options.config, systemClock, options.logger);
    this.directories = opened.directories;
    this.allDirectories = [...opened.directories, opened.metadata];
    this.locks = opened.locks;
    if (this.stores.materials.size > 0)
      this.servedMaterials = serveMaterials(options.properties, this.stores.materials);
    const { directories } = this;
    await Promise.all([evictDoubtfulPages(opened, options.logger), ...directories.map(readCleanShutdown)]);
    await this.startTiering();
    const addSegments = observer.addSegments.bind(observer);
    if (threads !== undefined) {
      const common = { node: options, metadata, shards, threads, failures, stores: this.stores };
      const certificates = () => [...observer.certificates, ...this.controllerCertificates];
      const storeWarnings = () => [...observer.storeWarnings, ...this.controllerWarnings];
      this.broker = new BrokerSide({ ...common, certificates, storeWarnings, reusePort, directories, addSegments });
    }
    // The threads begin their tasks while the metadata is read.
    const threadsReady = this.broker?.threads.start();
    const mayListenLast = await this.openMetadata(opened.metadata, newClusterId);
    const noRows = new SharedMetadataWriter();
    const serveMetrics = () =>
      observer.serve(metadata.clusterId, directories, () => this.broker?.describe() ?? noRows.describe());
    // The broker may not start before an operator acts, so /healthz has to say why.
    observer.onWarning = serveMetrics;
    await threadsReady;
    await this.broker?.start();
    if (mayListenLast) await metadata.listen();
    observer.enter(brokerState.running);
    serveMetrics();
    this.gateway?.start();
    this.awaitsMirror = this.broker !== undefined;
    this.startMirroring();
  }

  /** Resolves when the HTTP ports of a started node are open, or cannot be opened. */
  async httpSettled(): Promise<void> {
    await Promise.all([this.observer.settled, this.gateway?.settled]);
  }

  /** The thread waits until the shards have found their logs. */
  private async startTiering(): Promise<void> {
    const { options, shards, directories } = this;
    if (shards === 0 || !options.config.values.boolean('remote.log.storage.system.enable')) return;
    const { ClientThread, tierListener } = await import('./client-thread.ts');
    const paths = directories.map(({ path }) => path);
    const kind = { name: 'remote', purpose: 'tiered storage', entry: options.remoteEntry };
    this.remote = new ClientThread(options, { ...kind, listener: tierListener(options.config) }, shards, paths);
    await this.remote.start();
  }

  /** The thread starts with the cluster's first mirror. */
  private startMirroring(): void {
    const { options, shards, directories } = this;
    const image = this.metadata.image.committed;
    if (!this.awaitsMirror || !image.configs(configResourceType.broker, '').keys().some(isMirrorConfig)) return;
    const start = ({ MirrorThread }: typeof import('./mirror-thread.ts')): Promise<void> | undefined => {
      if (!this.awaitsMirror) return undefined;
      this.awaitsMirror = false;
      this.mirror = new MirrorThread(
        options,
        shards,
        directories.map(({ path }) => path),
        image,
      );
      return this.mirror.start();
    };
    import('./mirror-thread.ts')
      .then(start)
      .catch((err: unknown) => options.logger.error({ err }, 'mirroring did not start'));
  }

  /** Resolves when the node may stop, or when waiting for that is futile. It goes on serving meanwhile. */
  untilSafeToStop(): Promise<void> {
    const { options, metadata, broker, incarnationId } = this;
    this.safeStop ??= new SafeStop({ ...options, metadata, broker, incarnationId });
    return this.safeStop.over;
  }

  /** Ends `untilSafeToStop`. */
  skipWait(why: string): void {
    this.safeStop?.giveUp(why);
  }

  /** Shuts down cleanly: closes connections, flushes and closes logs, and writes the clean shutdown markers. */
  async stop(): Promise<void> {
    const { broker, observer } = this;
    observer.enter(brokerState.leaving);
    this.awaitsMirror = false;
    await Promise.all([this.gateway?.close(), this.remote?.close(), this.mirror?.close()]);
    await broker?.leave();
    observer.enter(brokerState.shuttingDown);
    for (const { disk } of this.allDirectories) disk.health?.setClosing();
    await broker?.closeLogs();
    this.failures.close();
    this.stores.close();
    this.servedMaterials?.[Symbol.dispose]();
    this.registration?.close();
    await this.metadata.close();
    await broker?.close();
    await observer.close();
    await Promise.all(this.locks.map((lock) => lock.release()));
  }

  /**
   * Returns whether this node is alone in the quorum: then the controller's listeners may wait until clients are
   * served.
   */
  private async openMetadata(directory: NodeDirectory, newClusterId: Uuid | null): Promise<boolean> {
    const { metadata, broker, directories, observer } = this;
    const online = directories.map(({ disk }) => disk).filter((disk) => disk.isOnline());
    await metadata.open(online, directory.disk, newClusterId);
    this.incarnationId = broker?.incarnationId ?? randomUuid(metadata.random);
    if (broker === undefined) {
      // A controller's directories hold no replicas, so those without meta.properties are new.
      await claimNewDirectories(directories, metadata.storage, () => [], this.options);
      this.registration = this.createRegistration();
    } else broker.attach();
    const { controller, raft, raftTraffic, image } = metadata;
    const publishedOffset = (): number => broker?.publishedOffset ?? image.committed.offset;
    const lacksController = (): boolean => broker?.lacksController ?? false;
    const warnings = (): string[] => metadata.warnings;
    const { placement } = this;
    observer.watch({ controller, raft, raftTraffic, image, publishedOffset, lacksController, warnings, placement });
    // Brokers may have the records that a sole controller has lost.
    const isAlone = metadata.isAlone && !raft.hasLoss;
    // Without the other nodes there is no leader, and without a leader this node cannot start.
    if (!isAlone) await metadata.listen();
    await metadata.start();
    return isAlone;
  }

  /** The committed image changed. */
  private committed(changes: ImageChanges): void {
    const { broker, metadata, registration } = this;
    this.safeStop?.imageChanged();
    this.stores.imageChanged(metadata.image.committed);
    this.observer.committed(changes, metadata.image.committed.timestampMs);
    if (broker !== undefined) {
      broker.publish(changes);
      if (changes.controllersChanged) this.announceControllerCertificates(broker);
      this.mirror?.imageChanged(changes);
      if (changes.changedConfigs.size > 0) this.startMirroring();
      return;
    }
    metadata.published(changes.imageOffset);
    const { committed } = metadata.image;
    // Older metadata.versions do not support controller registration.
    if (!hasControllerRegistration(committed.features.get(metadataVersionFeature) ?? 0)) return;
    registration?.imageChanged(committed.controllers.get(this.options.config.nodeId), committed.epoch);
  }

  private announceControllerCertificates(broker: BrokerSide): void {
    const controllers = [...this.metadata.image.committed.controllers.values()];
    this.controllerWarnings = controllers.flatMap(({ id, storeWarnings = [] }) =>
      storeWarnings.map((text) => ({ text, isRejection: false, controller: id })),
    );
    this.controllerCertificates = controllers.flatMap(({ id, certificates = [] }) =>
      certificates.map((certificate) => ({ ...certificate, controller: id })),
    );
    broker.threads.announceExpiries();
  }

  private createRegistration(): ControllerRegistration {
    const { config, logger } = this.options;
    const registration = new ControllerRegistration({
      nodeId: config.nodeId,
      incarnationId: this.incarnationId,
      endpoints: config.advertisedControllerListeners.map(registeredEndpoint),
      features: controllerFeatures(config),
      properties: registeredProperties(config),
      clock: systemClock,
      logger,
      ask: this.metadata.toController.ask,
      hasLostMetadata: () => this.metadata.raft.losses.hasLostMetadata,
    });
    registration.setCertificates(this.observer.certificates, this.observer.storeWarnings);
    return registration;
  }

  /** Whether several threads can listen on one port. Rejects if another process uses a listener's port. */
  private async probeListeners(): Promise<boolean> {
    const reusePort = await supportsReusePort();
    const { config, ports } = this.options;
    for (const endpoint of config.listeners) {
      if (ports?.holds(endpoint) !== true) await freeAddress(endpoint, config.listeners);
    }
    const metrics = config.metricsListener;
    if (metrics?.isDefault === false && this.options.metricsEntry !== undefined) {
      await probeBind(metrics.host, metrics.port);
    }
    return reusePort;
  }
}
