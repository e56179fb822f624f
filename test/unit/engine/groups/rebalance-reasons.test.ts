/** The reasons for rebalances of classic groups that `millrace group rebalances` shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupCall } from '#engine/protocol/group-calls.ts';
import { calls, GroupStory, type Words } from './group-story.ts';

/** A group with two members: `a` is the leader, `b` a follower. `i` is the next id that a member gets. */
function pair(): GroupStory {
  const story = new GroupStory();
  for (const name of ['a', 'b']) {
    does(story, name, 'join');
    does(story, name, 'join');
  }
  story.advance(6000);
  settle(story);
  return story;
}

function does(story: GroupStory, name: string, what: string, words: Words = {}): void {
  story.call(name, calls[what]!(story.client(name), words, name));
}

function settle(story: GroupStory): void {
  for (const name of ['a', 'b']) does(story, name, 'sync');
}

function reasons(story: GroupStory): string[] {
  return story.machine.rebalances.of('g').map(({ epochOrGeneration, reason, ...members }) => {
    const came = (['joined', 'left', 'timedOut'] as const).map((way) => members[way].names.join(' '));
    return `${epochOrGeneration}: ${reason} [${came.join('|')}]`;
  });
}

test('members that join and leave are named, with the reason that they gave', () => {
  const story = pair();
  assert.deepEqual(reasons(story), ['1: a-1 joins [a-1 b-2||]']);
  const leave = calls.leave!(story.client('b'), {}, 'b') as Extract<GroupCall, { api: 'leaveGroup' }>;
  const withReason = (reason: string): GroupCall => {
    const members = leave.request.members.map((member) => ({ ...member, reason }));
    return { ...leave, request: { ...leave.request, members } };
  };
  story.call('b', withReason('consumer poll timeout has expired.'));
  assert.equal(reasons(story).at(-1), '2: b-2 did not poll for 60 s [||b-2]');
  does(story, 'a', 'join');
  does(story, 'a', 'sync');
  does(story, 'a', 'leave');
  assert.equal(reasons(story).at(-1), '3: a-1 left (it gave no reason) [|a-1|]');
});

test('members that time out are named, also while others join', () => {
  const story = pair();
  for (let beats = 0; beats < 3; beats++) {
    story.advance(4000);
    does(story, 'a', 'beat');
  }
  assert.equal(reasons(story).at(-1), '2: b-2 sent no heartbeat for 10 s [||b-2]');

  const slow = pair();
  does(slow, 'a', 'join');
  for (let beats = 0; beats < 10; beats++) {
    slow.advance(6000);
    does(slow, 'b', 'beat');
  }
  assert.equal(
    reasons(slow).at(-1),
    '2: the leader a-1 joins again: topics or partitions may have changed; no JoinGroup came from b-2 within 60 s [||b-2]',
  );
});
