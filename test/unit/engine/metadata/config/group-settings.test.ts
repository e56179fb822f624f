import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { consumerGroupSettings } from '#engine/metadata/config/group-settings.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { minProperties } from '../../../../support/samples/minimal-properties.ts';

const properties = {
  ...minProperties,
  'group.consumer.max.session.timeout.ms': '55000',
};

test("a group's own values apply within the broker's current limits", () => {
  const broker = resolveBroker(parseBrokerConfig(new Map(Object.entries(properties))), noDynamicConfigs).values;
  const defaults = { sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 1000 };
  assert.deepEqual(consumerGroupSettings(undefined, broker), defaults);
  const own = (text: string) => new Map([['consumer.session.timeout.ms', text]]);
  assert.deepEqual(consumerGroupSettings(own('50000'), broker), { ...defaults, sessionTimeoutMs: 50_000 });
  assert.deepEqual(consumerGroupSettings(own('60000'), broker), { ...defaults, sessionTimeoutMs: 55_000 });
  assert.deepEqual(consumerGroupSettings(own('10000'), broker), defaults);
});
