import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSource } from '#client/describe-configs.ts';
import type { TopicId } from '#engine/base/brands.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import {
  type MirrorDefinition,
  mirrorNameKey,
  mirrorStartKey,
  mirrorStateTopic,
  sourceTopicIdKey,
} from '#engine/base/mirror.ts';
import { copiesConfig } from '#engine/base/mirror-selection.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { copiedConfigs } from '#features/common/copied-configs.ts';
import { Findings } from '#features/mirror/sync/findings.ts';
import { groupSelection, topicSelection } from '#features/mirror/sync/selection.ts';
import { isOriginal } from '#features/mirror/sync/source-topics.ts';
import { configChanges } from '#features/mirror/sync/topic-configs.ts';
import { type PlanningMirror, planTopic, type TopicWithConfigs } from '#features/mirror/sync/topic-plan.ts';
import { AbsentTopics } from '#features/mirror/sync/unfollowed-topics.ts';

const described = (source: keyof typeof configSource, configs: Record<string, string>) =>
  Object.entries(configs).map(([name, value]) => ({ name, value, configSource: configSource[source] }));

function topic(id: string | null, configs: Record<string, string> = {}, partitionCount = 3): TopicWithConfigs {
  const replicas = { replicationFactor: 1, maxLeaderEpoch: 0, hasOfflinePartitions: false, mayBeMoving: false };
  return { name: 'orders', errorCode: 0, id, partitionCount, ...replicas, configs: described('topic', configs) };
}

test("patterns match whole names, and never the brokers' own topics", () => {
  const matchesTopic = topicSelection({ topicsInclude: ['orders', '\\p{Punct}.*'], topicsExclude: ['_tmp.*'] });
  const names = ['orders', 'orders2', '_schemas', '_tmp1', '__own', '__consumer_offsets', '__remote_log_metadata'];
  assert.deepEqual(names.filter(matchesTopic), ['orders', '_schemas', '__own']);
  assert.deepEqual(['a', 'ab'].filter(groupSelection({ groupsInclude: ['a.*'], groupsExclude: ['a'] })), ['ab']);
  assert.equal(groupSelection({ groupsInclude: [], groupsExclude: [] })('a'), false);
});

test('topic and broker configs are copied, but the only defaults copied are for retention', () => {
  const { configs, leftOut } = copiedConfigs({ topicPropertiesExclude: ['flush\\..*'] }, [
    ...described('default', { 'retention.ms': '604800000', 'cleanup.policy': 'delete', 'segment.ms': '604800000' }),
    ...described('file', { 'max.message.bytes': '5000000', 'message.format.version': '2.1-IV2', 'flush.ms': '1' }),
    ...described('topic', { 'compression.type': 'zstd', 'segment.bytes': '14', 'min.insync.replicas': '2' }),
  ]);
  assert.deepEqual([...configs.keys()], ['retention.ms', 'cleanup.policy', 'max.message.bytes', 'compression.type']);
  assert.deepEqual(
    leftOut.map(({ key, isUnsupported }) => `${key} ${isUnsupported}`),
    ['message.format.version true', 'flush.ms false', 'segment.bytes true', 'min.insync.replicas false'],
  );
});

test('some configs are never copied, and delayed delivery configs always are', () => {
  const never = [
    'unclean.leader.election.enable',
    'leader.replication.throttled.replicas',
    'remote.storage.enable',
    'local.retention.ms',
    'millrace.remote.compacted',
    restoreKey,
    mirrorNameKey,
    sourceTopicIdKey,
  ];
  for (const key of never) assert.equal(copiesConfig({ topicPropertiesExclude: [] }, key), false, key);
  assert.equal(copiesConfig({ topicPropertiesExclude: [] }, 'message.timestamp.type'), true);
  for (const key of ['millrace.delayed.delivery', 'millrace.retry.pauses.ms', 'errors.deadletterqueue.topic.name']) {
    assert.equal(copiesConfig({ topicPropertiesExclude: ['.*'] }, key), true, key);
  }
});

test('a config removed at the source is removed locally, except for excluded and retention configs', () => {
  const definition = { topicPropertiesExclude: ['retention.ms'] };
  const copied = copiedConfigs(
    definition,
    described('topic', { 'retention.ms': '1', 'flush.ms': '2', 'segment.ms': '3' }),
  );
  const here = { 'retention.ms': '-1', 'retention.bytes': '-1', 'flush.ms': '2', preallocate: 'true' };
  const current = new Map(Object.entries({ ...here, 'min.insync.replicas': '2', [mirrorNameKey]: 'm' }));
  assert.deepEqual(configChanges(definition, current, copied), {
    set: new Map([['segment.ms', '3']]),
    remove: ['preallocate'],
  });
});

test('a topic is created, adopted or skipped, depending on its owner', () => {
  const forward: PlanningMirror = { name: 'm', isReverse: false, opposingMirrors: new Set(['back']) };
  const reverse = { ...forward, isReverse: true };
  const blind = { ...reverse, opposingMirrors: null };
  const cases: [PlanningMirror, TopicWithConfigs, TopicWithConfigs | null, RegExp][] = [
    [forward, topic('A'), null, /^create/],
    [forward, topic(null), null, /^create/],
    [forward, topic('A', { [mirrorNameKey]: 'from-a-third' }), null, /^create/],
    [forward, topic('A', { [mirrorNameKey]: 'back' }), null, /^skip.*from this cluster/],
    [reverse, topic('A', { [mirrorNameKey]: 'back' }), topic('A'), /^skip.*from this cluster/],
    [blind, topic('A', { [mirrorNameKey]: 'back' }), topic('A'), /^skip.*from this cluster/],
    [blind, topic('A', { [mirrorNameKey]: 'back' }), null, /^block.*may not describe/],
    [forward, topic('A', { [restoreKey]: 'backup' }), null, /^block.*restoring/],
    [forward, topic('A'), topic('A', { [mirrorNameKey]: 'm' }), /^wait/],
    [forward, topic('A'), topic('A', { [mirrorNameKey]: 'other' }), /^skip.*mirror other/],
    [forward, topic('A'), topic('B', { [mirrorNameKey]: 'other', [sourceTopicIdKey]: 'B' }), /^refuse.*another topic/],
    [forward, topic('A'), topic('B', { [sourceTopicIdKey]: 'A' }), /^promoted/],
    [reverse, topic('A'), topic('B', { [sourceTopicIdKey]: 'A' }), /^adopt/],
    [{ ...reverse, stoppedTopics: ['orders'] }, topic('A'), topic('A', { [sourceTopicIdKey]: 'A' }), /^promoted/],
    [{ ...forward, stoppedTopics: ['orders'] }, topic('A'), null, /^refuse.*deleted here/],
    [{ ...forward, resumedTopics: ['orders'] }, topic('A'), topic('A', { [sourceTopicIdKey]: 'A' }), /^adopt/],
    [{ ...forward, resumedTopics: ['orders'] }, topic('A'), topic('B'), /^refuse/],
    [reverse, topic(null), topic('A', { [mirrorStartKey]: '5' }), /^adopt/],
    [forward, topic('A'), topic('B'), /^refuse.*Delete it/],
    [forward, topic('A'), topic('A'), /^refuse.*reverse mirror/],
    [reverse, topic('A'), topic('A'), /^adopt/],
    [reverse, topic('B', { [sourceTopicIdKey]: 'A' }, 4), topic('A'), /^adopt/],
    [reverse, topic('A'), topic('A', {}, 4), /^refuse.*4 partitions here/],
    [reverse, topic('A'), topic('A', { [restoreKey]: 'backup' }), /^block.*restored here/],
    [reverse, topic('B'), topic('A'), /^refuse/],
    [reverse, topic(null), topic('A'), /^refuse/],
  ];
  for (const [mirror, source, local, expected] of cases) {
    assert.match(Object.values(planTopic(mirror, source, local)).join(' '), expected);
  }
});

test('a missing or hidden topic blocks a promotion, and a recreated one is fatal', () => {
  const outcome = (copiedId: string | null, source: TopicWithConfigs): string => {
    const configs = new Map(copiedId === null ? [] : [[sourceTopicIdKey, copiedId]]);
    const findings = new Findings();
    const local = { name: 'orders', id: 'L' as TopicId, partitionCount: 3, configs, led: new Map() };
    if (isOriginal(local, source, findings)) return 'same';
    return findings.isFatal ? 'fatal' : findings.isBlocked ? 'blocked' : 'skipped';
  };
  assert.equal(outcome('A', topic('A', {}, 5)), 'same');
  assert.equal(outcome(null, topic('A')), 'same');
  assert.equal(outcome('A', topic('B')), 'fatal');
  assert.equal(outcome(null, topic(null, {}, 2)), 'fatal');
  assert.equal(outcome('A', topic('A', {}, 2)), 'blocked');
  assert.equal(outcome('A', { ...topic(null), errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION }), 'blocked');
  assert.equal(outcome('A', { ...topic(null), errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED }), 'blocked');
});

test('findings are limited to 100 messages, with fatal findings first', () => {
  const findings = new Findings();
  for (let index = 0; index < 500; index++) findings.block(`Blocker ${index}.`);
  findings.refuse('Fatal.');
  assert.deepEqual([findings.skipped.length, findings.blockers.length], [100, 100]);
  assert.deepEqual([findings.blockers[0], findings.blockers[99]], ['Fatal.', 'There are 402 more.']);
});

test('canary topics need a pattern that begins with __', () => {
  const selected = (topicsInclude: string[]) =>
    ['a', '__canary', '__own', mirrorStateTopic].filter(topicSelection({ topicsInclude, topicsExclude: [] }));
  assert.deepEqual(selected(['.*']), ['a', '__own']);
  assert.deepEqual(selected(['.*', '__c.*', '__m.*']), ['a', '__canary', '__own']);
});

test('the timestamp limits and the segment time are copied from a source of any release', () => {
  const [after, before, both] = ['after', 'before', 'difference'].map((word) => `message.timestamp.${word}.max.ms`);
  const none = '9223372036854775807';
  const copied = (defaults: Record<string, string>, own = {}) =>
    Object.fromEntries(
      copiedConfigs({ topicPropertiesExclude: [] }, [...described('default', defaults), ...described('topic', own)])
        .configs,
    );
  assert.deepEqual(copied({ [both]: none }), { [after]: none });
  assert.deepEqual(copied({ [before]: none }, { [both]: '5', [after]: '7' }), { [before]: '5', [after]: '7' });
  assert.deepEqual(copied({ [before]: none, [after]: '3600000' }), {});
  assert.deepEqual(copied({ 'segment.ms': '7200000000' }), { 'segment.ms': '7200000000' });
});

test("a topic counts as deleted only after a sustained absence from the source's metadata", () => {
  const absent = new AbsentTopics({ refreshIntervalMs: 10_000 } as MirrorDefinition);
  const at = (nowMs: number, names: string[], listedCount: number) => {
    const findings = new Findings();
    absent.report(names, listedCount, nowMs, findings);
    return findings.isFatal ? 'deleted' : findings.isBlocked ? 'waits' : 'passes';
  };
  assert.deepEqual(
    [at(0, ['a'], 0), at(1000, [], 1), at(40_000, [], 0), at(41_000, ['a'], 0), at(71_000, ['a'], 0)],
    ['waits', 'passes', 'waits', 'waits', 'deleted'],
  );
});

test("a pattern that comes to match the replay history leaves this cluster's own in place", () => {
  const mirror = { name: 'm', isReverse: false, opposingMirrors: new Set<string>() };
  const replays = (id: string) => ({ ...topic(id), name: replaysTopic });
  assert.equal(planTopic(mirror, replays('A'), replays('B')).action, 'skip');
  assert.equal(planTopic(mirror, replays('A'), null).action, 'create');
});
