import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adminChangesOf } from '#engine/controller/admin-changes.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';

function changesOf(...configs: (readonly [resourceType: number, name: string, value: string | null])[]) {
  const records = configs.map(([resourceType, name, value]) => {
    return { apiKey: recordKey.config, version: 0, message: { resourceType, resourceName: 'a', name, value } };
  });
  const changes = adminChangesOf(apiKey.IncrementalAlterConfigs, {} as never, { records, atomic: true, response: {} });
  return changes && Array.from(changes, ([, fields]) => (fields() as { readonly configs: object }).configs);
}

test('a request that changes nothing is no administrative change', () => {
  assert.equal(changesOf(), undefined);
});

test('changed configs are shown, except the values of passwords and unknown keys', () => {
  const [topic, broker, clientMetrics, group] = [2, 4, 16, 32];
  assert.deepEqual(
    changesOf(
      [topic, 'retention.ms', '1'],
      [group, 'consumer.session.timeout.ms', '50000'],
      [clientMetrics, 'interval.ms', '1000'],
      [broker, 'ssl.key.password', 'secret'],
      [broker, 'ssl.keystore.password', null],
      [broker, 'plugin.key', 'secret'],
    ),
    [
      { 'retention.ms': '1' },
      { 'consumer.session.timeout.ms': '50000' },
      { 'interval.ms': '1000' },
      { 'ssl.key.password': '[hidden]', 'ssl.keystore.password': null, 'plugin.key': '[hidden]' },
    ],
  );
});

test('claims to a lease are no administrative changes, under the names that all releases use', () => {
  const isLogged = (resourceType: number, resourceName: string): boolean => {
    const message = { resourceType, resourceName, name: 'match', value: 'client_id=a' };
    const decision = { records: [{ apiKey: recordKey.config, version: 0, message }], atomic: true, response: {} };
    return [...adminChangesOf(apiKey.IncrementalAlterConfigs, {} as never, decision)!].length > 0;
  };
  const [topic, clientMetrics] = [2, 16];
  for (const name of ['millrace-lease-1f', 'millrace-user-lease-0123456789abcdef-1f']) {
    assert.equal(isLogged(clientMetrics, name), false, name);
    assert.equal(isLogged(topic, name), true, name);
  }
  for (const name of ['millrace-leases', 'my-millrace-lease-1f', 'millrace-group-lease-1f'])
    assert.equal(isLogged(clientMetrics, name), true, name);
});

test('a request is logged by its own records, without the partition changes that it entails', () => {
  const linesOf = (key: number, ...messages: (readonly [number, object])[]) => {
    const records = messages.map(([recordType, message]) => ({ apiKey: recordType, version: 0, message }));
    const changes = adminChangesOf(key, {} as never, { records, atomic: true, response: {} })!;
    return Array.from(changes, ([line, fields]) => [line, fields()]);
  };
  const election = [recordKey.partitionChange, { partitionId: 0, leader: 2 }] as const;
  assert.deepEqual(
    linesOf(apiKey.UnregisterBroker, election, [recordKey.unregisterBroker, { brokerId: 3, brokerEpoch: 9n }]),
    [['a broker was unregistered', { brokerId: 3 }]],
  );
  const config = { resourceType: 2, resourceName: 'a', name: 'min.insync.replicas', value: '2' };
  assert.deepEqual(linesOf(apiKey.IncrementalAlterConfigs, [recordKey.config, config], election), [
    ['configs were changed', { topic: 'a', configs: { 'min.insync.replicas': '2' } }],
  ]);
});
