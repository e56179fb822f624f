/** What a replicated megabyte costs in array buffers and copies, and that the copies which it saves were not needed. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { canMoveConnections } from '#engine/coordinator/can-move-connections.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { partitionStates } from '../crash/aged/partition-states.ts';
import { NodeClient, produce } from '../support/clients/calls.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import type { BufferCounts } from '../support/nodes/count-buffers.ts';
import { suspend } from '../support/nodes/suspend.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { testBatch } from '../support/worlds/log-fixture.ts';

const skip = canMoveConnections(parseBrokerConfig(builtInProperties())) ? false : 'sendfile needs native code';

test('records reach a follower with hardly any array buffers or copies', { skip }, async (t) => {
  const directory = tempDirFor(t);
  const preload = new URL('../support/nodes/count-buffers.ts', import.meta.url);
  const behind = ['env', `NODE_OPTIONS=--import=${preload}`, `COUNTS_DIRECTORY=${directory}`];
  // Both nodes have two shards, so half of the records cross to another one.
  const cluster = await TestCluster.start(
    [
      { id: 2, behind },
      { id: 4, roles: 'broker', behind },
    ],
    t,
  );
  const client = await NodeClient.connect(cluster.portOf(2), t);
  await client.createTopic('t', 16, { replicas: Array.from({ length: 16 }, () => [2, 4]) });
  await cluster.informed();
  const countsOf = async (id: number) => {
    const sinceMs = Date.now();
    const read = (): BufferCounts[] =>
      globSync(join(directory, `${cluster.node(id).pid}-*.json`)).map((path) => JSON.parse(readFileSync(path, 'utf8')));
    await until(() => read().filter(({ writtenAtMs }) => writtenAtMs > sinceMs).length >= 2, 'the shards report');
    const sum = (field: keyof BufferCounts) => read().reduce((bytes, counts) => bytes + counts[field], 0);
    return [sum('allocatedBytes'), sum('copiedBytes')];
  };
  for (const [batchCount, batchBytes] of [
    [2, 50_000],
    [16, 500_000],
  ]) {
    const records = testBatch({ valueBytes: batchBytes, timestampMs: Date.now() });
    const requestCount = 64_000_000 / (batchCount * batchBytes);
    const send = async (count: number) => {
      for (let request = 0; request < count; request++) {
        const partitions = Array.from({ length: batchCount }, (_, at) => (request * batchCount + at) % 16);
        const { responses } = await produce(
          client.wire,
          partitions.map((partition) => ({ topic: 't', partition, records })),
        );
        assert.ok(responses[0].partitionResponses.every(({ errorCode }) => errorCode === 0));
      }
    };
    await send(16);
    const before = [await countsOf(2), await countsOf(4)];
    await send(requestCount);
    for (const [at, id] of [2, 4].entries()) {
      const [allocated, copied] = (await countsOf(id)).map((bytes, kind) => (bytes - before[at][kind]) / 64_000_000);
      const summary = `requests of ${batchCount * batchBytes} bytes, node ${id}: ${allocated} allocated, ${copied} copied`;
      t.diagnostic(summary);
      assert.ok(allocated < 0.25 && copied < 0.25, summary);
    }
  }
});

for (const isHandedOff of [false, true]) {
  const title = `records that a leader has overwritten in a follower's socket${isHandedOff ? ' after a handoff' : ''}`;
  test(`${title} are neither stored nor reported as corrupt`, { skip }, async (t) => {
    const topic = `handoff.${Object.keys(partitionStates)[0]}`;
    const patient = {
      'replica.fetch.wait.max.ms': '200000',
      'replica.lag.time.max.ms': '600000',
      'replica.socket.timeout.ms': '600000',
    };
    const cluster = await TestCluster.start(
      [
        { id: 1, roles: 'controller', properties: { 'broker.session.timeout.ms': '600000' } },
        { id: 2, roles: 'broker', program: join(import.meta.dirname, '../crash/aged/handoff-node.ts') },
        // This follower gets only large batches, so it lacks the last one when it is elected.
        { id: 3, roles: 'broker', properties: { ...patient, 'replica.fetch.min.bytes': '150000' } },
        { id: 5, roles: 'broker', properties: patient },
      ],
      t,
    );
    const [controller, leader, slow] = [cluster.node(1), cluster.node(2), cluster.node(5)];
    const [first, second] = [
      await NodeClient.connect(cluster.portOf(2), t),
      await NodeClient.connect(cluster.portOf(3), t),
    ];
    const bytesOf = (id: number): Buffer => {
      const path = join(cluster.node(id).directory, `${topic}-0`, `${'0'.repeat(20)}.log`);
      return existsSync(path) ? readFileSync(path) : Buffer.of();
    };
    await first.createTopic(topic, 1, { replicas: [[2, 3, 5]] });
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, replicas: [3, 2, 5] }] }];
    await first.wire.call(apiKey.AlterPartitionReassignments, 0, { timeoutMs: 30_000, topics });
    await cluster.informed();
    assert.equal((await first.produce(topic, 0, { valueBytes: 200_001 })).errorCode, 0);
    const committed = bytesOf(2);

    await suspend(slow.pid);
    t.after(() => slow.isRunning && process.kill(slow.pid, 'SIGCONT'));
    assert.equal((await first.produce(topic, 0, { valueBytes: 40_000 }, 1)).errorCode, 0);
    if (isHandedOff) {
      process.kill(leader.pid, 'SIGUSR2');
      await until(() => leader.output().includes('handed off\n'), 'the partition is handed off');
    }
    // This change completes the slow follower's pending fetch of metadata, so it does not learn of the election.
    await first.createTopic('other', 1, { replicas: [[2]] });
    const election = { electionType: 0, topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 30_000 };
    await first.wire.call(apiKey.ElectLeaders, 2, election);
    await until(
      async () => (await second.produce(topic, 0, { valueBytes: 40_000 }, 1)).errorCode === 0,
      'node 3 leads',
    );
    await until(() => bytesOf(2).equals(bytesOf(3)), 'the former leader has overwritten its last batch');
    await suspend(controller.pid);
    try {
      process.kill(slow.pid, 'SIGCONT');
      await until(() => slow.output().includes('may have truncated them'), 'the follower has read the changed pages');
      assert.ok(bytesOf(5).equals(committed));
    } finally {
      process.kill(controller.pid, 'SIGCONT');
    }
    await until(() => bytesOf(5).equals(bytesOf(3)), 'the follower agrees with the new leader');
    assert.doesNotMatch(slow.output(), /corrupt/);
  });
}
