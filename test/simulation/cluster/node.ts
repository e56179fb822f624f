import type { Offset } from '#engine/base/brands.ts';
import { type Disk, DiskError } from '#engine/base/disk.ts';
import type { RespondWithBody } from '#engine/controller/controller-requests.ts';
import type { HostMonitor } from '#engine/controller/host-monitor.ts';
import type { SendRequest } from '#engine/controller-access/channel/controller-client.ts';
import { LeaderChangeListener } from '#engine/controller-access/channel/leader-change-listener.ts';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { metadataVersionFeature } from '#engine/protocol/features.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { RestoreNeededError } from '#engine/quorum/loss-monitor.ts';
import { foreignSnapshotText, OwnRegistrations } from '#engine/quorum/own-registrations.ts';
import { MetadataCorruptError } from '#engine/quorum/raft-records.ts';
import type { RaftRequest, RaftResponse } from '#engine/raft/types.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { ObservedNode } from '../checkers/checker.ts';
import { brokerProperties, countJournalPaths } from '../durability/durable-setup.ts';
import type { ThreadOptions } from '../handoffs/several-shards.ts';
import { ThreadLife } from '../handoffs/thread-life.ts';
import { PageCache } from '../sendfile/page-cache.ts';
import { codecsOf } from '../workload/codecs.ts';
import { MachineDisk } from '../world/machine-disk.ts';
import type { Network } from '../world/network.ts';
import { type ClockSkew, NodeClock } from '../world/node-clock.ts';
import { ProcessLife } from '../world/process-life.ts';
import type { World } from '../world/world.ts';
import { type BrokerEnvironment, BrokerPart } from './broker-part.ts';
import { ControllerPart } from './controller-part.ts';
import { LogMonitor } from './log-monitor.ts';
import { LogShadow } from './log-shadow.ts';
import { monitorDirectory } from './monitor-directory.ts';
import { openQuorumPart, type QuorumPart } from './quorum-part.ts';
import type { Setup } from './setup.ts';
import { ShardPart } from './shard-part.ts';
import { readStopMarkers } from './stop-markers.ts';
import { controllerPort, WirePart } from './wire-part.ts';

const brokerPort = 9092;
/** The delay before restarting a process that exited by itself. */
const restartMs = 700;
/** How long a broker waits for the controller's response. */
const askTimeoutMs = 2_000;
const leaveTimeoutMs = 3_000;

function isDiskError(error: unknown): error is Error {
  if (error instanceof LogError) return error.reason === 'corrupt';
  return error instanceof DiskError || error instanceof MetadataCorruptError || error instanceof ProtocolError;
}

/** A machine with its own disk and clocks, and the successive incarnations of the node on it. */
export class SimulatedNode {
  readonly id: number;
  readonly time: ClockSkew = { rate: 1, wallOffsetMs: 0 };
  readonly disk: MachineDisk;
  readonly #world: World;
  readonly #network: Network;
  readonly #setup: Setup;
  readonly #random: SeededRandom;
  readonly #nodeOf: (id: number) => SimulatedNode;
  #startCount = 0;
  #lastEnd: Offset = 0;
  #previousBrokerEpoch = -1;
  /** The broker epoch in the running marker, or -1 if there is none from this boot. */
  markedEpoch = -1;
  life: ProcessLife | null = null;
  /** Null until the storage is open, and after the process has exited. */
  quorum: QuorumPart | null = null;
  broker: BrokerPart | null = null;
  data: ShardPart | null = null;
  /** Only set on a dedicated controller. */
  #controllerPart: ControllerPart | null = null;
  #watch: LogMonitor | null = null;
  observed: (ObservedNode & { readonly shadow: LogShadow }) | null = null;

  constructor(id: number, setup: Setup, world: World, network: Network, nodeOf: (id: number) => SimulatedNode) {
    this.id = id;
    this.#setup = setup;
    this.#world = world;
    this.#network = network;
    this.#nodeOf = nodeOf;
    this.#random = world.chance();
    this.disk = new MachineDisk(`/node${id}`, world.scheduler, world.chance(), setup.disk, (what) => {
      if (this.life !== null) this.life.hasFeltDiskFault = true;
      world.coverage.count(`${what}, felt`);
      world.trace.note(`${id}: ${what}`);
    });
    if (setup.disk.pageBytes !== undefined) this.disk.pageCache = new PageCache(setup.disk.pageBytes, world.coverage);
  }

  get isBroker(): boolean {
    return !this.#setup.controllersOnly.includes(this.id);
  }

  /** Whether the node is registered and, if it is a broker, unfenced. */
  get hasJoined(): boolean {
    return this.isBroker ? this.broker?.isUnfenced === true : this.#controllerPart?.isRegistered === true;
  }

  get isUp(): boolean {
    return this.life?.isAlive === true;
  }

  /** The process, if it is accepting requests. */
  get listening(): ProcessLife | null {
    return this.quorum === null ? null : this.life;
  }

  get isLeader(): boolean {
    return this.quorum?.driver.isLeader() === true;
  }

  // Lifecycle

  start(): void {
    if (this.isUp) return;
    this.#network.powerOn(this.id);
    const life = new ProcessLife(this.id, ++this.#startCount);
    this.life = life;
    this.disk.bitFlipsDue = 0;
    this.#world.trace.note(`${this.id}: starts, life ${life.number}`);
    this.#open(life).catch((error: unknown) => this.#refused(life, error));
  }

  #refused(life: ProcessLife, error: unknown): void {
    const operator = this.#world.flips ?? this.#world.losses;
    if (life.isAlive && operator?.refused(this, error) !== true) this.#failed(life, error);
  }

  async #open(life: ProcessLife): Promise<void> {
    const { scheduler, checkers, coverage } = this.#world;
    const clock = new NodeClock(scheduler, life, this.time);
    const logger = this.#world.logger(this.id);
    const random = this.#random;
    const disk = this.disk.open(life, this.#setup.disks !== undefined);
    const directory = this.#setup.stops && (await readStopMarkers(disk, this.markedEpoch));
    if (directory !== undefined) this.#previousBrokerEpoch = directory.previousBrokerEpoch;
    let data: ShardPart | null = null;
    let wire: WirePart | null = null;
    const hosts = this.#monitorHosts(life, clock);
    const quorum: QuorumPart = await openQuorumPart(disk, {
      nodeId: this.id,
      setup: this.#setup,
      clock,
      random,
      logger,
      send: (correlation, to, request) => {
        if (wire === null) this.#send(life, correlation, to, request);
        else {
          this.#reportSent(request);
          wire.send(correlation, to, request);
        }
      },
      votersChanged: () => wire?.votersChanged(),
      hosts,
      committed: (changes) => {
        if (data?.registrations?.isCurrentGone === true) return this.#refused(life, new Error(foreignSnapshotText));
        if (changes.brokersChanged) hosts?.update(quorum.image.committed.brokers);
        if (data?.isPublishing === true) data.publish(changes);
        else quorum.controller.published(changes.imageOffset);
        this.#controllerPart?.imageChanged(quorum.image);
        this.#startData(life, data, quorum);
      },
      failed: (error) => (error instanceof RestoreNeededError ? this.#refused(life, error) : this.#failed(life, error)),
    });
    this.observed = { nodeId: this.id, life: life.number, shadow: new LogShadow() };
    const watch = new LogMonitor(this.#world, this.observed, quorum);
    if (checkers.isOn) await watch.open();
    if (this.observed.shadow.end.endOffset < this.#lastEnd) coverage.count('log shorter after a restart');
    if (quorum.storage.election?.leaderId === this.id) coverage.count('leader starts again');
    const hasData = this.#setup.dataPartitions > 0;
    if (hasData || hosts !== undefined) wire = this.#makeWire(life, clock, quorum);
    if (hasData && this.isBroker) data = this.#makeShard(life, clock, { disk, directory }, quorum, wire!);
    if (hosts !== undefined)
      quorum.driver.register(new LeaderChangeListener(() => this.broker?.registration.hostsChanged()));
    const incarnationId = randomUuid(random);
    if (data !== null) {
      data.registrations = new OwnRegistrations(this.id, incarnationId);
      quorum.driver.register(data.registrations);
    }
    await quorum.driver.start();
    if (!life.isAlive) return;
    this.quorum = quorum;
    this.#watch = watch;
    if (wire !== null) this.#network.listen(life, controllerPort, (transport) => wire!.accept(transport));
    const ask: SendRequest =
      wire?.toController.ask ?? ((apiKey, request, onResponse) => this.#ask(life, clock, apiKey, request, onResponse));
    const hasLostMetadata = () => quorum.driver.losses.hasLostMetadata;
    const shared = { nodeId: this.id, clock, random, logger, ask, hasLostMetadata };
    if (this.isBroker) this.#register({ ...shared, incarnationId }, quorum, data, hosts);
    else this.#controllerPart = new ControllerPart(shared);
    checkers.tell((checker) => checker.epoch?.(this.observed!, quorum.driver.epoch()));
  }

  #monitorHosts(life: ProcessLife, clock: NodeClock): HostMonitor | undefined {
    const hosts = this.#world.hosts?.monitorOf(life, clock, this.#world.logger(this.id), (ids) => {
      this.quorum?.driver.silentHosts(ids, hosts!.silenceMs);
      this.quorum?.controller.hostsChanged();
      this.broker?.registration.hostsChanged();
    });
    return hosts;
  }

  #register(
    shared: Pick<BrokerEnvironment, 'nodeId' | 'clock' | 'incarnationId' | 'logger' | 'ask' | 'hasLostMetadata'>,
    quorum: QuorumPart,
    data: ShardPart | null,
    hosts: HostMonitor | undefined,
  ): void {
    this.broker = new BrokerPart({
      ...shared,
      isController: this.#setup.voters.includes(this.id),
      isCurrentRelease: this.#setup.hasFlushQuorum === true && this.#setup.olderBroker !== this.id,
      imageOffset: () => (data?.isPublishing === true ? data.publisher.publishedOffset : quorum.image.committed.offset),
      heartbeatIntervalMs: this.#setup.hosts?.heartbeatIntervalMs,
      silentHosts: () => hosts?.reportableTo(quorum.image.committed.controllers.get(quorum.driver.leaderId())) ?? [],
      impairedLogDirs: monitorDirectory(shared, this.disk, () => this.broker?.registration.conditionChanged()),
      previousBrokerEpoch: this.#previousBrokerEpoch,
      failed: (error) => this.#world.fail(error),
    });
    this.#previousBrokerEpoch = -1;
    this.broker.registration.start();
    if (data === null) this.broker.registration.ready();
  }

  /** Like a real node, waits until the image contains the broker's registration, and thus all earlier decisions. */
  #startData(life: ProcessLife, data: ShardPart | null, quorum: QuorumPart): void {
    const { broker } = this;
    if (broker === null || data === null || data.isPublishing) return;
    const { epoch } = broker.registration;
    if (epoch < 0 || quorum.image.committed.offset < epoch) return;
    data.start(epoch).then(
      () => {
        if (!life.isAlive) return;
        this.data = data;
        this.markedEpoch = epoch;
        this.#network.listen(life, brokerPort, (transport) => data.accept(transport));
        broker.registration.ready();
      },
      (error: unknown) => {
        if (life.isAlive) this.#failed(life, error);
      },
    );
  }

  #makeWire(life: ProcessLife, clock: NodeClock, quorum: QuorumPart): WirePart {
    return new WirePart({
      nodeId: this.id,
      setup: this.#setup,
      clock,
      random: this.#random,
      logger: this.#world.logger(this.id),
      quorum,
      receive: (request, reply, maxBytes) => this.#receive(request, reply, maxBytes),
      connect: (host, port, events, connected) =>
        this.#network.connect(life, Number(host.slice(4)), port, events, connected),
      failed: (error) => this.#world.fail(error),
    });
  }

  #drawThreads(process: ProcessLife): ThreadOptions {
    const random = this.#world.chance();
    const maxShards = 2 + random.below(2);
    const startThread: ThreadOptions['startThread'] = () => {
      const life = new ThreadLife(process);
      life.onDeath(() => this.#network.processDied(life));
      return {
        life,
        clock: new NodeClock(this.#world.scheduler, life, this.time, random.below(100_000)),
        disk: this.disk.openInThread(life),
        connect: (host, port, events, connected) =>
          this.#network.connect(life, Number(host.slice(4)), port, events, connected),
      };
    };
    const homeShards = this.#world.tier === undefined ? 1 + random.below(maxShards) : maxShards;
    return { maxShards, homeShards, random, isClean: process.number === 1, startThread };
  }

  #makeShard(
    life: ProcessLife,
    clock: NodeClock,
    storage: { disk: Disk; directory: NodeDirectory | undefined },
    quorum: QuorumPart,
    wire: WirePart,
  ): ShardPart {
    const data: ShardPart = new ShardPart({
      nodeId: this.id,
      clock,
      random: this.#random,
      logger: this.#world.logger(this.id),
      ...storage,
      stops: this.#setup.stops,
      losesFiles: this.#setup.losesFiles === true,
      quorum,
      properties: brokerProperties(this.#setup),
      tier: this.#world.tier,
      writesCheckpoints: this.#setup.writesCheckpoints,
      threads: this.#setup.handoffs && this.#drawThreads(life),
      connect: (host, port, events, connected) =>
        this.#network.connect(life, Number(host.slice(4)), port, events, connected),
      forward: (message, onResponse) => wire.toController.forward(message, onResponse),
      reporter:
        this.#setup.hasDamage === true || this.#setup.stops !== undefined || this.#setup.disks !== undefined
          ? {
              brokerEpoch: () => this.broker?.registration.epoch ?? -1,
              send: (...request) => wire.toController.sendOwn(...request),
            }
          : undefined,
      published: (offset) => {
        quorum.controller.published(offset);
        wire.toController.published(offset);
        data.notePublished();
        const { brokers, features } = quorum.image.committed;
        this.broker?.registration.imageChanged(brokers.get(this.id), features.get(metadataVersionFeature) ?? 0);
      },
      failed: (error) => this.#failed(life, error),
    });
    return data;
  }

  /**
   * A node may only exit by itself because of an injected disk fault. A rejected promise can report one incarnation's
   * failure after the next has started.
   */
  #failed(life: ProcessLife, error: unknown): void {
    if (!isDiskError(error) || !life.hasFeltDiskFault) {
      this.#world.trace.note(`${this.id}: fails without a reason: ${String(error)}`);
      this.#world.fail(error);
      return;
    }
    this.#world.trace.note(`${this.id}: ends: ${error.message}`);
    this.#world.coverage.count('node ends at a disk fault');
    this.#end(life);
    if (!this.#world.isCalm) this.#world.scheduler.after(restartMs, () => this.start());
  }

  /** Kills the process. Its writes stay in the page cache, and eventually reach the disk. */
  kill(): void {
    if (this.life !== null) this.#end(this.life);
  }

  /** Cuts the power. The page cache is lost, and the machine stops responding. */
  powerOff(): void {
    countJournalPaths(this, this.#world.coverage);
    this.#network.powerOff(this.id);
    this.kill();
    this.markedEpoch = -1;
    const inDoubt = this.disk.losePower();
    this.#world.coverage.count('write in doubt at a power failure', inDoubt);
  }

  /** Shuts down cleanly. */
  stop(): void {
    const { life, quorum, broker, data } = this;
    if (life === null || quorum === null) return;
    const close = (): void => {
      quorum.controller.close();
      quorum.driver.close().then(
        () => {
          if (!life.isAlive) return;
          this.#previousBrokerEpoch = broker?.registration.epoch ?? -1;
          this.#end(life);
        },
        (error: unknown) => this.#failed(life, error),
      );
    };
    const closeLogs = (): void => {
      data!.close(broker!.registration.epoch).then(
        (isClean) => {
          if (isClean) this.markedEpoch = -1;
          close();
        },
        (error: unknown) => this.#failed(life, error),
      );
    };
    if (broker === null) close();
    else broker.registration.leave(leaveTimeoutMs, this.#setup.stops && data ? closeLogs : close);
  }

  #end(life: ProcessLife): void {
    if (!life.isAlive) return;
    this.#world.trace.note(`${this.id}: life ${life.number} ends`);
    if (this.observed !== null && this.quorum !== null) this.#lastEnd = this.observed.shadow.end.endOffset;
    this.quorum = null;
    this.broker = null;
    this.#controllerPart = null;
    this.data = null;
    this.#watch = null;
    life.die();
    this.#network.processDied(life);
    if (this.#world.isCalm) this.#world.scheduler.after(restartMs, () => this.start());
  }

  /** Called after each event. */
  look(): void {
    if (this.quorum !== null) this.#watch?.look();
  }

  // Messages

  #send(life: ProcessLife, correlation: number, to: number, request: RaftRequest): void {
    const driver = this.quorum?.driver;
    if (driver === undefined || !life.isAlive) return;
    this.#reportSent(request);
    const target = to < -1 ? this.#setup.voters[-2 - to]! : to;
    this.#network.call(
      life,
      target,
      (_, reply) =>
        this.#nodeOf(target).#receive(request, (response) => {
          reply(() => driver.onResponse(correlation, response));
        }),
      () => driver.onNoResponse(correlation),
    );
  }

  #receive(request: RaftRequest, reply: (response: RaftResponse) => void, maxBytes?: number): void {
    const { observed, quorum } = this;
    if (quorum === null || observed === null) return;
    const { coverage, checkers } = this.#world;
    quorum.driver.receive(
      request,
      (response) => {
        if (request.kind === 'vote' && response.kind === 'vote' && !response.granted) {
          coverage.count(request.preVote ? 'pre-vote refused' : 'vote refused');
        }
        checkers.tell((checker) => checker.onResponse?.(observed, request, response));
        this.#reportSent(response);
        reply(response);
      },
      maxBytes,
    );
  }

  #reportSent(message: RaftRequest | RaftResponse): void {
    const { observed } = this;
    if (observed === null) return;
    const { checkers } = this.#world;
    checkers.tell((checker) => checker.sent?.(observed, message));
    // Leadership is durable once BeginQuorumEpoch is sent. Before that, no other node knows of it, and it can be lost.
    if (message.kind === 'begin-epoch' && 'voter' in message) {
      checkers.tell((checker) => checker.leads?.(observed, message.epoch));
    }
  }

  /** Sends a request in its latest version, bypassing the wire layer. */
  #ask(
    life: ProcessLife,
    clock: NodeClock,
    apiKey: number,
    request: Parameters<SendRequest>[1],
    done: Parameters<SendRequest>[2],
  ): void {
    const { stableMaxVersion: version } = apiRow(apiKey)!;
    const codecs = codecsOf(apiKey);
    const writer = new Writer();
    codecs.request.encode(writer, typeof request === 'function' ? request(version) : request, version);
    this.#askController(life, clock, apiKey, version, writer.toBytes(), (body) =>
      done(body === null ? null : codecs.response.decode(new Reader(body), version)),
    );
  }

  #askController(
    life: ProcessLife,
    clock: NodeClock,
    apiKey: number,
    version: number,
    body: Uint8Array,
    respond: RespondWithBody,
  ): void {
    const leaderId = this.quorum?.driver.leaderId() ?? -1;
    let hasResponse = false;
    const once: RespondWithBody = (response) => {
      if (hasResponse) return;
      hasResponse = true;
      respond(response);
    };
    clock.schedule(leaderId < 0 ? 20 : askTimeoutMs, () => once(null));
    if (leaderId < 0) return;
    const bytes = body.slice();
    const ask = (_: ProcessLife, reply: (arrive: () => void) => void): void =>
      this.#nodeOf(leaderId).handle(apiKey, version, bytes, this.id === leaderId, (response) =>
        reply(() => once(response)),
      );
    this.#network.call(life, leaderId, ask, () => once(null));
  }

  /** Handles a request to this node's controller. */
  handle(apiKey: number, version: number, body: Uint8Array, isOwnBroker: boolean, respond: RespondWithBody): void {
    const context = { identity: ownIdentity, clientId: 'simulated', isOwnBroker };
    this.quorum?.controller.handle(apiKey, version, body, context, respond);
  }
}
