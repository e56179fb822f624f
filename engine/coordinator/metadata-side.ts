import type { NodeId, Offset, Uuid } from '../base/brands.ts';
import { type Disk, DiskError } from '../base/disk.ts';
import { PeerFailures } from '../base/failure-log.ts';
import { type Logger, loggerOf } from '../base/logger.ts';
import type { TlsMaterial } from '../base/tls.ts';
import { authentication } from '../broker/authentication.ts';
import { rulesOfDefinitions } from '../controller/config-definitions.ts';
import { Controller } from '../controller/controller.ts';
import type { ControllerObserver } from '../controller/controller-observer.ts';
import { HostMonitor } from '../controller/host-monitor.ts';
import type { IsListening } from '../controller/reachable-brokers.ts';
import type { ControllerClient } from '../controller-access/channel/controller-client.ts';
import { LeaderChangeListener } from '../controller-access/channel/leader-change-listener.ts';
import { sharedMs, systemClock } from '../io/clock.ts';
import { digests } from '../io/digests.ts';
import { jsonLogs } from '../io/json-log.ts';
import { tokenChecker } from '../io/jwt.ts';
import { kerberos } from '../io/kerberos.ts';
import { eventLogOf } from '../io/logger.ts';
import { openLine } from '../io/net/host-line.ts';
import { type NodeNetwork, systemNetwork } from '../io/net/node-network.ts';
import { handshakeFailed, ThreadTls } from '../io/net/thread-tls.ts';
import { SystemRandom } from '../io/random.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import { MetadataImage } from '../metadata/image/metadata-image.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { SilentHost } from '../protocol/silent-hosts.ts';
import { type LoadedStorage, readBootstrapRecords } from '../quorum/kraft-storage.ts';
import { RestoreNeededError } from '../quorum/loss-monitor.ts';
import { loadMetadataRecordCodec } from '../quorum/metadata-record-codec.ts';
import type { VoterChangeServices } from '../quorum/network/voter-changes.ts';
import type { RaftDriver } from '../quorum/raft-driver.ts';
import type { VoterEndpoint } from '../raft/types.ts';
import { auditOf } from '../security/audit.ts';
import { Authorizer } from '../security/authorizer.ts';
import { authorizerSettings } from '../security/authorizer-settings.ts';
import type { EventLog } from '../security/event-log.ts';
import { QuotaCells } from '../security/quota-cells.ts';
import { Quotas } from '../security/quotas.ts';
import { ImageCredentials } from '../security/sasl/credential-table.ts';
import { ClockDifference } from './clock-difference.ts';
import { connectToController } from './connect-to-controller.ts';
import type { ControllerSockets } from './controller-sockets.ts';
import { exitStatus } from './exit.ts';
import { interBrokerEndpoint } from './inter-broker-endpoint.ts';
import { joinOptions, openQuorum, prepareStorage, type Quorum } from './metadata-quorum.ts';
import { withAdvice } from './new-directories.ts';
import type { NodeOptions } from './node-options.ts';
import { controllerSettings, tokenSettings } from './node-settings.ts';
import { type ControllerTarget, QuorumMonitor } from './quorum-monitor.ts';
import { UnusedAcls } from './unused-acls.ts';
import { VoterMonitor } from './voter-monitor.ts';

/** How long shutdown waits for the other voters to elect a new leader. */
const handOverMs = 2000;

export interface MetadataSideOptions {
  readonly node: NodeOptions;
  readonly observer: ControllerObserver;
  /** The counters of this thread. */
  readonly metrics: Metrics;
  /** For log lines that clients cause. */
  readonly clientLog: Logger;
  /** The committed image changed; `published` must be called when all parts of this node have applied it. */
  committed(changes: ImageChanges): void;
  /** The set of unreachable hosts has changed. */
  hostsChanged(): void;
}

function brokerProbe(config: BrokerConfig, { isListening }: NodeNetwork): IsListening {
  return ({ endpoints }, onResponse) => {
    const endpoint = interBrokerEndpoint(config, endpoints);
    if (endpoint === undefined) onResponse(null);
    else isListening(endpoint.host, endpoint.port, onResponse);
  };
}

/** Limits how many partitions clients may change. Only the active controller counts them. */
function mutationQuotas({ values }: BrokerConfig): Quotas {
  const burstMs =
    values.number('controller.quota.window.num') * values.number('controller.quota.window.size.seconds') * 1000;
  return new Quotas(new QuotaCells(QuotaCells.allocate(), sharedMs, burstMs));
}

/** The quorum side of a node: the metadata log, its image, the controller and the controller's listener. */
export class MetadataSide {
  readonly image = new MetadataImage();
  readonly random = new SystemRandom();
  /** Absent if authorization is disabled. */
  readonly authorizer: Authorizer | undefined;
  readonly nodeFailures: PeerFailures;
  readonly providerFailures: PeerFailures;
  storage!: LoadedStorage;
  /** The TLS settings of this thread's connections. */
  tls!: ThreadTls;
  controller!: Controller;
  private quorum!: Quorum;
  /** This node's channels to the active controller, whichever node that is. */
  toController!: ControllerClient;
  private readonly options: MetadataSideOptions;
  readonly events: EventLog;
  private sockets: ControllerSockets | undefined;
  private quorumMonitor: QuorumMonitor | undefined;
  private voterMonitor: VoterMonitor | undefined;
  private hosts: HostMonitor | undefined;

  constructor(options: MetadataSideOptions) {
    this.options = options;
    const { config, logger } = options.node;
    const settings = authorizerSettings(config);
    this.events = eventLogOf(logger);
    const audit = settings === null ? undefined : auditOf(config.values, jsonLogs(logger), this.events);
    this.authorizer = settings === null ? undefined : new Authorizer(settings, audit);
    const failures = (counter: 'failedNodeRequests' | 'failedProviderRequests', log: Logger): PeerFailures =>
      new PeerFailures({ clock: systemClock, logger: log, count: () => options.metrics.add(counter, 1) });
    this.nodeFailures = failures('failedNodeRequests', loggerOf(logger, 'kafka.network'));
    this.providerFailures = failures('failedProviderRequests', logger);
  }

  /** Call this before `open`, with the certificates by listener. */
  useTls(materials: ReadonlyMap<string, TlsMaterial>): void {
    const { clientLog } = this.options;
    this.tls = new ThreadTls(materials, (listener, client, reason) =>
      clientLog.warn({ client, listener, reason }, handshakeFailed),
    );
  }

  get raft(): RaftDriver {
    return this.quorum.raft;
  }

  get raftTraffic(): Quorum['traffic'] {
    return this.quorum.traffic;
  }

  /** The endpoints of a controller, as far as this node knows. */
  endpointsOf(id: NodeId): readonly VoterEndpoint[] {
    return this.quorum.book.endpointsOf(id);
  }

  /** The services for adding and removing voters. */
  get voterChanges(): VoterChangeServices {
    const { raft, network } = this.quorum;
    return {
      clusterId: this.clusterId,
      listenerName: this.options.node.config.controllerListenerNames[0] ?? '',
      raft,
      kraftVersionsAt: network.kraftVersionsAt.bind(network),
    };
  }

  /** Whether this node is the only one in the quorum. */
  get isAlone(): boolean {
    const { voters, local } = this.raft;
    return this.options.node.config.isController && voters.length === 1 && voters[0]!.id === local.id;
  }

  /** What this node waits for in the quorum, and whether metadata was lost. */
  get warnings(): string[] {
    const wait = this.quorumMonitor?.problem ?? '';
    return [...(wait === '' ? [] : [wait]), ...this.raft.losses.warnings];
  }

  get clusterId(): Uuid {
    return this.storage.clusterId;
  }

  /**
   * Opens the log in the metadata directory. Nothing is started before `start`.
   *
   * @param newClusterId the cluster for which directories without data are formatted; null: they may not be.
   */
  async open(disks: readonly Disk[], metadata: Disk, newClusterId: Uuid | null): Promise<void> {
    const { config, logger, checksum, compression, fatal, network = systemNetwork } = this.options.node;
    const codec = await loadMetadataRecordCodec();
    const environment = { clock: systemClock, random: this.random, checksum, compression, logger };
    this.storage = await prepareStorage(config, disks, metadata, newClusterId, { ...environment, codec, logger }).catch(
      (error: unknown) => {
        throw withAdvice(error, this.options.node);
      },
    );
    // The metadata log often lies in the broker's only log directory. Either side may report the failure first, with
    // the same result.
    const failed = (error: unknown): void =>
      error instanceof RestoreNeededError
        ? fatal(error.message, undefined, exitStatus.refused)
        : fatal(
            'the metadata log failed',
            error,
            error instanceof DiskError ? exitStatus.directoriesFailed : undefined,
          );
    const { nodeFailures, providerFailures } = this;
    const ofRaft = {
      ...environment,
      network,
      nodeFailures,
      providerFailures,
      logger: loggerOf(logger, 'org.apache.kafka.raft'),
    };
    this.quorum = await openQuorum(config, metadata, this.storage, codec, ofRaft, this.tls, failed);
    const difference = new ClockDifference(systemClock, logger);
    const unused = new UnusedAcls(config, logger);
    this.hosts = this.monitorHosts();
    this.controller = new Controller({
      log: this.raft,
      image: this.image,
      settings: controllerSettings(config, this.clusterId),
      authorizer: this.authorizer,
      quotas: mutationQuotas(config),
      configs: rulesOfDefinitions(config),
      bootstrap: await readBootstrapRecords(metadata, { ...environment, codec }),
      clock: systemClock,
      random: this.random,
      digests,
      tokens: tokenSettings(config.values),
      logger: loggerOf(logger, 'org.apache.kafka.controller'),
      clientLog: loggerOf(this.options.clientLog, 'org.apache.kafka.controller'),
      sessionTimeoutMs: config.values.number('broker.session.timeout.ms'),
      maxIdleIntervalMs: config.values.number('metadata.max.idle.interval.ms'),
      events: this.events,
      observer: this.options.observer,
      hasLostMetadata: () => this.raft.losses.hasLostMetadata,
      // Only a node that can lead must know which brokers it can reach.
      ...(config.isController ? { isListening: brokerProbe(config, network) } : {}),
      hosts: this.hosts,
      committed: (changes) => {
        if (changes.brokersChanged) this.hosts?.update(this.image.committed.brokers);
        unused.imageChanged(changes);
        // While the node is catching up, its replay lag would look like clock skew.
        const isCaughtUp = changes.imageOffset + 1 >= this.raft.highWatermark();
        if (isCaughtUp && !this.controller.isActive) difference.committed(this.image.committed.timestampMs);
        this.options.committed(changes);
      },
    });
    this.raft.register(this.controller);
    this.toController = connectToController(this.options.node, this, this.options.clientLog);
  }

  private monitorHosts(): HostMonitor | undefined {
    const { config, logger } = this.options.node;
    const silenceMs = config.values.number('millrace.host.silence.ms');
    if (silenceMs === 0 || openLine === null) return undefined;
    // Resend the report after an election, in case no controller was available to receive it.
    this.raft.register(new LeaderChangeListener(() => this.options.hostsChanged()));
    return new HostMonitor({
      nodeId: config.nodeId,
      clock: systemClock,
      logger,
      openLine,
      silenceMs,
      endpointOf: ({ endpoints }) => interBrokerEndpoint(config, endpoints),
      changed: (ids) => {
        this.raft.silentHosts(ids, silenceMs);
        this.controller.hostsChanged();
        this.options.hostsChanged();
      },
    });
  }

  /** The brokers whose hosts this node cannot reach, if the active controller understands such reports. */
  silentHosts(): readonly SilentHost[] {
    return this.hosts?.reportableTo(this.image.committed.controllers.get(this.raft.leaderId())) ?? [];
  }

  /** Joins the quorum. */
  start(): Promise<void> {
    const { raft, options } = this;
    this.quorumMonitor = new QuorumMonitor({
      clock: systemClock,
      logger: options.node.logger,
      // A node that is starting may remember a leader that is gone.
      hasLeader: () => raft.leaderId() >= 0 && raft.highWatermark() >= 0,
      controllers: () => this.otherControllers(),
      isListening: (options.node.network ?? systemNetwork).isListening,
    });
    this.quorumMonitor.start();
    this.monitorVoter();
    return raft.start();
  }

  private monitorVoter(): void {
    const { raft, options } = this;
    const { config, logger, file } = options.node;
    if (!config.isController) return;
    this.voterMonitor = new VoterMonitor({
      clock: systemClock,
      logger,
      place: () => ({
        local: raft.local,
        voters: raft.voters,
        kraftVersion: raft.kraftVersion,
        leaderId: raft.leaderId(),
      }),
      ...joinOptions(config),
      file,
    });
    this.voterMonitor.start();
  }

  private otherControllers(): ControllerTarget[] {
    const { voters, local } = this.raft;
    const places = voters
      .filter(({ id }) => id !== local.id)
      .flatMap(({ id, endpoints }) => endpoints.slice(0, 1).map(({ host, port }) => ({ nodeId: id, host, port })));
    // A node that has not read the log knows only the configured addresses.
    if (voters.length > 0) return places;
    return this.options.node.config.bootstrapServers.map(({ host, port }) => ({ nodeId: -1, host, port }));
  }

  /** All parts of this node have applied the image up to `offset`: requests that wait for that are completed. */
  published(offset: Offset): void {
    this.controller.published(offset);
    this.toController.published(offset);
  }

  /** Opens the controller listeners, if any. Their code is loaded lazily, because they can be started last. */
  async listen(): Promise<void> {
    const { config, fatal, ports } = this.options.node;
    const { clientLog: logger, metrics } = this.options;
    if (!config.isController) return;
    const { clusterId, controller, raft: log, image } = this;
    const { raft, book } = this.quorum;
    const { voterChanges } = this;
    const quorum = {
      clusterId,
      raft,
      endpointsOf: book.endpointsOf.bind(book),
      learn: book.learn.bind(book),
      voterChanges,
    };
    const { ControllerSockets: Sockets } = await import('./controller-sockets.ts');
    const effective = resolveBroker(config, noDynamicConfigs);
    const services = {
      nodeId: config.nodeId,
      clusterId,
      controller,
      log,
      quorum,
      image,
      config,
      logger,
      events: this.events,
      logLevels: this.options.node.logLevels,
      authorizer: this.authorizer,
      ...authentication({
        clock: systemClock,
        logger: this.options.clientLog,
        digests,
        credentials: new ImageCredentials(() => image.committed),
        tokenChecker: (settings) => tokenChecker(settings, logger, { failures: this.providerFailures }),
        kerberos,
        config: () => effective,
        count: (result) => metrics.add(result, 1),
      }),
    };
    services.logins.sasl.prepare(config.controllerListeners);
    this.sockets = new Sockets(services, this.tls, metrics, (error) => fatal('the controller listener failed', error));
    ports?.release(config.controllerListeners);
    await this.sockets.listen();
  }

  async close(): Promise<void> {
    this.events.close();
    this.quorumMonitor?.close();
    this.voterMonitor?.close();
    this.hosts?.close();
    this.toController.close();
    await this.raft.handOver(handOverMs);
    this.sockets?.close();
    this.controller.close();
    await this.raft.close();
    this.quorum.network.close();
  }
}
