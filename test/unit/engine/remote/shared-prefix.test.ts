import assert from 'node:assert/strict';
import { test } from 'node:test';
import { duplicateHeartbeats } from '#engine/remote/prefix-lease.ts';
import { TierWorld } from '../../../support/worlds/tier-world.ts';

/** Longer than the expiry of a heartbeat. */
const settleRounds = 14;

async function original(): Promise<TierWorld> {
  const world = new TierWorld();
  world.hasHeartbeats = true;
  world.seal(10, 3);
  await world.run(3);
  assert.equal(world.segments.length, 3);
  return world;
}

/** A broker that starts from a copy of the other one's disks, and uses its bucket. */
function cloneOf(world: TierWorld): TierWorld {
  const clone = Object.assign(new TierWorld(2), { hasHeartbeats: true, logEndOffset: world.logEndOffset });
  Object.assign(clone.bucket, { contents: world.bucket.contents });
  clone.topic.partitions.push(...structuredClone(world.topic.partitions));
  return clone;
}

async function runBoth(one: TierWorld, other: TierWorld): Promise<void> {
  for (let round = 0; round < 3 * settleRounds; round++) for (const world of [one, other]) await world.run(1);
}

const problemsOf = ({ tier }: TierWorld) =>
  tier.report().problems.map(({ reason, message }) => `${reason}: ${message}`);

for (const [what, change] of Object.entries({ retention: { logStartOffset: 30 }, 'a deletion': { fate: 'deleted' } })) {
  test(`${what} in a clone deletes no segment, even after the original has stopped`, async () => {
    const world = await original();
    const clone = cloneOf(world);
    Object.assign(clone, change);
    await runBoth(clone, world);
    assert.match(problemsOf(world).join(), /^shared: .*The other one started later/);
    await clone.run(3 * settleRounds);
    assert.match(problemsOf(clone).join(), /^shared: .*This broker started later/);
    assert.equal(world.logStartOffset, 0);
    await world.assertNothingLost();
  });
}

test('the original keeps deleting beside a clone, and is healthy again once that has stopped', async () => {
  const world = await original();
  await runBoth(cloneOf(world), world);
  world.logStartOffset = 10;
  await world.run(2);
  assert.deepEqual(world.ranges, ['10-19', '20-29']);
  await world.run(settleRounds);
  assert.deepEqual(problemsOf(world), []);
});

test("a restarted broker deletes once its predecessor's heartbeat has expired, and removes that", async () => {
  const world = await original();
  world.kill();
  world.logStartOffset = 10;
  await world.run(4);
  assert.deepEqual([world.ranges.length, problemsOf(world)], [3, []]);
  await world.run(settleRounds);
  assert.deepEqual([world.ranges.length, problemsOf(world)], [2, []]);
  assert.equal((await duplicateHeartbeats(world.bucket, world.store.prefix)).size, 0);
});

test('a broker that cannot list the heartbeats deletes nothing, and says why', async () => {
  const world = await original();
  world.kill();
  world.bucket.fault = (call) => (call === 'list' ? 'forbidden' : null);
  world.logStartOffset = 10;
  await world.run(3 * settleRounds);
  assert.equal(world.ranges.length, 3);
  assert.match(problemsOf(world).join(), /^forbidden: list .*millrace-brokers/);
});
