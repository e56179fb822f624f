import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PartitionLog } from '#engine/log/partition-log.ts';
import { slotState } from '#engine/metadata/columns/shard-placement.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode, isRetriable } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import type { ReleasedReplicas } from '#engine/replica/manager/replica-handoff.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeedsOrMinutes } from '../../../../support/samples/seeds.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, type Produced, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

interface ModelBatch {
  readonly producer: number;
  readonly sequence: number;
  readonly count: number;
  readonly offset: number;
}

type Search = Parameters<PartitionLog['recallBatches']>;

const segmentBytes = 1000;

/** A partition with two replicas, and its reference model: the list of the batches in its log. */
class History {
  readonly cluster: ReplicaCluster;
  private batches: ModelBatch[] = [];
  private endOffset = 0;

  private constructor(cluster: ReplicaCluster) {
    this.cluster = cluster;
  }

  static async start(seed = 1, diskMs = 0): Promise<History> {
    const topicConfigs = new Map(
      Object.entries({ 'internal.segment.bytes': `${segmentBytes}`, 'index.interval.bytes': '200' }),
    );
    const timing = { 'millrace.partition.idle.ms': '500', 'replica.fetch.backoff.ms': '100' };
    const properties = new Map(Object.entries({ ...timing, 'replica.fetch.wait.max.ms': '100' }));
    const options = { seed, diskMs, nodes: 2, partitions: 1, checksFetches: false, topicConfigs, properties };
    return new History(await ReplicaCluster.start(options));
  }

  private get leader(): number {
    return this.cluster.state(0).leader;
  }

  batchesOf(producer: number): ModelBatch[] {
    return this.batches.filter((batch) => batch.producer === producer);
  }

  async write(producer: number, count = 1, acks = -1): Promise<void> {
    const last = this.batchesOf(producer).at(-1);
    const batch = { producer, sequence: last ? last.sequence + last.count : 0, count, offset: this.endOffset };
    assert.deepEqual(await this.send(this.bytesOf(batch), acks), { errorCode: 0, baseOffset: batch.offset });
    this.batches.push(batch);
    this.endOffset += count;
  }

  /** Retries a batch, where 1 is the producer's last. Only the last five are duplicates. */
  async retry(producer: number, age: number): Promise<void> {
    const batch = this.batchesOf(producer).at(-age)!;
    const outOfOrder = { errorCode: errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, baseOffset: -1 };
    const expected = age <= 5 ? { errorCode: 0, baseOffset: batch.offset } : outOfOrder;
    assert.deepEqual(await this.send(this.bytesOf(batch), -1), expected, `batch -${age} of producer ${producer}`);
  }

  /** Writes a batch without a producer that fills a segment of its own. */
  async roll(): Promise<void> {
    const batch = testBatch({ valueBytes: segmentBytes - 100, timestampMs: this.cluster.clock.wallMs() });
    assert.equal((await this.send(batch, -1)).baseOffset, this.endOffset++);
    assert.ok(this.cluster.nodes.get(this.leader)!.partition(clusterTopic, 0).log.segmentCount > 1);
  }

  async restart(): Promise<void> {
    const { cluster, leader } = this;
    cluster.kill(leader);
    cluster.fence(leader);
    await cluster.restart(leader);
    await this.until(() => cluster.state(0).isr.length === 2, 'the broker is in sync');
    await this.elect();
  }

  async restartShards(): Promise<void> {
    await this.cluster.restartShards(this.leader);
  }

  async elect(): Promise<void> {
    const { cluster } = this;
    cluster.controller.moveLeader(cluster.controller.topics[0], 0);
    cluster.publish();
    await cluster.run(10);
  }

  /** The leader writes batches that its follower never gets, loses them in an election, and leads again. */
  async truncate(producers: readonly number[]): Promise<void> {
    const { cluster, leader, endOffset } = this;
    const kept = [...this.batches];
    cluster.kill(3 - leader);
    for (const producer of producers) await this.write(producer, 30, 1);
    cluster.kill(leader);
    await cluster.restart(3 - leader);
    cluster.fence(leader);
    await cluster.restart(leader);
    await this.until(() => cluster.state(0).isr.length === 2, 'the former leader is in sync');
    [this.batches, this.endOffset] = [kept, endOffset];
    await this.elect();
  }

  async sleep(): Promise<void> {
    const nodes = [...this.cluster.nodes.values()];
    await this.until(() => nodes.every((node) => !node.isOpen(clusterTopic, 0)), 'both replicas are closed');
    // Without its recovery point, a restarted broker would replay the whole log instead of loading a snapshot.
    for (const node of nodes) await this.cluster.finish(node.writeCheckpoints());
  }

  /** Hands the leader to the other shard and back, because these nodes publish metadata only to its home shard. */
  async handOff(): Promise<void> {
    const node = this.cluster.nodes.get(this.leader)!;
    const { row } = node.partition(clusterTopic, 0).identity;
    const home = node.shards.findIndex(({ replicas }) => replicas.table.isLive(row));
    for (const owner of [home, 1 - home]) {
      const [from, to] = [node.shards[owner].replicas, node.shards[1 - owner].replicas];
      const { placement } = from.metadata;
      await this.until(() => from.handoff.readinessOf(row) === 'ready', 'the replica is ready');
      placement.assign(placement.slotOfRow(row), owner, slotState.inTransit);
      const releasing = new Promise<ReleasedReplicas>((done) => from.handoff.release([row], done));
      const released = await this.cluster.finish(releasing);
      placement.assign(placement.slotOfRow(row), 1 - owner, slotState.settled);
      to.handoff.adopt(structuredClone(released));
    }
  }

  private bytesOf({ producer, sequence, count }: ModelBatch): Uint8Array {
    const timestampMs = this.cluster.clock.wallMs();
    return testBatch({ producerId: BigInt(producer), producerEpoch: 0, baseSequence: sequence, count, timestampMs });
  }

  /** Repeats the request after a retriable error, as a client does. */
  private async send(batch: Uint8Array, acks: number): Promise<Produced> {
    for (let attempt = 0; attempt < 100; attempt++) {
      const produced = await this.cluster.produceAndWait(this.leader, 0, batch, { acks });
      if (produced !== null && !isRetriable(produced.errorCode)) return produced;
      await this.cluster.run(20);
    }
    assert.fail('a batch was refused again and again');
  }

  /** Advances time in large steps that are aligned with the nodes' ticks. */
  private async until(check: () => boolean, what: string): Promise<void> {
    const { cluster } = this;
    for (let step = 0; !check(); step++) {
      assert.ok(step < 3000, `in vain: ${what}`);
      await cluster.run(1, 10 - (cluster.clock.monotonicMs() % 10));
    }
  }
}

const events: Record<string, (history: History) => Promise<void>> = {
  'a restart': (history) => history.restart(),
  'the restart of a shard': (history) => history.restartShards(),
  'a truncation': (history) => history.truncate([1, 2, 1]),
  'a handoff': (history) => history.handOff(),
  sleep: (history) => history.sleep(),
  'an election': (history) => history.elect(),
};

for (const [name, event] of Object.entries(events)) {
  test(`a producer's last five batches are duplicates after a roll, a reopening and ${name}`, async () => {
    const history = await History.start();
    for (let count = 0; count < 6; count++) await history.write(1, 2);
    await history.roll();
    await history.write(2);
    await history.sleep();
    await event(history);
    for (const age of [5, 4, 3, 2, 1, 6]) await history.retry(1, age);
    await history.write(1);
  });
}

test("only a producer's own batches wait for its search, and a partition runs one search at a time", async (t) => {
  const history = await History.start();
  for (const producer of [1, 2, 1, 2]) await history.write(producer);
  await history.sleep();
  await history.write(3);
  const { recallBatches } = PartitionLog.prototype;
  const searches: (() => void)[] = [];
  t.mock.method(PartitionLog.prototype, 'recallBatches', function (this: PartitionLog, ...call: Search) {
    searches.push(() => recallBatches.apply(this, call));
  });
  const { cluster } = history;
  const partition = cluster.nodes.get(cluster.state(0).leader)!.partition(clusterTopic, 0);
  const appends = new Map<string, Append>();
  const responses: string[] = [];
  for (const name of ['1:0', '1:2', '2:0', '3:1', '1:3']) {
    const [producer, baseSequence] = name.split(':').map(Number);
    const timestampMs = cluster.clock.wallMs();
    const bytes = testBatch({ producerId: BigInt(producer), producerEpoch: 0, baseSequence, timestampMs });
    const sink = appendSink((_tag, code) => responses.push(`${name} ${code} ${appends.get(name)!.baseOffset}`));
    appends.set(name, new Append(bytes, 0, bytes.length, 1, sink, 0));
    partition.append(appends.get(name)!);
  }
  await cluster.run(20);
  assert.deepEqual([responses.splice(0), searches.length], [['3:1 0 5'], 1]);
  searches[0]();
  await cluster.until(() => responses.length === 3, 'the first search has ended');
  assert.deepEqual(responses.splice(0), ['1:0 0 0', '1:2 0 6', '1:3 0 7']);
  searches[1]();
  await cluster.until(() => responses.length === 1, 'the second search has ended');
  assert.deepEqual(responses, ['2:0 0 1']);
});

test("a batch that is only a header waits for its producer's search, and a shorter one is refused at once", async (t) => {
  const history = await History.start();
  for (const producer of [1, 1]) await history.write(producer);
  await history.sleep();
  await history.write(2);
  const { cluster } = history;
  const partition = cluster.nodes.get(cluster.state(0).leader)!.partition(clusterTopic, 0);
  const search = t.mock.method(partition.log, 'recallBatches', () => {}).mock;
  const bytes = testBatch({ producerId: 1n, producerEpoch: 0, baseSequence: 0, timestampMs: cluster.clock.wallMs() });
  const lengths = { retry: bytes.length, header: batchHeaderBytes, shorter: batchHeaderBytes - 1 };
  const responses: string[] = [];
  for (const [name, length] of Object.entries(lengths)) {
    const sink = appendSink((_tag, code) => responses.push(`${name} ${code === 0 ? 'accepted' : 'refused'}`));
    partition.append(new Append(bytes, 0, length, 1, sink, 0));
  }
  await cluster.until(() => responses.length > 0 && search.callCount() > 0, 'the search has begun');
  assert.deepEqual(responses.splice(0), ['shorter refused']);
  PartitionLog.prototype.recallBatches.apply(partition.log, search.calls[0].arguments as Search);
  await cluster.until(() => responses.length === 2, 'the search has ended');
  assert.deepEqual(responses.toSorted(), ['header refused', 'retry accepted']);
});

test('retries get the responses of the reference model in random histories', async () => {
  for (const seed of freshSeedsOrMinutes(6)) {
    const random = new SeededRandom(seed);
    const history = await History.start(seed, random.below(2));
    const steps: string[] = [];
    try {
      for (let producer = 1; producer <= 3; producer++) await history.write(producer);
      for (let round = 0; round < 12; round++) {
        for (let left = random.below(10); left > 0; left--) {
          await (random.oneIn(6) ? history.roll() : history.write(1 + random.below(3), 1 + random.below(20)));
        }
        const [name, event] = Object.entries(events)[random.below(Object.keys(events).length)];
        steps.push(name);
        await event(history);
        for (let left = random.below(5); left > 0; left--) {
          const producer = 1 + random.below(3);
          await history.retry(producer, 1 + random.below(Math.min(7, history.batchesOf(producer).length)));
        }
      }
    } catch (cause) {
      throw new Error(`seed ${seed} failed after ${steps.join(', ')}`, { cause });
    }
  }
});
