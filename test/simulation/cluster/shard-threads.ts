import type { DirectoryId } from '#engine/base/brands.ts';
import type { Disk } from '#engine/base/disk.ts';
import { arenaLimitsFor, ringLimitsFor } from '#engine/base/limits.ts';
import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import type { DirectoryJournals } from '#engine/coordinator/directory-journals.ts';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import type { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import type { PublisherMessage } from '#engine/metadata/delta.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { Publisher } from '#engine/publisher/publisher.ts';
import type { LastStop } from '#engine/replica/common/broker-restart.ts';
import type { CheckpointFiles } from '#engine/replica/common/host.ts';
import { crashOf } from '#engine/replica/common/log-directory.ts';
import { Shard } from '#engine/shard/shard.ts';
import { ProcessMemory } from '#engine/threads/thread-memory.ts';
import { jobsOver } from '../../support/worlds/cleaning-jobs.ts';
import { FullScan } from '../../support/worlds/full-scan.ts';
import { codecsOfShard, sharedByShards, startCoordinatorEnd } from '../../support/worlds/shard-surroundings.ts';
import { startTier } from '../tier/tier-part.ts';
import type { NodeClock } from '../world/node-clock.ts';
import { clusterId } from './setup.ts';
import type { ShardEnvironment } from './shard-part.ts';

/** Internal topics have one replica, unless the setup says otherwise. */
const singleReplicas = [
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
  'transaction.state.log.min.isr',
  'share.coordinator.state.topic.replication.factor',
  'share.coordinator.state.topic.min.isr',
].map((key) => [key, '1'] as const);

/** Every turn advances simulated time a little. */
const turnMs = 0.02;
export const tickMs = 500;
const smallSlabs = 4;

/** The state that a node's shards share with its coordinator. */
export interface Coordinator {
  readonly environment: ShardEnvironment;
  readonly shared: SharedMetadataWriter;
  readonly directory: NodeDirectory;
  readonly journals: DirectoryJournals | undefined;
  publisher(): Publisher;
  writeCheckpoints(): Promise<void>;
}

/** The shards of a node, as its coordinator sees them. */
export interface ShardThreads {
  /** The running shards. */
  readonly shards: readonly Shard[];
  /** The number of shards that have died while their process kept running. */
  readonly deaths: number;
  send(shard: number, message: PublisherMessage): void;
  recover(directoryIds: readonly DirectoryId[], lastStop: LastStop): void;
  /** Starts background log recovery and the timers. */
  serve(): void;
  accept(transport: Transport): TransportEvents | null;
}

/** The per-thread part of the environment. */
export interface ThreadEnvironment extends Pick<ShardEnvironment, 'connect'> {
  readonly index: number;
  readonly isRestarted?: boolean;
  readonly clock: NodeClock;
  readonly disk: Disk;
  defer(run: () => void): void;
  /** If omitted, a shard's checkpoint requests are confirmed without a write. */
  readonly askForCheckpoints?: (which: CheckpointFiles) => void;
}

/** Allocates a node's shared memory for up to `count` shards, and creates shards in it. */
export class ShardFactory {
  readonly memory: ProcessMemory;
  readonly counters: ReturnType<typeof sharedByShards>;
  readonly coordinatorEnd: ReturnType<typeof startCoordinatorEnd>;
  readonly #coordinator: Coordinator;
  readonly #count: number;
  readonly #fullScan: FullScan;
  readonly #properties: ReadonlyMap<string, string>;
  readonly #tier: ReturnType<typeof startTier> | undefined;

  constructor(coordinator: Coordinator, count: number) {
    this.#coordinator = coordinator;
    this.#count = count;
    const { nodeId, clock, properties, forward, failed, tier } = coordinator.environment;
    this.#fullScan = new FullScan(failed, !coordinator.environment.losesFiles);
    const arena = {
      ...arenaLimitsFor(1, 2 ** 30),
      largestBytes: 1 << 20,
      slabs: smallSlabs,
      reservedSlabs: [0, 0, 0, 0],
    };
    this.memory = new ProcessMemory(count, ringLimitsFor(count), arena, arena);
    this.counters = sharedByShards(count);
    const defer = (run: () => void): void => void clock.schedule(turnMs, run);
    this.coordinatorEnd = startCoordinatorEnd(this.memory, { defer, forward, failed });
    this.#properties = new Map([...builtInProperties(), ...singleReplicas, ['node.id', String(nodeId)], ...properties]);
    this.#tier = tier && startTier(tier, coordinator.environment, this.#properties, count);
  }

  make({ index, isRestarted = false, clock, disk, ...ofThread }: ThreadEnvironment): Shard {
    const { environment, shared, directory, journals } = this.#coordinator;
    const { nodeId, random, logger, failed } = environment;
    const start = {
      nodeId,
      shards: this.#count,
      isRestarted,
      memory: this.memory.of(index),
      metadata: shared.describe(),
      metrics: Metrics.allocate(),
      ...this.counters,
      properties: this.#properties,
      cluster: { clusterId, brokers: [], features: [], featuresEpoch: -1 },
    };
    const shard = new Shard(start, {
      clock,
      sharedMs: () => environment.clock.monotonicMs(),
      random,
      logger,
      clientLog: logger,
      ...codecsOfShard(),
      ...ofThread,
      // Tiny slices let a few simulated partitions exercise the time slicing meant for very many.
      stepsPerSlice: () => 1 + random.below(3),
      jobs: { ...jobsOver(disk), checkBatch: () => failed(new Error('nothing is compressed here')) },
      directories: [
        { disk, isClean: directory.isClean, crash: crashOf(directory), logs: new Int32Array(directory.logsWord) },
      ],
      ...(journals && {
        createJournal: (_, done) =>
          void journals.create(index).then((journal) => clock.schedule(turnMs, () => done(journal)), failed),
      }),
      // The periodic scan of the node's DirectoryAssignments finds a lost log.
      logLost: () => {},
      fatal: failed,
      ...(this.#tier && { tier: this.#tier(index, clock) }),
    });
    return this.#fullScan.add(shard);
  }
}

/** A single shard, which lives as long as its process. */
export class OneShard implements ShardThreads {
  readonly shards: readonly [Shard];
  readonly deaths = 0;
  readonly #coordinator: Coordinator;

  constructor(coordinator: Coordinator) {
    this.#coordinator = coordinator;
    const { clock, disk, connect } = coordinator.environment;
    const defer = (run: () => void): void => void clock.schedule(turnMs, run);
    const askForCheckpoints = (which: CheckpointFiles): void => {
      void coordinator.writeCheckpoints().then(() => clock.schedule(turnMs, () => this.shards[0].checkpointed(which)));
    };
    const own = { index: 0, clock, disk, defer, connect };
    const { writesCheckpoints } = coordinator.environment;
    this.shards = [new ShardFactory(coordinator, 1).make(writesCheckpoints ? { ...own, askForCheckpoints } : own)];
  }

  send(_: number, message: PublisherMessage): void {
    const [shard] = this.shards;
    const { environment, publisher } = this.#coordinator;
    environment.clock.schedule(turnMs, () => {
      if (message.kind === 'segments') {
        shard.addSegments(message.segments);
        publisher().acknowledgeSegments(0, message.number);
      } else shard.apply(message.delta, () => publisher().acknowledge(0, message.delta.imageOffset));
    });
  }

  recover(directoryIds: readonly DirectoryId[], lastStop: LastStop): void {
    this.shards[0].recover(directoryIds, lastStop);
  }

  serve(): void {
    this.#coordinator.environment.clock.schedule(tickMs, () => {
      this.shards[0].tick();
      this.serve();
    });
  }

  accept(transport: Transport): TransportEvents | null {
    return this.shards[0].accept(transport, 'PLAINTEXT');
  }
}
