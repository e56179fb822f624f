/** Scenarios of group requests. Each runs against one node and records its responses. */
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import {
  bytes,
  commitOf,
  deletion,
  type JoinFields,
  joining,
  type RecordingClient,
  states,
} from '../../support/apache/group-listener.ts';
import { coordinators, offsetsOnly } from './group-offset-scenarios.ts';
import { fullGroup, instancesInRebalance, memberTimeouts } from './group-rebalance-scenarios.ts';

/** Joins as in version 4 and later: gets a member ID, and then joins with it. */
async function join(
  node: RecordingClient,
  name: string,
  groupId: string,
  more: JoinFields = {},
): Promise<JoinGroupResponse> {
  const first = (await node.ask(apiKey.JoinGroup, 9, joining(groupId, more))) as JoinGroupResponse;
  node.name(first.memberId, `<${name}>`);
  node.keep(`${name} asks to join`, first);
  const second = await node.ask(apiKey.JoinGroup, 9, joining(groupId, { ...more, memberId: first.memberId }));
  node.keep(`${name} joins`, second);
  return second as JoinGroupResponse;
}

function syncRequest(groupId: string, generationId: number, memberId: string, assignments: object[] = []): object {
  return { groupId, generationId, memberId, protocolType: 'consumer', protocolName: 'range', assignments };
}

/** A single member joins, syncs, commits, is described and leaves, with invalid requests at each stage. */
async function singleMember(node: RecordingClient): Promise<void> {
  const group = 'alone';
  await unknownMembers(node, group);
  await invalidJoins(node, group);
  const joined = await join(node, 'm', group);
  await assigned(node, group, joined);
  await served(node, group, joined);
  await left(node, group, joined);
}

/** Requests that fail because the group does not exist. */
async function unknownMembers(node: RecordingClient, group: string): Promise<void> {
  await states(node, group);
  await node.say('heartbeat of nobody', apiKey.Heartbeat, 4, { groupId: group, generationId: 1, memberId: 'x' });
  await node.say('sync of nobody', apiKey.SyncGroup, 5, syncRequest(group, 1, 'x'));
  for (const version of [2, 5]) {
    const leaving =
      version < 3 ? { memberId: 'x' } : { members: [{ memberId: 'x' }, { memberId: '', groupInstanceId: 'i' }] };
    await node.say(`leave of nobody, version ${version}`, apiKey.LeaveGroup, version, { groupId: group, ...leaving });
  }
  await node.say('join with an id of no group', apiKey.JoinGroup, 9, joining(group, { memberId: 'x' }));
  await node.say(
    'commit with a generation to no group',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: 3, memberId: 'x' }),
  );
  await node.say(
    'commit with a generation to no group, version 9',
    apiKey.OffsetCommit,
    9,
    commitOf(group, { generationIdOrMemberEpoch: 3, memberId: 'x' }),
  );
}

/** Invalid first joins. */
async function invalidJoins(node: RecordingClient, group: string): Promise<void> {
  await node.say('no protocols', apiKey.JoinGroup, 9, joining('alone-2', { protocols: [] }));
  await node.say('no protocol type', apiKey.JoinGroup, 9, joining('alone-2', { protocolType: '' }));
  await states(node, 'alone-2');
  await node.say('too short a session', apiKey.JoinGroup, 9, joining(group, { sessionTimeoutMs: 10 }));
  await node.say('too long a session', apiKey.JoinGroup, 9, joining(group, { sessionTimeoutMs: 10_000_000 }));
  await node.say('an empty group id', apiKey.JoinGroup, 9, joining(''));
  await node.say('an empty group id at sync', apiKey.SyncGroup, 5, syncRequest('', 1, 'x'));
  await node.say('an empty group id at heartbeat', apiKey.Heartbeat, 4, {
    groupId: '',
    generationId: 1,
    memberId: 'x',
  });
  await node.say('an empty group id at leave', apiKey.LeaveGroup, 5, { groupId: '', members: [{ memberId: 'x' }] });
}

/** Requests between the first generation's join and its assignment. */
async function assigned(
  node: RecordingClient,
  group: string,
  { memberId, generationId }: JoinGroupResponse,
): Promise<void> {
  await states(node, group);
  await node.say(
    'commit before the assignment',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: generationId, memberId }),
  );
  await node.say('heartbeat before the assignment', apiKey.Heartbeat, 4, { groupId: group, generationId, memberId });
  await node.say('joins again, the same', apiKey.JoinGroup, 9, joining(group, { memberId }));
  await node.say('sync of another generation', apiKey.SyncGroup, 5, syncRequest(group, generationId + 1, memberId));
  await node.say('sync of another protocol', apiKey.SyncGroup, 5, {
    ...syncRequest(group, generationId, memberId),
    protocolName: 'other',
  });
  await node.say('sync of another type', apiKey.SyncGroup, 5, {
    ...syncRequest(group, generationId, memberId),
    protocolType: 'other',
  });
  await node.say('sync without protocol', apiKey.SyncGroup, 5, {
    ...syncRequest(group, generationId, memberId),
    protocolName: null,
  });
  await node.say('sync of a stranger', apiKey.SyncGroup, 5, syncRequest(group, generationId, 'x'));
  await node.say(
    'sync',
    apiKey.SyncGroup,
    5,
    syncRequest(group, generationId, memberId, [{ memberId, assignment: bytes('mine') }]),
  );
  await node.say('sync again', apiKey.SyncGroup, 5, syncRequest(group, generationId, memberId));
  await node.say('sync again, version 4', apiKey.SyncGroup, 4, { groupId: group, generationId, memberId });
  await states(node, group);
}

/** Requests from a member of a stable group. */
async function served(
  node: RecordingClient,
  group: string,
  { memberId, generationId }: JoinGroupResponse,
): Promise<void> {
  await node.say('heartbeat', apiKey.Heartbeat, 4, { groupId: group, generationId, memberId });
  await node.say('heartbeat of another generation', apiKey.Heartbeat, 4, { groupId: group, generationId: 9, memberId });
  await node.say('heartbeat of a stranger', apiKey.Heartbeat, 4, { groupId: group, generationId, memberId: 'x' });
  await node.say('heartbeat of an instance', apiKey.Heartbeat, 4, {
    groupId: group,
    generationId,
    memberId,
    groupInstanceId: 'i',
  });
  await node.say(
    'commit of a stranger',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: generationId, memberId: 'x' }),
  );
  await node.say(
    'commit of another generation',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: 9, memberId }),
  );
  await node.say('commit of no member', apiKey.OffsetCommit, 8, commitOf(group, {}));
  await node.say(
    'commit',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: generationId, memberId }),
  );
}

/** Operations that fail while the group has a member succeed after it has left. */
async function left(
  node: RecordingClient,
  group: string,
  { memberId, generationId }: JoinGroupResponse,
): Promise<void> {
  await node.say('another type joins', apiKey.JoinGroup, 9, joining(group, { protocolType: 'connect' }));
  await node.say(
    'another protocol joins',
    apiKey.JoinGroup,
    9,
    joining(group, { protocols: [{ name: 'x', metadata: bytes('') }] }),
  );
  await node.say('group deleted with a member', apiKey.DeleteGroups, 2, { groupsNames: [group, 'never', '', 'never'] });
  await node.say('offsets deleted of a subscribed topic', apiKey.OffsetDelete, 0, deletion(group, ['a', 'b', 'nope']));
  await node.say('offsets deleted of no group', apiKey.OffsetDelete, 0, deletion('never', ['a']));
  await node.say('offsets deleted of the empty group id', apiKey.OffsetDelete, 0, deletion('', ['a']));
  await node.say('leave by a stranger', apiKey.LeaveGroup, 5, { groupId: group, members: [{ memberId: 'x' }] });
  await node.say('leave', apiKey.LeaveGroup, 5, { groupId: group, members: [{ memberId, reason: 'tired' }] });
  await states(node, group);
  await node.say('heartbeat after leaving', apiKey.Heartbeat, 4, { groupId: group, generationId, memberId });
  await node.say('offsets deleted of an empty group', apiKey.OffsetDelete, 0, deletion(group, ['a', 'b', 'nope']));
  await node.say('list', apiKey.ListGroups, 5, {});
  await node.say('group deleted', apiKey.DeleteGroups, 2, { groupsNames: [group] });
  await states(node, group);
}

/** Two members go through a rebalance, an assignment, a metadata change and leaving. */
async function severalMembers(node: RecordingClient): Promise<void> {
  const group = 'together';
  const one = await join(node, 'one', group);
  node.keep('one syncs', await node.ask(apiKey.SyncGroup, 5, syncRequest(group, one.generationId, one.memberId)));
  const first = (await node.ask(apiKey.JoinGroup, 9, joining(group))) as JoinGroupResponse;
  node.name(first.memberId, '<two>');
  node.keep('two asks to join', first);
  await node.say('heartbeat of one', apiKey.Heartbeat, 4, {
    groupId: group,
    generationId: one.generationId,
    memberId: one.memberId,
  });
  const waiting = node.ask(apiKey.JoinGroup, 9, joining(group, { memberId: first.memberId }));
  await heard(node, group, one);
  await states(node, group);
  await node.say(
    'commit during the rebalance',
    apiKey.OffsetCommit,
    8,
    commitOf(group, { generationIdOrMemberEpoch: one.generationId, memberId: one.memberId }),
  );
  await node.say('sync during the rebalance', apiKey.SyncGroup, 5, syncRequest(group, one.generationId, one.memberId));
  const again = await node.ask(apiKey.JoinGroup, 9, joining(group, { memberId: one.memberId }));
  node.keep('one joins again', again);
  const second = (await waiting) as JoinGroupResponse;
  node.keep('two joins', second);
  const { generationId } = second;
  const follower = node.ask(apiKey.SyncGroup, 5, syncRequest(group, generationId, second.memberId));
  const assignments = [
    { memberId: one.memberId, assignment: bytes('1') },
    { memberId: 'unknown', assignment: bytes('?') },
  ];
  node.keep(
    'the leader syncs',
    await node.ask(apiKey.SyncGroup, 5, syncRequest(group, generationId, one.memberId, assignments)),
  );
  node.keep('the follower syncs', await follower);
  await node.say('the follower joins, unchanged', apiKey.JoinGroup, 9, joining(group, { memberId: second.memberId }));
  for (const version of [0, 1, 2, 7, 8, 10])
    await committed(node, version, group, { generationId, memberId: second.memberId });
  await node.say('the leader leaves by version 2', apiKey.LeaveGroup, 2, { groupId: group, memberId: one.memberId });
  await node.say('heartbeat of two', apiKey.Heartbeat, 4, { groupId: group, generationId, memberId: second.memberId });
  const last = (await node.ask(
    apiKey.JoinGroup,
    9,
    joining(group, { memberId: second.memberId }),
  )) as JoinGroupResponse;
  node.keep('two joins and leads', last);
  node.keep(
    'two leaves',
    await node.ask(apiKey.LeaveGroup, 5, { groupId: group, members: [{ memberId: second.memberId }] }),
  );
  await states(node, group);
}

async function heard(
  node: RecordingClient,
  groupId: string,
  { memberId, generationId }: JoinGroupResponse,
): Promise<void> {
  for (;;) {
    const beat = (await node.ask(apiKey.Heartbeat, 4, { groupId, generationId, memberId })) as { errorCode: number };
    if (beat.errorCode === errorCode.REBALANCE_IN_PROGRESS) return;
    await delay(20);
  }
}

async function committed(
  node: RecordingClient,
  version: number,
  groupId: string,
  member: { generationId: number; memberId: string },
): Promise<void> {
  if (version < 2) return;
  const partitions = [
    {
      partitionIndex: 0,
      committedOffset: BigInt(version),
      committedMetadata: `v${version}`,
      ...(version >= 6 ? { committedLeaderEpoch: 2 } : {}),
    },
    { partitionIndex: 77, committedOffset: 1n, committedMetadata: null },
    { partitionIndex: 1, committedOffset: 1n, committedMetadata: 'x'.repeat(5000) },
  ];
  const topics =
    version >= 10
      ? [
          { topicId: node.topicId('a'), partitions },
          { topicId: node.topicId('never'), partitions },
        ]
      : [
          { name: 'a', partitions },
          { name: 'never', partitions },
          { name: 'bad name', partitions },
        ];
  const { generationId, memberId } = member;
  await node.say(`commit by version ${version}`, apiKey.OffsetCommit, version, {
    groupId,
    generationIdOrMemberEpoch: generationId,
    memberId,
    topics,
  });
}

/** Static members are replaced without a rebalance, fenced, and removed by instance ID. */
async function staticMembers(node: RecordingClient): Promise<void> {
  const group = 'instances';
  const one = (await node.ask(apiKey.JoinGroup, 9, joining(group, { groupInstanceId: 'i' }))) as JoinGroupResponse;
  node.name(one.memberId, '<one>');
  node.keep('an instance joins', one);
  node.keep(
    'it syncs',
    await node.ask(apiKey.SyncGroup, 5, {
      ...syncRequest(group, one.generationId, one.memberId, [{ memberId: one.memberId, assignment: bytes('1') }]),
      groupInstanceId: 'i',
    }),
  );
  await states(node, group);
  for (const version of [8, 9]) {
    const again = (await node.ask(
      apiKey.JoinGroup,
      version,
      joining(group, { groupInstanceId: 'i' }),
    )) as JoinGroupResponse;
    node.name(again.memberId, `<again by ${version}>`);
    node.keep(`the instance starts again by version ${version}`, again);
    const { generationId } = again;
    await node.say('it syncs', apiKey.SyncGroup, 5, {
      ...syncRequest(group, generationId, again.memberId),
      groupInstanceId: 'i',
    });
    const before = { groupId: group, generationId, memberId: one.memberId, groupInstanceId: 'i' };
    await node.say('its former self beats', apiKey.Heartbeat, 4, before);
    await node.say('its former self beats without the instance', apiKey.Heartbeat, 4, {
      ...before,
      groupInstanceId: null,
    });
    await node.say(
      'its former self joins',
      apiKey.JoinGroup,
      9,
      joining(group, { memberId: one.memberId, groupInstanceId: 'i' }),
    );
    await node.say('its former self syncs', apiKey.SyncGroup, 5, {
      ...syncRequest(group, generationId, one.memberId),
      groupInstanceId: 'i',
    });
    await node.say(
      'its former self commits',
      apiKey.OffsetCommit,
      8,
      commitOf(group, { generationIdOrMemberEpoch: generationId, memberId: one.memberId, groupInstanceId: 'i' }),
    );
    await node.say('its former self leaves', apiKey.LeaveGroup, 5, {
      groupId: group,
      members: [{ memberId: one.memberId, groupInstanceId: 'i' }],
    });
  }
  await node.say(
    'an unknown instance joins with an id',
    apiKey.JoinGroup,
    9,
    joining(group, { memberId: 'x', groupInstanceId: 'j' }),
  );
  await node.say('an unknown instance leaves', apiKey.LeaveGroup, 5, {
    groupId: group,
    members: [{ memberId: '', groupInstanceId: 'j' }],
  });
  await node.say('the instance is put out', apiKey.LeaveGroup, 5, {
    groupId: group,
    members: [{ memberId: '', groupInstanceId: 'i' }],
  });
  await states(node, group);
}

/** Old versions, in which a member has no id before it joins. */
async function oldVersions(node: RecordingClient): Promise<void> {
  for (const version of [0, 1, 2, 3]) {
    const group = `old-${version}`;
    const message = joining(group) as Record<string, unknown>;
    if (version === 0) delete message.rebalanceTimeoutMs;
    const joined = (await node.ask(apiKey.JoinGroup, version, message)) as JoinGroupResponse;
    node.name(joined.memberId, `<m${version}>`);
    node.keep(`joins by version ${version}`, joined);
    const { memberId, generationId } = joined;
    const assignments = [{ memberId, assignment: bytes('1') }];
    await node.say('syncs', apiKey.SyncGroup, Math.min(version, 2), {
      groupId: group,
      generationId,
      memberId,
      assignments,
    });
    await node.say('beats', apiKey.Heartbeat, Math.min(version, 2), { groupId: group, generationId, memberId });
    await node.say('leaves', apiKey.LeaveGroup, Math.min(version, 2), { groupId: group, memberId });
  }
}

export const groupScenarios: Readonly<Record<string, (node: RecordingClient) => Promise<void>>> = {
  'coordinator lookup': coordinators,
  'a single classic member': singleMember,
  'two members': severalMembers,
  'static classic members': staticMembers,
  'a group with offsets but no members': offsetsOnly,
  'old versions': oldVersions,
  'a full group': fullGroup,
  'static members during rebalances': instancesInRebalance,
  'classic member timeouts': memberTimeouts,
};
