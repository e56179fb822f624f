import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { batchesOf, type ModelRecord, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const keys = 30;
const seeds = freshSeeds(3);

/** Three replicas of a compacted log, each cleaned on its own schedule, while nodes die and leaders change. */
class Scenario {
  readonly cluster: ReplicaCluster;
  /** The latest acknowledged offset of each key. */
  readonly newest = new Map<string, number>();
  dead = 0;
  #produced = 0;

  constructor(cluster: ReplicaCluster) {
    this.cluster = cluster;
  }

  produce(): void {
    const { random } = this.cluster;
    const { leader } = this.cluster.state(0);
    if (leader === -1) return;
    const producer = { producerId: BigInt(this.#produced++), producerEpoch: 0, baseSequence: 0 };
    const builder = new BatchBuilder(random.oneIn(2) ? {} : producer);
    const written: string[] = [];
    for (let count = 1 + random.below(4); count > 0; count--) {
      const key = `key-${random.below(keys)}`;
      const value = random.oneIn(4) ? null : Buffer.from(`${this.#produced}-${count}`.padEnd(100));
      builder.append(this.cluster.clock.wallMs(), Buffer.from(key), value);
      written.push(key);
    }
    this.cluster.produce(
      leader,
      0,
      builder.build(checksum),
      (produced) => {
        if (produced?.errorCode !== 0) return;
        for (const [index, key] of written.entries()) {
          this.newest.set(key, Math.max(this.newest.get(key) ?? -1, produced.baseOffset + index));
        }
      },
      { timeoutMs: 1500 },
    );
  }

  async step(): Promise<void> {
    const { cluster } = this;
    const { random, controller } = cluster;
    const what = random.below(20);
    if (what < 13) for (let count = 1 + random.below(6); count > 0; count--) this.produce();
    else if (what < 14) await this.kill();
    else if (what < 16) await this.restart();
    else if (what < 18) {
      controller.moveLeader(controller.topics[0]!, 0);
      cluster.publish();
    } else if (what < 19) for (const node of cluster.nodes.values()) void node.writeCheckpoints();
    else if (cluster.directoryNames.length > 1) {
      void cluster.nodes
        .get(1 + random.below(3))
        ?.move(clusterTopic, 0, random.below(2))
        .catch(() => {});
    }
    await cluster.run(random.below(60));
    if (random.oneIn(6)) await cluster.run(random.below(1500), 5);
  }

  async kill(): Promise<void> {
    const { cluster } = this;
    if (this.dead !== 0) return;
    this.dead = 1 + cluster.random.below(3);
    cluster.kill(this.dead);
    await cluster.run(cluster.random.below(60));
    cluster.fence(this.dead);
  }

  async restart(): Promise<void> {
    const { dead } = this;
    if (dead === 0) return;
    this.dead = 0;
    await this.cluster.restart(dead);
  }

  logs(): PartitionLog[] {
    return [...this.cluster.nodes.values()].map((node) => node.partition(clusterTopic, 0).log);
  }

  async check(): Promise<void> {
    const { cluster } = this;
    await this.restart();
    const isWhole = (): boolean => {
      const { isr, leader } = cluster.state(0);
      if (isr.length < 3 || leader === -1) return false;
      return new Set(this.logs().flatMap((log) => [log.logEndOffset, log.highWatermark])).size === 1;
    };
    await cluster.until(isWhole, 'all replicas are the same and in sync', 30_000);
    const isMoving = (): boolean => [...cluster.nodes.values()].some((node) => node.isMoving);
    await cluster.until(() => !isMoving(), 'all moves have come to their end', 60_000);
    await cluster.until(() => this.logs().every((log) => log.cleanedOffset > 0), 'all replicas are cleaned', 60_000);
    const replicas = [];
    for (const log of this.logs()) replicas.push(newestOf(await cluster.finish(this.read(log))));
    for (const newest of replicas) {
      assert.deepEqual(newest, replicas[0], 'replicas have the same newest records');
      for (const [key, offset] of this.newest) {
        const found = newest[key]?.offset ?? -1;
        assert.ok(found >= offset, `${key}, acknowledged at ${offset}, is found at ${found}`);
      }
    }
  }

  async read(log: PartitionLog): Promise<Uint8Array[]> {
    for (;;) {
      const batches = await batchesOf(log, 1 << 20).catch((error: Error) => error);
      if (!(batches instanceof Error)) return batches;
      assert.match(batches.message, /is gone/);
    }
  }
}

function newestOf(batches: readonly Uint8Array[]): Record<string, ModelRecord> {
  return Object.fromEntries(recordsIn(batches).map((record) => [record.key, record]));
}

async function runScenario(seed: number): Promise<void> {
  const cluster = await ReplicaCluster.start({
    seed,
    partitions: 1,
    properties: new Map([
      ['replica.lag.time.max.ms', '1000'],
      ['replica.fetch.backoff.ms', '50'],
      ['log.cleaner.backoff.ms', '300'],
    ]),
    topicConfigs: new Map([
      ['cleanup.policy', 'compact'],
      ['internal.segment.bytes', '2000'],
      ['min.cleanable.dirty.ratio', '0.01'],
      ['min.insync.replicas', '2'],
    ]),
    directories: 1 + (seed % 2),
    diskMs: [0, 5, 30][seed % 3]!,
  });
  const life = new Scenario(cluster);
  for (let step = 0; step < 80; step++) await life.step();
  await life.check();
}

test('replicas of a compacted log that are cleaned at different times stay the same', async () => {
  for (const seed of seeds) {
    try {
      await runScenario(seed);
    } catch (error) {
      throw new Error(`MILLRACE_SEED=${seed}`, { cause: error });
    }
  }
});
