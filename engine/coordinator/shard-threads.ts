import type { DirectoryId, PartitionRow } from '../base/brands.ts';
import { arenaLimitsOfShards, assertLimits, limits, ringLimitsFor } from '../base/limits.ts';
import type { CertificateExpiry, StoreWarning, TlsMaterial } from '../base/tls.ts';
import { availableMemory } from '../io/available-memory.ts';
import { systemClock } from '../io/clock.ts';
import { connectionCeiling, descriptorBudget, openFileLimit } from '../io/open-files.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import type { MetadataDescription } from '../metadata/columns/shared-metadata.ts';
import type { PublisherMessage } from '../metadata/delta.ts';
import type { LastStop } from '../replica/common/broker-restart.ts';
import type { CheckpointFiles } from '../replica/common/host.ts';
import { crashOf } from '../replica/common/log-directory.ts';
import { flushService } from '../shard/flush-service.ts';
import { journalService } from '../shard/partitions/shard-journals.ts';
import { type ShardStats, statsService } from '../shard/shard-stats.ts';
import type { ShardReport, ShardTask } from '../shard/shard-task.ts';
import type { LinkDescription } from '../threads/mesh.ts';
import { ProcessMemory, type ThreadMemory } from '../threads/thread-memory.ts';
import { BrokerListeners } from './broker-listeners.ts';
import type { DirectoryJournals } from './directory-journals.ts';
import { Handoffs, type HandoffsOptions } from './handoff.ts';
import type { NodeDirectory } from './log-directories.ts';
import { Milestones } from './milestones.ts';
import type { NodeOptions } from './node-options.ts';
import { backgroundThreads, nodeCores } from './planned-shards.ts';
import type { ShardFailures } from './shard-failures.ts';
import { ShardPool, type ShardRunner } from './shard-pool.ts';
import { ShardScaler } from './shard-scaler.ts';
import type { TlsStores } from './tls-stores.ts';

const coordinatorArenaSlabs = 16;

/** The shard settings that are known before the tasks start. */
export interface ShardSetup {
  readonly node: NodeOptions;
  /** The maximum number of shards of the node. */
  readonly shards: number;
  /** The started threads, without their tasks. */
  readonly threads: ShardRunner;
  readonly failures: ShardFailures;
  /** Whether several threads can listen on one port here. */
  readonly reusePort: boolean;
  readonly directories: readonly NodeDirectory[];
  readonly stores: TlsStores;
  readonly certificates: () => readonly CertificateExpiry[];
  readonly storeWarnings: () => readonly StoreWarning[];
}

export interface ShardThreadsOptions extends ShardSetup, Pick<HandoffsOptions, 'pausePublisher' | 'resumePublisher'> {
  readonly placement: ShardPlacement;
  readonly metadata: () => MetadataDescription;
  readonly clusterId: () => string;
  readonly lastStop: () => LastStop;
  /** The ids of the log directories, as far as they are known. */
  readonly directoryIds: () => readonly (DirectoryId | undefined)[];
  /** Passes on a shard's responses to the publisher. */
  segmentsAdded(shard: number, number: number): void;
  deltaApplied(shard: number, imageOffset: number): void;
  /** Resolves when the checkpoint files match the shared columns. */
  writeCheckpoints(which: CheckpointFiles): Promise<void>;
  /** In the order of the log directories. */
  readonly journals: readonly DirectoryJournals[];
  /** A log cannot be opened, although its directory works. */
  logLost(row: PartitionRow): void;
  /** A shard was restarted or added, and has no data yet. `link` is the coordinator's new link to it. */
  restarted(shard: number, link: LinkDescription): void;
}

/** Manages the lifecycle of the shard threads: startup, crashes, restarts and shutdown. */
export class ShardThreads {
  private readonly options: ShardThreadsOptions;
  private readonly memory: ProcessMemory;
  private readonly pool: ShardPool;
  private readonly milestones = new Milestones();
  readonly handoffs: Handoffs;
  readonly listeners: BrokerListeners;
  private readonly scaler: ShardScaler;
  private scalerTimer: NodeJS.Timeout | undefined;
  private readonly providerKeys = new Map<string, string>();
  /**
   * Restarted or added shards that have not applied the full image yet. They get no work, because they would do it
   * without the cluster's ACLs, credentials, features and dynamic configs.
   */
  private readonly unattached = new Set<number>();
  private isListening = false;
  private isStopping = false;
  /** Shards that were told to close and have not reported that they did. */
  private readonly closing = new Set<number>();
  /** Indices of directories in which not all logs were closed properly. */
  private readonly failedDirectories = new Set<number>();

  constructor(options: ShardThreadsOptions) {
    this.options = options;
    const { shards, failures, placement } = options;
    const ring = ringLimitsFor(shards);
    const arenas = arenaLimitsOfShards(placement.homeShards, shards, availableMemory());
    for (const arena of arenas) assertLimits(ring, arena);
    this.memory = new ProcessMemory(shards, ring, arenas, { ...arenas[0]!, slabs: coordinatorArenaSlabs });
    this.pool = new ShardPool({
      shards,
      shardsInUse: () => placement.shardsInUse,
      isAttached: (shard) => !this.unattached.has(shard),
      threads: options.threads,
      logger: options.node.logger,
      taskOf: (shard) => this.taskOf(shard),
      connectionCounts: failures.connectionCounts,
      onReport: (shard, report) => this.onReport(shard, report),
      onDeath: (shard, error) => this.died(shard, error),
    });
    for (const [shard, link] of this.pool.links.entries()) {
      link.serveAsync(journalService, (directory) => options.journals[directory].create(shard));
    }
    this.listeners = new BrokerListeners({
      ...options,
      homeShards: placement.homeShards,
      send: (shard, command) => this.pool.send(shard, command),
      broadcast: (command) => this.pool.broadcast(command),
    });
    this.handoffs = new Handoffs({ ...options, send: (shard, command) => this.pool.send(shard, command) });
    this.scaler = new ShardScaler({
      placement,
      maxShards: shards,
      clock: systemClock,
      logger: options.node.logger,
      handoffs: this.handoffs,
      usageOf: (shard) => failures.pulseMonitor.usageOf(shard),
      startShard: (shard) => this.pool.start(shard),
      sampleTraffic: (shard) => {
        if (this.pool.isAlive(shard)) this.pool.send(shard, { kind: 'sampleTraffic' });
        else this.scaler.sampled(shard, []);
      },
      moveConnections: (from, to, ids) => this.pool.send(from, { kind: 'moveConnections', to, ids }),
    });
  }

  /** The coordinator's own share of the memory. */
  get coordinatorMemory(): ThreadMemory {
    return this.memory.of(this.memory.coordinator);
  }

  /** Resolves when all threads are ready for messages. */
  start(): Promise<void> {
    const shards = this.options.placement.homeShards;
    const ready = this.milestones.expect('ready', shards);
    for (let shard = 0; shard < shards; shard++) this.pool.start(shard);
    return ready;
  }

  send(shard: number, message: PublisherMessage): void {
    this.pool.send(shard, message);
  }

  /** A starting shard gets no metadata updates yet, but needs all shared memory allocated since it started. */
  sendToStarting(message: PublisherMessage): void {
    this.pool.send(this.options.placement.runningShards, message);
  }

  /** New connections of all shards use these certificates. */
  renewCertificates(listener: string, material: TlsMaterial): void {
    this.pool.broadcast({ kind: 'certificates', listener, material });
  }

  announceExpiries(): void {
    const { certificates, storeWarnings } = this.options;
    this.pool.broadcast({ kind: 'expiries', certificates: certificates(), storeWarnings: storeWarnings() });
  }

  private recoverCommand() {
    const { directoryIds, lastStop } = this.options;
    return { kind: 'recover', directoryIds: directoryIds(), lastStop: lastStop() } as const;
  }

  /** Starts recovery. Every log's location must already be in the shared columns. */
  recover(): void {
    this.pool.broadcast(this.recoverCommand());
  }

  /** Rejects if a listener cannot be bound. */
  async listen(): Promise<void> {
    const { placement, failures } = this.options;
    const shards = placement.homeShards;
    this.isListening = true;
    await this.listeners.start();
    if (shards === this.options.shards) return;
    // Skip scaling while a shard is late, because a handoff would wait for it and block metadata publishing.
    const look = (): void => (failures.pulseMonitor.isAnyLate ? undefined : this.scaler.check());
    this.scalerTimer = setInterval(look, limits.pulseIntervalMs).unref();
  }

  /** Closes connections and logs. @returns indices of directories in which not all logs were closed properly. */
  async closeLogs(): Promise<ReadonlySet<number>> {
    const { placement, directories } = this.options;
    clearInterval(this.scalerTimer);
    this.listeners.close();
    await new Promise<void>((resolve) => this.scaler.stop(resolve));
    const shards = placement.runningShards;
    this.pool.expectExits();
    this.isStopping = true;
    for (let shard = 0; shard < shards; shard++) {
      if (this.pool.isAlive(shard)) this.closing.add(shard);
      else for (const index of directories.keys()) this.failedDirectories.add(index);
    }
    const closed = this.closing.size > 0 ? this.milestones.expect('closed', this.closing.size) : undefined;
    this.pool.broadcast({ kind: 'close' });
    await closed;
    return this.failedDirectories;
  }

  /** Ends the threads. */
  async close(): Promise<void> {
    await this.pool.close();
  }

  /** Rejects with a `LinkError` if a shard does not respond. */
  async flushLogs(): Promise<void> {
    const links = this.pool.links.slice(0, this.options.placement.runningShards);
    await Promise.all(links.map((link) => link.call(flushService, null)));
  }

  /** Each shard's resource usage and pending work. Rejects with a `LinkError` if a shard does not respond. */
  stats(): Promise<ShardStats[]> {
    const links = this.pool.links.slice(0, this.options.placement.runningShards);
    return Promise.all(links.map((link) => link.call(statsService, null)));
  }

  private taskOf(shard: number): Omit<ShardTask, 'port'> {
    const { shards, failures, directories, metadata, clusterId, placement } = this.options;
    const { config, properties, logLevels } = this.options.node;
    const maxConnections = config.values.number('max.connections');
    return {
      start: {
        nodeId: config.nodeId,
        shards,
        isRestarted: failures.deathCountOf(shard) > 0,
        lastStop: this.isListening ? this.options.lastStop() : undefined,
        memory: this.memory.of(shard),
        metadata: metadata(),
        metrics: failures.metrics[shard]!,
        heapBudget: failures.heapBudget,
        memoryShortage: failures.memoryShortage,
        nodeTotals: failures.nodeTotals,
        cleanerSlots: failures.cleanerSlots,
        replicationRates: failures.replicationRates,
        moveShares: failures.moveShares,
        connectionCounts: failures.connectionCounts,
        connectionRate: failures.connectionRate,
        quotaCells: failures.quotaCells,
        knownClients: failures.knownClients,
        schemaIds: failures.schemaIds,
        workingDirectory: process.cwd(),
        connectionCeiling: connectionCeiling(openFileLimit()),
        memoryBytes: availableMemory(),
        pulses: failures.pulses,
        properties,
        cluster: { clusterId: clusterId(), brokers: [], features: [], featuresEpoch: -1 },
      },
      directories: directories.map(({ path, isClean, previousBrokerEpoch, stateWord, logsWord }) => ({
        path,
        isClean,
        crash: crashOf({ isClean, previousBrokerEpoch }),
        state: stateWord,
        logs: logsWord,
      })),
      descriptorBudget: descriptorBudget(openFileLimit(), maxConnections, placement.homeShards),
      backgroundThreads: backgroundThreads(config),
      cores: nodeCores(config),
      clientLines: failures.clientLines,
      logLevels: logLevels.buffer,
      tls: this.options.stores.materials,
      certificates: this.options.certificates(),
      storeWarnings: this.options.storeWarnings(),
      providerKeys: this.providerKeys,
    };
  }

  private onReport(shard: number, report: ShardReport): void {
    switch (report.kind) {
      case 'segmentsAdded':
        this.options.segmentsAdded(shard, report.number);
        break;
      case 'deltaApplied':
        if (this.unattached.has(shard) && !report.isFull) break;
        if (this.unattached.delete(shard)) this.attachShard(shard);
        this.options.deltaApplied(shard, report.imageOffset);
        if (shard === this.options.placement.runningShards) this.scaler.running(shard);
        break;
      case 'trafficSampled':
        this.scaler.sampled(shard, report.flows);
        break;
      case 'slotsReleased':
      case 'releaseEnded':
      case 'slotsAdopted':
        this.handoffs.reported(shard, report);
        break;
      case 'checkpoint':
        this.writeCheckpoints(shard, report.which);
        break;
      case 'logLost':
        this.options.logLost(report.row);
        break;
      case 'providerKeys':
        this.providerKeys.set(report.url, report.keys);
        break;
      case 'listening':
      case 'listenFailed':
        this.listeners.reported(shard, report);
        break;
      case 'closed':
        if (!this.closing.delete(shard)) break;
        for (const index of report.failedDirectories) this.failedDirectories.add(index);
        this.milestones.note('closed');
        break;
      case 'ready':
        this.options.failures.threadIds[shard] = report.threadId;
        this.options.failures.pulseMonitor.begin(shard);
        if (this.isListening) this.sendImage(shard);
        this.milestones.note('ready');
        break;
      default:
        this.milestones.note(report.kind);
    }
  }

  private writeCheckpoints(shard: number, which: CheckpointFiles): void {
    const { writeCheckpoints, node } = this.options;
    writeCheckpoints(which).then(
      () => this.pool.send(shard, { kind: 'checkpointed', which }),
      (error: unknown) => node.fatal('the checkpoint files could not be written', error),
    );
  }

  private sendImage(shard: number): void {
    this.unattached.add(shard);
    this.options.restarted(shard, this.memory.link(this.memory.coordinator, shard));
  }

  /** A restarted or added shard has applied the image: the other threads use its new rings, and it opens its logs. */
  private attachShard(shard: number): void {
    if (this.isStopping) return;
    for (let peer = 0; peer < this.options.shards; peer++) {
      if (peer !== shard) this.pool.send(peer, { kind: 'renewLink', link: this.memory.link(peer, shard) });
    }
    this.pool.send(shard, this.recoverCommand());
    this.listeners.attach(shard);
    this.handoffs.restarted(shard);
  }

  private died(shard: number, error: unknown): boolean {
    const { failures, directories, node } = this.options;
    const survives = failures.died(shard);
    if (this.isStopping) {
      this.onReport(shard, { kind: 'closed', failedDirectories: [...directories.keys()] });
      return false;
    }
    if (!survives || !this.isListening) {
      node.fatal(`shard ${shard} died: ${failures.recent} crashes within a minute`, error);
      return false;
    }
    // Logs that the shard had open were not closed: they are recovered when they are opened again.
    for (const directory of directories) directory.isClean = false;
    for (const journals of this.options.journals) {
      journals.shardDied(shard).catch((failure: unknown) => node.fatal('a journal could not be removed', failure));
    }
    this.unattached.add(shard);
    this.memory.renew(shard);
    this.handoffs.died(shard);
    this.scaler.sampled(shard, []);
    return true;
  }
}
