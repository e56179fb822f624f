/**
 * Records are copied between topics in transactions, together with their consumed offsets, while nodes are killed. A
 * read_committed consumer must see each record exactly once.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { runQuickTransactions } from '../../support/apache/quick-transactions.ts';
import { copyInTransactions, endsOf, writeNumbers, wrongNumbers } from '../../support/apache/transactional-copier.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { lastEpoch, storeEpochs } from '../../support/samples/stored-epochs.ts';

const source = 'source';
const target = 'target';
const group = 'copiers';
const transactionalId = 'copier';
/** FindCoordinator key types. */
const [ofGroups, ofTransactions] = [0, 1];
const records = 3000;
const properties = {
  'transaction.state.log.num.partitions': '2',
  'offsets.topic.num.partitions': '2',
  'group.initial.rebalance.delay.ms': '0',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
};
const singly = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
};

interface Scenario {
  readonly bootstrap: string;
  readonly replicationFactor: number;
  /** Called at one third and two thirds of the copy, with the transaction or group coordinator. */
  disturb(coordinator: number): Promise<void>;
}

/** A copier that gives up is started again with the same id, as a supervisor would. */
async function copyAll(bootstrap: string): Promise<void> {
  for (let starts = 1; ; starts++) {
    const copy = { bootstrap, source, target, group, transactionalId, recordsPerTransaction: 40 };
    const { code, stdout, stderr } = await copyInTransactions(copy);
    if (code === 0) return;
    assert.ok(starts < 5, `the copier ended with ${code}: ${stdout.slice(-2000)}${stderr.slice(-4000)}`);
  }
}

async function coordinatorOf(client: Client, keyType: number, key: string): Promise<number> {
  const { coordinators } = await client.call(apiKey.FindCoordinator, { keyType, coordinatorKeys: [key] });
  assert.equal(coordinators[0]!.errorCode, 0);
  return coordinators[0]!.nodeId;
}

async function copyAndCheck({ bootstrap, replicationFactor, disturb }: Scenario): Promise<void> {
  await using client = await connect({ bootstrap });
  await client.admin.createTopic({ name: source, partitions: 1, replicationFactor });
  await client.admin.createTopic({ name: target, partitions: 3, replicationFactor });
  await writeNumbers(client, source, records);
  const copying = copyAll(bootstrap);
  const isWritten = async (count: number): Promise<boolean> => {
    return (await endsOf(client, target)).reduce((sum, { offset }) => sum + offset, 0) >= count;
  };
  await until(() => isWritten(records / 3), 'a third is written');
  await disturb(await coordinatorOf(client, ofTransactions, transactionalId));
  await until(() => isWritten((2 * records) / 3), 'two thirds are written');
  await disturb(await coordinatorOf(client, ofGroups, group));
  await copying;
  assert.deepEqual(await wrongNumbers(client, target, records), []);
}

test('a transactional copy is exactly-once although the node is killed twice', async (t: TestContext) => {
  if (!requireApacheKafka(t)) return;
  const node = await startMillrace({ properties: { ...properties, ...singly } }, t);
  await copyAndCheck({
    bootstrap: node.bootstrap,
    replicationFactor: 1,
    disturb: async () => {
      await node.kill();
      await node.restart();
    },
  });
});

test('a transactional copy is exactly-once although its coordinators are killed', async (t: TestContext) => {
  if (!requireApacheKafka(t)) return;
  const members = [1, 2, 3].map((id) => ({ id, of: 'millrace', roles: 'broker,controller', properties }) as const);
  const cluster = await TestCluster.start(members, t);
  // This ID shares a partition with the copier's, so the next coordinator loads it with these epochs.
  await storeEpochs(cluster.bootstrap(), { java: lastEpoch - 30 });
  await copyAndCheck({
    bootstrap: cluster.bootstrap(),
    replicationFactor: 3,
    disturb: async (coordinator) => {
      await cluster.node(coordinator).kill();
      await cluster.node(coordinator).start();
    },
  });
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  await runQuickTransactions(client, cluster.bootstrap(), 'java', 100);
});
