import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flushesEveryAppend, isDurable, type LogConfig } from '#engine/base/log-config.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { configSource, describeTopic } from '#engine/metadata/config/describe.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { type TopicConfig, topicConfig } from '#engine/metadata/config/topic-config.ts';
import { minProperties } from '../../../../support/samples/minimal-properties.ts';

function broker(properties: Readonly<Record<string, string>>, dynamic: Readonly<Record<string, string>> = {}) {
  const fixed = parseBrokerConfig(new Map(Object.entries({ ...minProperties, ...properties })));
  return resolveBroker(fixed, { ...noDynamicConfigs, clusterWide: new Map(Object.entries(dynamic)) });
}

const of = (properties: Readonly<Record<string, string>>, own: Readonly<Record<string, string>> = {}) =>
  topicConfig(new Map(Object.entries(own)), broker(properties).values);

test('a topic without overrides gets the log config of Apache Kafka, but is durable', () => {
  const config: TopicConfig = of({});
  const expected = { ...defaultLogConfig, writeCaching: false };
  for (const [key, value] of Object.entries(expected)) assert.equal(config[key as keyof LogConfig], value, key);
});

test('ms settings override minutes and hours, and topic configs override broker configs', () => {
  assert.equal(of({ 'log.retention.hours': '2' }).retentionMs, 7_200_000);
  assert.equal(of({ 'log.retention.hours': '2', 'log.retention.minutes': '3' }).retentionMs, 180_000);
  assert.equal(of({ 'log.retention.minutes': '3', 'log.retention.ms': '4' }).retentionMs, 4);
  assert.equal(of({ 'log.retention.ms': '4' }, { 'retention.ms': '5' }).retentionMs, 5);
  assert.equal(of({ 'log.roll.hours': '1', 'log.roll.jitter.hours': '2' }).segmentMs, 3_600_000);
  assert.equal(of({ 'log.roll.jitter.hours': '2' }).segmentJitterMs, 7_200_000);
  assert.equal(of({ 'log.flush.scheduler.interval.ms': '9' }).flushMs, 9);
  assert.equal(of({ 'log.flush.scheduler.interval.ms': '9', 'log.flush.interval.ms': '8' }).flushMs, 8);
});

const caching = (value: boolean) => ({ 'millrace.write.caching': String(value) });

test("a topic's write caching overrides the cluster's, which overrides the file's", () => {
  for (const value of [true, false]) {
    assert.equal(of(caching(value)).writeCaching, value);
    assert.equal(of(caching(!value), caching(value)).writeCaching, value);
    assert.equal(topicConfig(new Map(), broker(caching(!value), caching(value)).values).writeCaching, value);
  }
});

test('flush.messages and flush.ms only add flushes', () => {
  const modeOf = (own: Record<string, string>) => [isDurable(of({}, own)), flushesEveryAppend(of({}, own))];
  assert.deepEqual(modeOf({ ...caching(false), 'flush.messages': '10000', 'flush.ms': '1000' }), [true, false]);
  assert.deepEqual(modeOf({ ...caching(true), 'flush.messages': '10000' }), [false, false]);
  assert.deepEqual(modeOf({ ...caching(true), 'flush.messages': '1' }), [true, true]);
});

test("a topic's write caching is described only if it sets that itself, so mirrors and backups copy no broker's", () => {
  const options = { keys: ['millrace.write.caching'], includeSynonyms: false, includeDocumentation: false };
  const described = (properties: Record<string, string>, own = {}) =>
    describeTopic(broker(properties), new Map(Object.entries(own)), options).map(({ value, source }) => [
      value,
      source,
    ]);
  assert.deepEqual(described({}), []);
  assert.deepEqual(described(caching(true)), []);
  assert.deepEqual(described(caching(false), caching(true)), [['true', configSource.dynamicTopicConfig]]);
});

test('a dynamic value in milliseconds overrides the hours in the file', () => {
  const state = broker({ 'log.retention.hours': '2' }, { 'log.retention.ms': '77' });
  assert.equal(topicConfig(new Map(), state.values).retentionMs, 77);
});

test('a negative value or Long.MAX_VALUE means no limit', () => {
  assert.equal(of({ 'log.retention.hours': '-1' }).retentionMs, -1);
  assert.equal(of({ 'log.retention.ms': '-7' }).retentionMs, -1);
  assert.equal(of({}, { 'retention.ms': '9223372036854775807' }).retentionMs, -1);
  assert.equal(of({}).flushMessages, Number.POSITIVE_INFINITY);
  assert.equal(of({}).messageTimestampBeforeMaxMs, Number.POSITIVE_INFINITY);
  assert.equal(of({ 'log.retention.hours': '2147483647' }).retentionMs, 2147483647 * 3_600_000);
});

test('cleanup.policy may contain both policies, one or neither', () => {
  const policy = (own: string) => {
    const config = of({}, { 'cleanup.policy': own });
    return [config.cleanupDelete, config.cleanupCompact];
  };
  assert.deepEqual(policy('compact, delete'), [true, true]);
  assert.deepEqual(policy('compact'), [false, true]);
  assert.deepEqual(policy(''), [false, false]);
});

test('an invalid value is ignored', () => {
  assert.equal(of({}, { 'retention.ms': 'x' }).retentionMs, 604_800_000);
  const state = broker({}, { 'log.retention.ms': 'x', 'node.id': '5', listeners: 'PLAINTEXT://:1', 'foo.bar': '1' });
  assert.deepEqual(
    state.rejected.map((one) => one.key),
    ['log.retention.ms', 'node.id', 'listeners'],
  );
  assert.equal(state.values.number('node.id'), 1);
});

test('internal.segment.bytes overrides segment.bytes, without a lower bound', () => {
  assert.equal(of({}, { 'internal.segment.bytes': '100' }).segmentBytes, 100);
});
