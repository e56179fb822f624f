import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerApis } from '#engine/broker/handlers/table.ts';
import { controllerApis } from '#engine/controller-access/listener/controller-table.ts';
import { apiTable } from '#engine/protocol/api-table.ts';

test('every API that Apache Kafka advertises is advertised', () => {
  const named = new Set(brokerApis.map(({ key }) => key));
  const missing = apiTable.filter(
    ({ key, advertised, withTelemetryReceiver }) => advertised && !withTelemetryReceiver && !named.has(key),
  );
  assert.deepEqual(
    missing.map(({ name }) => `engine/broker/handlers/table.ts has no row for ${name}`),
    [],
  );
});

test('controller listeners serve every API whose schema lists them', () => {
  const served = new Set(controllerApis.map(({ key }) => key));
  const missing = apiTable.filter(({ key, listeners }) => listeners.includes('controller') && !served.has(key));
  assert.deepEqual(
    missing.map(({ name }) => `engine/controller-access/listener/controller-table.ts has no row for ${name}`),
    [],
  );
});
