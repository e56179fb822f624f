/** While the kernel holds a write of a journal, everything that must be durable waits, and nothing else does. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { commitOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import { NodeClient } from '../../support/clients/calls.ts';
import { batchOf } from '../../support/clients/messages.ts';
import { connectPatiently, NumberedTopic } from '../../support/clients/numbered-topic.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { ShareMember } from '../../support/clients/share-member.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { durable, entriesIn } from '../../support/nodes/journals.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { until } from '../../support/nodes/until.ts';
import { create, Gates, others, useOthers } from '../gates.ts';

const onLinux = { skip: process.platform !== 'linux' };
const journalPath = '/millrace-journal-';

/** All partitions share one shard and one log directory with the held journal. */
function memberOf(gates: Gates, id: number, more: Readonly<Record<string, string>> = {}) {
  const member = gates.member(id);
  const directory = { 'log.dirs': join(gates.home, 'data'), 'millrace.journal.bytes': String(1 << 20) };
  return { ...member, properties: { ...member.properties, ...directory, ...more } };
}

test('a held journal delays only durable topics, on a leader and on a follower', onLinux, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const [leader, follower] = [new Gates(t, journalPath), new Gates(t, journalPath)];
  const cluster = await TestCluster.start([memberOf(leader, 1), { ...memberOf(follower, 2), roles: 'broker' }], t);
  const connect = () => NodeClient.connect(cluster.portOf(1), t);
  const [producer, consumer, ...writers] = await Promise.all([1, 2, 3, 4].map(connect));
  const replicated = { 'min.insync.replicas': '2' };
  const onBoth = others.map(() => [1, 2]);
  await create(producer, 'other', onBoth, replicated);
  await producer.createTopic('durable', 1, { replicas: [[1, 2]], configs: { ...replicated, ...durable } });
  const directories = cluster.nodes.map(({ directory }) => directory);
  await new NumberedTopic('durable', 1).writeUntilJournaled(cluster.bootstrap(1), directories, 2);

  const acknowledged = new Set<string>();
  const send = async (value: string, acks: 1 | -1) => {
    const { errorCode } = await writers[acks === 1 ? 0 : 1].produce('durable', 0, batchOf([Buffer.from(value)]), acks);
    assert.equal(errorCode, 0);
    acknowledged.add(value);
  };
  const consumed = async () => (await consumer.read('durable')).map(({ value }) => value);
  const isReplicated = (value: string) =>
    readFileSync(join(directories[1], 'durable-0/00000000000000000000.log')).includes(value);

  for (const acks of [1, -1] as const) {
    await t.test(
      `with acks=${acks}, the leader replicates a record, but neither acknowledges nor serves it`,
      async () => {
        const [value, before] = [`held on the leader with acks=${acks}`, await consumed()];
        const during = async () => {
          await until(() => isReplicated(value), 'the follower has the record');
          await useOthers(producer, consumer);
          assert.deepEqual([acknowledged.has(value), await consumed()], [false, before]);
        };
        await leader.hold('write', () => send(value, acks), during);
        await until(async () => (await consumed()).includes(value), 'the record is committed');
      },
    );
  }

  await t.test('a follower does not report a record, so only acks=1 succeeds', async () => {
    const before = await consumed();
    const during = async () => {
      await send('only on the leader', 1);
      await useOthers(producer, consumer);
      assert.deepEqual([acknowledged.has('held on the follower'), await consumed()], [false, before]);
    };
    await follower.hold('write', () => send('held on the follower', -1), during);
    await until(async () => (await consumed()).length === before.length + 2, 'both records are committed');
  });
});

/** Returns a function that acquires a new record of `jobs`, and resolves with the call that acknowledges it. */
async function joinShareGroup(t: TestContext, port: number) {
  const [client, groupId, memberId] = [await NodeClient.connect(port, t), 'workers', 'worker'];
  const { topicId } = (await client.metadata('jobs')).topics[0];
  await until(async () => {
    const request = { groupId, memberId, memberEpoch: 0, subscribedTopicNames: ['jobs'] };
    const { assignment } = await client.wire.call<ShareGroupHeartbeatResponse>(apiKey.ShareGroupHeartbeat, 1, request);
    return assignment?.topicPartitions.length === 1;
  }, 'the member has its partition');
  const member = new ShareMember(client.wire.call.bind(client.wire), groupId, memberId, topicId);
  return async () => {
    let acquired = '';
    await until(async () => {
      await client.produce('jobs');
      acquired = await member.take();
      return /^\d/.test(acquired);
    }, 'a record is acquired');
    const offset = Number.parseInt(acquired, 10);
    return async () => assert.equal(await member.settle([offset, offset, 1]), 'NONE');
  };
}

test("with the broker's setting, offsets, transactions and share state wait for the journal", onLinux, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const gates = new Gates(t, journalPath);
  const member = memberOf(gates, 1, {
    'log.flush.interval.messages': '1',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
    'offsets.commit.timeout.ms': '600000',
    'share.coordinator.write.timeout.ms': '600000',
    'group.share.record.lock.duration.ms': '60000',
  });
  const cluster = await TestCluster.start([member], t);
  const [producer, consumer] = await Promise.all([1, 2].map(() => NodeClient.connect(cluster.portOf(1), t)));
  const notDurable = { 'flush.messages': '9223372036854775807' };
  const alone = others.map(() => [1]);
  for (const topic of ['other', 'jobs']) await create(producer, topic, topic === 'jobs' ? [[1]] : alone, notDurable);
  await using client = await connectPatiently(cluster.bootstrap());
  const transactional = new RawProducer(client, 'orders', 'jobs');
  const offset = { topic: 'jobs', partition: 0, offset: 1, leaderEpoch: 0, metadata: null };
  /** Each of these prepares a commit, and resolves with the call that makes it. */
  const commits = {
    __consumer_offsets: async () => () => commitOffsets(client, 'readers', [offset]),
    __share_group_state: async () => acquire(),
    async __transaction_state() {
      const { producerId, producerEpoch } = await transactional.init();
      assert.deepEqual(await transactional.add({ producerId, producerEpoch }, [0]), [0]);
      return async () => assert.equal((await transactional.end({ producerId, producerEpoch }, true, 4)).errorCode, 0);
    },
  };
  await commitOffsets(client, 'readers', [offset]);
  const acquire = await joinShareGroup(t, cluster.portOf(1));

  for (const [topic, prepare] of Object.entries(commits)) {
    await t.test(`a commit to ${topic}`, async () => {
      const entryCount = () => entriesIn(cluster.node(1).directory).filter(({ path }) => path.startsWith(topic)).length;
      await until(async () => {
        const before = entryCount();
        await (await prepare())();
        return entryCount() > before;
      }, `${topic} uses the journal`);
      const commit = await prepare();
      let isCommitted = false;
      const cause = async () => {
        await commit();
        isCommitted = true;
      };
      await gates.hold('write', cause, async () => {
        await useOthers(producer, consumer);
        assert.equal(isCommitted, false);
      });
    });
  }
});
