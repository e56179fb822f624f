/** Limits on the number and size of the groups, member IDs and members that clients can create. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import type { GroupCall } from '#engine/protocol/group-calls.ts';
import { assertProportional } from '../../../support/nodes/growth.ts';
import { calls, GroupScenario } from './group-scenario.ts';

function joining(scenario: GroupScenario, name: string, more: object = {}, metadataBytes = 0): GroupCall {
  const call = calls.join!(scenario.client(name), { version: '3' }, name);
  assert.ok(call.api === 'joinGroup');
  const protocols = [{ name: 'range', metadata: new Uint8Array(metadataBytes), unknownTaggedFields: [] }];
  return { ...call, request: { ...call.request, protocols, ...more } };
}

test('a member is rejected if its metadata exceeds the per-member or the total limit', () => {
  const scenario = new GroupScenario();
  scenario.call('huge', joining(scenario, 'huge', {}, groupLimits.memberBytes + 1));
  assert.match(scenario.lines.join(), /refused INVALID_REQUEST/);
  const max = Math.floor(groupLimits.memberBytesPerPartition / (groupLimits.memberBytes - 1000));
  for (let n = 0; n < max; n++)
    scenario.call(`m${n}`, joining(scenario, `m${n}`, { groupId: `g${n % 3}` }, groupLimits.memberBytes - 1000));
  assert.doesNotMatch(scenario.lines.join(), /COORDINATOR_NOT_AVAILABLE/);
  scenario.call('last', joining(scenario, 'last', {}, groupLimits.memberBytes - 1000));
  assert.match(scenario.lines.join(), /last join refused COORDINATOR_NOT_AVAILABLE/);
  // An evicted member makes room.
  scenario.advance(1_000_000);
  scenario.call('late', joining(scenario, 'late', {}, groupLimits.memberBytes - 1000));
  assert.doesNotMatch(scenario.lines.join(), /late join refused/);
});

test('an existing member can rejoin even when the total metadata limit is reached', () => {
  const scenario = new GroupScenario();
  scenario.config = { ...scenario.config, initialRebalanceDelayMs: 0 };
  const bytes = groupLimits.memberBytes - 1000;
  const max = Math.floor(groupLimits.memberBytesPerPartition / bytes);
  scenario.client('m1').instanceId = 'i';
  for (let n = 0; n < max; n++) scenario.call(`m${n}`, joining(scenario, `m${n}`, { groupId: `g${n}` }, bytes));
  scenario.advance(0);
  scenario.call('late', joining(scenario, 'late', {}, bytes));
  assert.match(scenario.lines.at(-1)!, /late join refused COORDINATOR_NOT_AVAILABLE/);
  scenario.call('m0', joining(scenario, 'm0', { groupId: 'g0' }, bytes + 1));
  assert.match(scenario.lines.at(-1)!, /m0 joined as .* generation 2/);
  // A restarted instance does not know its member id.
  scenario.client('m1').memberId = '';
  scenario.call('m1', joining(scenario, 'm1', { groupId: 'g1' }, bytes));
  assert.match(scenario.lines.at(-1)!, /m1 joined as .* generation 2/);
});

test('the metadata limit counts per-entry overhead, so many empty protocols are rejected', () => {
  const scenario = new GroupScenario();
  const metadata = new Uint8Array(0);
  const protocols = Array.from({ length: 100_000 }, (_, n) => ({ name: String(n), metadata, unknownTaggedFields: [] }));
  scenario.call('a', joining(scenario, 'a', { protocols }));
  assert.match(scenario.lines.at(-1)!, /a join refused INVALID_REQUEST/);
});

test('the numbers of pending members and of groups are limited', () => {
  const scenario = new GroupScenario();
  const joinByNew = (name: string, groupId: string): void => {
    const call = joining(scenario, name, { groupId });
    assert.ok(call.api === 'joinGroup');
    scenario.call(name, { ...call, caller: { ...call.caller, version: 9 } });
    scenario.client(name).memberId = '';
  };
  for (let n = 0; n < groupLimits.pendingJoins; n++) joinByNew('a', 'g');
  joinByNew('b', 'g');
  assert.match(scenario.lines.at(-1)!, /b join refused GROUP_MAX_SIZE_REACHED/);
  for (let n = scenario.machine.groups.size; n < groupLimits.groupsPerPartition; n++) joinByNew('c', `made-${n}`);
  assert.equal(scenario.machine.groups.size, groupLimits.groupsPerPartition);
  joinByNew('d', 'one more');
  assert.match(scenario.lines.at(-1)!, /d join refused COORDINATOR_NOT_AVAILABLE/);
  // Groups whose pending members never joined and that have no commits are removed.
  scenario.config = { ...scenario.config, maxSessionTimeoutMs: 20_000 };
  scenario.advance(200_000);
  assert.equal(scenario.machine.groups.size, 0);
});

test('an assignment over the memory limit is rejected, and the group rebalances again', () => {
  const scenario = new GroupScenario();
  scenario.config = { ...scenario.config, initialRebalanceDelayMs: 0 };
  const assignment = new Uint8Array(1_000_000);
  const count = Math.ceil(groupLimits.memberBytesPerPartition / assignment.length);
  const names = Array.from({ length: count }, (_, n) => `m${n}`);
  for (const [n, name] of names.entries()) scenario.call(name, joining(scenario, name, { groupId: `g${n}` }));
  scenario.advance(0);
  const sync = (name: string, n: number): void => {
    const { memberId } = scenario.client(name);
    const call = calls.sync!(scenario.client(name), { group: `g${n}` }, name);
    assert.ok(call.api === 'syncGroup');
    const assignments = [{ memberId, assignment, unknownTaggedFields: [] }];
    scenario.call(name, { ...call, request: { ...call.request, assignments } });
  };
  for (const [n, name] of names.entries()) {
    // A group's assignments are charged once, even across generations.
    if (n === count - 1) {
      scenario.call('m0', joining(scenario, 'm0', { groupId: 'g0' }));
      sync('m0', 0);
    }
    sync(name, n);
  }
  const refused = scenario.lines.filter((line) => line.includes('refused')).map((line) => line.trim());
  assert.deepEqual(refused, [`0 ${names.at(-1)} sync refused COORDINATOR_NOT_AVAILABLE`]);
  assert.equal(scenario.machine.groups.get(`g${count - 1}`)?.state, 'PreparingRebalance');
  scenario.advance(1_000_000);
  assert.equal(scenario.machine.usage.bytes, 0);
});

test('long pending member IDs count towards the member metadata limit', () => {
  const scenario = new GroupScenario();
  const clientId = 'c'.repeat(32_000);
  for (const version of [3, 9]) {
    const before = scenario.machine.usage.bytes;
    const call = joining(scenario, `m${version}`, { groupId: `g${version}` });
    assert.ok(call.api === 'joinGroup');
    scenario.call(`m${version}`, { ...call, caller: { ...call.caller, clientId, version } });
    assert.ok(scenario.machine.usage.bytes >= before + clientId.length);
  }
  scenario.advance(1_000_000);
  assert.equal(scenario.machine.usage.bytes, 0);
});

test('listing many groups with many state filters takes linear time', async () => {
  await assertProportional(1000, (count) => {
    const scenario = new GroupScenario();
    for (let n = 0; n < count; n++) {
      const value = { protocolType: '', generation: 0, protocol: null, leader: null, members: [] };
      scenario.machine.replay({ kind: 'group', groupId: `g${n}`, value }, n, null);
    }
    const statesFilter = Array.from({ length: count }, (_, n) => `no state ${n}`);
    scenario.machine.call({ api: 'listGroups', statesFilter, typesFilter: statesFilter }, 1, scenario.now);
    scenario.machine.call(
      { api: 'listGroups', statesFilter: ['EMPTY', ...statesFilter], typesFilter: [] },
      2,
      scenario.now,
    );
    const [none, all] = scenario.machine
      .takeEffects()
      .map((effect) => (effect.kind === 'response' ? effect.reply : []));
    assert.deepEqual([(none as object[]).length, (all as object[]).length], [0, count]);
  });
});

const value = { offset: 1n, leaderEpoch: -1, metadata: '', commitTimestampMs: 0, expireTimestampMs: -1 };

function replayOffset({ machine }: GroupScenario, groupId: string, topic: string, partition: number): void {
  machine.replay({ kind: 'offset', groupId, topic, partition, value: { ...value, topicId: zeroUuid } }, 1, null);
}

function tombstonesOf({ machine }: GroupScenario): number {
  return machine.takeEffects().flatMap((effect) => (effect.kind === 'append' ? effect.records : [])).length;
}

test('offsets expire in batches, yielding to other work in between', () => {
  const scenario = new GroupScenario();
  for (let group = 0; group < 100; group++) {
    for (let partition = 0; partition < 1000; partition++) replayOffset(scenario, `g${group}`, 't', partition);
  }
  scenario.machine.advance({ monotonicMs: scenario.machine.nextDeadlineMs, wallMs: 1e12 });
  const count = tombstonesOf(scenario);
  assert.ok(count > 0 && count <= groupLimits.offsetsPerExpiry + 1000, `${count} at once`);
});

test('deleting topics one by one removes their offsets in linear time', async () => {
  await assertProportional(1000, (count) => {
    const scenario = new GroupScenario();
    for (let topic = 0; topic < count; topic++) replayOffset(scenario, 'g', `t${topic}`, 0);
    for (let topic = 0; topic < count; topic++)
      scenario.machine.topicsDeleted([{ name: `t${topic}`, id: zeroUuid }], scenario.now);
    assert.equal(tombstonesOf(scenario), count);
  });
});

test('a duplicate member in a record is loaded once, and the group keeps working', () => {
  const scenario = new GroupScenario();
  const noBytes = new Uint8Array(0);
  const member = { memberId: 'm', clientId: 'c', clientHost: '/h', sessionTimeout: 10_000, subscription: noBytes };
  const members = [member, member].map((one) => ({ ...one, rebalanceTimeout: 10_000, assignment: noBytes }));
  const value = { protocolType: 'consumer', generation: 1, protocol: 'range', leader: 'm', members };
  scenario.log.push({ kind: 'group', groupId: 'g', value });
  scenario.restart();
  scenario.call('a', joining(scenario, 'a'));
  scenario.advance(10_000);
  assert.match(scenario.lines.join(), /a joined as a-1 generation 2 range leads/);
  scenario.advance(1_000_000);
  assert.equal(scenario.machine.usage.bytes, 0);
});
