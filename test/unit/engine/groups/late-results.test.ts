/** Assignments and appends whose results arrive after the group or its coordinator has changed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import type { TargetsFound } from '#engine/groups/types.ts';
import * as beatCodec from '#engine/protocol/generated/consumer-group-heartbeat-request.js';
import { idOf } from '../../../support/clients/fake-group-topics.ts';
import { ShareHost } from './share/share-host.ts';
import { StreamsWorld, withDefaults } from './streams/streams-world.ts';

/** Member `m` of instance `i` has joined a group that is so large that another thread computes its assignment. */
function assigning() {
  const host = new ShareHost();
  host.topics.set('a', groupLimits.assignedAtOnce);
  const beat = (memberId: string, memberEpoch: number) => {
    const fields = { instanceId: 'i', rebalanceTimeoutMs: 1000, subscribedTopicNames: ['a'], topicPartitions: [] };
    const request = withDefaults(beatCodec, { groupId: 'g', memberId, memberEpoch, ...fields }, 1);
    const caller = { clientId: 'c', clientHost: '/h', version: 1 };
    return host.ask({ api: 'consumerHeartbeat', request, caller, patternFault: null }, false);
  };
  /** Completes the oldest job, and returns the kinds of the records that this writes. */
  const finish = (targets: TargetsFound['targets'] = new Map([['m', new Map([[idOf('a'), [7]]])]])): string[] => {
    const { job } = host.jobs.shift() as unknown as TargetsFound;
    const { length } = host.log;
    host.machine.call({ api: 'targetsFound', groupId: 'g', job, targets }, 0, host.now);
    host.take();
    host.settle(false);
    return host.log.slice(length).map(({ kind }) => kind);
  };
  return { beat, finish, epoch: beat('m', 0).memberEpoch! };
}

test('an assignment is dropped if the group has become empty while it was computed', () => {
  const { beat, finish } = assigning();
  beat('m', -1);
  assert.deepEqual(finish(), []);
});

test('an assignment that has failed is computed again after the next heartbeat', () => {
  const { beat, finish, epoch } = assigning();
  assert.deepEqual(finish(null), []);
  beat('m', epoch);
  assert.deepEqual(finish(), ['target', 'targetEpoch']);
});

test("a static member that has restarted while its assignment was computed gets its predecessor's partitions", () => {
  const { beat, finish } = assigning();
  beat('m', -2);
  const { memberEpoch } = beat('next', 0);
  finish();
  assert.deepEqual(beat('next', memberEpoch!).assignment?.topicPartitions, [{ topicId: idOf('a'), partitions: [7] }]);
});

test('a commit that has timed out still takes effect, unless the coordinator has been unloaded', () => {
  for (const isUnloaded of [false, true]) {
    const world = new StreamsWorld();
    const a = world.thread('a');
    world.rounds(a);
    world.isHolding = true;
    world.commit(a, 5n);
    world.pass(5000);
    if (isUnloaded) world.machine.unload(world.now);
    world.release();
    assert.equal(world.machine.offsets.get('g', 'in', 0)?.offset, isUnloaded ? undefined : 5n);
  }
});
