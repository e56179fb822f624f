import type { Disk } from '../../../engine/base/disk.ts';
import { arenaLimitsFor, ringLimitsFor } from '../../../engine/base/limits.ts';
import type { Logger } from '../../../engine/base/logger.ts';
import type { Random } from '../../../engine/base/random.ts';
import type { Transport, TransportEvents } from '../../../engine/base/transport.ts';
import { offsetsTopic } from '../../../engine/broker/group-questions.ts';
import {
  DirectoryAssignments,
  type DirectoryAssignmentsOptions,
} from '../../../engine/controller-access/channel/directory-assignments.ts';
import { LogCheckpoints } from '../../../engine/coordinator/log-checkpoints.ts';
import type { NodeDirectory } from '../../../engine/coordinator/log-directories.ts';
import { LogFinder } from '../../../engine/coordinator/log-finder.ts';
import { StaleCheckpoints } from '../../../engine/coordinator/stale-checkpoints.ts';
import { SharedMetadata, SharedMetadataWriter } from '../../../engine/metadata/columns/shared-metadata.ts';
import { builtInProperties } from '../../../engine/metadata/config/broker-config.ts';
import type { PublisherMessage } from '../../../engine/metadata/delta.ts';
import type { ImageChanges } from '../../../engine/metadata/image/states.ts';
import { Metrics } from '../../../engine/metrics/metrics.ts';
import { Publisher } from '../../../engine/publisher/publisher.ts';
import { Shard } from '../../../engine/shard/shard.ts';
import type { ForwardMessage } from '../../../engine/threads/messages.ts';
import { ProcessMemory } from '../../../engine/threads/thread-memory.ts';
import { jobsOver } from '../../support/worlds/cleaning-jobs.ts';
import { codecsOfShard, sharedByShards, startCoordinatorEnd } from '../../support/worlds/shard-surroundings.ts';
import { startTier } from '../tier/tier-part.ts';
import type { TierWorld } from '../tier/tier-world.ts';
import type { NodeClock } from '../world/node-clock.ts';
import { installWaits } from '../world/waits.ts';
import type { QuorumPart } from './quorum-part.ts';
import { clusterId, directoryIdOf } from './setup.ts';

installWaits();

/** One turn takes some time, however short. */
const turnMs = 0.02;
const tickMs = 500;
const checkpointMs = 3_000;
const smallSlabs = 4;

export interface ShardEnvironment {
  readonly nodeId: number;
  readonly clock: NodeClock;
  readonly random: Random;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly quorum: QuorumPart;
  readonly properties: ReadonlyMap<string, string>;
  readonly tier: TierWorld | undefined;
  connect(host: string, port: number, events: TransportEvents, connected: () => void): Transport;
  /** A request that the shard passes on to the active controller. */
  forward(message: ForwardMessage, answered: (body: Uint8Array | null) => void): void;
  published(offset: number): void;
  /** Only where logs are damaged does the broker report directories to the controller. */
  readonly reporter: Pick<DirectoryAssignmentsOptions, 'brokerEpoch' | 'send'> | undefined;
  failed(error: unknown): void;
}

/** The data side of a node: one shard, what is published to it, and its log directory. */
export class ShardPart {
  readonly shard: Shard;
  readonly publisher: Publisher;
  readonly columns: SharedMetadata;
  isPublishing = false;
  #firstPublished: (() => void) | null = null;
  readonly #environment: ShardEnvironment;
  readonly #shared = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 65_536, topicBuckets: 16 });
  readonly #directory: NodeDirectory;
  readonly #checkpoints: LogCheckpoints;
  readonly #stale: StaleCheckpoints;

  constructor(environment: ShardEnvironment) {
    this.#environment = environment;
    const { disk, logger } = environment;
    const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(4)];
    this.#directory = { path: disk.root, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 };
    this.columns = new SharedMetadata(this.#shared.describe());
    this.#checkpoints = new LogCheckpoints([this.#directory], this.columns, logger);
    this.#stale = new StaleCheckpoints((topics) => this.#checkpoints.write(undefined, topics));
    this.shard = this.#makeShard();
    this.publisher = this.#makePublisher();
  }

  /** As a node starts: the first image goes to the shard, then logs are found. */
  async start(): Promise<void> {
    const { nodeId, logger, clock, failed } = this.#environment;
    this.isPublishing = true;
    const published = new Promise<void>((resolve) => {
      this.#firstPublished = resolve;
    });
    this.publisher.start();
    await published;
    let next = 0;
    const hex = (): string => String(next++).padStart(32, '0');
    const finder = new LogFinder({
      nodeId,
      directories: [this.#directory],
      metadata: this.columns,
      checkpoints: this.#checkpoints,
      logger,
      randomHex: hex,
    });
    await finder.find();
    const { reporter } = this.#environment;
    if (reporter === undefined) this.shard.recover();
    else {
      const directoryIds = [directoryIdOf(nodeId)];
      const options = { nodeId, metadata: this.columns, clock, logger, directoryIds, areAssigned: () => true };
      new DirectoryAssignments({ ...options, ...reporter }).start();
      this.shard.recover(directoryIds);
    }
    await finder.removeDeleted();
    const tick = (): void => {
      this.shard.tick();
      clock.schedule(tickMs, tick);
    };
    clock.schedule(tickMs, tick);
    const write = (): void => {
      this.#checkpoints.write().then(() => clock.schedule(checkpointMs, write), failed);
    };
    clock.schedule(checkpointMs, write);
  }

  /** In which epoch this node knows who keeps the groups of a partition; -1: it has not heard of it. */
  coordinatorEpochOf(partition: number): number {
    const row = this.rowOf(offsetsTopic, partition);
    return row < 0 ? -1 : this.columns.partitions.leaderEpoch(row);
  }

  /** -1: this node has not heard of the partition. */
  rowOf(topic: string, partition: number): number {
    const topicRow = this.columns.topics.findByNameString(topic);
    return topicRow < 0 ? -1 : this.columns.topics.partitionRow(topicRow, partition);
  }

  /** A disk error has taken a partition out of service until the next start. */
  get hasFailedLogs(): boolean {
    return [...this.shard.replicas.live()].some(({ hasLog, isOnline }) => hasLog && !isOnline);
  }

  notePublished(): void {
    this.#firstPublished?.();
  }

  accept(transport: Transport): TransportEvents | null {
    return this.shard.accept(transport, 'PLAINTEXT');
  }

  publish(changes: ImageChanges): void {
    this.publisher.publish(changes);
  }

  #makePublisher(): Publisher {
    const { nodeId, quorum, clock, published } = this.#environment;
    return new Publisher({
      image: quorum.image,
      shared: this.#shared,
      nodeId,
      clusterId,
      kraftVersion: () => quorum.driver.kraftVersion,
      send: (_, message) => {
        if (message.kind === 'segments') for (const segment of message.segments) this.columns.addSegment(segment);
        clock.schedule(turnMs, () => this.#take(message));
      },
      mayPublish: (changes, resume) => this.#stale.mayPublish(changes, resume),
      published,
    });
  }

  #take(message: PublisherMessage): void {
    if (message.kind === 'segments') {
      this.shard.addSegments(message.segments);
      this.publisher.acknowledgeSegments(0, message.number);
    } else {
      const { delta } = message;
      this.shard.apply(delta, () => this.publisher.acknowledge(0, delta.imageOffset));
    }
  }

  #makeShard(): Shard {
    const { nodeId, clock, random, logger, disk, properties, connect, forward, failed, tier } = this.#environment;
    const defer = (run: () => void): void => void clock.schedule(turnMs, run);
    const arena = {
      ...arenaLimitsFor(1, 2 ** 30),
      largestBytes: 1 << 20,
      slabs: smallSlabs,
      reservedSlabs: [0, 0, 0, 0],
    };
    const memory = new ProcessMemory(1, ringLimitsFor(1), arena, arena);
    startCoordinatorEnd(memory, { defer, forward: (message, answered) => forward(message, answered), failed });
    const start = {
      nodeId,
      shards: 1,
      memory: memory.of(0),
      metadata: this.#shared.describe(),
      metrics: Metrics.allocate(),
      ...sharedByShards(1),
      properties: new Map([...builtInProperties(), ['node.id', String(nodeId)], ...properties]),
      cluster: { clusterId, brokers: [], features: [], featuresEpoch: -1 },
    };
    return new Shard(start, {
      clock,
      sharedMs: () => clock.monotonicMs(),
      random,
      logger,
      clientLog: logger,
      ...codecsOfShard(),
      defer,
      // Very many partitions are worked on in slices, and so are the few of a simulation.
      stepsPerSlice: () => 1 + random.below(3),
      jobs: { ...jobsOver(disk), checkBatch: () => failed(new Error('nothing is compressed here')) },
      directories: [{ disk, isClean: false, logs: new Int32Array(this.#directory.logsWord) }],
      fatal: failed,
      connect,
      ...(tier && { tier: startTier(tier, this.#environment, start.properties) }),
    });
  }
}
