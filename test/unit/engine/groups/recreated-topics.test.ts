/** Offsets stay when their topic vanishes without a deletion, and must not reach a new topic of the same name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { monitoredGroups } from '#engine/shard/monitoring/monitored-groups.ts';
import { idOf } from '../../../support/clients/fake-group-topics.ts';
import { GroupScenario } from './group-scenario.ts';

const noTags = { unknownTaggedFields: [] };

/** Only `t-0` was committed for an earlier topic `t`. Old commits have no ID, and `gone` has no successor. */
function withOffsets(): GroupScenario {
  const scenario = new GroupScenario();
  scenario.topics.set('t', 3);
  const committed = [
    ['t', idOf('earlier'), 0],
    ['t', idOf('t'), 1],
    ['t', zeroUuid, 2],
    ['gone', idOf('gone'), 0],
  ] as const;
  const offset = { committedOffset: 7n, committedLeaderEpoch: -1, committedMetadata: '', ...noTags };
  const topics = committed.map(([name, topicId, partitionIndex]) => {
    return { name, topicId, partitions: [{ partitionIndex, ...offset }], ...noTags };
  });
  const member = { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 };
  const request = { groupId: 'g', ...member, retentionTimeMs: -1n, topics, ...noTags };
  scenario.call('admin', { api: 'offsetCommit', version: 9, request });
  return scenario;
}

test('a fetch of all offsets leaves out those of an earlier topic of the same name', () => {
  const scenario = withOffsets();
  const requests = [{ groupId: 'g', memberId: null, memberEpoch: -1, topics: null, ...noTags }];
  scenario.call('admin', { api: 'offsetFetch', requests, requireStable: false, repeatedBytes: 0 });
  assert.match(scenario.lines.at(-1)!, /offsets \[t-1=7 t-2=7 gone-0=7\]/);
});

test('the lag of a group ignores the offsets of an earlier topic of the same name', () => {
  const { machine } = withOffsets();
  const sources = [{ loaded: () => [machine] }, { machines: { loaded: () => [] } }, {}];
  const [group] = monitoredGroups(...(sources as unknown as Parameters<typeof monitoredGroups>));
  const names = [...group.positions()].map(({ topic, partition }) => `${topic}-${partition}`);
  assert.deepEqual(names, ['t-1', 't-2', 'gone-0']);
});
