import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planBalance } from '#features/balance/planner.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { afterPlan, drawCluster, usualGoals, worstDistance } from '../../unit/features/balance/clusters.ts';

test('a cluster of 100,000 partitions is balanced', () => {
  const cluster = drawCluster(new SeededRandom(1), { brokers: 12, partitions: 100_000, racks: 3, spread: 1000 });
  assert.ok(worstDistance(afterPlan(cluster, planBalance(cluster, usualGoals))) < 0.1001);
});
