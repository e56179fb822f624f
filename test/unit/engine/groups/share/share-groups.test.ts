/** Covers what the comparison with Apache Kafka cannot: timing, failures and reordered requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServedShareGroup } from '#engine/groups/share/served-share-group.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { idOf } from '../../../../support/clients/fake-group-topics.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { ShareHost, shareCalls } from './share-host.ts';

const { beat, alter, deleteOffsets, deleteGroup } = shareCalls;
const unavailable = errorCode.COORDINATOR_NOT_AVAILABLE;

function hostWithTopic(): ShareHost {
  const host = new ShareHost();
  host.topics.set('a', 2);
  return host;
}

function partitionsOf(host: ShareHost, id: string, withJobs = true): readonly number[] {
  host.ask(beat(id, host.served!.group.members.get(id)!.epoch), withJobs);
  return host.served!.group.members.get(id)!.assigned.get(idOf('a')) ?? [];
}

test('the heartbeat interval is short until a member gets its first assignment', () => {
  const host = hostWithTopic();
  host.own.clear();
  assert.equal(host.ask(beat('m', 0, ['a'])).heartbeatIntervalMs, 500);
  host.pass(500);
  assert.deepEqual(host.ask(beat('m', 2)), { memberId: 'm', memberEpoch: 2, heartbeatIntervalMs: 500 });
  host.pass(500);
  const assignment = { topicPartitions: [{ topicId: idOf('a'), partitions: [0, 1] }] };
  assert.deepEqual(host.ask(beat('m', 2)), { memberId: 'm', memberEpoch: 3, heartbeatIntervalMs: 5000, assignment });
});

test("group-level heartbeat and session settings apply within the broker's limits", () => {
  const host = hostWithTopic();
  host.own.set('share.heartbeat.interval.ms', '99000').set('share.session.timeout.ms', '50000');
  assert.equal(host.ask(beat('m', 0, ['none'])).heartbeatIntervalMs, 15_000);
  host.restart();
  host.pass(49_999);
  assert.equal(host.appends.length, 0);
  host.pass(1);
  host.endAppend(errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(host.served!.group.state, 'Stable');
  host.pass(1000);
  host.settle();
  host.pass(1_000_000);
  assert.deepEqual([host.machine.usage.share, host.machine.usage.bytes], [{ Empty: 1, Stable: 0 }, 0]);
});

test('a member is not removed if its session expires while its heartbeat is queued behind a write', () => {
  const host = hostWithTopic();
  host.ask(beat('m', 0, ['none']));
  host.pass(44_000);
  host.send(beat('other', 0, ['none']));
  host.send(beat('m', 2));
  host.pass(2000);
  host.settle();
  assert.deepEqual([...host.served!.group.members.keys()], ['m', 'other']);
});

test('a full group rejects new members and keeps its existing ones', () => {
  const host = hostWithTopic();
  for (let number = 0; number < 200; number++) host.send(beat(`m${number}`, 0, ['none']));
  assert.equal(host.ask(beat('more', 0, ['a'])).errorCode, errorCode.GROUP_MAX_SIZE_REACHED);
  assert.equal(host.ask(beat('m0', 0, ['a'])).errorCode, undefined);
});

test('a failed state initialization is retried, and only partitions added later start at offset 0', () => {
  const host = hostWithTopic();
  host.ask(beat('m', 0, ['a']), false);
  host.endJob((partition) => (partition === 1 ? unavailable : 0));
  assert.deepEqual(partitionsOf(host, 'm'), []);
  assert.deepEqual([...host.states.keys()], ['a-0']);
  host.pass(30_000);
  partitionsOf(host, 'm');
  assert.deepEqual(partitionsOf(host, 'm'), [0, 1]);
  assert.deepEqual(host.states.get('a-1'), { stateEpoch: 3, startOffset: -1 });
  host.topics.set('a', 3);
  partitionsOf(host, 'm');
  assert.equal(host.states.get('a-2')?.startOffset, 0);
});

test('a new coordinator immediately resumes pending initializations, with an epoch that fences the old request', () => {
  const host = hostWithTopic();
  host.ask(beat('m', 0, ['a']), false);
  const [old] = host.restart();
  partitionsOf(host, 'm');
  assert.deepEqual(host.states.get('a-0'), { stateEpoch: old.steps[0].start!.stateEpoch + 1, startOffset: -1 });
  assert.deepEqual(partitionsOf(host, 'm'), [0, 1]);
});

test('a group deletion fails if share state cannot be deleted, and a retry completes it', () => {
  const host = hostWithTopic();
  host.ask(alter('a', [0, 1], 5n));
  let results: unknown;
  host.send(deleteGroup(), (reply) => {
    results = reply;
  });
  host.settle(false);
  host.endJob((partition) => (partition === 1 ? unavailable : 0));
  assert.deepEqual([results, [...host.states.keys()]], [[{ groupId: 'g', errorCode: unavailable }], ['a-1']]);
  host.restart();
  assert.deepEqual(host.ask(deleteGroup()), [{ groupId: 'g', errorCode: 0 }]);
  assert.deepEqual([host.states.size, host.load().batched.size], [0, 0]);
});

test('an initialization from before a group deletion does not count for the recreated group', () => {
  const host = hostWithTopic();
  host.ask(beat('m', 0, ['a']), false);
  host.ask(beat('m', -1), false);
  host.ask(deleteGroup(), false);
  host.ask(beat('m', 0, ['a']), false);
  host.endJob();
  host.settle(false);
  assert.deepEqual(partitionsOf(host, 'm', false), []);
  host.settle();
  assert.deepEqual(partitionsOf(host, 'm'), [0, 1]);
  assert.deepEqual([...host.states.keys()], ['a-0', 'a-1']);
});

test('the second of two concurrent deletions gets GROUP_ID_NOT_FOUND', () => {
  const host = hostWithTopic();
  host.ask(alter('a', [0], 5n));
  const codes: unknown[] = [];
  for (const request of [deleteGroup(), deleteGroup()]) host.send(request, ([result]) => codes.push(result.errorCode));
  host.settle();
  assert.deepEqual(codes, [0, errorCode.GROUP_ID_NOT_FOUND]);
});

test('a new coordinator drops the partitions of a topic that was deleted before it loaded the group', () => {
  const host = hostWithTopic();
  host.ask(alter('a', [0], 5n));
  host.topics.delete('a');
  host.restart();
  host.settle();
  assert.equal(host.served!.group.head.partitions.initialized.size, 0);
});

/** Performs a random step: a member or admin request, a failed or late append or job, or a coordinator change. */
function disturb(host: ShareHost, random: SeededRandom): void {
  const [member, topic] = [`m${random.below(3)}`, random.oneIn(2) ? 'a' : 'b'];
  const epoch = host.served?.group.members.get(member)?.epoch ?? 1;
  const codeOf = (): number => (random.oneIn(8) ? errorCode.NOT_ENOUGH_REPLICAS : 0);
  const append = (): void => void (host.appends.length > 0 && host.endAppend(codeOf()));
  const job = (): void => void (host.jobs.length > 0 && host.endJob(codeOf));
  const steps = [
    ...[append, append, append, append, append, job, job],
    () => host.send(beat(member, 0, [topic])),
    () => host.send(beat(member, epoch)),
    () => host.send(beat(member, -1)),
    () => ['m0', 'm1', 'm2'].map((id) => host.send(beat(id, -1))),
    () => host.send([alter(topic, [random.below(3)], 1n), deleteOffsets(topic), deleteGroup()][random.below(3)]),
    () => host.pass(random.below(random.oneIn(4) ? 50_000 : 1000)),
    () => random.oneIn(5) && host.topics.set(topic, host.topics.find(topic)!.partitions + 1),
    () => random.oneIn(8) && host.restart(),
  ];
  steps[random.below(steps.length)]();
}

test('random scenarios end with all partitions assigned and initialized', () => {
  for (const seed of freshSeeds(60)) {
    const random = new SeededRandom(seed);
    const host = hostWithTopic();
    host.topics.set('b', 1);
    for (let step = 0; step < 150; step++) disturb(host, random);
    host.settle();
    assert.equal(host.pending.size, 0, `seed ${seed}`);
    for (let round = 0; round < 3; round++) {
      host.pass(30_000);
      host.settle();
      host.ask(beat('m0', 0, ['a']));
    }
    const { members, targets, head } = host.served!.group;
    const all = Array.from({ length: host.topics.find('a')!.partitions }, (_, partition) => partition);
    assert.deepEqual(partitionsOf(host, 'm0'), all, `seed ${seed}`);
    for (const partition of all) assert.ok(host.states.has(`a-${partition}`), `seed ${seed}`);
    const again = host.load();
    const { group } = again.batched.get('g') as ServedShareGroup;
    assert.deepEqual([group.members, group.targets, group.head.epoch], [members, targets, head.epoch], `seed ${seed}`);
    assert.equal(again.usage.bytes, host.machine.usage.bytes, `seed ${seed}`);
    host.ask(beat('m0', -1));
    assert.deepEqual([host.ask(deleteGroup())[0].errorCode, host.machine.usage.bytes], [0, 0], `seed ${seed}`);
  }
});

test('a member that leaves keeps no session timer, unless it joins again in the same batch', () => {
  const host = hostWithTopic();
  for (const id of ['gone', 'back']) host.ask(beat(id, 0, ['none']));
  for (const call of [beat('gone', -1), beat('back', -1), beat('back', 0, ['none'])]) host.send(call);
  host.settle();
  const hasTimer = (id: string) => host.served!.findTimer(id, 'session') !== undefined;
  assert.deepEqual([hasTimer('gone'), hasTimer('back')], [false, true]);
});
