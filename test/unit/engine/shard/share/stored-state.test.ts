/** The group has expelled a member whose connection stays open, and then an administrator changes its offsets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { shareStateTopic } from '#engine/protocol/share-state.ts';
import type { ShareMember } from '../../../../support/clients/share-member.ts';
import { ShareWorld } from '../../../../support/worlds/share-world.ts';

const { accept, release } = acknowledgeType;
const waiting = { maxWaitMs: 500 };
const stateEpoch = 5;

/** Of six records, the member has accepted 0 to 2 and 4, and released 3 and 5. */
async function setUp(): Promise<{ world: ShareWorld; old: ShareMember }> {
  const world = await ShareWorld.start({ configs: { 'share.auto.offset.reset': 'earliest' } });
  await world.reset(0, stateEpoch);
  await world.produce(6);
  const old = world.member('old');
  assert.equal(await old.take(waiting), '0-5x1');
  assert.equal(await old.settle([0, 5, accept, accept, accept, release, accept, release]), 'NONE');
  return { world, old };
}

async function recreateState(world: ShareWorld, epoch: number): Promise<void> {
  await world.deleteState();
  await world.reset(-1, epoch);
}

const changes: readonly (readonly [string, (world: ShareWorld) => Promise<void>, string])[] = [
  ['a reset backwards', (world) => world.reset(1), '1-5x1'],
  ['a reset backwards in the same epoch', (world) => world.reset(1, stateEpoch), '1-5x1'],
  ['a reset to the start offset in the same epoch', (world) => world.reset(3, stateEpoch), '3-5x1'],
  ['a reset forwards in the same epoch', (world) => world.reset(5, stateEpoch), '5-5x1'],
  ['a new group with a lower epoch', (world) => recreateState(world, 1), '0-5x1'],
  ['a new group with the same epoch', (world) => recreateState(world, stateEpoch), '0-5x1'],
];

for (const [name, change, expected] of changes) {
  test(`${name} applies both to a new member and to a returning member`, async () => {
    for (const isNew of [true, false]) {
      const { world, old } = await setUp();
      if (!isNew) await world.pass(45_000);
      await change(world);
      const member = isNew ? world.member('new') : old;
      assert.equal(await member.take(waiting), 'NOT_LEADER_OR_FOLLOWER');
      assert.equal(await member.take(waiting), expected);
    }
  });
}

test('a late acknowledgement does not advance the start offset of a recreated group', async () => {
  const { world, old } = await setUp();
  assert.equal(await old.take(), '3-3x2 5-5x2');
  await world.pass(20_000);
  await recreateState(world, 1);
  assert.equal(await old.settle([3, 3, accept]), 'NOT_LEADER_OR_FOLLOWER');
  assert.equal(await world.member('new').take(waiting), '0-5x1');
});

test('reloading unchanged share state keeps the locks, and a fetch without max wait still gets records', async () => {
  const { world, old } = await setUp();
  assert.equal(await old.take({ maxRecords: 1, shareAcquireMode: 1 }), '3-3x2');
  const member = world.member('new');
  assert.equal(await member.take(), '5-5x2');
  await world.pass(20_000);
  assert.equal(await old.settle([3, 3, accept]), 'NONE');
  await world.produce(1);
  await world.pass(1_000);
  assert.equal(await member.take(), '6-6x1');
  assert.equal((await world.stored()).startOffset, 5);
});

test('while the share state cannot be reloaded, fetches return no records and locks are kept', async () => {
  const { world, old } = await setUp();
  assert.equal(await old.take({ maxRecords: 1, shareAcquireMode: 1 }), '3-3x2');
  await world.lead(shareStateTopic, 2, 1);
  const member = world.member('new');
  const empty = member.take(waiting);
  await world.pass(2_000);
  assert.equal(await empty, '');
  await world.lead(shareStateTopic, 1, 2);
  await world.pass(1_000);
  assert.equal(await member.take(), '5-5x2');
  assert.equal(await old.settle([3, 3, accept]), 'NONE');
});
