import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { LiveCluster } from '#features/balance/live-cluster.ts';
import { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { untilSafeToStop } from '#features/balance/nodes/steps.ts';

/** An operation that never waits, in a cluster without risks whose controller gives this response about node 2. */
function operationWith(response: object): NodeOperation {
  const call = async (key: number, request: object) => {
    assert.deepEqual([key, request], [apiKey.ElectLeaders, { topicPartitions: [], nodeToStop: 2 }]);
    return response;
  };
  const cluster = {
    survey: async () => ({ brokers: [], partitions: new Map() }),
    confirmLease: async () => {},
    nowMs: () => 0,
  } as unknown as LiveCluster;
  const { signal } = new AbortController();
  const work = new NodeOperation({ call } as unknown as Client, cluster, { timeout: 0 }, () => {}, signal);
  return Object.assign(work, { members: async () => [] });
}

test("a restart continues under a controller that gives no verdict, such as Apache Kafka's", async () => {
  for (const code of [errorCode.NONE, errorCode.CLUSTER_AUTHORIZATION_FAILED])
    await untilSafeToStop(operationWith({ errorCode: code, replicaElectionResults: [] }), 2);
});

test("a restart follows the controller's verdict", async () => {
  await untilSafeToStop(operationWith({ stopVerdict: { mayStop: true, reason: 'it is safe' } }), 2);
  await assert.rejects(
    untilSafeToStop(operationWith({ stopVerdict: { mayStop: false, reason: 'node 3 is stopping' } }), 2),
    /until node 2 can stop: node 3 is stopping/,
  );
});
