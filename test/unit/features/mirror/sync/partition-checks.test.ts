import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mirrorEpochLead } from '#engine/base/mirror.ts';
import type { ListedTopic } from '#features/mirror/sync/described-topics.ts';
import { Findings } from '#features/mirror/sync/findings.ts';
import { checkPartitions } from '#features/mirror/sync/partition-checks.ts';
import type { SyncContext } from '#features/mirror/sync/sync-context.ts';

async function warningFor(defaultReplicationFactor: number | null, length: number): Promise<string> {
  const partitions = [{ replicaNodes: [1], isrNodes: [1], leaderEpoch: mirrorEpochLead }];
  const brokers = Array.from({ length }, (_, nodeId) => ({ nodeId }));
  const context = {
    definition: { replicationFactor: null },
    options: { defaultReplicationFactor },
    ownTopics: () => new Map([['orders', {}]]),
    local: { call: async () => ({ errorCode: 0, brokers, topics: [{ name: 'orders', errorCode: 0, partitions }] }) },
  };
  const findings = new Findings();
  const listed = { name: 'orders', maxLeaderEpoch: 0, replicationFactor: 1 } as ListedTopic;
  await checkPartitions(context as unknown as SyncContext, [listed], findings);
  return findings.skipped.join();
}

test('without default.replication.factor, the number of brokers decides whether a topic has too few replicas', async () => {
  assert.match(await warningFor(null, 4), /default of 3: orders/);
  assert.deepEqual([await warningFor(null, 1), await warningFor(1, 3)], ['', '']);
});
