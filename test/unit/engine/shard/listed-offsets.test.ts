/** Offsets that another shard reads in place, compared with what their owner responds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreKey } from '#engine/base/restore.ts';
import type { ListOffsetsResult } from '#engine/broker/partition-requests.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { Append } from '#engine/replica/appending/append.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import type { BrokerCalls } from '#engine/shard/broker-calls.ts';
import { findLogStarts } from '#engine/shard/groups/log-starts.ts';
import { shardDelta } from '../../../support/nodes/configure-shard.ts';
import { pick, SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { appendSink } from '../../../support/worlds/append-sink.ts';
import { holdingDisk } from '../../../support/worlds/holding-disk.ts';
import { testBatch, testMarker } from '../../../support/worlds/log-fixture.ts';
import { firstDirectory, partitionState } from '../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';
import { frame, responseOf } from './groups/sharded-groups.ts';
import { countMessages } from './message-counts.ts';

const [latest, earliest] = [-1, -2];
const configs = new Map([
  ['internal.segment.bytes', '200'],
  ['retention.bytes', '300'],
]);

interface Lookup {
  readonly timestampMs?: number;
  readonly readCommitted?: boolean;
  readonly currentLeaderEpoch?: number;
  readonly replicaId?: number;
}

/** One partition, and a client on the shard that does not own it. */
class World {
  readonly disk = holdingDisk([]);
  readonly group = new ShardGroup(
    2,
    [{ name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1, configs }],
    this.disk.disk,
  );
  readonly topicRow = this.group.metadata.topics.findByNameString('t');
  readonly row = this.group.metadata.topics.partitionRow(this.topicRow, 0);
  readonly topicGeneration = this.group.metadata.topics.generationOf(this.topicRow);
  readonly ownerIndex = this.group.shards.findIndex(({ replicas }) => replicas.table.owns(this.row));
  readonly owner = this.group.shards[this.ownerIndex]!;
  readonly client = this.group.connect(1 - this.ownerIndex);
  readonly messages = countMessages(this.group);
  leaderEpoch = 0;
  private imageOffset = 1;

  get partition(): Partition {
    return this.owner.replicas.find(this.row, this.topicGeneration) as Partition;
  }

  async append(batch = testBatch({ timestampMs: this.group.clock.wallMs() }), isMarker = false): Promise<void> {
    const append = new Append(
      batch,
      0,
      batch.length,
      1,
      appendSink(() => {}),
      0,
    );
    if (isMarker) append.origin = 'coordinator';
    this.group.clock.advance(1);
    append.verifiedAtMs = this.group.clock.monotonicMs();
    this.owner.replicas.append(this.row, this.topicGeneration, append);
    await this.group.settle();
  }

  /** Writes the shared metadata. The owner learns of it only with `applyState`. */
  setState(replicas: readonly number[], leaderEpoch = this.leaderEpoch + 1): void {
    this.leaderEpoch = leaderEpoch;
    const directories = replicas.map(() => firstDirectory);
    const state = { replicas, isr: replicas, directories, leaderEpoch, partitionEpoch: this.imageOffset };
    this.group.metadata.updatePartition(this.row, partitionState(state), this.imageOffset++);
  }

  applyState(): void {
    this.owner.apply(shardDelta({ lead: [this.row] }));
  }

  configure(...more: [string, string][]): void {
    this.group.metadata.setConfig(this.topicRow, encodeTopicConfig(new Map([...configs, ...more])), this.imageOffset++);
    this.owner.apply(shardDelta({ topicConfigs: [this.topicRow] }));
  }

  /** The result is undefined while the response is pending. */
  async list({ timestampMs = latest, readCommitted = false, currentLeaderEpoch = -1, replicaId = -1 }: Lookup = {}) {
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch, timestamp: BigInt(timestampMs) }];
    const request = { replicaId, isolationLevel: Number(readCommitted), topics: [{ name: 't', partitions }] };
    this.messages();
    this.client.send(await frame(apiKey.ListOffsets, 9, request));
    await this.group.settle();
    const response = await responseOf<ListOffsetsResponse>(this.client, apiKey.ListOffsets, 9);
    const result = response?.topics[0].partitions[0];
    const isInPlace = this.messages().control === undefined;
    return { isInPlace, result: result && [result.errorCode, Number(result.offset), result.leaderEpoch] };
  }

  /** Fails unless the client gets what the owner responds. */
  async compare(lookup: Lookup = {}, message = '') {
    const listed = await this.list(lookup);
    const { timestampMs = latest, readCommitted = false, currentLeaderEpoch = -1, replicaId = -1 } = lookup;
    const items = [{ row: this.row, topicGeneration: this.topicGeneration, currentLeaderEpoch, timestampMs }];
    let own: ListOffsetsResult | undefined;
    this.owner.requests.ask(this.ownerIndex, { kind: 'listOffsets', items, readCommitted, replicaId }, (results) => {
      own = results![0];
    });
    await this.group.settle();
    assert.deepEqual(listed.result, [own!.errorCode, own!.offset, own!.leaderEpoch], message);
    return listed;
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 5000) {
      this.group.clock.advance(5000);
      this.owner.tick();
      await this.group.settle();
    }
  }
}

/** Returns a world with six records, whose offsets are read in place. */
async function listedWorld(): Promise<World> {
  const world = new World();
  for (let count = 0; count < 6; count++) await world.append();
  assert.deepEqual(await world.list(), { isInPlace: false, result: [0, 6, 0] });
  assert.deepEqual(await world.list(), { isInPlace: true, result: [0, 6, 0] });
  return world;
}

function changesOf(world: World, random: SeededRandom): Record<string, () => unknown> {
  const sequences = [0, 0];
  const transact = (): Promise<void> => {
    const producer = random.below(2);
    const options = { producerId: BigInt(producer), producerEpoch: 0 };
    if (random.oneIn(2)) return world.append(testMarker(pick(random, ['abort', 'commit'] as const), 0, options), true);
    return world.append(testBatch({ ...options, isTransactional: true, baseSequence: sequences[producer]!++ }));
  };
  const replicate = (): void => {
    const { replication, log, leadership } = world.partition;
    if (leadership !== null)
      replication.followerFetched(
        2,
        { endOffset: log.logEndOffset, flushedOffset: log.logEndOffset, logStartOffset: 0, brokerEpoch: -1 },
        world.group.clock.monotonicMs(),
      );
  };
  return {
    append: () => world.append(),
    transact,
    transactAgain: transact,
    replicate,
    deleteRecords: () => deleteRecordsBefore(world.partition, world.partition.log.highWatermark - 1, 0, () => {}),
    retention: () => world.partition.log.retention.apply(0, () => world.partition.logChanged('start')),
    newEpoch: () => world.setState(random.oneIn(2) ? [1] : [1, 2]),
    newReplicas: () => world.setState(random.oneIn(2) ? [1] : [1, 2], world.leaderEpoch),
    apply: () => world.applyState(),
    applyAgain: () => world.applyState(),
    restore: () => (random.oneIn(4) ? world.configure([restoreKey, 'backup']) : world.configure()),
  };
}

test('in random histories, a client always gets what the owner responds', async () => {
  const outcomes = new Set<string>();
  for (const seed of [1, ...freshSeeds(1)]) {
    const [world, random] = [await listedWorld(), new SeededRandom(seed)];
    const changes = Object.entries(changesOf(world, random));
    for (let step = 0; step < 300; step++) {
      const [name, change] = pick(random, changes);
      await change();
      await world.group.settle();
      const lookup = {
        timestampMs: pick(random, [latest, latest, latest, earliest, earliest, -4]),
        readCommitted: random.oneIn(2),
        currentLeaderEpoch: random.oneIn(2) ? -1 : world.leaderEpoch + pick(random, [-1, 0, 0, 1]),
        replicaId: random.oneIn(10) ? 2 : -1,
      };
      const { isInPlace, result } = await world.compare(lookup, `seed ${seed}, step ${step}, after ${name}`);
      outcomes.add(isInPlace ? `in place ${lookup.timestampMs}` : `code ${result![0]}`);
    }
  }
  const codes = [0, errorCode.FENCED_LEADER_EPOCH, errorCode.UNKNOWN_LEADER_EPOCH, errorCode.OFFSET_NOT_AVAILABLE];
  assert.deepEqual(outcomes, new Set(['in place -1', 'in place -2', ...codes.map((code) => `code ${code}`)]));
});

test('the earliest offset advances as soon as retention begins to delete segments', async () => {
  const world = await listedWorld();
  world.disk.kinds.add('rename');
  world.partition.log.retention.apply(0, () => world.partition.logChanged('start'));
  await world.group.settle();
  assert.ok(world.disk.held.length > 0 && world.partition.log.logStartOffset > 0);
  for (let count = 0; count < 2; count++) await world.compare({ timestampMs: earliest });
});

test('the epoch of the earliest offset follows epochs that are restored from the tier', async () => {
  const world = new World();
  world.setState([1], 5);
  await world.list();
  world.partition.log.epochs.withdraw();
  world.partition.log.epochs.prepend([{ epoch: 3, startOffset: 0 }]);
  assert.deepEqual((await world.compare({ timestampMs: earliest })).result, [0, 0, 3]);
});

test('an offline directory, an offline partition and a restore give their errors at once', async () => {
  const faults: [(world: World) => void, number][] = [
    [({ disk }) => disk.disk.fail('a test'), errorCode.KAFKA_STORAGE_ERROR],
    [({ partition }) => partition.goOffline(errorCode.KAFKA_STORAGE_ERROR), errorCode.KAFKA_STORAGE_ERROR],
    [({ partition }) => partition.follow(0), errorCode.NOT_LEADER_OR_FOLLOWER],
    [(world) => world.configure([restoreKey, 'backup']), errorCode.OFFSET_NOT_AVAILABLE],
  ];
  for (const [fault, code] of faults) {
    const world = await listedWorld();
    fault(world);
    await world.group.settle();
    for (let count = 0; count < 2; count++) assert.deepEqual((await world.compare()).result, [code, -1, -1]);
  }
});

test('a request waits while the log is held', async () => {
  const world = await listedWorld();
  world.partition.hold();
  assert.deepEqual(await world.list(), { isInPlace: false, result: undefined });
});

test('a partition whose offsets are polled stays open, and a closed one is left to its owner', async () => {
  const world = await listedWorld();
  const { replicas } = world.owner;
  const partition = replicas.table.peek(world.row);
  let inPlaceCount = 0;
  for (let count = 0; count < 30; count++) {
    await world.pass(30_000);
    if ((await world.list()).isInPlace) inPlaceCount += 1;
  }
  assert.equal(replicas.table.peek(world.row), partition);
  assert.ok(inPlaceCount >= 24, `${inPlaceCount} of 30 requests were served in place`);
  await world.compare();
  assert.ok(replicas.dropIdle(partition!, () => {}));
  assert.deepEqual(await world.list(), { isInPlace: false, result: [0, 6, 0] });
  await world.pass(310_000);
  assert.equal(replicas.table.liveCount, 0);
});

test('group coordinators learn the log start offset, here or on another broker, without using the log', async () => {
  const world = new World();
  const { metadata, replicas } = world.owner;
  world.owner.recover();
  await world.group.settle();
  const calls = {
    call: async (_node: number, _codecs: unknown, request: ListOffsetsRequest, done: (response: object) => void) => {
      world.client.send(await frame(apiKey.ListOffsets, 9, request));
      await world.group.settle();
      done((await responseOf<ListOffsetsResponse>(world.client, apiKey.ListOffsets, 9))!);
    },
  } as unknown as BrokerCalls;
  const startFrom = async (nodeId: number) =>
    (await findLogStarts({ nodeId, metadata, calls }, new Map([['t', new Set([0])]]))).get('t')!.get(0);
  assert.deepEqual([await startFrom(2), replicas.table.liveCount], [0, 0]);
  for (let count = 0; count < 6; count++) await world.append();
  for (let count = 0; count < 30; count++) {
    await world.pass(30_000);
    assert.equal(await startFrom(2), await startFrom(1));
  }
  const start = await startFrom(2);
  assert.equal(replicas.table.liveCount, 0);
  assert.ok(start! > 0);
  assert.equal(start, (await world.list({ timestampMs: earliest })).result![1]);
});
