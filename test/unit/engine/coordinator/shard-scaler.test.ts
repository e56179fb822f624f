import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedLoadLimits, scalingLimits } from '#engine/base/shard-limits.ts';
import { noConnection } from '#engine/broker/traffic-sample.ts';
import { ShardScaler } from '#engine/coordinator/shard-scaler.ts';
import { slotState } from '#engine/metadata/columns/shard-placement.ts';
import { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { noSlot } from '#engine/shard/handoff/handoff-messages.ts';
import type { ShardUsage } from '#engine/threads/pulse.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const checkIntervalMs = 250;
const threadStartMs = 200;
const busyLoad = 0.75;

/** The CPU load for a fraction of a shard's capacity. */
const costs = {
  linear: (demand: number): number => demand,
  /** Batches grow with the load: a real shard uses 33% of a core at 3% of its capacity, and 58% at 12%. */
  batching: (demand: number): number => demand ** 0.2,
} as const;

/** A model of a node. Each client's demand is split evenly between its connection's shard and its slot's shard. */
class Model {
  readonly clock = new SteppedClock();
  readonly placement = new SharedMetadataWriter().placement;
  readonly scaler: ShardScaler;
  readonly pinned = new Set<number>();
  readonly logger = new MemoryLogger();
  /** Each client's demand, as a fraction of a shard's capacity. */
  demands: number[] = [];
  /** The demand of groups, which stays on the first shard. */
  groupDemand = 0;
  cost = costs.linear;
  bytesPerDemand = 1e8;
  /** The fraction of a core that other programs leave to each shard. */
  coreShare = 1;
  /** Multiplies each shard's demand in each check. */
  noise = (): number => 1;
  moves = 0;
  private readonly connections = new Map<number, number>();

  constructor(maxShards: number) {
    const { clock, placement } = this;
    this.scaler = new ShardScaler({
      clock,
      placement,
      maxShards,
      logger: this.logger,
      usageOf: (shard) => this.usageOf(shard),
      startShard: (shard) => clock.schedule(threadStartMs, () => this.scaler.running(shard)),
      sampleTraffic: (shard) => {
        const flows = this.clientsOn(shard).map((id) => ({ connection: id, slot: id, cost: this.demands[id]! }));
        if (shard === 0) flows.push({ connection: noConnection, slot: noSlot, cost: this.groupDemand });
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
    return this.demands.reduce(
      (sum, demand, id) => sum + (demand * halves(id)) / 2,
      shard === 0 ? this.groupDemand : 0,
    );
  }

  /** Queues begin to last at 80% of the capacity. */
  private usageOf(shard: number): ShardUsage {
    const served = Math.min(1, (this.demandOn(shard) * this.noise()) / this.coreShare);
    const saturation = Math.max(0, (served - 0.8) / 0.2);
    return {
      load: this.cost(served) * this.coreShare,
      saturation,
      bytesPerSecond: this.bytesPerDemand * served * this.coreShare,
    };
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
  assert.ok(node.highestDemand < busyLoad);
  assert.equal(node.placement.shardsInUse, 8);
});

test('a quarter of the capacity keeps one shard, although that shard looks busy', () => {
  const node = new Model(16);
  node.cost = costs.batching;
  assert.ok(node.cost(0.25) > busyLoad);
  node.offer(0.25);
  node.run(600_000);
  assert.deepEqual([node.placement.shardsInUse, node.moves], [1, 0]);
});

for (const [name, cost] of Object.entries(costs)) {
  test(`with ${name} costs, a saturating load gets a shard within two seconds, and a quarter of it releases that`, () => {
    const node = new Model(16);
    node.cost = cost;
    node.offer(0.25);
    node.run(60_000);
    node.offer(1.1);
    node.run(2000);
    assert.equal(node.placement.shardsInUse, 2);
    const { moves } = node;
    node.run(600_000);
    assert.equal(node.moves, moves);
    node.offer(0.25);
    node.run(scalingLimits.mergeAfterMs + 5000);
    assert.equal(node.placement.shardsInUse, 1);
  });

  test(`with ${name} costs, no steady load with noise makes a shard come and go`, () => {
    for (let percent = 5; percent <= 300; percent += 5) {
      const [node, random] = [new Model(8), new SeededRandom(percent)];
      node.cost = cost;
      node.noise = () => 0.7 + random.below(61) / 100;
      node.offer(percent / 100, 16);
      for (let [seconds, highest] = [0, 1]; seconds < 180; seconds++) {
        node.run(1000);
        assert.ok(node.placement.shardsInUse >= highest, `${percent}% after ${seconds} s`);
        highest = node.placement.shardsInUse;
      }
      assert.ok(percent > 50 || node.placement.shardsInUse === 1, `${percent}%`);
      assert.ok(percent < 110 || node.placement.shardsInUse > 1, `${percent}%`);
    }
  });
}

test('a pause of half a second adds no shard, and neither does a thread that hardly gets a core', () => {
  const node = new Model(16);
  for (let pause = 0; pause < 10; pause++) {
    node.offer(2);
    node.run(500);
    node.offer(0.25);
    node.run(2000);
  }
  node.coreShare = 0.2;
  node.offer(2);
  node.run(60_000);
  assert.deepEqual([node.placement.shardsInUse, node.moves], [1, 0]);
});

test('a saturated shard that gets half of a core also gets another within two seconds, and keeps it', () => {
  const node = new Model(2);
  node.coreShare = 0.48;
  node.offer(0.49);
  node.run(2000);
  assert.equal(node.placement.shardsInUse, 2);
  const { moves } = node;
  node.run(600_000);
  assert.equal(node.moves, moves);
});

test('a release that other work proves wrong is not repeated', () => {
  const node = new Model(2);
  node.cost = costs.batching;
  node.offer(1.5);
  node.run(5000);
  // This work has a tenth of the bytes.
  node.bytesPerDemand /= 10;
  node.run(scalingLimits.mergeAfterMs + 10_000);
  const { moves } = node;
  node.run(600_000);
  assert.deepEqual([node.placement.shardsInUse, node.moves], [2, moves]);
});

test('a shard that groups saturate is reported once, with a value for millrace.shards.min', () => {
  const node = new Model(7);
  node.offer(0.2);
  node.groupDemand = 1;
  node.run(pinnedLoadLimits.afterMs);
  assert.equal(node.placement.saturatedShard, undefined);
  node.run(120_000);
  assert.equal(node.placement.saturatedShard, 0);
  const warnings = node.logger.lines.filter(({ level }) => level === 'warn');
  assert.equal(warnings.length, 1);
  assert.match(warnings[0].message, /^shard 0 has been saturated by groups.* Set millrace\.shards\.min=4 /);
  node.groupDemand = 0;
  node.run(pinnedLoadLimits.reportedMs - 10_000);
  assert.equal(node.placement.saturatedShard, 0);
  node.run(20_000);
  assert.equal(node.placement.saturatedShard, undefined);
});

test('neither short bursts of groups nor one busy partition are reported as pinned load', () => {
  const node = new Model(7);
  for (let burst = 0; burst < 5; burst++) {
    node.groupDemand = 1;
    node.run(pinnedLoadLimits.afterMs / 2);
    node.groupDemand = 0;
    node.run(pinnedLoadLimits.gapMs + 1000);
  }
  node.offer(1, 1);
  node.groupDemand = 0.1;
  node.run(120_000);
  assert.equal(node.placement.saturatedShard, undefined);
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
  assert.ok(node.highestDemand < busyLoad);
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
