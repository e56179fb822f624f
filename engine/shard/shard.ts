import type { DirectoryId, ThreadIndex } from '../base/brands.ts';
import { Fifo } from '../base/fifo.ts';
import { limits } from '../base/limits.ts';
import { loggerOf } from '../base/logger.ts';
import { Slices } from '../base/slices.ts';
import type { Transport, TransportEvents } from '../base/transport.ts';
import { FetchSessionCache } from '../broker/fetch-sessions.ts';
import type { ProducerIds } from '../broker/producer-ids.ts';
import type { BrokerServices } from '../broker/services.ts';
import type { ConnectionAdmission, Connections } from '../connections/connections.ts';
import type { MovedConnection } from '../connections/moved-connection.ts';
import { type SegmentMessage, SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { ClusterView, ShardDelta } from '../metadata/delta.ts';
import { Metrics } from '../metrics/metrics.ts';
import { recordShardGauges } from '../metrics/shard-gauges.ts';
import type { LastStop } from '../replica/common/broker-restart.ts';
import type { CheckpointFiles } from '../replica/common/host.ts';
import type { ShardReplicas } from '../replica/manager/shard-replicas.ts';
import { Sleeper } from '../ring/wait.ts';
import { CredentialTable } from '../security/sasl/credential-table.ts';
import type { SaslListeners } from '../security/sasl/sasl-listeners.ts';
import type { Link } from '../threads/link.ts';
import { MemoryShortage } from '../threads/memory-shortage.ts';
import type { LinkDescription, Mesh } from '../threads/mesh.ts';
import { activity, Pulse } from '../threads/pulse.ts';
import { Turn } from '../threads/turn.ts';
import { Waiters } from '../threads/waiters.ts';
import { type BrokerCalls, brokerCallsFactory, type OpenBrokerCalls } from './broker-calls.ts';
import { Forwarder } from './controller/forwarder.ts';
import { type CoordinatorParts, createGroups, createShareState, createTransactions } from './coordinator-wiring.ts';
import { DelayedFetches } from './fetch/delayed-fetches.ts';
import { ShardFetchMemory } from './fetch/shard-fetch-memory.ts';
import type { GroupMachines } from './groups/group-machines.ts';
import { ShardTopics } from './groups/shard-topics.ts';
import { RoutedProduce } from './handoff/routed-produce.ts';
import { ShardHandoffs } from './handoff/shard-handoffs.ts';
import { LoopMeter } from './loop-meter.ts';
import { ShardMonitor } from './monitoring/shard-monitor.ts';
import { CheckpointRequests } from './partitions/checkpoint-requests.ts';
import { CleanerSlots } from './partitions/cleaner-slots.ts';
import { ShardRequests } from './partitions/cross-shard-requests.ts';
import { LogCleaner } from './partitions/log-cleaner.ts';
import { LogMemory } from './partitions/log-memory.ts';
import { PartitionMaintenance } from './partitions/partition-maintenance.ts';
import { respondToPartitionRequest } from './partitions/partition-requests.ts';
import { replicaResponses } from './partitions/replica-responses.ts';
import { ShardJournals } from './partitions/shard-journals.ts';
import { ShardReplication } from './partitions/shard-replication.ts';
import { ProduceRouter } from './produce/produce-router.ts';
import type { ShardTier } from './remote/shard-tier.ts';
import { shardReplicas } from './replica-wiring.ts';
import { requestHandler } from './request-handler.ts';
import { ResourceConfigTable } from './resource-configs.ts';
import { ShardAccess } from './shard-access.ts';
import { ShardConfig } from './shard-config.ts';
import { shardConnections } from './shard-connections.ts';
import { ShardDeltas } from './shard-deltas.ts';
import { HeapBudget, ShardIngress } from './shard-ingress.ts';
import { shardMesh } from './shard-mesh.ts';
import { handlersOf, type ShardHandlers } from './shard-part.ts';
import { shardParts } from './shard-parts.ts';
import { ShardScrubbing } from './shard-scrubbing.ts';
import { shardServices } from './shard-services.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';
import { countStats, type ShardStats } from './shard-stats.ts';
import { ShardShares } from './share/shard-shares.ts';
import type { ShardShareState } from './share/state/shard-share-state.ts';
import type { ShardTransactions } from './transactions/shard-transactions.ts';

/** One shard: its connections, its partitions and its end of the rings, driven by turns of the event loop. */
export class Shard {
  readonly replicas: ShardReplicas;
  readonly replication: ShardReplication;
  readonly openBrokerCalls: OpenBrokerCalls;
  readonly recoveryCalls: BrokerCalls | undefined;
  readonly config: ShardConfig;
  private readonly start: ShardStart;
  private readonly environment: ShardEnvironment;
  readonly metadata: SharedMetadata;
  private readonly mesh: Mesh;
  private readonly links: ReadonlyMap<ThreadIndex, Link>;
  private readonly turn: Turn;
  readonly metrics: Metrics;
  private readonly pulse: Pulse;
  readonly shortage: MemoryShortage;
  readonly heapBudget: HeapBudget;
  readonly ingress: ShardIngress;
  readonly waiters: Waiters;
  readonly connections: Connections;
  private readonly produceRouter: ProduceRouter;
  readonly produce: RoutedProduce;
  readonly handoffs: ShardHandoffs;
  readonly fetch: DelayedFetches;
  readonly maintenance: PartitionMaintenance;
  readonly cleaner: LogCleaner;
  readonly scrubbing: ShardScrubbing;
  readonly logMemory: LogMemory;
  readonly journals: ShardJournals;
  readonly groups: GroupMachines;
  readonly groupTopics: ShardTopics;
  readonly transactions: ShardTransactions;
  readonly shareState: ShardShareState;
  readonly monitoring: ShardMonitor;
  readonly requests: ShardRequests;
  readonly shares: ShardShares;
  readonly tier: ShardTier | undefined;
  private readonly forwarder: Forwarder;
  private readonly checkpoints: Readonly<Record<CheckpointFiles, CheckpointRequests>>;
  readonly resourceConfigs = new ResourceConfigTable();
  readonly credentials = new CredentialTable();
  readonly access: ShardAccess;
  producerIds: ProducerIds | undefined;
  sasl: SaslListeners | undefined;
  readonly slices: Slices;
  private readonly deltas: ShardDeltas;
  private cluster: ClusterView;
  private readonly dirty = new Fifo<{ submit(): void }>();
  readonly fetchSessions: FetchSessionCache;
  /** What the parts do at each event. See `shardParts`. */
  readonly handlers: ShardHandlers;
  private readonly loopMeter = new LoopMeter();

  constructor(start: ShardStart, environment: ShardEnvironment) {
    this.start = start;
    this.environment = environment;
    this.cluster = start.cluster;
    this.metadata = new SharedMetadata(start.metadata);
    const { topics } = this.metadata;
    this.metrics = new Metrics(
      start.metrics,
      (row, generation) => topics.isLive(row) && topics.generationOf(row) === generation,
    );
    this.shortage = new MemoryShortage(start.memoryShortage, environment.sharedMs);
    this.pulse = new Pulse(start.pulses, start.memory.mesh.self);
    const { decodeOverrides, lookUp } = environment;
    this.config = new ShardConfig(start.properties, topics, decodeOverrides, lookUp, start);
    this.access = new ShardAccess(start, environment, this.config);
    this.metrics.listeners = this.config.effective.fixed.listeners.map(({ listener }) => listener);
    ({ mesh: this.mesh, links: this.links } = shardMesh(start.memory, environment, this.shortage));
    const requestTurn = (): void => this.turn.request();
    this.checkpoints = { all: this.checkpointRequests('all'), 'log-starts': this.checkpointRequests('log-starts') };
    this.replication = this.createReplication();
    this.openBrokerCalls = this.createBrokerCallsFactory();
    this.recoveryCalls = this.openBrokerCalls('recovery');
    this.logMemory = new LogMemory(start, environment, this.config, this.metrics);
    this.journals = new ShardJournals(environment, this.config, this.metrics);
    this.replicas = this.createReplicas();
    const { clock, logger, defer, stepsPerSlice } = environment;
    this.slices = new Slices({ clock, defer, maxSteps: stepsPerSlice });
    this.maintenance = new PartitionMaintenance(
      this.replicas,
      this.config,
      clock,
      loggerOf(logger, 'org.apache.kafka.storage.internals.log'),
      this.metadata.placement.homeShards,
      this.slices,
      start.memoryBytes,
    );
    this.tier = this.createTier();
    this.cleaner = this.createCleaner();
    this.groupTopics = new ShardTopics(this.metadata, () => this.cluster);
    this.groups = createGroups(this.coordinatorParts());
    this.transactions = createTransactions(this.coordinatorParts());
    this.shareState = createShareState(this.coordinatorParts());
    // Metadata has a slice of its own, so that a leader change never waits behind maintenance.
    this.deltas = new ShardDeltas(this, new Slices({ clock, defer, maxSteps: stepsPerSlice }));
    const { self } = start.memory.mesh;
    const heapLimit = this.config.number('queued.max.request.bytes');
    const heapBytes = heapLimit > 0 ? heapLimit : limits.requestHeapBytes;
    const budget = new HeapBudget(start.heapBudget, self, heapBytes, this.shortage);
    this.heapBudget = budget;
    const waiters = new Waiters(requestTurn);
    this.waiters = waiters;
    this.ingress = new ShardIngress(this.mesh.arena, self, budget, this.metrics, waiters);
    const fetchMemory = new ShardFetchMemory(this.mesh.arena, self, budget, this.shortage, waiters, this.slices.later);
    this.produceRouter = new ProduceRouter(this.mesh, this.replicas, this.transactions.appender, waiters);
    const { placement } = this.metadata;
    this.produce = new RoutedProduce(this.produceRouter, placement, clock);
    this.fetch = this.createFetches(fetchMemory);
    const slots = Math.ceil(this.config.number('max.incremental.fetch.session.cache.slots') / placement.homeShards);
    const sessionLimits = { slots, bytes: limits.fetchSessionBytes, evictionMs: 120_000 };
    this.fetchSessions = new FetchSessionCache(sessionLimits, environment.random, self, start.shards);
    this.requests = new ShardRequests(this.links, self, requestHandler(this, this.produceRouter, environment.sharedMs));
    // The controller has a single thread, so it only takes requests that fit a chunk.
    this.forwarder = new Forwarder(this.links.get(start.shards)!, this.mesh.arena.description.largestBytes);
    this.monitoring = new ShardMonitor(this, start, environment);
    this.shares = this.createShares();
    this.scrubbing = new ShardScrubbing(this.coordinatorParts());
    this.handoffs = this.createHandoffs();
    this.connections = this.createConnections(this.ingress, requestTurn);
    this.handlers = handlersOf(shardParts(this, clock));
    this.turn = this.createTurn(requestTurn);
    this.turn.request();
  }

  /** `entry`: how the connection is already counted. */
  accept(transport: Transport, listenerName: string, entry?: ConnectionAdmission): TransportEvents | null {
    return this.connections.accept(transport, this.config.listeners.of(listenerName), entry);
  }

  /** Adopts a connection from another shard. It is already counted against this one. */
  adopt(transport: Transport, listenerName: string, moved: MovedConnection | undefined): TransportEvents | null {
    return this.connections.accept(transport, this.config.listeners.of(listenerName), 'served', moved);
  }

  /** Adds memory for more rows; no message refers to them until this is acknowledged. */
  addSegments(segments: readonly SegmentMessage[]): void {
    for (const segment of segments) this.metadata.addSegment(segment);
  }

  /**
   * A peer died and was started again: it has new rings and a new arena, and everything that was in flight to or from
   * it is lost.
   */
  renewLink(description: LinkDescription): void {
    const dead = this.mesh.renew(description);
    if (dead === undefined) return;
    // This comes first, so that no callback below can send the successor a response that was meant for the dead shard.
    this.links.get(description.thread)!.peerStarted();
    this.produceRouter.failPeer(dead);
    this.fetch.failPeer(dead);
    this.turn.request();
  }

  /** Signals that the shard is alive, whether or not it has work; call it every `limits.pulseIntervalMs`. */
  beat(): void {
    this.pulse.beat();
    recordShardGauges(this.metrics, this.mesh, this.handlers.gauges);
    const loop = this.environment.loopTimes?.();
    if (loop !== undefined) this.loopMeter.update(loop, this.metrics, this.pulse);
  }

  stats(): ShardStats {
    const { mesh, fetch, connections, waiters, heapBudget, replicas } = this;
    return countStats({ mesh, fetch, connections, waiters, heapBudget, replicas });
  }

  /** The checkpoint files that this shard asked for are written. */
  checkpointed(which: CheckpointFiles): void {
    this.checkpoints[which].written();
    this.turn.request();
  }

  /** Runs periodic work; called about once a second. */
  tick(): void {
    for (const tick of this.handlers.tick) tick();
    this.turn.request();
  }

  /** Rechecks time-based work after the wall clock has jumped ahead. */
  clockAdvanced(): void {
    for (const partition of this.replicas.table.live()) partition.delays?.logChanged();
    for (const clockAdvanced of this.handlers.clockAdvanced) clockAdvanced();
    this.tick();
  }

  /** The logs of this shard were found: those that were not closed properly are recovered in the background. */
  recover(directoryIds: readonly (DirectoryId | undefined)[] = [], lastStop?: LastStop): void {
    if (lastStop !== undefined) this.replicas.uncleanRecovery?.restart.started(lastStop);
    this.journals.lossCount = lastStop?.journalLosses ?? 0;
    this.slices.run(this.replicas.start(directoryIds), () => {
      for (const logsFound of this.handlers.logsFound) logsFound();
    });
  }

  /**
   * Rejects new requests, fails those in flight, and closes every log. Reports the log directories in which not all
   * logs were closed properly.
   */
  close(done: (failedDirectories: ReadonlySet<number>) => void): void {
    for (const close of this.handlers.close) close();
    const unrecovered = [...this.maintenance.unrecoveredDirectories];
    this.slices.run(
      this.replicas.close((failed) => this.journals.close(() => done(new Set([...failed, ...unrecovered])))),
    );
  }

  private checkpointRequests(which: CheckpointFiles): CheckpointRequests {
    const { askForCheckpoints = () => this.checkpointed(which) } = this.environment;
    return new CheckpointRequests(() => askForCheckpoints(which));
  }

  private createTurn(requestTurn: () => void): Turn {
    const { doorbells, self } = this.start.memory.mesh;
    const { wakeUps, defer, fatal } = this.environment;
    const sleeper = new Sleeper(doorbells, self, requestTurn, wakeUps?.onWake);
    return new Turn(this.mesh, sleeper, wakeUps?.deferTurn ?? defer, () => this.work(), fatal, this.pulse);
  }

  /** Work may free resources that other requests wait for, and those are retried only in another turn. */
  private ensureTurn(): void {
    if (this.waiters.size > 0) this.turn.request();
    else this.turn.ensure();
  }

  /** See `TurnWork`. */
  private work(): boolean {
    this.submit();
    this.fetch.serveQueued();
    this.connections.flush();
    this.waiters.retry();
    this.submit();
    this.fetch.serveQueued();
    this.connections.flush();
    return this.dirty.length > 0 || this.fetch.hasQueued || this.connections.hasResponses;
  }

  private createFetches(memory: ShardFetchMemory): DelayedFetches {
    const { mesh, waiters } = this;
    const { clock } = this.environment;
    const lagTimeMaxMs = this.config.number('replica.lag.time.max.ms');
    return new DelayedFetches({
      mesh,
      source: this.replicas,
      memory,
      metadata: this.metadata,
      clock,
      waiters,
      lagTimeMaxMs,
      ensureTurn: () => this.ensureTurn(),
    });
  }

  private createReplication(): ShardReplication {
    const { start, environment, config, metrics } = this;
    const cluster = (): ClusterView => this.cluster;
    const forwarder = (): Forwarder => this.forwarder;
    const { expansions } = this.metadata;
    const allocateResponse = replicaResponses(this.mesh.arena, start.memory.mesh.self, () => this.waiters.freed());
    const parts = { start, environment, config, metrics, expansions, cluster, forwarder, allocateResponse };
    return new ShardReplication({ ...parts, shard: this });
  }

  private createBrokerCallsFactory(): OpenBrokerCalls {
    return brokerCallsFactory(this.environment, {
      nodeId: this.start.nodeId,
      authentication: this.replication.authentication,
      failures: this.replication.failures,
      listener: this.config.fixed.interBrokerListenerName,
      cluster: () => this.cluster,
    });
  }

  private createReplicas(): ShardReplicas {
    const { start, environment, metadata, config, metrics, replication, checkpoints } = this;
    return shardReplicas({
      start,
      environment,
      metadata,
      config,
      metrics,
      replication,
      checkpoints,
      logMemory: this.logMemory,
      journals: this.journals,
      recoveryCalls: this.recoveryCalls,
      cluster: () => this.cluster,
      tier: () => this.tier?.reads,
      deadLetters: { write: (...what) => this.shares.deadLetters.write(...what) },
      suspectLog: (log, offset) => this.scrubbing.suspect(log, offset),
      abandoned: (log, offsets, reason) => this.scrubbing.abandoned(log, offsets, reason),
      needsTicks: (partition) => this.maintenance.checkEveryTick(partition),
      needsSubmit: (submittable) => {
        this.dirty.push(submittable);
        this.ensureTurn();
      },
    });
  }

  private createTier(): ShardTier | undefined {
    const { replicas, config, slices } = this;
    const { clock, tier } = this.environment;
    const logger = loggerOf(this.environment.logger, 'org.apache.kafka.server.log.remote');
    const requests = () => this.handoffs.requests;
    return tier?.({ replicas, config, slices, clock, logger, requests, cluster: () => this.cluster });
  }

  private createCleaner(): LogCleaner {
    const { clock, random, jobs } = this.environment;
    const logger = loggerOf(this.environment.logger, 'org.apache.kafka.storage.internals.log.LogCleaner');
    const slots = new CleanerSlots(this.start.cleanerSlots, this.mesh.self);
    const { replicas, config, slices } = this;
    return new LogCleaner({ replicas, config, clock, logger, random, jobs, slots, slices });
  }

  private createShares(): ShardShares {
    const { start, environment, config, resourceConfigs, replicas, metrics, requests, produce, forwarder } = this;
    const parts = { start, environment, config, resourceConfigs, replicas, metrics, requests, produce, forwarder };
    const { openBrokerCalls } = this;
    return new ShardShares({ ...parts, states: this.shareState.client, openBrokerCalls, cluster: () => this.cluster });
  }

  private createHandoffs(): ShardHandoffs {
    const { replicas, requests } = this;
    return new ShardHandoffs({
      self: this.mesh.self,
      nodeId: this.start.nodeId,
      clock: this.environment.clock,
      replicas,
      requests,
      isShared: (row) => this.shares.has(row),
      respondLocally: (request, respond) => respondToPartitionRequest(replicas, request, respond),
    });
  }

  private coordinatorParts(): CoordinatorParts {
    const { start, environment, metrics } = this;
    return { shard: this, start, environment, metrics, forwarder: () => this.forwarder, cluster: () => this.cluster };
  }

  private createConnections(memory: ShardIngress, requestTurn: () => void): Connections {
    const { start, environment, config, access, metrics, pulse, shortage } = this;
    const services = this.createServices();
    this.producerIds = services.producerIds;
    this.sasl = services.logins.sasl;
    const parts = { start, environment, config, access, metrics, pulse, shortage, memory, services };
    return shardConnections({ ...parts, requestTurn, ensureTurn: () => this.ensureTurn() });
  }

  private createServices(): BrokerServices {
    const { start, environment, metadata, config, produce, fetch, fetchSessions } = this;
    const { metrics, requests, forwarder, resourceConfigs, credentials, access } = this;
    return shardServices({
      shard: this.mesh.self,
      later: this.slices.later,
      start,
      environment,
      metadata,
      config,
      produce,
      fetch,
      fetchSessions,
      metrics,
      requests,
      forwarder,
      resourceConfigs,
      access,
      trafficSample: this.handoffs.sample,
      calls: this.transactions.calls,
      writeMarkers: this.transactions.writeMarkers,
      shareState: this.shareState.client,
      monitoring: this.monitoring,
      shares: this.shares.services,
      credentials,
      cluster: () => this.cluster,
      directoryIds: () => this.replicas.table.choice.ids,
    });
  }

  private submit(): void {
    if (this.dirty.length === 0) return;
    this.pulse.doing(activity.appending);
    for (let left = this.dirty.length; left > 0; left--) this.dirty.shift()!.submit();
    this.environment.appended?.();
  }

  /** Applies the changes of a published image, after those of earlier ones. `applied` may be called at once. */
  apply(delta: ShardDelta, applied: () => void = () => {}): void {
    this.deltas.apply(delta, () => {
      this.turn.request();
      applied();
    });
  }

  /** Called when a delta starts to be applied, to take over its cluster view. */
  begin({ cluster, imageOffset }: ShardDelta): void {
    // The epoch of the features in ApiVersions is the offset of the image that they are read from.
    this.cluster = cluster ?? { ...this.cluster, featuresEpoch: imageOffset };
  }
}
