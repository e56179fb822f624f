/** Whole runs on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NoResponse } from '#client/errors.ts';
import { balanceContinuously } from '#features/balance/continuous.ts';
import { sumOf } from '#features/balance/model.ts';
import { balanceOnce, type RunSettings } from '#features/balance/once.ts';
import { RunStopped } from '#features/balance/reassignment-executor.ts';
import { CommandError } from '#features/common/command-error.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { broker, drawCluster, partition, usualGoals, worstDistance } from './clusters.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const minuteMs = 60_000;

function runOf(more: Partial<RunSettings> = {}) {
  const abort = new AbortController();
  const lines: string[] = [];
  const say = (line: string): void => {
    lines.push(line);
  };
  const settings = {
    ...usualGoals,
    bytesPerSecond: 1e7,
    slowestResponseMs: 1000,
    sampleMs: 10_000,
    signal: abort.signal,
    say,
    ...more,
  };
  return { settings, lines, interrupt: () => abort.abort() };
}

/** Three of six partitions have to go to broker 2: 3 GB, or 300 s at the throttle. */
function unbalancedCluster(inBytesPerSecond = 0): SimulatedCluster {
  const partitions = Array.from({ length: 6 }, (_, at) => partition(at, [1], { sizeBytes: 1e9, inBytesPerSecond }));
  return new SimulatedCluster({ brokers: [broker(1), broker(2)], partitions }, new SeededRandom(1));
}

function assertNoLeftovers(cluster: SimulatedCluster, about = ''): void {
  assert.deepEqual([cluster.rate, cluster.throttledNames.size, cluster.moving.size], [Infinity, 0, 0], about);
}

test('a run takes the planned time, even while producers write faster than the throttle', async () => {
  const cluster = unbalancedCluster(2e7);
  const { settings, lines } = runOf();
  await balanceOnce(cluster, settings);
  assert.equal(lines[1], '3 moves with 3 GB to copy, and 3 changes of leader: at least 5 min at 10 MB/s.');
  assert.equal(lines.at(-1), '3 of 3 done, 3 GB of 3 GB copied');
  assert.ok(Math.abs(cluster.nowMs() - settings.sampleMs - 5 * minuteMs) < 10_000);
  assertNoLeftovers(cluster);
});

test('the estimate uses the measured rate if that is below the throttle', async () => {
  const cluster = unbalancedCluster();
  cluster.networkBytesPerSecond = 2e6;
  const ends: number[] = [];
  const say = (line: string): void => {
    const [, amount, unit] = /about (\d+) (s|min) left at 2 MB\/s/.exec(line) ?? [];
    if (amount !== undefined) ends.push(cluster.nowMs() + Number(amount) * (unit === 's' ? 1000 : minuteMs));
  };
  await balanceOnce(cluster, runOf({ say }).settings);
  assert.ok(ends.length > 100);
  // The first batch's extra time must not be counted as overhead for the later batches.
  for (const endMs of ends) assert.ok(Math.abs(endMs - cluster.nowMs()) < 1.2 * minuteMs, `${endMs}`);
});

test('slow responses lower the throttle, and it recovers afterwards', async () => {
  const cluster = unbalancedCluster();
  cluster.responseTimeMs = () =>
    cluster.rate > 5e6 && cluster.nowMs() < minuteMs && cluster.moving.size > 0 ? 1500 : 1;
  const { settings, lines } = runOf();
  await balanceOnce(cluster, settings);
  assert.deepEqual(
    lines.filter((line) => line.startsWith('The throttle')),
    [
      'The throttle is now 5 MB/s: broker 1 takes 1500 ms to respond.',
      'The throttle is now 10 MB/s: the cluster is healthy again.',
    ],
  );
  assert.equal(cluster.finished.length, 3);
});

const troubles: readonly (readonly [RegExp, (cluster: SimulatedCluster) => void])[] = [
  [/broker 1 takes 1500 ms to respond/, (cluster) => (cluster.responseTimeMs = () => 1500)],
  [/broker 2 is down/, (cluster) => cluster.kill(2)],
  [/1 partition \(t-5\) lost the leader/, (cluster) => cluster.put(cluster.partitions.get('t-5')!, { inSync: [] })],
  [/have made no progress/, (cluster) => (cluster.networkBytesPerSecond = 0)],
  [
    /another command has changed t-1/,
    (cluster) => void cluster.reassign([{ topic: 't', partition: 1, replicas: null }]),
  ],
];
for (const [reason, happen] of troubles) {
  test(`a run stops and cleans up: ${reason.source}`, async () => {
    const cluster = unbalancedCluster();
    cluster.after(2.5 * minuteMs, () => happen(cluster));
    await assert.rejects(
      balanceOnce(cluster, runOf().settings),
      (error) => error instanceof RunStopped && reason.test(error.message),
    );
    assert.deepEqual(cluster.finished, ['t-0']);
    assertNoLeftovers(cluster);
  });
}

test('a move is not cancelled if its new replica is needed for the minimum ISR', async () => {
  const brokers = [1, 2, 3, 4, 5].map((id) => broker(id));
  const partitions = [partition(0, [1, 2, 3], { sizeBytes: 1e9, minInSync: 2 })];
  const cluster = new SimulatedCluster({ brokers, partitions }, new SeededRandom(1));
  cluster.after(20_000, () => cluster.put(cluster.partitions.get('t-0')!, { inSync: [1, 4] }));
  const { settings, lines } = runOf({ leaving: [2, 3] });
  await assert.rejects(balanceOnce(cluster, settings), /replicas of 1 partition \(t-0\) fell out of sync/);
  assert.deepEqual([lines.at(-1), cluster.moving.size], ['Not cancelled, because the new replicas are needed: 1.', 1]);
});

test("a run finishes the moves of a killed run, but does not touch another command's moves", async () => {
  const cluster = unbalancedCluster();
  cluster.after(minuteMs, () => (cluster.isCutOff = true));
  await assert.rejects(balanceOnce(cluster, runOf().settings), /The throttle may still be set/);
  cluster.isCutOff = false;
  const marks = cluster.throttledNames;
  cluster.throttledNames = new Set();
  await assert.rejects(balanceOnce(cluster, runOf().settings), /Another command is moving t-0/);
  cluster.throttledNames = marks;
  await balanceOnce(cluster, runOf().settings);
  assert.deepEqual(
    cluster.begun.map(({ name }) => name),
    ['t-0', 't-1', 't-2'],
  );
  assertNoLeftovers(cluster);
});

test('a partition that is deleted after the plan was made is left out', async () => {
  const cluster = unbalancedCluster();
  cluster.after(minuteMs, () => cluster.partitions.delete('t-2'));
  const { settings, lines } = runOf();
  await balanceOnce(cluster, settings);
  assert.ok(lines.includes('t-2 is left out: it was changed or deleted after the plan was made.'));
});

test('despite interruptions, kills and broker losses, runs balance the cluster and drain a leaving broker', async () => {
  const ends = new Set<string>();
  for (const seed of freshSeeds(6)) {
    const random = new SeededRandom(seed);
    const cluster = new SimulatedCluster(
      drawCluster(random, { brokers: 6, partitions: 240, racks: 0, spread: 10 }),
      random,
    );
    cluster.noise = 0.1;
    const leaving = seed % 2 === 0 ? [1] : [];
    for (let faults = 4; faults >= 0; faults--) {
      const { settings, interrupt } = runOf({ leaving, bytesPerSecond: 3e8 });
      const fault = [interrupt, () => (cluster.isCutOff = true), () => cluster.kill(1 + random.below(6))][
        random.below(3)
      ];
      if (faults > 0) cluster.after(10_000 + random.below(minuteMs), fault);
      try {
        await balanceOnce(cluster, settings);
      } catch (error) {
        if (faults === 0 || !(error instanceof CommandError || error instanceof NoResponse)) throw error;
        ends.add(/interrupted|is down|may still be set/.exec(error.message)?.[0] ?? 'other');
      }
      if (!cluster.isCutOff) assert.equal(cluster.rate, Infinity, `seed ${seed}`);
      cluster.forgetEvents();
      cluster.isCutOff = false;
      for (const id of cluster.down) cluster.revive(id);
      // Moves that could not be cancelled end by themselves.
      if (cluster.rate === Infinity) await cluster.sleep(1000);
    }
    const { brokers, partitions } = cluster.state;
    assertNoLeftovers(cluster, `seed ${seed}`);
    assert.ok(
      partitions.every(({ replicas }) => !replicas.includes(leaving[0])),
      `seed ${seed}`,
    );
    // Allow the tolerance, plus a margin for noise.
    assert.ok(worstDistance({ brokers: brokers.slice(leaving.length), partitions }) < 0.14, `seed ${seed}`);
  }
  assert.ok(ends.isSupersetOf(new Set(['interrupted', 'is down', 'may still be set'])));
});

/** Runs `auto` for a day, and returns the moves of its second half. */
async function runForADay(cluster: SimulatedCluster): Promise<string[]> {
  const { settings, interrupt } = runOf({ bytesPerSecond: 1e10 });
  const startMs = cluster.nowMs();
  cluster.after(24 * 60 * minuteMs, interrupt);
  await balanceContinuously(cluster, settings, 30 * minuteMs);
  return cluster.begun.filter(({ atMs }) => atMs > startMs + 12 * 60 * minuteMs).map(({ name }) => name);
}

test('balance auto converges under noisy load, with many small or a few huge partitions', async () => {
  let late = 0;
  const seeds = freshSeeds(8);
  for (const seed of seeds) {
    const random = new SeededRandom(seed);
    const shape = seed % 4 === 0 ? { partitions: 240, spread: 30 } : { partitions: 24, spread: 1000 };
    const cluster = new SimulatedCluster(
      drawCluster(random, { brokers: 6, racks: seed % 3 === 0 ? 3 : 0, ...shape }),
      random,
    );
    cluster.noise = 0.1;
    cluster.after(100 * minuteMs, () => cluster.kill(2));
    cluster.after(200 * minuteMs, () => cluster.revive(2));
    const moved = await runForADay(cluster);
    assert.equal(new Set(moved).size, moved.length, `seed ${seed} moves a partition to and fro`);
    late += moved.length;
    assertNoLeftovers(cluster, `seed ${seed}`);
  }
  assert.ok(late <= seeds.length, `${late} late moves`);
});

test('balance auto ignores a short spike, and reacts to a lasting change', async () => {
  const partitions = Array.from({ length: 40 }, (_, at) => partition(at, [1 + (at % 2)], { outBytesPerSecond: 1e6 }));
  const cluster = new SimulatedCluster({ brokers: [broker(1), broker(2)], partitions }, new SeededRandom(1));
  const setFirstBroker = (outBytesPerSecond: number) => (): void => {
    for (const each of cluster.partitions.values()) if (each.leader === 1) cluster.put(each, { outBytesPerSecond });
  };
  cluster.after(100 * minuteMs, setFirstBroker(2e6));
  cluster.after(130 * minuteMs, setFirstBroker(1e6));
  await runForADay(cluster);
  assert.equal(cluster.begun.length, 0);
  cluster.after(100 * minuteMs, setFirstBroker(2e6));
  assert.deepEqual(await runForADay(cluster), []);
  const [first, second] = [1, 2].map((id) =>
    sumOf(cluster.state.partitions, (each) => (each.leader === id ? each.outBytesPerSecond : 0)),
  );
  assert.ok(Math.abs(first - second) <= 6e6);
});
