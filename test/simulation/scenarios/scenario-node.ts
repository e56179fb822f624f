import type { Clock } from '#engine/base/clock.ts';
import type { ApiHandler } from '#engine/broker/api.ts';
import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { brokerHandlers } from '#engine/broker/handlers/table.ts';
import { type Peer, Request } from '#engine/broker/request.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import type { ClusterView } from '#engine/metadata/delta.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Append } from '#engine/replica/appending/append.ts';
import type { ShardReplicas } from '#engine/replica/manager/shard-replicas.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { createGroupMachines, type GroupMachines } from '#engine/shard/groups/group-machines.ts';
import { ShardTopics } from '#engine/shard/groups/shard-topics.ts';
import { ShardConfig } from '#engine/shard/shard-config.ts';
import { MarkerAppender } from '#engine/shard/transactions/marker-appender.ts';
import { MarkerWriter } from '#engine/shard/transactions/marker-writer.ts';
import {
  createTransactionMachines,
  type TransactionMachines,
} from '#engine/shard/transactions/transaction-machines.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { noShareState } from '../../support/worlds/no-share-state.ts';
import { partitionState } from '../../support/worlds/partition-state.ts';
import { dataTopic } from '../workload/records.ts';
import { type ClockSkew, NodeClock } from '../world/node-clock.ts';
import { ProcessLife } from '../world/process-life.ts';
import type { World } from '../world/world.ts';
import { ScenarioExchange } from './scenario-exchange.ts';
import { LedPartition, type SharedPartition } from './scenario-partition.ts';
import { type CallBroker, scenarioServices } from './scenario-services.ts';

export const topics = [
  { name: dataTopic, id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 3 },
  { name: transactionTopic, id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions: 2 },
  { name: offsetsTopic, id: 'AAAAAAAAAAAAAAAAAAAAAw', partitions: 2 },
] as const;

const properties = new Map([
  ...builtInProperties(),
  ['node.id', '1'],
  ['transaction.abort.timed.out.transaction.cleanup.interval.ms', '100'],
]);
const features = [{ name: 'transaction.version', level: 2 }];
const cluster: ClusterView = { clusterId: 'scenario', brokers: [], features, featuresEpoch: 0 };
const peer: Peer = {
  id: 0,
  identity: ownIdentity,
  isAuthenticated: true,
  clientSoftwareName: 'scenario',
  clientSoftwareVersion: '1',
  onClose: undefined,
};

/**
 * A node's view of the leaders, in the engine's metadata columns. Scenarios reuse the columns, because creating them
 * takes longer than running a scenario.
 */
class Columns {
  readonly writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 4096, topicBuckets: 16 });
  readonly metadata: SharedMetadata;
  readonly config: ShardConfig;
  readonly groupTopics: ShardTopics;
  #changes = 0;

  constructor() {
    for (const { name, id, partitions } of topics) {
      const states = Array.from({ length: partitions }, () => partitionState({ leader: -1 }));
      this.writer.createTopic({ name, id, isInternal: name !== dataTopic, config: new Uint8Array(0) }, states);
    }
    this.metadata = new SharedMetadata(this.writer.describe());
    this.metadata.partitions.forEachRow((row) => this.metadata.runtime.setLogDirectory(row, 0));
    this.groupTopics = new ShardTopics(this.metadata, () => cluster);
    this.config = new ShardConfig(properties, this.metadata.topics, () => new Map());
  }

  setLeader(row: number, leader: number, leaderEpoch: number): void {
    this.#changes += 1;
    this.writer.updatePartition(row, partitionState({ leader, leaderEpoch }), this.#changes);
    this.writer.reclaim(this.#changes);
  }
}

const columns = new Map<number, Columns>();

export function columnsOf(nodeId: number): Columns {
  let known = columns.get(nodeId);
  if (known === undefined) columns.set(nodeId, (known = new Columns()));
  return known;
}

export interface ScenarioNodeOptions {
  readonly id: number;
  readonly world: World;
  readonly random: SeededRandom;
  readonly partitions: readonly SharedPartition[];
  readonly callBroker: (from: ProcessLife) => CallBroker;
  readonly takeProducerIds: () => bigint;
}

/** One incarnation of a node: the engine's handlers, coordinators and markers, with in-memory partitions. */
export class ScenarioNode {
  readonly id: number;
  readonly life: ProcessLife;
  readonly #options: ScenarioNodeOptions;
  readonly #columns: Columns;
  readonly #clock: Clock;
  readonly #led = new Map<number, LedPartition>();
  readonly #followed = new Set<number>();
  readonly #handlers: ReadonlyMap<number, ApiHandler>;
  readonly #groups: GroupMachines;
  readonly #transactions: TransactionMachines;
  readonly #markers: MarkerWriter;
  #unsubmitted: { submit(): void }[] = [];

  constructor(options: ScenarioNodeOptions, lifeNumber: number, time: ClockSkew) {
    const { id, world, random, partitions, callBroker, takeProducerIds } = options;
    this.#options = options;
    this.id = id;
    this.life = new ProcessLife(id, lifeNumber);
    this.#columns = columnsOf(id);
    for (const { row } of partitions) this.#columns.setLeader(row, -1, -1);
    const { metadata, config } = this.#columns;
    const clock = new NodeClock(world.scheduler, this.life, time);
    this.#clock = clock;
    const logger = world.logger(id);
    const replicas = this.#replicas();
    const machines = { replicas, config, nodeId: id, clock, logger, checksum, compression };
    this.#groups = createGroupMachines({
      ...machines,
      environment: { random },
      topics: this.#columns.groupTopics,
      configsOf: () => undefined,
      shareState: () => noShareState,
      findLogStarts: async () => new Map(),
      count: () => {},
    });
    const call = callBroker(this.life);
    const appender = new MarkerAppender({
      replicas,
      clock,
      checksum,
      sharedMs: () => clock.monotonicMs(),
      ended: (row, producerId, isCommit) => this.#groups.endTransaction(row, producerId, isCommit),
    });
    this.#markers = new MarkerWriter({
      nodeId: id,
      clock,
      defer: (run) => void clock.schedule(0, run),
      metadata,
      calls: { call, close: () => {} } as unknown as ConstructorParameters<typeof MarkerWriter>[0]['calls'],
      writeHere: (_owner, items, onResponse) => appender.write(items, onResponse),
    });
    this.#transactions = createTransactionMachines({ ...machines, markers: this.#markers, cluster: () => cluster });
    const services = scenarioServices({
      nodeId: id,
      clock,
      random,
      logger,
      metadata,
      config,
      cluster,
      replicas,
      groups: this.#groups,
      transactions: this.#transactions,
      appender,
      call,
      led: (row) => this.#led.get(row),
      takeProducerIds,
      failed: (error) => world.fail(error),
    });
    this.#handlers = new Map(brokerHandlers(services).map((handler) => [handler.api.key, handler]));
  }

  /** The shard's partitions, with the parts that state machines and markers use. */
  #replicas(): ShardReplicas {
    const { metadata } = this.#columns;
    const find = (row: number): LedPartition | number => this.#led.get(row) ?? errorCode.NOT_LEADER_OR_FOLLOWER;
    return {
      metadata,
      directories: [{ disk: { isOnline: () => true } }],
      table: { owns: () => true },
      find,
      append: (row: number, _generation: number, append: Append) => {
        const partition = find(row);
        if (typeof partition === 'number') append.fail(partition);
        else partition.append(append);
      },
    } as unknown as ShardReplicas;
  }

  /** The epoch in which this node believes that it leads a partition; -1 if it does not. */
  epochOf(row: number): number {
    return this.#led.get(row)?.leaderEpoch ?? -1;
  }

  /** Applies a leader update from the controller. Stale updates are ignored. */
  hear(shared: SharedPartition, leader: number, leaderEpoch: number): void {
    const { row } = shared;
    const { partitions } = this.#columns.metadata;
    if (leaderEpoch <= partitions.leaderEpoch(row) && partitions.leader(row) >= 0) return;
    this.#columns.setLeader(row, leader, leaderEpoch);
    this.#markers.leadersChanged();
    const before = this.#led.get(row);
    this.#led.delete(row);
    before?.end();
    if (leader !== this.id) {
      this.#followed.add(row);
      this.#groups.drop(row);
      this.#transactions.drop(row);
      return;
    }
    const { random, world } = this.#options;
    const host = {
      clock: this.#clock,
      checksum,
      compression,
      logger: world.logger(this.id),
      needsSubmit: (queue: { submit(): void }) => this.#submitSoon(queue),
    };
    const hasFollowed = this.#followed.has(row) || before !== undefined;
    this.#led.set(row, new LedPartition({ shared, leaderEpoch, hasFollowed, host, random }));
    this.#groups.lead(row);
    this.#transactions.lead(row);
  }

  #submitSoon(queue: { submit(): void }): void {
    if (this.#unsubmitted.push(queue) > 1) return;
    this.#clock.schedule(0.1, () => {
      const queues = this.#unsubmitted;
      this.#unsubmitted = [];
      for (const each of queues) each.submit();
    });
  }

  /** Null if the request got no response. */
  handle(key: number, version: number, body: Uint8Array, onResponse: (response: Uint8Array | null) => void): void {
    const handler = this.#handlers.get(key)!;
    const request = new Request(new ScenarioExchange(body, onResponse), peer, handler.api, version, 1, 'scenario', 0);
    const start = (): void => void handler.start(request, start);
    start();
  }

  /** Kills the process, which loses all its in-memory state. */
  kill(): void {
    this.life.die();
  }
}
