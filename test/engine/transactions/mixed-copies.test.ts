/**
 * Tests transactions in a cluster with one Apache Kafka and one Millrace broker. Either may be the coordinator, and
 * both lead data partitions and offsets partitions.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { copyInTransactions, writeNumbers, wrongNumbers } from '../../support/apache/transactional-copier.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { until } from '../../support/nodes/until.ts';

const apache = 1;
const ours = 2;
/** The leaders of partitions 0 and 1 of every topic. */
const leaders = [apache, ours];
const records = 600;
const properties = {
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.min.isr': '1',
  'offsets.topic.num.partitions': '2',
};

async function create(client: Client, name: string): Promise<void> {
  const assignments = leaders.map((broker, partitionIndex) => ({ partitionIndex, brokerIds: [broker] }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments }];
  const response = await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true });
  assert.equal(response.topics[0]!.errorCode, 0, `${name}: ${response.topics[0]!.errorMessage}`);
}

/** The first of `word-0`, `word-1` and so on that the broker coordinates. `keyType`: 0 for groups, 1 for transactions. */
async function keyOf(client: Client, broker: number, keyType: number, word: string): Promise<string> {
  const coordinatorKeys = Array.from({ length: 10 }, (_, index) => `${word}-${index}`);
  let key: string | undefined;
  await until(async () => {
    const { coordinators } = await client.call(apiKey.FindCoordinator, { keyType, coordinatorKeys });
    key = coordinators.find(({ nodeId }) => nodeId === broker)?.key;
    return key !== undefined;
  }, `broker ${broker} coordinates a ${word}`);
  return key!;
}

for (const [clients, flags] of [
  ['whose epoch rises', []],
  ['that keep their epoch', ['--feature', 'transaction.version=0']],
] as const) {
  test(`Apache Kafka and Millrace brokers coordinate transactions across both, for producers ${clients}`, async (t) => {
    if (!requireApacheKafka(t)) return;
    const members = [
      { id: apache, of: 'apache', roles: 'broker,controller', properties },
      { id: ours, of: 'millrace', roles: 'broker', properties },
    ] as const;
    const cluster = await TestCluster.start(members, t, flags);
    const bootstrap = cluster.bootstrap();
    await using client = await connect({ bootstrap });
    await until(async () => (await client.admin.nodes()).length === 2, 'both brokers are there');
    for (const topic of ['__transaction_state', '__consumer_offsets', 'source']) await create(client, topic);
    await Promise.all(leaders.map((leader) => create(client, `through-${leader}`)));
    await cluster.informed();
    await writeNumbers(client, 'source', records);
    const copy = async (coordinator: number, other: number): Promise<void> => {
      const group = await keyOf(client, other, 0, 'group');
      const transactionalId = await keyOf(client, coordinator, 1, 'transaction');
      const target = `through-${coordinator}`;
      const copied = { bootstrap, source: 'source', target, group, transactionalId, recordsPerTransaction: 20 };
      const { code, stdout, stderr } = await copyInTransactions(copied);
      assert.equal(code, 0, `${stdout.slice(-2000)}${stderr.slice(-4000)}`);
      assert.deepEqual(await wrongNumbers(client, target, records), []);
    };
    await Promise.all([copy(apache, ours), copy(ours, apache)]);
  });
}
