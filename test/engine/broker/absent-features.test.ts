/** For unsupported or disabled features, Millrace responds like an Apache Kafka broker that has them disabled. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { absentRequests } from '../../support/samples/absent-requests.ts';

/** Transactions, quotas and the share coordinator cannot be switched off. */
const otherResponses = /Txn|Transactions$|ShareGroupState|AlterClientQuotas|AlterUserScram/;

test('requests for unsupported features get the same responses as from Apache Kafka with those features off', async (t) => {
  if (!requireApacheKafka(t)) return;
  const off = ['group.version', 'share.version', 'streams.version'].flatMap((name) => ['--feature', `${name}=0`]);
  const properties = { 'group.coordinator.rebalance.protocols': 'classic' };
  const [ours, theirs] = await Promise.all([
    startMillrace({ properties }, t),
    startApacheKafka({ moreFormatFlags: off }),
  ]);
  t.after(() => theirs.stop());
  const admin = await TestConnection.connect(ours.port);
  t.after(() => admin.close());
  const featureUpdates = ['share.version', 'streams.version'].map((feature) => ({
    feature,
    maxVersionLevel: 0,
    upgradeType: 2,
  }));
  await admin.call(apiKey.UpdateFeatures, 1, { timeoutMs: 60_000, featureUpdates });
  for (const [name, request] of Object.entries(absentRequests)) {
    if (otherResponses.test(name)) continue;
    const { key, minVersion, maxVersion } = apiRow(apiKey[name as keyof typeof apiKey])!;
    for (let version = minVersion; version <= maxVersion; version++) {
      const [response, expected] = await Promise.all(
        [ours.port, theirs.port].map(async (port) => {
          const client = await TestConnection.connect(port);
          t.after(() => client.close());
          return client.call(key, version, request(version));
        }),
      );
      assert.deepEqual(response, expected, `${name} ${version}`);
    }
  }
});
