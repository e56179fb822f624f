/** The reasons for rebalances of classic groups that `millrace group rebalances` shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupCall } from '#engine/protocol/group-calls.ts';
import { calls, GroupScenario, type Words } from './group-scenario.ts';

/** A group with two members: `a` is the leader, `b` a follower. `i` is the next id that a member gets. */
function pair(): GroupScenario {
  const scenario = new GroupScenario();
  for (const name of ['a', 'b']) {
    runAction(scenario, name, 'join');
    runAction(scenario, name, 'join');
  }
  scenario.advance(6000);
  settle(scenario);
  return scenario;
}

function runAction(scenario: GroupScenario, name: string, what: string, words: Words = {}): void {
  scenario.call(name, calls[what]!(scenario.client(name), words, name));
}

function settle(scenario: GroupScenario): void {
  for (const name of ['a', 'b']) runAction(scenario, name, 'sync');
}

function reasons(scenario: GroupScenario): string[] {
  return scenario.machine.rebalances.of('g').map(({ epochOrGeneration, reason, ...members }) => {
    const came = (['joined', 'left', 'timedOut'] as const).map((way) => members[way].names.join(' '));
    return `${epochOrGeneration}: ${reason} [${came.join('|')}]`;
  });
}

test('members that join and leave are named, with the reason that they gave', () => {
  const scenario = pair();
  assert.deepEqual(reasons(scenario), ['1: a-1 joins [a-1 b-2||]']);
  const leave = calls.leave!(scenario.client('b'), {}, 'b') as Extract<GroupCall, { api: 'leaveGroup' }>;
  const withReason = (reason: string): GroupCall => {
    const members = leave.request.members.map((member) => ({ ...member, reason }));
    return { ...leave, request: { ...leave.request, members } };
  };
  scenario.call('b', withReason('consumer poll timeout has expired.'));
  assert.equal(reasons(scenario).at(-1), '2: b-2 did not poll for 60 s [||b-2]');
  runAction(scenario, 'a', 'join');
  runAction(scenario, 'a', 'sync');
  runAction(scenario, 'a', 'leave');
  assert.equal(reasons(scenario).at(-1), '3: a-1 left (no reason given) [|a-1|]');
});

test('members that time out are recorded, even while others join', () => {
  const scenario = pair();
  for (let beats = 0; beats < 3; beats++) {
    scenario.advance(4000);
    runAction(scenario, 'a', 'beat');
  }
  assert.equal(reasons(scenario).at(-1), '2: b-2 sent no heartbeat for 10 s [||b-2]');

  const slow = pair();
  runAction(slow, 'a', 'join');
  for (let beats = 0; beats < 10; beats++) {
    slow.advance(6000);
    runAction(slow, 'b', 'beat');
  }
  assert.equal(
    reasons(slow).at(-1),
    '2: the leader a-1 rejoined: topics or partitions may have changed; no JoinGroup was received from b-2 within 60 s [||b-2]',
  );
});
