import assert from 'node:assert/strict';
import { ClientLog } from '#engine/base/client-log.ts';
import type { Clock, Timer } from '#engine/base/clock.ts';
import type { Disk } from '#engine/base/disk.ts';
import { arenaLimitsFor, ringLimitsFor } from '#engine/base/limits.ts';
import { LogCheckpoints } from '#engine/coordinator/log-checkpoints.ts';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { LogFinder } from '#engine/coordinator/log-finder.ts';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { shardOf, topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import type { ClusterView, RemovedPartition, ShardDelta } from '#engine/metadata/delta.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { LastStop } from '#engine/replica/common/broker-restart.ts';
import type { CheckpointFiles } from '#engine/replica/common/host.ts';
import { directoryWord, type LogDirectory } from '#engine/replica/common/log-directory.ts';
import { alterLogDirectory } from '#engine/replica/manager/alter-log-directory.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { Shard } from '#engine/shard/shard.ts';
import { ProcessMemory } from '#engine/threads/thread-memory.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { jobsOver } from './cleaning-jobs.ts';
import type { FakeNetwork } from './fake-network.ts';
import { FullScan } from './full-scan.ts';
import type { MemoryLogger } from './memory-logger.ts';
import { firstDirectory } from './partition-state.ts';
import type { ModelTopic } from './replica-controller.ts';
import { codecsOfShard, sharedByShards, startCoordinatorEnd } from './shard-surroundings.ts';

/** Many scenarios need a leader that commits while it is the only replica in sync. */
const commitsAlone = ['min.insync.replicas', '1'] as const;

export interface ReplicaNodeOptions {
  usableBytes(): number;
  /** Reports that a replica of the first topic is damaged. It remains so while `isUnusable` returns true. */
  logLost(partition: number, isUnusable: () => boolean): void;
  readonly id: number;
  readonly shards: number;
  readonly clock: Clock;
  readonly network: FakeNetwork;
  readonly logger: MemoryLogger;
  /** One disk per log directory. */
  readonly disks: readonly Disk[];
  readonly topics: readonly ModelTopic[];
  readonly topicConfigs: ReadonlyMap<string, string>;
  /** Cluster-wide dynamic configs. */
  readonly brokerConfigs: ReadonlyMap<string, string>;
  readonly properties: ReadonlyMap<string, string>;
  readonly acls: readonly StandardAcl[];
  readonly checksFetches: boolean;
  /** Whether closed logs in the first directory have summaries, which outlast any crash but that of the system. */
  readonly keepsSummaries: boolean;
  readonly crash?: LogDirectory['crash'];
  /** The same process before its shards died. Its shared columns are kept. */
  readonly predecessor?: ReplicaNode | undefined;
  readonly lastStop?: LastStop | undefined;
  readonly cluster: ClusterView;
  readonly defer: (run: () => void) => void;
  readonly failed: (error: unknown) => void;
  readonly askController: (body: Uint8Array, onResponse: (response: Uint8Array | null) => void) => void;
}

/** The timers of a node that was killed never fire. */
class KillableClock implements Clock {
  isDead = false;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  schedule(delayMs: number, fire: () => void): Timer {
    return this.#clock.schedule(delayMs, () => {
      if (!this.isDead) fire();
    });
  }
}

/** A node's shards and metadata columns, without threads. The caller supplies the metadata. */
export class ReplicaNode {
  readonly id: number;
  readonly shards: Shard[] = [];
  readonly fullScan = new FullScan((error) => this.#options.failed(error));
  readonly #options: ReplicaNodeOptions;
  readonly #clock: KillableClock;
  readonly #writer: SharedMetadataWriter;
  readonly #metadata: SharedMetadata;
  readonly #checkpoints: LogCheckpoints;
  readonly #directories: readonly NodeDirectory[];
  readonly #clientLog: ClientLog;

  private constructor(options: ReplicaNodeOptions) {
    this.#options = options;
    this.id = options.id;
    const { predecessor } = options;
    const sizes = { rowsPerSegment: 64, bytesSegmentBytes: 65536, topicBuckets: 16 };
    this.#writer = predecessor === undefined ? new SharedMetadataWriter(sizes, options.shards) : predecessor.#writer;
    this.#clock = new KillableClock(options.clock);
    this.#clientLog = new ClientLog(ClientLog.allocate(), options.logger, () => options.clock.monotonicMs());
    for (const { name, id, partitions } of predecessor === undefined ? options.topics : []) {
      this.#writer.createTopic(
        { name, id, isInternal: false, config: encodeTopicConfig(options.topicConfigs) },
        partitions,
      );
    }
    this.#metadata = new SharedMetadata(this.#writer.describe());
    this.#directories = options.disks.map((disk, index) => {
      const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
      // The slots of the summary file outlive the shards.
      const slots = predecessor && new Int32Array(predecessor.#directories[index].logsWord)[directoryWord.summarySlots];
      new Int32Array(logsWord)[directoryWord.summarySlots] = slots ?? 0;
      return { path: disk.root, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 };
    });
    this.#checkpoints = new LogCheckpoints(this.#directories, this.#metadata, options.logger);
  }

  static async start(options: ReplicaNodeOptions): Promise<ReplicaNode> {
    const node = new ReplicaNode(options);
    let next = 0;
    const hex = (): string => String(next++).padStart(32, '0');
    const epochs = { brokerEpoch: 1, intactEpoch: options.crash === 'system' ? -1 : 1 };
    const finder = new LogFinder({
      nodeId: options.id,
      directories: node.#directories,
      metadata: node.#metadata,
      checkpoints: node.#checkpoints,
      logger: options.logger,
      randomHex: hex,
      summaries: options.keepsSummaries ? { checksum, directoryIds: [firstDirectory], ...epochs } : undefined,
    });
    if (options.predecessor === undefined) await finder.find();
    node.#makeShards();
    if (options.checksFetches) for (const shard of node.shards) node.fullScan.add(shard);
    node.publish(options.topics, options.cluster, true);
    for (const shard of node.shards) shard.recover();
    let nextShard = 0;
    options.network.listen(String(options.id), (transport) => {
      nextShard = (nextShard + 1) % node.shards.length;
      return node.shards[nextShard]!.accept(transport, 'PLAINTEXT');
    });
    return node;
  }

  #makeShards(): void {
    const { shards, topics: _topics, ...options } = this.#options;
    const arena = { ...arenaLimitsFor(shards, 2 ** 30), slabs: 8 };
    const memory = new ProcessMemory(shards, ringLimitsFor(shards), arena, arena);
    const shared = {
      ...sharedByShards(shards),
      properties: new Map([...builtInProperties(), ['node.id', String(this.id)], commitsAlone, ...options.properties]),
    };
    for (let shard = 0; shard < shards; shard++) {
      const start = {
        nodeId: this.id,
        shards,
        isRestarted: options.predecessor !== undefined,
        lastStop: options.lastStop,
        memory: memory.of(shard),
        metadata: this.#writer.describe(),
        metrics: Metrics.allocate(),
        cluster: options.cluster,
        ...shared,
      };
      this.shards.push(
        new Shard(start, {
          clock: this.#clock,
          sharedMs: () => this.#clock.monotonicMs(),
          random: new SeededRandom(this.id * 10 + shard),
          logger: options.logger,
          clientLog: this.#clientLog,
          ...codecsOfShard(),
          defer: (run) => this.#defer(run),
          jobs: {
            checkBatch: () => assert.fail('nothing is compressed here'),
            clean: (root, ...order) =>
              jobsOver(this.#directories.find(({ path }) => path === root)!.disk).clean(root, ...order),
          },
          directories: this.#directories.map(({ disk, logsWord }) => ({
            disk,
            isClean: false,
            crash: options.crash,
            logs: new Int32Array(logsWord),
          })),
          askForCheckpoints: (which) => this.#writeFor(this.shards[shard]!, which),
          volumeSpace: (_, done) => done({ totalBytes: 2 ** 40, usableBytes: options.usableBytes() }),
          logLost: (row) =>
            options.logLost(this.#metadata.partitions.partition(row), () => this.#metadata.runtime.isUnusable(row)),
          fatal: (error) => options.failed(error),
          connect: (host, _port, events, connected) =>
            options.network.connect(String(this.id), host, events, connected),
        }),
      );
    }
    startCoordinatorEnd(memory, {
      defer: (run) => this.#defer(run),
      forward: ({ body }, onResponse) =>
        options.askController(body, (response) => {
          if (!this.#clock.isDead) onResponse(response);
        }),
      failed: (error) => options.failed(error),
    });
  }

  #writeFor(shard: Shard, which: CheckpointFiles): void {
    this.writeCheckpoints().then(
      () => this.#defer(() => shard.checkpointed(which)),
      (error: unknown) => this.#options.failed(error),
    );
  }

  #defer(run: () => void): void {
    this.#options.defer(() => {
      if (!this.#clock.isDead) run();
    });
  }

  /** Writes the rows and notifies the shards, as the publisher does. */
  publish(topics: readonly ModelTopic[], cluster: ClusterView, full = false): void {
    const rows = this.shards.map(() => ({
      lead: [] as number[],
      altered: [] as number[],
      follow: [] as number[],
      remove: [] as RemovedPartition[],
    }));
    for (const { name, id, partitions } of topics) {
      const topicRow = this.#metadata.topics.findByNameString(name);
      partitions.forEach((state, index) => {
        const row = this.#metadata.topics.partitionRow(topicRow, index);
        const { partitions: table } = this.#metadata;
        const isSameTerm = table.leader(row) === state.leader && table.leaderEpoch(row) === state.leaderEpoch;
        if (!full && table.partitionEpoch(row) === state.partitionEpoch) return;
        const hadReplica = !full && table.replicas(row).includes(this.id);
        if (!full) this.#writer.updatePartition(row, state, cluster.featuresEpoch);
        const shard = rows[shardOf(topicNameHashOfString(name), index, this.shards.length)]!;
        if (!state.replicas.includes(this.id)) {
          if (hadReplica)
            shard.remove.push({ topic: name, topicId: id, partition: index, row, topicDeleted: false, isSeen: true });
          return;
        }
        if (state.leader !== this.id) shard.follow.push(row);
        else (isSameTerm && !full ? shard.altered : shard.lead).push(row);
      });
    }
    const common: Omit<ShardDelta, 'lead' | 'altered' | 'follow' | 'remove'> = {
      imageOffset: cluster.featuresEpoch,
      imageEpoch: 1,
      full,
      removedTopics: [],
      hasNewTopics: false,
      topicConfigs: [],
      brokerConfigs: full ? { cluster: [...this.#options.brokerConfigs], broker: [] } : null,
      resourceConfigs: [],
      credentials: [],
      acls: full ? { all: true, set: this.#options.acls, removed: [] } : null,
      quotas: null,
      cluster,
    };
    for (const [index, shard] of this.shards.entries()) shard.apply({ ...common, ...rows[index]! });
    this.#writer.reclaim(cluster.featuresEpoch);
  }

  /** Writes a partition's row without notifying its shard yet. */
  write(topic: string, index: number, state: PartitionState): void {
    const topicRow = this.#metadata.topics.findByNameString(topic);
    this.#writer.updatePartition(
      this.#metadata.topics.partitionRow(topicRow, index),
      state,
      this.#options.cluster.featuresEpoch,
    );
  }

  partition(topic: string, index: number): Partition {
    const topicRow = this.#metadata.topics.findByNameString(topic);
    const row = this.#metadata.topics.partitionRow(topicRow, index);
    const found = this.#shardOf(topic, index).replicas.findReplica(row, this.#metadata.partitions.topicGeneration(row));
    assert.ok(typeof found !== 'number', `${topic}-${index} cannot be opened`);
    return found;
  }

  /** Whether the replica is open. Checking does not open it. */
  isOpen(topic: string, index: number): boolean {
    const { topics } = this.#metadata;
    return this.#shardOf(topic, index).replicas.table.isLive(
      topics.partitionRow(topics.findByNameString(topic), index),
    );
  }

  /** Returns the topic's partitions whose logs are in the given directory. */
  partitionsIn(topic: string, directory: number): number[] {
    const { topics, runtime } = this.#metadata;
    const topicRow = topics.findByNameString(topic);
    const all = Array.from({ length: topics.partitionCountOf(topicRow) }, (_, index) => index);
    return all.filter((index) => runtime.logDirectory(topics.partitionRow(topicRow, index)) === directory);
  }

  /** Starts moving a log to another directory, and returns the error code without waiting for the move. */
  move(topic: string, index: number, directory: number): Promise<number> {
    const shard = this.#shardOf(topic, index);
    return new Promise((resolve) => alterLogDirectory(shard.replicas, topic, index, directory, resolve));
  }

  /** Whether a log is being moved. */
  get isMoving(): boolean {
    let isMoving = false;
    this.#metadata.partitions.forEachRow((row) => {
      isMoving ||= this.#metadata.runtime.futureDirectory(row) >= 0;
    });
    return isMoving;
  }

  #shardOf(topic: string, index: number): Shard {
    return this.shards[shardOf(topicNameHashOfString(topic), index, this.shards.length)]!;
  }

  tick(): void {
    for (const shard of this.shards) shard.tick();
  }

  writeCheckpoints(): Promise<void> {
    return this.#checkpoints.write();
  }

  /** Simulates SIGKILL: the node stops running, but its writes remain. */
  kill(): void {
    this.#clock.isDead = true;
    this.#options.network.unplug(String(this.id));
  }
}
