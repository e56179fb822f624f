import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DeleteTopicsResponse } from '#engine/protocol/generated/delete-topics-response.js';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { IncrementalAlterConfigsResponse } from '#engine/protocol/generated/incremental-alter-configs-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ListGroupsResponse } from '#engine/protocol/generated/list-groups-response.js';
import { createTopic, metadata, requestTopic } from '../support/clients/calls.ts';
import { leaderOfQuorum } from '../support/clients/quorum-calls.ts';
import { callOnce } from '../support/clients/test-connection.ts';
import { type Member, TestCluster } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

const ids = [1, 2, 3] as const;
const members: readonly Member[] = ids.map((id) => ({
  id,
  of: 'millrace',
  roles: 'broker,controller',
  properties: { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '12' },
}));
const cluster = await TestCluster.start(members, { after });

test(`the nodes run on Node ${process.version}`, () => {
  for (const node of cluster.nodes) assert.ok(node.output().includes(`"runtime":"Node ${process.versions.node}"`));
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
test('three nodes behave as one cluster, whichever node a client uses', async (t) => {
  const ports = ids.map((id) => cluster.portOf(id));
  const leader = await leaderOfQuorum(ports[0]!);
  for (const port of ports) assert.equal(await leaderOfQuorum(port), leader);

  await t.test('a new topic has balanced leaders, and its metadata reaches every broker', async () => {
    for (const [index, port] of ports.entries()) {
      const name = `made-by-${ids[index]}`;
      await createTopic(port, name, 6);
      const own = (await metadata(port, name)).topics[0]!;
      assert.equal(own.errorCode, 0, 'the broker that made it knows it');
      for (const other of ports) {
        const seen = await eventually(async () => {
          const [topic] = (await metadata(other, name)).topics;
          return topic!.errorCode === 0 ? topic : undefined;
        }, `${name} on ${other}`);
        assert.equal(seen.topicId, own.topicId);
        assert.deepEqual(new Set(seen.partitions.map(({ leaderId }) => leaderId)), new Set(ids));
      }
    }
    assert.equal(await requestTopic(ports[1]!, 'made-by-1', 1), errorCode.TOPIC_ALREADY_EXISTS);
  });

  await t.test('all brokers are advertised, and any of them can be reported as the controller', async () => {
    const controllers = new Set<number>();
    for (let asked = 0; asked < 30 || (controllers.size < ids.length && asked < 3000); asked++) {
      const port = ports[asked % 3]!;
      const response = await callOnce<DescribeClusterResponse>(port, apiKey.DescribeCluster, 1, {});
      assert.deepEqual(
        response.brokers.map(({ brokerId, port: at }) => [brokerId, at]).sort(),
        ids.map((id) => [id, cluster.portOf(id)]),
      );
      controllers.add(response.controllerId);
    }
    assert.deepEqual(controllers, new Set(ids));
  });

  await t.test('a topic can be deleted through any broker', async () => {
    for (const [index, port] of ports.entries()) {
      const name = `made-by-${ids[index]}`;
      const topics = [{ name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }];
      const deleted = await callOnce<DeleteTopicsResponse>(port, apiKey.DeleteTopics, 6, { topics, timeoutMs: 30_000 });
      assert.equal(deleted.responses[0]!.errorCode, 0);
      assert.equal((await metadata(port, name)).topics[0]!.errorCode, errorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
  });

  await t.test("a broker's configs are changed through that broker", async () => {
    const configs = [{ name: 'log.cleaner.threads', configOperation: 0, value: '2' }];
    for (const [index, port] of ports.entries()) {
      const resources = ids.map((id) => ({ resourceType: 4, resourceName: String(id), configs }));
      const response = await callOnce<IncrementalAlterConfigsResponse>(port, apiKey.IncrementalAlterConfigs, 1, {
        resources,
      });
      const expected = ids.map((id) => (id === ids[index] ? 0 : errorCode.INVALID_REQUEST));
      assert.deepEqual(
        response.responses.map(({ errorCode: code }) => code),
        expected,
      );
    }
  });

  await t.test('producer IDs are unique', async () => {
    const given = new Set<bigint>();
    for (let asked = 0; asked < 30; asked++) {
      const request = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1n, producerEpoch: -1 };
      const response = await callOnce<InitProducerIdResponse>(ports[asked % 3]!, apiKey.InitProducerId, 4, request);
      assert.equal(response.errorCode, 0);
      given.add(response.producerId);
    }
    assert.equal(given.size, 30);
  });

  await t.test(
    'group coordinators are spread over all brokers, and the other brokers return NOT_COORDINATOR',
    async () => {
      await createTopic(ports[0]!, 'read-by-groups', 1);
      const groups = Array.from({ length: 24 }, (_, index) => `group-${index}`);
      const coordinators = new Map<string, number>();
      for (const group of groups) {
        const found = await eventually(async () => {
          const response = await callOnce<FindCoordinatorResponse>(ports[0]!, apiKey.FindCoordinator, 4, {
            keyType: 0,
            coordinatorKeys: [group],
          });
          return response.coordinators[0]!.errorCode === 0 ? response.coordinators[0] : undefined;
        }, `the coordinator of ${group}`);
        assert.equal(found.port, cluster.portOf(found.nodeId));
        coordinators.set(group, found.nodeId);
      }
      assert.deepEqual(new Set(coordinators.values()), new Set(ids));
      await cluster.informed();
      const commit = (group: string): object => ({
        groupId: group,
        generationIdOrMemberEpoch: -1,
        memberId: '',
        topics: [
          { name: 'read-by-groups', partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }] },
        ],
      });
      for (const [group, coordinator] of coordinators) {
        for (const id of ids) {
          const code = await eventually(async () => {
            const response = await callOnce<{ topics: { partitions: { errorCode: number }[] }[] }>(
              cluster.portOf(id),
              apiKey.OffsetCommit,
              7,
              commit(group),
            );
            const found = response.topics[0]!.partitions[0]!.errorCode;
            return found === errorCode.COORDINATOR_LOAD_IN_PROGRESS ? undefined : found;
          }, `a response from ${group}`);
          assert.equal(code, id === coordinator ? 0 : errorCode.NOT_COORDINATOR, `${group} on ${id}`);
        }
      }
      const listed: string[] = [];
      for (const port of ports) {
        const response = await callOnce<ListGroupsResponse>(port, apiKey.ListGroups, 4, { statesFilter: [] });
        listed.push(...response.groups.map(({ groupId }) => groupId));
      }
      assert.deepEqual(listed.sort(), [...groups].sort());
    },
  );
});

test('the cluster survives a kill of the active controller, which then rejoins', async () => {
  const first = await leaderOfQuorum(cluster.portOf(1));
  const others = ids.filter((id) => id !== first);
  const [asked] = others;
  const port = cluster.portOf(asked!);
  await createTopic(port, 'before', 3);
  // A request is in flight when the controller dies.
  const midway = requestTopic(port, 'midway', 3);
  await cluster.node(first).kill();
  const code = await midway;
  assert.ok(code === 0 || code === errorCode.TOPIC_ALREADY_EXISTS, `midway: ${code}`);
  await createTopic(port, 'after', 3);
  const second = await leaderOfQuorum(port);
  assert.ok(others.includes(second as never), `${second} leads`);
  await cluster.node(first).start();
  await eventually(async () => {
    const response = await callOnce<DescribeClusterResponse>(port, apiKey.DescribeCluster, 1, {});
    return response.brokers.length === 3 ? true : undefined;
  }, 'a cluster of three');
  const { topics } = await metadata(cluster.portOf(first), 'before', 'midway', 'after');
  assert.deepEqual(
    topics.map(({ errorCode: each }) => each),
    [0, 0, 0],
  );
  await createTopic(cluster.portOf(first), 'again', 1);
});

test('a broker is no longer advertised after a controlled shutdown', async () => {
  for (const id of [3, 2]) {
    const left = ids.filter((each) => each < id);
    await cluster.node(id).stop();
    for (const each of left) {
      await eventually(async () => {
        const response = await callOnce<DescribeClusterResponse>(cluster.portOf(each), apiKey.DescribeCluster, 1, {});
        return response.brokers.every(({ brokerId }) => left.includes(brokerId as never)) ? true : undefined;
      }, `${id} is gone on ${each}`);
    }
    // Two of three nodes are still a majority.
    if (id === 3) await createTopic(cluster.portOf(1), 'without-3', 2);
    else break;
  }
});
