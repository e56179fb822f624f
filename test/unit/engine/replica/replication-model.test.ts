import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { batchBaseOffset, batchMaxTimestamp, batchRecordCount } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { readFrom, testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';
import { RetryingProducer } from './appending/retrying-producer.ts';

/**
 * Three nodes on slow disks go through random faults: kills, network partitions, leader changes and checkpoints in
 * between. Every record acknowledged with acks=all ends up at its acknowledged offset on every replica; a batch that
 * was retried until acknowledged is there once; and the replicas have the same logs and producer state.
 */
const partitions = 2;
/** Batches are identified by their timestamps, which start at this value. */
const firstMark = 1_700_000_000_000;
const steps = 60;
/** With seed 32, a log directory fails halfway through the truncation of a whole log. */
const seeds = [...new Set([32, ...freshSeeds(4)])];

interface Acknowledged {
  readonly partition: number;
  readonly offset: number;
  readonly mark: number;
}

class Scenario {
  readonly cluster: ReplicaCluster;
  readonly producers: readonly RetryingProducer[];
  readonly acknowledged: Acknowledged[] = [];
  readonly dead = new Set<number>();
  produced = 0;
  moves = 0;
  /** How many log directories have failed. */
  failures = 0;
  /** The live nodes that have a failed directory. */
  private readonly broken = new Set<number>();
  private readonly hasFailures: boolean;

  constructor(cluster: ReplicaCluster, hasFailures: boolean) {
    this.cluster = cluster;
    this.hasFailures = hasFailures;
    const nextTimestampMs = (): number => firstMark + ++this.produced;
    this.producers = Array.from({ length: partitions }, (_, at) => new RetryingProducer(cluster, at, nextTimestampMs));
  }

  /** Produces to the current leader or, like a client with stale metadata, to a random node. */
  produce(): void {
    const { random } = this.cluster;
    const partition = random.below(partitions);
    const { leader } = this.cluster.state(partition);
    const to = leader === -1 || random.oneIn(6) ? 1 + random.below(3) : leader;
    this.produced += 1;
    const mark = this.produced;
    const records = testBatch({
      count: 1 + random.below(4),
      valueBytes: 1 + random.below(300),
      timestampMs: firstMark + mark,
      // Each batch has its own producer, which exposes a replica that forgets the batch.
      producerId: BigInt(partitions + mark),
      producerEpoch: 0,
      baseSequence: 0,
    });
    const acks = random.oneIn(5) ? 1 : -1;
    const onResponse = (produced: { errorCode: number; baseOffset: number } | null): void => {
      if (produced?.errorCode === 0 && acks === -1) {
        this.acknowledged.push({ partition, offset: produced.baseOffset, mark });
      }
    };
    this.cluster.produce(to, partition, records, onResponse, { acks, timeoutMs: 1500 });
  }

  async step(): Promise<void> {
    const { cluster } = this;
    const { random } = cluster;
    const what = random.below(22);
    if (what < 11) for (let count = 1 + random.below(5); count > 0; count--) this.produce();
    else if (what === 11) await this.kill();
    else if (what === 12 || what === 13) await this.restart();
    else if (what === 14) cluster.network.cut(String(1 + random.below(3)), String(1 + random.below(3)));
    else if (what === 15 || what === 16) cluster.network.heal();
    else if (what === 17) for (const node of cluster.nodes.values()) void node.writeCheckpoints();
    else if (what > 18) await this.moveLeaders();
    if (this.hasFailures && random.oneIn(8)) this.breakDirectory();
    else if (cluster.directoryNames.length > 1 && random.oneIn(3)) this.moveLog();
    await cluster.run(random.below(30));
    if (random.oneIn(12)) await cluster.run(random.below(1500), 5);
  }

  /** The controller notices when the session expires; now and then a live broker is fenced as well. */
  private async kill(): Promise<void> {
    const { cluster } = this;
    const id = 1 + cluster.random.below(3);
    if (this.dead.has(id) || this.dead.size === 2) return;
    if (cluster.random.below(3) > 0) {
      cluster.kill(id);
      this.dead.add(id);
      this.broken.delete(id);
    }
    await cluster.run(cluster.random.below(60));
    cluster.fence(id);
    if (!this.dead.has(id)) {
      await cluster.run(cluster.random.below(60));
      cluster.controller.unfence(id);
      cluster.publish();
    }
  }

  private async restart(): Promise<void> {
    const [id] = this.dead;
    if (id === undefined) return;
    this.dead.delete(id);
    await this.cluster.restart(id);
  }

  /** Fails one of a node's two directories. The node keeps serving from the other. */
  private breakDirectory(): void {
    const { nodes, random } = this.cluster;
    const id = 1 + random.below(3);
    if (!nodes.has(id) || this.broken.size > 0) return;
    this.broken.add(id);
    this.failures += 1;
    this.cluster.breakDirectory(id, random.below(2));
  }

  /** A log directory move. Its response is not awaited, because the node may die first. */
  private moveLog(): void {
    const { nodes, random, directoryNames } = this.cluster;
    const node = nodes.get(1 + random.below(3));
    void node?.move(clusterTopic, random.below(partitions), random.below(directoryNames.length)).then((code) => {
      if (code === 0) this.moves += 1;
    });
  }

  /** Elections are sometimes so close together that replicas are still truncating for the previous leader. */
  private async moveLeaders(): Promise<void> {
    const { cluster } = this;
    const { controller, random } = cluster;
    const partition = random.below(partitions);
    for (let moves = 1 + random.below(5); moves > 0; moves--) {
      for (let count = random.below(4); count > 0; count--) this.produce();
      controller.moveLeader(controller.topics[0]!, partition);
      cluster.publish();
      await cluster.run(random.below(30));
    }
  }

  async heal(): Promise<void> {
    const { cluster } = this;
    cluster.network.heal();
    for (const id of this.broken) {
      cluster.kill(id);
      cluster.fence(id);
      this.dead.add(id);
    }
    while (this.dead.size > 0) await this.restart();
    for (const producer of this.producers) producer.isStopping = true;
    await cluster.until(() => this.producers.every(({ isDone }) => isDone), 'all that was sent again is acknowledged');
    const isWhole = (): boolean => {
      for (let partition = 0; partition < partitions; partition++) {
        const { isr, leader } = cluster.state(partition);
        if (isr.length < 3 || leader === -1) return false;
        const ends = [...cluster.nodes.values()].map((node) => node.partition(clusterTopic, partition).log);
        if (ends.some((log) => log.highWatermark !== log.logEndOffset)) return false;
        if (new Set(ends.map((log) => log.logEndOffset)).size > 1) return false;
      }
      return true;
    };
    await cluster.until(isWhole, 'all replicas are the same and in sync', 30_000);
    const isMoving = (): boolean => [...cluster.nodes.values()].some((node) => node.isMoving);
    await cluster.until(() => !isMoving(), 'all moves have come to their end', 60_000);
  }

  async check(): Promise<void> {
    const { cluster } = this;
    const { nodes } = cluster;
    for (let partition = 0; partition < partitions; partition++) {
      const logs = [...nodes.values()].map((node) => node.partition(clusterTopic, partition).log);
      const contents = await cluster.finish(Promise.all(logs.map(readWholeLog)));
      for (const log of logs)
        assert.deepEqual(lastBatches(log), lastBatches(logs[0]!), 'producers as replicas know them');
      for (const bytes of contents) assert.ok(bytes.equals(contents[0]!), `logs of partition ${partition} differ`);
      const marks = new Map<number, number>();
      let next = 0;
      for (const batch of splitBatches(contents[0]!)) {
        assert.equal(batchBaseOffset(batch, 0), next, 'offsets are dense');
        marks.set(next, batchMaxTimestamp(batch, 0) - firstMark);
        next += batchRecordCount(batch, 0);
      }
      assert.equal(new Set(marks.values()).size, marks.size, 'a batch that was sent again is there twice');
      for (const { partition: of, offset, mark } of this.acknowledged) {
        if (of === partition) assert.equal(marks.get(offset), mark, `the record acknowledged at ${offset} is lost`);
      }
    }
  }
}

/** Each producer's epoch, last sequence and last offset. */
function lastBatches({ producers }: PartitionLog): Record<string, readonly number[]> {
  const entries = [...producers.entries()].map(([id, { epoch, lastSequence, lastOffset }]) => [
    id,
    [epoch, lastSequence, lastOffset],
  ]);
  return Object.fromEntries(entries);
}

async function readWholeLog(log: PartitionLog): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset; ) {
    const read = await readFrom(log, offset);
    assert.ok(read !== 'out-of-range' && read.nextOffset > offset);
    pieces.push(read.bytes);
    offset = read.nextOffset;
  }
  return Buffer.concat(pieces);
}

async function runScenario(seed: number, directories: number): Promise<Scenario> {
  const properties = new Map([
    ['replica.lag.time.max.ms', '1000'],
    ['replica.fetch.backoff.ms', '50'],
  ]);
  // Moves take many steps.
  if (directories > 1) properties.set('replica.fetch.max.bytes', '2000');
  const topicConfigs = new Map([
    ['internal.segment.bytes', '2000'],
    ['min.insync.replicas', String(1 + (seed % 2))],
  ]);
  // Throttle the moves so that they overlap with the other events.
  const brokerConfigs = new Map([['replica.alter.log.dirs.io.max.bytes.per.second', '50000']]);
  const options = {
    seed,
    partitions,
    properties,
    topicConfigs,
    directories,
    brokerConfigs,
    diskMs: [0, 5, 30][seed % 3]!,
  };
  const cluster = await ReplicaCluster.start(options);
  const life = new Scenario(cluster, directories > 1 && seed % 2 === 0);
  for (let step = 0; step < steps; step++) await life.step();
  await life.heal();
  await life.check();
  return life;
}

async function runScenarios(directories: number): Promise<Scenario[]> {
  const lives: Scenario[] = [];
  for (const seed of seeds) {
    try {
      lives.push(await runScenario(seed, directories));
    } catch (error) {
      throw new Error(`MILLRACE_SEED=${seed}`, { cause: error });
    }
  }
  const acknowledged = lives.reduce((sum, life) => sum + life.acknowledged.length, 0);
  assert.ok(acknowledged > 20 * seeds.length, `only ${acknowledged} batches were acknowledged`);
  return lives;
}

test('no acknowledged record is lost and logs converge under random node and network failures', async () => {
  await runScenarios(1);
});

test('no acknowledged record is lost during log moves and directory failures', async () => {
  const lives = await runScenarios(2);
  const moves = lives.reduce((sum, life) => sum + life.moves, 0);
  assert.ok(moves > seeds.length, `only ${moves} moves`);
  const failures = lives.reduce((sum, life) => sum + life.failures, 0);
  assert.ok(failures >= Math.floor(seeds.length / 2), `only ${failures} directories failed`);
});
