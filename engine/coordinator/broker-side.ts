import { setImmediate } from 'node:timers';
import type { DirectoryId, Offset, PartitionRow, Uuid } from '../base/brands.ts';
import { directoryCondition } from '../base/directory-health.ts';
import { tableLimits } from '../base/limits.ts';
import { Slices } from '../base/slices.ts';
import { BrokerRegistration } from '../controller-access/channel/broker-registration.ts';
import { ControllerRegistration } from '../controller-access/channel/controller-registration.ts';
import { DirectoryAssignments } from '../controller-access/channel/directory-assignments.ts';
import { systemClock } from '../io/clock.ts';
import { DirectoryState } from '../io/disk/directory-state.ts';
import { volumeSpace } from '../io/disk/volume-space.ts';
import { randomHex } from '../io/random.ts';
import { assignedDirectoryIndex, isAnyDirectoryGone } from '../metadata/columns/assigned-directory.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import {
  type MetadataDescription,
  type SegmentMessage,
  SharedMetadata,
  SharedMetadataWriter,
} from '../metadata/columns/shared-metadata.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { hasControllerRegistration, hasDirectoryAssignment } from '../metadata/record-versions.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { ImpairedLogDir } from '../protocol/generated/broker-heartbeat-request.js';
import { randomUuid } from '../protocol/uuid.ts';
import { Publisher } from '../publisher/publisher.ts';
import { foreignSnapshotText, OwnRegistrations } from '../quorum/own-registrations.ts';
import { type BrokerLoss, isOutdated } from '../replica/common/broker-restart.ts';
import { crashOf } from '../replica/common/log-directory.ts';
import { CoordinatorThread } from './coordinator-thread.ts';
import type { DirectoryJournals } from './directory-journals.ts';
import { DirectoryMonitor } from './directory-monitor.ts';
import { DynamicConfigWarnings } from './dynamic-config-warnings.ts';
import { exitStatus } from './exit.ts';
import { homeShards } from './home-shards.ts';
import { LogCheckpoints } from './log-checkpoints.ts';
import { markCleanShutdown, type NodeDirectory, previousBrokerEpoch, removeCleanShutdown } from './log-directories.ts';
import { LogFinder } from './log-finder.ts';
import { intactEpochOf } from './log-summaries.ts';
import { markLoss, unmarkLossWhenInSync } from './loss-marker.ts';
import type { MetadataSide } from './metadata-side.ts';
import { Milestones } from './milestones.ts';
import { claimNewDirectories, directoriesOfReplicas } from './new-directories.ts';
import { journalsOf } from './node-journals.ts';
import {
  brokerFeatures,
  cordonedDirectories,
  registeredEndpoint,
  registeredProperties,
  supportedFeatures,
} from './node-settings.ts';
import { markRunning, removeRunningMarker } from './running-marker.ts';
import { type ShardSetup, ShardThreads } from './shard-threads.ts';
import { StaleCheckpoints } from './stale-checkpoints.ts';

/** How long a controlled shutdown waits for the controller to move this broker's leaderships. */
const leaveTimeoutMs = 5000;

export interface BrokerSideOptions extends ShardSetup {
  readonly metadata: MetadataSide;
  /** Adds shared memory for more rows. It is called before any message refers to those rows. */
  addSegments(segments: readonly SegmentMessage[]): void;
}

/**
 * The node as a broker: its shards and what is published to them, log directories, and registration with the
 * controller.
 */
export class BrokerSide {
  readonly threads: ShardThreads;
  private readonly options: BrokerSideOptions;
  private readonly shared: SharedMetadataWriter;
  private readonly milestones = new Milestones();
  private readonly stale = new StaleCheckpoints(async (topics) => this.checkpoints?.write(undefined, topics));
  private readonly warnings: DynamicConfigWarnings;
  private readonly journals: readonly DirectoryJournals[];
  /** The broker epoch in the running markers that this process has written; undefined before that. */
  private markedEpoch: number | undefined;
  private loss: BrokerLoss | undefined;
  private readonly lossEnded = new Int32Array(new SharedArrayBuffer(4));
  private publisher!: Publisher;
  private thread!: CoordinatorThread;
  private registration!: BrokerRegistration;
  /** The controller's registration, on a combined node. */
  private controller: ControllerRegistration | undefined;
  private checkpoints: LogCheckpoints | undefined;
  private columns: SharedMetadata | undefined;
  private assignments: DirectoryAssignments | undefined;
  readonly incarnationId: Uuid;
  private readonly registrations: OwnRegistrations;
  private monitors: readonly DirectoryMonitor[] = [];
  private isPublishing = false;
  private isLeaving = false;

  constructor(options: BrokerSideOptions) {
    this.options = options;
    this.shared = new SharedMetadataWriter(tableLimits, homeShards(options.node.config, options.shards));
    this.incarnationId = randomUuid(options.metadata.random);
    this.registrations = new OwnRegistrations(options.node.config.nodeId, this.incarnationId);
    this.warnings = new DynamicConfigWarnings(options.node.config, options.failures.clientLog);
    const { metadata } = options;
    this.journals = options.directories.map((directory) =>
      journalsOf(
        directory,
        options.node,
        () => this.markedEpoch ?? (directory.isClean ? -1 : directory.previousBrokerEpoch),
      ),
    );
    this.threads = new ShardThreads({
      ...options,
      journals: this.journals,
      placement: this.shared.placement,
      pausePublisher: (paused) => this.publisher.pause(paused),
      resumePublisher: () => this.publisher.resume(),
      metadata: () => this.shared.describe(),
      clusterId: () => (metadata.storage === undefined ? '' : metadata.clusterId),
      directoryIds: () => this.directoryIds,
      lastStop: () => ({
        metadataOffset: metadata.raft.inheritedEndOffset,
        isOutdated: isOutdated(previousBrokerEpoch(options.directories), this.registrations.formerEpoch),
        loss: this.loss,
        lossEnded: this.lossEnded,
        wasKilled: options.directories.some((directory) => crashOf(directory) === 'process'),
        journalLosses: this.journals.reduce((sum, { lossCount }) => sum + lossCount, 0),
      }),
      writeCheckpoints: async (which) => this.checkpoints?.write(which === 'all' ? undefined : ['logStartOffset']),
      logLost: (row) => this.logLost(row),
      segmentsAdded: (shard, number) => this.publisher.acknowledgeSegments(shard, number),
      deltaApplied: (shard, imageOffset) => this.publisher.acknowledge(shard, imageOffset),
      restarted: (shard, link) => {
        this.thread.renewLink(link);
        this.publisher.shardRestarted(shard);
      },
    });
  }

  /** The shared memory of the metadata, for its readers. */
  describe(): MetadataDescription {
    return this.shared.describe();
  }

  /** The image offset that all shards have applied, -1 for none. */
  get publishedOffset(): Offset {
    return this.publisher.publishedOffset;
  }

  get placement(): ShardPlacement {
    return this.shared.placement;
  }

  get lacksController(): boolean {
    return this.registration.lacksController;
  }

  /** Call this after the metadata log is opened, but before it is started. */
  attach(): void {
    const { metadata } = this.options;
    const { config, codec, fatal } = this.options.node;
    metadata.raft.register(this.registrations);
    this.publisher = new Publisher({
      image: metadata.image,
      shared: this.shared,
      nodeId: config.nodeId,
      clusterId: metadata.clusterId,
      kraftVersion: () => metadata.raft.kraftVersion,
      send: (shard, message) => {
        if (message.kind === 'segments' && shard === 0) {
          this.addSegments(message.segments);
          this.threads.sendToStarting(message);
        }
        this.threads.send(shard, message);
      },
      mayPublish: (changes, resume) => this.stale.mayPublish(changes, resume),
      defer: setImmediate,
      published: (offset) => {
        metadata.published(offset);
        const { committed } = metadata.image;
        this.warnings.imageChanged(committed);
        this.threads.listeners.configChanged();
        const metadataVersion = committed.features.get(metadataVersionFeature) ?? 0;
        const isAfter = this.registration.imageChanged(committed.brokers.get(config.nodeId), metadataVersion);
        // At the controller's first attempt, the cluster's metadata.version may not have supported controller
        // registration.
        if (isAfter && hasControllerRegistration(metadataVersion)) {
          this.controller?.imageChanged(committed.controllers.get(config.nodeId), committed.epoch);
        }
        this.milestones.note('published');
      },
    });
    this.thread = new CoordinatorThread({
      memory: this.threads.coordinatorMemory,
      codec,
      toController: metadata.toController,
      defer: setImmediate,
      fatal: (error) => fatal('the coordinator failed', error),
    });
    this.registration = this.createRegistration(this.incarnationId);
  }

  /** The committed image changed. */
  publish(changes: ImageChanges): void {
    this.warnings.topicsChanged(changes, this.options.metadata.image.committed);
    if (this.registrations.isCurrentGone) this.options.node.fatal(foreignSnapshotText, undefined, exitStatus.refused);
    else if (this.isPublishing) this.publisher.publish(changes);
    else {
      // No shard reads the image yet, so requests that wait for it need not wait for the shards.
      this.options.metadata.published(changes.imageOffset);
      this.checkCaughtUp();
    }
  }

  /**
   * Publishes the image to the shards once it contains this broker's registration, and therefore all earlier decisions.
   * Then locates the logs, and finally accepts clients. With an older image, logs could be mistaken for strays.
   */
  async start(): Promise<void> {
    const caughtUp = this.milestones.expect('caughtUp', 1);
    const first = this.milestones.expect('published', 1);
    const unfenced = this.milestones.expect('unfenced', 1);
    this.registration.start();
    for (const directory of this.options.directories) {
      const state = new DirectoryState(new Int32Array(directory.stateWord));
      state.whenOffline().then(() => {
        removeRunningMarker(directory, this.options.node.logger);
        this.directoryFailed();
      });
    }
    const { directories, metadata } = this.options;
    const { formatted = [], unformatted = [] } = Object.groupBy(this.journals, (_, index) =>
      metadata.storage.newDirectories.includes(directories[index].path) ? 'unformatted' : 'formatted',
    );
    // This needs no quorum, so that even a node that finds none leaves a directory that other brokers can open.
    await Promise.all([caughtUp, ...formatted.map((journals) => journals.recover())]);
    this.monitorDirectories();
    await this.claimNewDirectories();
    // A directory without meta.properties lists its journals only when it has been claimed.
    await Promise.all(unformatted.map((journals) => journals.recover()));
    this.loss = await markLoss(directories, this.directoryIds, this.registrations);
    this.isPublishing = true;
    this.publisher.start();
    await Promise.all([first, ...this.options.directories.map(removeCleanShutdown)]);
    await this.findLogs();
    this.markedEpoch = this.registration.epoch;
    await Promise.all(this.options.directories.map((directory) => markRunning(directory, this.registration.epoch)));
    this.registration.ready();
    this.reportAssignments();
    await unfenced;
    this.checkpoints?.schedule(this.options.node.config.values);
    await this.threads.listen();
    this.recordRecovery().catch((error: unknown) => this.options.node.fatal('the loss markers failed', error));
  }

  /** After a system crash, a directory without a checkpoint would pass for an emptied one. */
  private async recordRecovery(): Promise<void> {
    const { directories, node } = this.options;
    await this.checkpoints!.write(['highWatermark']);
    const watch = {
      nodeId: node.config.nodeId,
      metadata: this.columns!,
      clock: systemClock,
      lossEnded: this.lossEnded,
    };
    if (this.loss !== undefined) await unmarkLossWhenInSync(directories, { ...watch, isClosed: () => this.isLeaving });
  }

  private monitorDirectories(): void {
    const { config, logger } = this.options.node;
    const common = {
      clock: systemClock,
      logger,
      reserveBytes: config.values.number('millrace.log.dir.reserve.bytes'),
      timeoutMs: config.values.number('millrace.log.dir.timeout.ms'),
      changed: () => this.registration.conditionChanged(),
    };
    this.monitors = this.options.directories.flatMap(({ path, logsWord, disk: { health } }) => {
      if (health === undefined) return [];
      const logCount = () => Atomics.load(new Int32Array(logsWord), 0);
      return new DirectoryMonitor({ ...common, path, health, logCount, measure: volumeSpace.bind(null, path) });
    });
    for (const monitor of this.monitors) monitor.start();
  }

  private impairedLogDirs(): ImpairedLogDir[] {
    return this.directoryIds.flatMap((id, index) => {
      const { disk } = this.options.directories[index];
      const condition = disk.health?.reportedCondition ?? directoryCondition.healthy;
      return id === undefined || !disk.isOnline() || condition === directoryCondition.healthy ? [] : { id, condition };
    });
  }

  private claimNewDirectories(): Promise<void> {
    const { metadata, directories, node } = this.options;
    const { storage, image } = metadata;
    const known = () => [
      ...this.registrations.formerLogDirs,
      ...directoriesOfReplicas(image.committed, storage.nodeId),
    ];
    return claimNewDirectories(directories, storage, known, node);
  }

  /** The set of unreachable hosts has changed. */
  hostsChanged(): void {
    this.registration.hostsChanged();
  }

  /** Flushes the logs and records how far, so that little is left to recover if the process is killed. */
  async flushLogs(): Promise<void> {
    await this.threads.flushLogs();
    if (!this.isLeaving) await this.checkpoints?.write();
  }

  /** Asks the controller to move the leaderships to other brokers. */
  leave(): Promise<void> {
    this.isLeaving = true;
    return new Promise((resolve) => this.registration.leave(leaveTimeoutMs, resolve));
  }

  /** Closes connections, flushes and closes logs, and writes the markers of a clean shutdown. */
  async closeLogs(): Promise<void> {
    // Flushing all logs at once may take long on a healthy disk.
    for (const monitor of this.monitors) monitor.close();
    const failed = await this.threads.closeLogs();
    await this.checkpoints?.stop();
    await Promise.all(this.journals.map((journals, index) => journals.close(!failed.has(index))));
    const closedWell = this.options.directories.filter(({ disk }, index) => disk.isOnline() && !failed.has(index));
    await Promise.all(closedWell.map((directory) => markCleanShutdown(directory, this.registration.epoch)));
    // From here on, only the clean shutdown marker shows that the data is complete, as in Apache Kafka.
    for (const directory of closedWell) removeRunningMarker(directory, this.options.node.logger);
  }

  async close(): Promise<void> {
    this.assignments?.close();
    this.controller?.close();
    this.thread.close();
    await this.threads.close();
  }

  /**
   * Other brokers take over the failed directory's partitions. When the last directory fails, the whole process exits,
   * including its controller, as in Apache Kafka. A supervisor can restart it, and only a restart brings a failed
   * directory back.
   */
  private directoryFailed(): void {
    const { directories, node } = this.options;
    if (this.isLeaving || directories.some(({ disk }) => disk.isOnline())) {
      this.registration.directoryFailed();
      return;
    }
    const paths = directories.map(({ path }) => path).join(', ');
    node.fatal(`all log directories have failed: ${paths}`, undefined, exitStatus.directoriesFailed);
  }

  /** The id of a directory that was offline from the start is unknown. */
  private get directoryIds(): (DirectoryId | undefined)[] {
    const { metadata, directories } = this.options;
    return directories.map(({ path }) => metadata.storage.directoryIds.get(path));
  }

  private checkCaughtUp(): void {
    const { epoch } = this.registration;
    if (epoch >= 0 && this.options.metadata.image.committed.offset >= epoch) this.milestones.note('caughtUp');
  }

  /** Passes new shared memory to the readers outside the shards, once, before any shard gets it. */
  private addSegments(segments: readonly SegmentMessage[]): void {
    this.checkpoints?.addSegments(segments);
    this.options.addSegments(segments);
  }

  /** With a single directory the controller knows where every log is, unless that directory replaced another. */
  private reportAssignments(): void {
    const { columns, directoryIds, options } = this;
    if (columns === undefined) return;
    if (directoryIds.length > 1) this.assignmentsOf(columns);
    else {
      const slices = new Slices({ clock: systemClock, defer: setImmediate });
      slices.run(isAnyDirectoryGone(columns.partitions, options.node.config.nodeId, directoryIds), (isGone) => {
        if (isGone && !this.isLeaving) this.assignmentsOf(columns);
      });
    }
  }

  /** The log of this row cannot be opened, although its directory works. */
  private logLost(row: PartitionRow): void {
    if (this.columns !== undefined && !this.isLeaving) this.assignmentsOf(this.columns).scanSoon(row);
  }

  /** Returns the reporter of directory assignments, starting it on first use. */
  private assignmentsOf(columns: SharedMetadata): DirectoryAssignments {
    if (this.assignments !== undefined) return this.assignments;
    const { metadata } = this.options;
    const { config, logger } = this.options.node;
    const assignments = new DirectoryAssignments({
      nodeId: config.nodeId,
      metadata: columns,
      clock: systemClock,
      logger,
      directoryIds: this.directoryIds,
      brokerEpoch: () => this.registration.epoch,
      areAssigned: () => hasDirectoryAssignment(metadata.image.committed.features.get(metadataVersionFeature) ?? 0),
      send: (key, version, body, onResponse) => metadata.toController.sendOwn(key, version, body, onResponse),
    });
    this.assignments = assignments;
    assignments.start();
    return assignments;
  }

  private createRegistration(incarnationId: Uuid): BrokerRegistration {
    const { metadata, directories, failures } = this.options;
    const { config, logger } = this.options.node;
    const nodeId = config.nodeId;
    // The id of a directory that was offline from the start is unknown.
    const idsOf = (named: readonly NodeDirectory[]): string[] =>
      named.flatMap(({ path }) => metadata.storage.directoryIds.get(path) ?? []);
    const cordoned = cordonedDirectories(config, directories);
    const common = { nodeId, incarnationId, features: supportedFeatures(), clock: systemClock, logger };
    const { ask } = metadata.toController;
    const endpoints = config.isController ? config.advertisedControllerListeners.map(registeredEndpoint) : null;
    const properties = registeredProperties(config);
    if (endpoints !== null) this.controller = new ControllerRegistration({ ...common, endpoints, properties, ask });
    return new BrokerRegistration({
      ...common,
      features: brokerFeatures(config),
      clusterId: metadata.clusterId,
      rack: config.values.textOrNull('broker.rack'),
      endpoints: config.advertisedBrokerListeners.map(registeredEndpoint),
      controllerEndpoints: endpoints,
      logDirs: idsOf(directories),
      previousBrokerEpoch: previousBrokerEpoch(directories),
      heartbeatIntervalMs: config.values.number('broker.heartbeat.interval.ms'),
      sessionTimeoutMs: config.values.number('broker.session.timeout.ms'),
      registrationTimeoutMs: config.values.number('initial.broker.registration.timeout.ms'),
      waitsForController: !config.originals.has('initial.broker.registration.timeout.ms'),
      ask,
      imageOffset: () => this.publishedOffset,
      offlineLogDirs: () => idsOf(directories.filter(({ disk }) => !disk.isOnline())),
      cordonedLogDirs: () => idsOf(cordoned(metadata.image.committed)),
      silentHosts: () => metadata.silentHosts(),
      impairedLogDirs: () => this.impairedLogDirs(),
      hasLostMetadata: () => metadata.raft.losses.hasLostMetadata,
      mayHeartbeat: () => !failures.pulseMonitor.isStuck,
      registered: () => this.checkCaughtUp(),
      unfenced: () => this.milestones.note('unfenced'),
      refused: (reason) => {
        const error = new Error(reason);
        if (!this.milestones.fail('caughtUp', error)) this.milestones.fail('unfenced', error);
      },
    });
  }

  private async findLogs(): Promise<void> {
    const { directories, metadata } = this.options;
    const { config, logger, fatal } = this.options.node;
    const columns = new SharedMetadata(this.shared.describe());
    const checkpoints = new LogCheckpoints(directories, columns, logger);
    this.checkpoints = checkpoints;
    this.columns = columns;
    const finder = new LogFinder({
      nodeId: config.nodeId,
      directories,
      metadata: columns,
      checkpoints,
      logger,
      randomHex: () => randomHex(metadata.random),
      assigned: (row) => assignedDirectoryIndex(columns.partitions, row, config.nodeId, this.directoryIds),
      summaries: {
        checksum: this.options.node.checksum,
        directoryIds: this.directoryIds,
        brokerEpoch: this.registration.epoch,
        intactEpoch: intactEpochOf(previousBrokerEpoch(directories), this.registrations.formerEpoch),
      },
    });
    await finder.find();
    this.threads.recover();
    finder.removeDeleted().catch((error: unknown) => fatal('deleted logs could not be removed', error));
  }
}
