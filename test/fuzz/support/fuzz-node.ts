/**
 * A complete node in one thread, without sockets: two shards on simulated disks, the controller and its listener, the
 * metadata publisher, and the coordinator's end of the rings.
 */

import assert from 'node:assert/strict';
import type { Compression } from '#engine/base/codec.ts';
import { LogLevels } from '#engine/base/log-levels.ts';
import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { rulesOfDefinitions } from '#engine/controller/config-definitions.ts';
import { Controller } from '#engine/controller/controller.ts';
import type { ControllerClient } from '#engine/controller-access/channel/controller-client.ts';
import { createControllerChannels } from '#engine/controller-access/channel/create-controller-channels.ts';
import { localController } from '#engine/controller-access/channel/local-controller.ts';
import { ControllerListener } from '#engine/controller-access/listener/controller-listener.ts';
import { CoordinatorThread } from '#engine/coordinator/coordinator-thread.ts';
import { digests } from '#engine/io/digests.ts';
import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { brokerKeys, clientMetricsKeys, groupKeys, topicKeys } from '#engine/metadata/config/definitions.ts';
import type { PublisherMessage } from '#engine/metadata/delta.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { shareStateTopic } from '#engine/protocol/share-state.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { Publisher } from '#engine/publisher/publisher.ts';
import { changeVotersApi, type VoterChangeServices } from '#engine/quorum/network/voter-changes.ts';
import type { RaftDriver } from '#engine/quorum/raft-driver.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import type { ShardEnvironment } from '#engine/shard/shard-start.ts';
import { checksum } from '#native/checksum.ts';
import { compression, plainCompression } from '#native/compression.ts';
import { controlCodec } from '#workers/control-codec.ts';
import { testAuthentication } from '../../support/clients/test-authentication.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { jobsOver } from '../../support/worlds/cleaning-jobs.ts';
import {
  bootstrapLevels,
  directory1,
  serverProperties,
  settings,
  supportedFeatures,
} from '../../support/worlds/controller-fixture.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { MemoryMetadataLog } from '../../support/worlds/memory-metadata-log.ts';
import { openNode, type TestNode, testVoter, until } from '../../support/worlds/metadata-log-fixture.ts';
import { FakeClient, ShardGroup } from '../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../support/worlds/stepped-clock.ts';
import type { KnownResources } from './request-generator.ts';
import { FuzzFailure } from './target.ts';

const shards = 2;
/** The topics that requests may use, create and delete. */
const poolTopics = ['t0', 't1', 'orders', 'compacted', 'late', 'a.b_c-d'];
/** A topic that only the periodic health checks use. Fuzzed requests never name it. */
export const steadyTopic = 'steady';
/** Topic-level overrides, so that fuzzed broker configs cannot affect the topic. */
const steadyConfigs = {
  'max.message.bytes': '1048588',
  'min.insync.replicas': '1',
  'message.timestamp.type': 'CreateTime',
  'message.timestamp.before.max.ms': '9223372036854775807',
  'message.timestamp.after.max.ms': '9223372036854775807',
  'compression.type': 'producer',
  'cleanup.policy': 'delete',
  'segment.bytes': '1073741824',
};
/** Changing these configs could block all further requests. */
const settingsLeftAlone = /^max\.connections|^socket\.|^queued\./;

const origin = { identity: ownIdentity, clientId: 'fuzz' };

/** Uses the native codecs except for compression, whose thread pool would make the timing nondeterministic. */
const compressionHere: Compression = { ...compression, compress: plainCompression.compress };

/** Runs background jobs on the same thread, so that a seed always gives the same order. */
const inlineJobs = (logger: MemoryLogger, disk: SimulatedDisk): ShardEnvironment['jobs'] => ({
  checkBatch: (batch, config, nowMs, done) => {
    completeBatch(batch.slice(), config, nowMs, checksum, compressionHere).then(done, (error: unknown) =>
      logger.error({ err: error }, 'background validation of a batch failed'),
    );
  },
  ...jobsOver(disk, { compression: compressionHere }),
});

/** Starts the quorum behind the controller's listener. Its log is separate from the controller's in-memory log. */
async function startQuorum(): Promise<TestNode> {
  // Fuzzed requests can introduce other nodes, which never respond.
  const send = (correlation: number): void => void setImmediate(() => node.driver.onNoResponse(correlation));
  const node: TestNode = await openNode(new SimulatedDisk(), { staticVoters: [testVoter()], send });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  return node;
}

function voterChangesOf(raft: RaftDriver): VoterChangeServices {
  const { clusterId } = settings;
  return { clusterId, listenerName: 'CONTROLLER', raft, kraftVersionsAt: () => Promise.resolve(null) };
}

interface RouteEnvironment {
  readonly clock: SteppedClock;
  readonly logger: MemoryLogger;
  readonly voterChanges: VoterChangeServices;
  readonly failed: (error: unknown) => void;
}

function routesTo(controller: Controller, raft: RaftDriver, environment: RouteEnvironment): ControllerClient {
  const { clock, logger, voterChanges, failed } = environment;
  const changeVoters = (key: number, version: number, body: Uint8Array) =>
    changeVotersApi(voterChanges, key, version, body);
  return createControllerChannels({
    nodeId: settings.nodeId,
    softwareVersion: '0',
    sessionTimeoutMs: 9000,
    clock,
    random: new SeededRandom(4),
    logger,
    own: localController({ controller, quorum: raft, logger, changeVoters }),
    leaderId: () => settings.nodeId,
    nodeOf: () => undefined,
    connect: () => {
      throw new Error('there is no other controller');
    },
    failed,
  });
}

export class FuzzNode {
  readonly group: ShardGroup;
  readonly logger: MemoryLogger;
  readonly image = new MetadataImage();
  readonly known: KnownResources;
  readonly listener: ControllerListener;
  /** The reason for the most recent connection close. */
  closedFor = '';
  private readonly log = new MemoryMetadataLog();
  private readonly controllerClock = new SteppedClock();
  private readonly controller: Controller;
  private readonly publisher: Publisher;
  private readonly coordinator: CoordinatorThread;
  private readonly quorum: TestNode;

  private constructor(quorum: TestNode) {
    const raft = quorum.driver;
    this.quorum = quorum;
    this.logger = new MemoryLogger();
    const disk = new SimulatedDisk();
    this.group = new ShardGroup(shards, [], disk, inlineJobs(this.logger, disk));
    const { group, image, log, logger, controllerClock: clock } = this;
    const config = parseBrokerConfig(serverProperties);
    const fatal = (error: unknown): void => void group.failures.push(error);
    this.controller = new Controller({
      digests,
      log,
      image,
      settings,
      configs: rulesOfDefinitions(config),
      bootstrap: bootstrapLevels,
      clock,
      random: new SeededRandom(3),
      logger,
      clientLog: logger,
      sessionTimeoutMs: 9000,
      maxIdleIntervalMs: 0,
      committed: (changes) => this.publisher.publish(changes),
    });
    log.follower = this.controller;
    this.publisher = new Publisher({
      image,
      shared: group.metadata,
      nodeId: settings.nodeId,
      clusterId: settings.clusterId,
      kraftVersion: () => 1,
      send: (shard, message) => group.defer(() => this.deliver(shard, message)),
      published: (offset) => this.controller.published(offset),
    });
    const memory = group.memory.of(shards);
    const controller = this.controller;
    const voterChanges = voterChangesOf(raft);
    this.coordinator = new CoordinatorThread({
      memory,
      codec: controlCodec(),
      toController: routesTo(controller, raft, { clock, logger, voterChanges, failed: fatal }),
      defer: group.defer,
      fatal,
    });
    this.listener = new ControllerListener({
      services: {
        nodeId: settings.nodeId,
        clusterId: settings.clusterId,
        controller,
        log: raft,
        quorum: { clusterId: settings.clusterId, raft, endpointsOf: () => [], learn: () => {}, voterChanges },
        image,
        config,
        logger,
        logLevels: LogLevels.allocate('INFO'),
        ...testAuthentication(config, clock, logger),
      },
      clock,
      metrics: new Metrics(Metrics.allocate()),
      defer: group.defer,
      fatal,
    });
    this.known = { topics: [], configNames: namesOfConfigs(), clusterId: settings.clusterId, members: [] };
  }

  /** Registers again, as a real broker does after an admin or another broker with its ID has unregistered it. */
  async stayRegistered(): Promise<void> {
    if (this.image.committed.brokers.get(settings.nodeId)?.fenced !== false) await this.register();
  }

  private async register(): Promise<void> {
    const registered = await this.decide(62, 4, {
      brokerId: 1,
      clusterId: settings.clusterId,
      incarnationId: 'OLW_-dMFRtW3H0fKVauU7w',
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 }],
      features: supportedFeatures,
      rack: null,
      isMigratingZkBroker: false,
      logDirs: [directory1],
      previousBrokerEpoch: -1n,
    });
    const heartbeat = {
      brokerId: 1,
      brokerEpoch: (registered as { brokerEpoch: bigint }).brokerEpoch,
      currentMetadataOffset: BigInt(this.log.endOffset()),
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      cordonedLogDirs: [],
    };
    await this.decide(63, 2, heartbeat);
  }

  static async create(): Promise<FuzzNode> {
    const node = new FuzzNode(await startQuorum());
    node.log.lead();
    node.publisher.start();
    await node.register();
    const configs = Object.entries(steadyConfigs).map(([name, value]) => ({ name, value }));
    const topic = (name: string) => ({
      name,
      numPartitions: 2,
      replicationFactor: 1,
      assignments: [],
      configs: [] as object[],
    });
    const topics = [
      ...poolTopics.map(topic),
      { ...topic(steadyTopic), configs },
      topic(offsetsTopic),
      topic(shareStateTopic),
    ];
    await node.decide(19, 7, { topics, timeoutMs: 1000, validateOnly: false });
    node.refreshKnown();
    return node;
  }

  /** Refreshes the IDs of the pool's topics, because requests delete and recreate them. */
  refreshKnown(): void {
    const { committed } = this.image;
    const topics = poolTopics.map((name) => ({
      name,
      id: committed.topicByName(name)?.id ?? 'AAAAAAAAAAAAAAAAAAAAAA',
    }));
    (this.known as { topics: KnownResources['topics'] }).topics = topics;
  }

  connect(shard: number): FakeClient {
    return this.group.connect(shard);
  }

  connectToController(): FakeClient {
    const client = new FakeClient();
    const events = this.listener.accept(client, 'CONTROLLER');
    if (events === null) throw new FuzzFailure('the controller refuses a connection');
    client.events = events;
    client.land();
    return client;
  }

  /** Advances the clocks of the broker and the quorum. */
  advance(ms: number): void {
    this.group.clock.advance(ms);
    this.quorum.clock.advance(ms);
  }

  /** Runs turns until `isDone`, or until the node has been idle for `idleLooks` checks. */
  async settle(isDone: () => boolean, idleLooks = 6): Promise<void> {
    const { group } = this;
    for (let idle = 0; idle < idleLooks && !isDone(); idle++) {
      while (group.turn()) idle = 0;
      if (isDone()) break;
      // Large responses are built incrementally.
      for (const clock of [group.clock, this.controllerClock]) if (clock.fireDue()) idle = 0;
      await new Promise((resolve) => setImmediate(resolve));
    }
    this.checkFailures();
  }

  /** Throws if a failure was logged since the last call, or if an error went uncaught. */
  checkFailures(): void {
    const failures = [...this.group.failures, ...this.quorum.failures];
    if (failures.length > 0) throw new FuzzFailure('a turn failed', { cause: failures[0] });
    for (const logger of [this.logger, this.group.logger, this.quorum.logger]) {
      const failed = logger.lines.find(({ level }) => level === 'error');
      const closed = logger.lines.findLast(({ message }) => message === 'a connection was closed');
      if (closed !== undefined) this.closedFor = (closed.fields as { reason: string }).reason;
      logger.lines.length = 0;
      if (failed === undefined) continue;
      const { err, error } = failed.fields as { err?: unknown; error?: unknown };
      throw new FuzzFailure(`logged as an error: ${failed.message}`, { cause: err ?? error });
    }
  }

  /** Ends pending waits on the doorbells, which would otherwise retain this node's memory. */
  close(): void {
    this.coordinator.close();
    this.listener.close();
    const bells = new Int32Array(this.group.memory.of(0).mesh.doorbells);
    for (let at = 0; at < bells.length; at++) {
      Atomics.store(bells, at, -1);
      Atomics.notify(bells, at);
    }
  }

  private deliver(shard: number, message: PublisherMessage): void {
    const { shards: all } = this.group;
    if (message.kind === 'segments') {
      all[shard]!.addSegments(message.segments);
      this.publisher.acknowledgeSegments(shard, message.number);
    } else {
      all[shard]!.apply(message.delta);
      this.publisher.acknowledge(shard, message.delta.imageOffset);
    }
  }

  private async decide(apiKey: number, version: number, request: object): Promise<object> {
    const row = apiRow(apiKey)!;
    const [requests, responses] = await Promise.all([row.loadRequest(), row.loadResponse()]);
    const writer = new Writer();
    requests.encode(writer, request, version);
    let response: Uint8Array | null | undefined;
    this.controller.handle(apiKey, version, writer.toBytes(), { ...origin, isOwnBroker: true }, (body) => {
      response = body;
    });
    await this.settle(() => response !== undefined, 200);
    assert.ok(response !== undefined && response !== null, `no response to api ${apiKey}`);
    return responses.decode(new Reader(response), version);
  }
}

function namesOfConfigs(): string[] {
  const ofResources = [topicKeys, brokerKeys, groupKeys, clientMetricsKeys].flatMap((keys) => [...keys.keys()]);
  return ofResources.filter((name) => !settingsLeftAlone.test(name));
}
