import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scalingLimits } from '#engine/base/shard-limits.ts';
import { ShardScaler } from '#engine/coordinator/shard-scaler.ts';
import { slotState } from '#engine/metadata/columns/shard-placement.ts';
import { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const checkIntervalMs = 250;
const threadStartMs = 200;

/** A model of a node. Each client's demand is split evenly between its connection's shard and its slot's shard. */
class Model {
  readonly clock = new SteppedClock();
  readonly placement = new SharedMetadataWriter().placement;
  readonly scaler: ShardScaler;
  readonly pinned = new Set<number>();
  /** Each client's CPU demand, in cores. */
  demands: number[] = [];
  moves = 0;
  private readonly connections = new Map<number, number>();

  constructor(maxShards: number) {
    const { clock, placement } = this;
    this.scaler = new ShardScaler({
      clock,
      placement,
      maxShards,
      logger: new MemoryLogger(),
      loadOf: (shard) => Math.min(1, this.demandOn(shard)),
      startShard: (shard) => clock.schedule(threadStartMs, () => this.scaler.running(shard)),
      sampleTraffic: (shard) => {
        const flows = this.clientsOn(shard).map((id) => ({ connection: id, slot: id, cost: this.demands[id]! }));
        clock.schedule(scalingLimits.sampleMs, () => this.scaler.sampled(shard, flows));
      },
      moveConnections: (from, to, ids) => {
        this.moves += 1;
        for (const id of ids === 'all' ? this.clientsOn(from) : ids) this.connections.set(id, to);
      },
      handoffs: {
        begin: (from, to, slots, done) => {
          const moved = slots.filter((slot) => placement.ownerOf(slot) === from && !this.pinned.has(slot));
          for (const slot of moved) placement.assign(slot, to, slotState.settled);
          this.moves += moved.length;
          clock.schedule(2, () => done(moved.length));
        },
      },
    });
  }

  private clientsOn(shard: number): number[] {
    return [...this.demands.keys()].filter((id) => (this.connections.get(id) ?? 0) === shard);
  }

  demandOn(shard: number): number {
    const halves = (id: number): number =>
      Number((this.connections.get(id) ?? 0) === shard) + Number(this.placement.ownerOf(id) === shard);
    return this.demands.reduce((sum, demand, id) => sum + (demand * halves(id)) / 2, 0);
  }

  get highestDemand(): number {
    return Math.max(...Array.from({ length: this.placement.runningShards }, (_, shard) => this.demandOn(shard)));
  }

  offer(cores: number, clients = 64): void {
    this.demands = new Array(clients).fill(cores / clients);
  }

  run(forMs: number): void {
    for (let ms = 0; ms < forMs; ms += checkIntervalMs) {
      this.scaler.check();
      this.clock.advance(checkIntervalMs);
    }
  }
}

test('light load runs one shard, and moderate load starts a second shard as a standby', () => {
  const node = new Model(16);
  node.offer(0.3);
  node.run(60_000);
  assert.equal(node.placement.runningShards, 1);
  node.offer(0.6);
  node.run(60_000);
  assert.deepEqual([node.placement.runningShards, node.placement.shardsInUse, node.moves], [2, 1, 0]);
});

test('a burst gets a second shard within three checks, and further shards soon after', () => {
  const node = new Model(16);
  node.offer(4);
  node.run(3 * checkIntervalMs);
  assert.equal(node.placement.shardsInUse, 2);
  node.run(4000);
  assert.ok(node.highestDemand < scalingLimits.splitLoad);
  assert.equal(node.placement.shardsInUse, 8);
});

test('the shard count stays within the limit, and no shard is added for an indivisible load', () => {
  const limited = new Model(3);
  limited.offer(10);
  limited.run(20_000);
  assert.deepEqual([limited.placement.runningShards, limited.placement.shardsInUse], [3, 3]);
  const single = new Model(16);
  single.offer(1, 1);
  single.run(20_000);
  assert.deepEqual([single.placement.shardsInUse, single.moves], [1, 0]);
});

test('a saturated shard sheds load to a moderately loaded one when no shard can be added', () => {
  const node = new Model(2);
  node.offer(1);
  node.run(5000);
  node.demands = node.demands.map((demand, id) => demand * (node.placement.ownerOf(id) === 0 ? 2 : 0.6));
  assert.ok(node.demandOn(0) >= 0.95 && node.demandOn(1) > scalingLimits.spareLoad);
  node.run(5000);
  assert.ok(node.highestDemand < scalingLimits.splitLoad);
});

test('shards are released when the load ends, but not during a short pause', () => {
  const node = new Model(16);
  node.offer(2);
  node.run(10_000);
  const { moves } = node;
  node.offer(0);
  node.run(scalingLimits.mergeAfterMs - 1000);
  node.offer(2);
  node.run(10_000);
  assert.equal(node.moves, moves);
  node.offer(0.1);
  node.run(scalingLimits.mergeAfterMs + 5000);
  assert.equal(node.placement.shardsInUse, 1);
  assert.equal(
    node.demandOn(0),
    node.demands.reduce((a, b) => a + b),
  );
});

test('a slot that could not be moved off a released shard is retried later', () => {
  const node = new Model(2);
  node.offer(1);
  node.run(5000);
  const [slot] = node.placement.slotsHandedTo(1);
  node.pinned.add(slot!);
  node.offer(0);
  node.run(scalingLimits.mergeAfterMs + 5000);
  assert.deepEqual([node.placement.shardsInUse, node.placement.slotsHandedTo(1)], [1, [slot]]);
  node.pinned.clear();
  node.run(scalingLimits.mergeAfterMs);
  assert.deepEqual(node.placement.slotsHandedTo(1), []);
});

test('placement converges under any steady load', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = new SeededRandom(seed);
    const node = new Model(2 + random.below(15));
    const clients = 1 + random.below(30);
    for (let phase = 0; phase < 3; phase++) {
      const scale = [0.02, 0.2, 1][random.below(3)]!;
      node.demands = Array.from({ length: clients }, () => scale * (random.below(100) / 100) ** 3);
      node.run(6 * scalingLimits.mergeAfterMs);
      const { moves } = node;
      node.run(3 * scalingLimits.mergeAfterMs);
      assert.equal(node.moves, moves, `seed ${seed}, phase ${phase}`);
    }
  }
});

test('shutdown waits for a starting thread, and starts no further work', () => {
  const node = new Model(4);
  node.offer(2);
  node.scaler.check();
  let isStopped = false;
  node.scaler.stop(() => {
    isStopped = true;
  });
  assert.equal(isStopped, false);
  node.run(5000);
  assert.deepEqual([isStopped, node.placement.runningShards, node.moves], [true, 2, 0]);
});
