/** Tests console operations in a real browser behind a proxy. The tests share a cluster and must run in order. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Page } from 'playwright-core';
import { run as reassignPartitions } from '#cli/kafka/kafka-reassign-partitions.ts';
import { createAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { TransactionWriter } from '#client/transaction-writer.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, clusterName } from '#engine/security/acl-codes.ts';
import { ClusterClaims } from '#features/common/lease/claims.ts';
import { startBroker } from '#features/embed/index.ts';
import { bytes } from '#features/gateway/console-ui/texts.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { answerDialog } from '../../support/clients/browser.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { openTransaction, writeInTransaction } from '../../support/clients/open-transactions.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { tieredAtOnce } from '../../support/nodes/tiered-topic.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { withLease } from '../common/lease-checks.ts';
import { ask, backups, bootstrap, client, millrace, nodes, type User } from './console-operations/cluster.ts';
import { checkPage, inBrowser } from './console-operations/pages.ts';

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const untilAlert = (page: Page, text: string | RegExp) => page.getByRole('alert').getByText(text).waitFor();
const untilOperationEnds = (page: Page, name: string) =>
  page.getByRole('heading', { name: `Last operation: ${name}` }).waitFor();
const partitionsOf = async (topic: string) =>
  (await client.admin.allTopics()).find(({ name }) => name === topic)!.partitions;

/** Waits until every broker has caught up with the metadata log. */
const settled = () => informed(nodes.map(({ place }) => place.port));

async function createOn(name: string, ...replicas: readonly number[][]): Promise<void> {
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments }];
  assert.equal((await client.call(apiKey.CreateTopics, { topics }, { controller: true })).topics[0].errorCode, 0);
  await settled();
}

async function assertNoLeftovers(): Promise<void> {
  await until(
    async () => (await listReassignments(client)).size + (await new ClusterClaims(client).read()).length === 0,
  );
  await until(async () => {
    const [defaults] = await describeConfigs(client, [{ type: resourceType.broker, name: '' }]);
    return !defaults.some(({ name }) => name.includes('throttled'));
  });
}

await createOn('orders', [1], [1], [1], [1]);
await createOn('secret', [3]);
const producer = client.producer();
after(() => producer.close());
for (let sent = 0; sent < 20; sent++)
  await producer.send({ topic: 'orders', partition: 0, value: 'x'.repeat(500_000) });
const reassignment = { throttle: 1e6, sample: 0, partitions: [{ topic: 'orders', partition: 1, replicas: [2] }] };

async function reassign(page: Page, partition: number, replicas: string, throttle = '50'): Promise<void> {
  await page.getByLabel(`New replicas of partition ${partition}`).fill(replicas);
  await page.getByLabel('Throttle').fill(throttle);
  await page.getByLabel('Sample traffic').fill('0');
  await click(page, 'Reassign');
}

inBrowser(
  'a reassignment is checked, holds the lease, shows its progress and can be stopped',
  'admin',
  async (page) => {
    await page.goto('#/topics/orders/partitions');
    await page.getByRole('link', { name: 'Reassign replicas' }).click();
    const refusals = { '': 'Enter new replicas', one: 'must be broker ids', '9': 'has no broker 9', '1': 'already' };
    for (const [replicas, reason] of Object.entries(refusals)) {
      await reassign(page, 0, replicas);
      await untilAlert(page, reason);
    }
    await reassign(page, 0, '2', '0.001');
    assert.match(await answerDialog(page, 'Reassign them'), /orders-0 \(10 MB\) moves from broker 1 to broker 2/);
    await page.getByRole('progressbar', { name: 'Replicated to broker 2' }).waitFor();
    await checkPage(page, 'reassignments');
    assert.equal((await ask('admin', 'POST reassignments', reassignment)).status, 409);
    assert.match(
      await millrace.run('node drain 2 --timeout 0', 1),
      /`millrace console: reassign partitions` .* holds it/,
    );
    assert.equal((await ask('admin', 'DELETE operation?id=earlier')).status, 404);
    await click(page, 'Stop');
    await answerDialog(page, 'Stop it');
    await untilOperationEnds(page, 'reassign partitions stopped');
    await assertNoLeftovers();
    await until(async () => (await partitionsOf('orders'))[0].replicas.join() === '1');

    await reassign(page, 1, '1, 2');
    await answerDialog(page, 'Reassign them');
    await untilOperationEnds(page, 'reassign partitions done');
    await settled();
    assert.deepEqual((await partitionsOf('orders'))[1].replicas, [1, 2]);
  },
);

inBrowser(
  'a reassignment started by kafka-reassign-partitions.sh is shown and can be cancelled',
  'admin',
  async (page) => {
    const file = join(nodes[0].home, 'plan.json');
    writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic: 'orders', partition: 0, replicas: [3] }] }));
    const tool = (...words: string[]) =>
      runOurs(reassignPartitions, ['--bootstrap-server', bootstrap, '--reassignment-json-file', file, ...words]);
    assert.equal((await tool('--execute', '--throttle', '1000')).code, 0);
    assert.equal((await ask('admin', 'POST reassignments/plan', reassignment)).status, 409);
    await page.goto('#/moves');
    await click(page, 'Cancel');
    await answerDialog(page, 'Revert it');
    await untilOperationEnds(page, 'cancel a reassignment done');
    await settled();
    assert.match(
      (await tool('--verify')).stdout,
      /no active reassignment of partition orders-0, but replica set is 1 /,
    );
  },
);

inBrowser('preferred leaders are elected', 'admin', async (page) => {
  await createOn('led', [2, 3]);
  await alterReassignments(client, [{ topic: 'led', partition: 0, replicas: [3, 2] }], true);
  await settled();
  await page.goto('#/elections');
  await page.getByRole('row', { name: 'led-0' }).waitFor();
  await checkPage(page, 'elections');
  await click(page, 'Elect all preferred leaders');
  await answerDialog(page, 'Elect');
  await page.getByText('Elected 1 leader.').waitFor();
  await settled();
  assert.equal((await partitionsOf('led'))[0].leader, 3);
});

inBrowser("the console's plan matches the command's, and a broker is drained and refilled", 'admin', async (page) => {
  const plan = await ask('admin', 'POST balance/plan', { throttle: 5e7, sample: 0, tolerance: 10 });
  assert.deepEqual(
    plan.body.partitions,
    JSON.parse(await millrace.run('balance plan --sample 0 --format json')).partitions,
  );
  await page.goto('#/balance');
  await page.getByLabel('Sample traffic').fill('0');
  await click(page, 'Make a plan');
  await page.getByRole('heading', { name: 'Planned reassignments' }).waitFor();
  await checkPage(page, 'balance');

  const replicasOn3 = async () =>
    (await client.admin.allTopics())
      .flatMap(({ partitions }) => partitions)
      .filter(({ replicas }) => replicas.includes(3)).length;
  await page.goto('#/brokers');
  await page.getByRole('progressbar', { name: 'Load of shard 1 on broker 2' }).waitFor();
  assert.equal(await page.getByRole('progressbar', { name: 'Disk usage' }).count(), 3);
  await page.getByLabel('Sample traffic').fill('0');
  await click(page, 'Drain broker 3');
  await page.getByRole('dialog').waitFor();
  await checkPage(page, 'drain');
  await answerDialog(page, 'Drain it');
  await untilOperationEnds(page, 'drain broker 3 done');
  await until(async () => (await replicasOn3()) === 0);
  await page.getByRole('button', { name: 'Refill broker 3' }).waitFor();
  await checkPage(page, 'brokers');
  await click(page, 'Refill broker 3');
  await answerDialog(page, 'Refill it');
  await untilOperationEnds(page, 'refill broker 3 done');
  await until(async () => (await replicasOn3()) > 0);
  await assertNoLeftovers();
});

inBrowser('open and hanging transactions are aborted, and their records are marked', 'admin', async (page) => {
  await createOn('payments', [1], [1], [1]);
  await openTransaction(client, 'checkout', 'payments');
  await writeInTransaction(client, 'gone', 'payments', { producerId: 777_777n, producerEpoch: 3 });
  const headers = [{ key: 'attempt', value: Uint8Array.of(0, 0, 0, 7) }];
  await producer.send({
    topic: 'payments',
    partition: 0,
    value: '{"order":{"id":7,"paid":true},"note":"<b>"}',
    headers,
  });
  const states = async () =>
    (await ask('admin', 'GET topics/payments/messages?from=earliest')).body.records.map(
      (each: { transaction?: string }) => each.transaction,
    );
  assert.deepEqual(await states(), ['pending', 'pending', undefined]);
  // The coordinator knows the transaction at offset 0, and it did not begin at that time.
  for (const query of ['/hanging?topic=payments&partition=0&startOffset=0&minutes=15', '?id=checkout&startedAtMs=1'])
    assert.equal((await ask('admin', `DELETE transactions${query}`)).status, 409);
  await page.goto('#/transactions');
  await click(page, 'Find');
  const hanging = page.getByRole('row', { name: '777777' });
  await hanging.waitFor();
  await checkPage(page, 'transactions');
  await hanging.getByRole('button').click();
  await answerDialog(page, 'Abort it');
  await page.getByText('The transaction in payments-0 was aborted.').waitFor();
  await page.getByRole('row', { name: 'checkout' }).getByRole('button').click();
  await answerDialog(page, 'Abort it');
  await until(async () => (await states()).join() === 'aborted,aborted,');
  await using writing = await connect({ bootstrap });
  const writer = new TransactionWriter(writing, 'checkout');
  await writer.begin();
  await writer.commit([{ topic: 'payments', partition: 0, key: null, value: null, headers: [] }]);
  await until(async () => (await states()).at(-1) === 'committed');

  await page.goto('#/topics/payments');
  await page.locator('summary', { hasText: 'order' }).click();
  assert.equal(await page.getByText('aborted', { exact: true }).count(), 2);
  await page.getByText('attempt: 00 00 00 07 binary, int32 7').waitFor();
  await checkPage(page, 'records');
  await click(page, 'Fold line 2');
  assert.match(await page.locator('.code').innerText(), /"order": \{ … \},\s+"note": "<b>"/);
});

inBrowser('the console configures a queue, explains configs and accepts values with units', 'admin', async (page) => {
  await page.goto('#/groups');
  await page.getByLabel('Group name').fill('mailers');
  await click(page, 'Configure');
  await page.getByLabel('Delivery attempts').fill('many');
  await page.getByLabel('Dead-letter topic').fill('dlq.mails');
  await click(page, 'Save the queue');
  await answerDialog(page, 'Configure it');
  await untilAlert(page, 'share.delivery.count.limit');
  assert.equal(await client.admin.findTopic('dlq.mails'), null, 'invalid settings leave no topic behind');
  await page.getByLabel('Delivery attempts').fill('3');
  await page.getByLabel('Backoff (ms').fill('2s');
  await click(page, 'Save the queue');
  await answerDialog(page, 'Configure it');
  await page.getByText('The queue is configured.').waitFor();
  await until(async () => /millrace.share.retry.backoff.ms\W+2000/.test(await millrace.run('config group mailers')));
  await until(async () => (await millrace.run('dlq list')).includes('dlq.mails'));
  await page.getByRole('row', { name: /The maximum number of delivery attempts/ }).waitFor();
  await checkPage(page, 'queue');

  await page.goto('#/topics/__transaction_state/settings');
  await page.getByText('The cluster keeps its own state').waitFor();
  await click(page, 'Change segment.bytes');
  await page.getByLabel('New value of segment.bytes').fill('2 GiB');
  await checkPage(page, 'settings');
  await click(page, 'Set');
  assert.match(await answerDialog(page, 'Cancel'), /This is an internal topic.*100 MiB.*2 GiB\s+2147483648/s);
});

inBrowser('tiered sizes, delayed records and backups are shown', 'admin', async (page) => {
  await millrace.run(`backup create --to ${backups} --topics payments`);
  writeFileSync(join(backups, 'backups', '20200101T000000000Z-aaaaaa'), 'damaged');
  await client.admin.createTopic({ name: 'archive', configs: { ...tieredAtOnce, 'segment.ms': '100' } });
  await client.admin.createTopic({ name: 'reminders', configs: { 'millrace.delayed.delivery': 'true' } });
  await settled();
  await producer.send({ topic: 'archive', value: 'x'.repeat(5000) });
  const headers = [{ key: 'millrace.deliver-after', value: Buffer.from('3600000') }];
  for (const value of ['a', 'b']) await producer.send({ topic: 'reminders', value, headers });
  await until(async () => (await ask('admin', 'GET delayed-records')).body.partitions[0]?.waiting === 2);
  await page.goto('#/delayed');
  await page.getByRole('row', { name: /^reminders 0 2 \d{4}-/ }).waitFor();
  await checkPage(page, 'delayed');
  await page.goto('#/backups');
  await page.getByRole('row', { name: /payments/ }).waitFor();
  await untilAlert(page, 'is damaged');
  await untilAlert(page, 'The directory does not exist');
  assert.match(await page.locator('dl').innerText(), /Newest backup\s+\d.* old\s+Newest backup of all topics\s+\?/);
  await checkPage(page, 'backups');
  const tieredBytes = await eventually(async () => {
    const { archive } = (await ask('admin', 'GET topic-contents')).body;
    const { tier } = JSON.parse(await millrace.run('status --format json'));
    const total: number = tier.reduce((sum: number, each: { bytes: number }) => sum + each.bytes, 0);
    return archive.tieredRecords === 1 && archive.tieredBytes === total && total;
  }, 'the console has the tiered size that `millrace status` has');
  await page.goto('#/topics');
  await page.getByRole('row', { name: `archive 1 0 B ${bytes(tieredBytes)}` }).waitFor();
  await page.getByRole('row', { name: /^archive .* tiered/ }).waitFor();
  await page.getByLabel('Show internal topics').check();
  await page
    .locator('section', { hasText: 'The cluster keeps' })
    .getByRole('link', { name: '__remote_log_metadata' })
    .waitFor();
  await checkPage(page, 'topics');
});

const moving = { throttle: 1e6, sample: 0 };
const changes: Readonly<Record<string, object | undefined>> = {
  'POST reassignments': reassignment,
  'DELETE reassignments?topic=orders&partition=0': undefined,
  'POST balance': { ...moving, tolerance: 10 },
  'POST brokers/2/drain': moving,
  'POST brokers/2/fill': moving,
  'DELETE operation?id=any': undefined,
  'POST elections': { type: 'PREFERRED', partitions: [{ topic: 'orders', partition: 0 }] },
  'DELETE transactions?id=checkout&startedAtMs=1': undefined,
  'DELETE transactions/hanging?topic=payments&partition=0&startOffset=0&minutes=15': undefined,
  'PUT configs?type=topic&name=orders&key=retention.ms': { value: '1' },
  'DELETE configs?type=group&name=mailers&key=share.delivery.count.limit': undefined,
  'PUT group/queue?name=mailers': { configs: { 'share.delivery.count.limit': '4' } },
};

test('changes are rejected for read-only users, missing ACLs, cross-site requests and missing input', async () => {
  for (const [line, body] of Object.entries(changes)) {
    assert.match((await ask('reader', line, body)).body.message, /you have read-only access/, line);
    assert.equal((await ask('limited', line, body)).status, 403, line);
    assert.equal((await ask('admin', line, body, { origin: 'http://other.example' })).status, 403, line);
    assert.equal((await ask('admin', line.split('?')[0], body && {})).status, 422, line);
  }
  for (const line of ['POST brokers/9/drain', 'POST brokers/x/fill'])
    assert.equal((await ask('admin', line, moving)).status, 404);
  assert.equal((await ask('admin', 'GET configs?type=broker&name=9')).status, 404);
});

test("a queue's dead-letter topic is as durable as the queue, and its deletion has a warning", async () => {
  await createOn('durable', [1, 2, 3]);
  const configs = { 'errors.deadletterqueue.topic.name': 'dlq.durable' };
  assert.equal((await ask('admin', 'PUT group/queue?name=durable', { configs })).status, 204);
  await settled();
  assert.equal((await partitionsOf('dlq.durable'))[0].replicas.length, 3);
  const [described] = await describeConfigs(client, [{ type: resourceType.topic, name: 'dlq.durable' }]);
  assert.equal(described.find(({ name }) => name === 'retention.ms')!.value, '-1');
  const warningsOf = async (topic: string) =>
    (await ask('admin', `GET topics/${topic}/deletion-warnings`)).body.warnings;
  assert.match((await warningsOf('dlq.durable')).join(), /group durable needs dlq.durable for its dead letters/);
  assert.deepEqual(await warningsOf('durable'), []);
  for (const topic of ['durable', 'dlq.durable']) await client.admin.deleteTopic(topic);
  await settled();
});

inBrowser('the confirmation for deleting a dead-letter topic names its group', 'admin', async (page) => {
  await createOn('warned', [1]);
  const configs = { 'errors.deadletterqueue.topic.name': 'dlq.warned' };
  assert.equal((await ask('admin', 'PUT group/queue?name=warned', { configs })).status, 204);
  await settled();
  await page.goto('#/topics/dlq.warned/settings');
  await page.getByRole('button', { name: 'Delete this topic' }).click();
  await page.getByText(/Warning: .*group warned needs dlq.warned for its dead letters/).waitFor();
  await page.getByRole('button', { name: 'Delete the topic' }).click();
  await page.waitForURL(/#\/topics$/);
  await client.admin.deleteTopic('warned');
  await settled();
});

async function allow(user: User, resource: 'Topic' | 'Cluster', resourceName: string): Promise<void> {
  const rule = {
    principal: `User:${user}`,
    host: '*',
    operation: aclOperation.All,
    permissionType: aclPermission.allow,
  };
  await createAcls(client, [
    { ...rule, resourceType: aclResource[resource], resourceName, patternType: aclPattern.literal },
  ]);
  await settled();
}

inBrowser('a mirror is shown with its lag, and with the cause of a failure', 'admin', async (page) => {
  await page.goto('#/mirrors');
  await page.getByText('There are no mirrors.').waitFor();
  await using east = await startBroker({ topics: { 'east.orders': { partitions: 2 }, 'east.gone': {} } });
  await millrace.run(`mirror create east --from ${east.address} --topics 'east.*' --refresh-interval 200ms`);
  await new InProcessCli(east.address).run('topic delete east.gone');
  await until(async () => {
    const [{ topics }] = (await ask('admin', 'GET mirrors')).body.mirrors;
    return topics.map(({ state }: { state: string }) => state).join() === 'FAILED,MIRRORING';
  });
  await page.reload();
  await page.getByRole('row', { name: /^east.orders MIRRORING 2 0 / }).waitFor();
  await untilAlert(page, 'The topic was deleted at the source.');
  await checkPage(page, 'mirrors');
  await page.goto('#/topics');
  await page
    .getByRole('row', { name: /^east.orders .* mirrored/ })
    .getByRole('link')
    .click();
  await page.getByText('This topic is read-only, because the mirror east writes it.').last().waitFor();
  assert.ok(await page.getByRole('button', { name: 'New record' }).isDisabled());
  await millrace.run('mirror delete east --delete-topics --yes');
});

inBrowser(
  'a user with access to one topic sees no others, and each page reports what is hidden',
  'limited',
  async (page) => {
    await allow('limited', 'Topic', 'orders');
    await page.goto('#/topics');
    await page.getByRole('row', { name: 'orders 20 ?' }).waitFor();
    assert.deepEqual(await page.locator('tbody a').allInnerTexts(), ['orders']);
    for (const place of ['Brokers', 'Balance', 'Reassignments', 'Backups', 'Mirrors', 'Delayed records']) {
      await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: place }).click();
      await page.getByRole('heading', { name: place }).waitFor();
      await untilAlert(page, 'denied operation Describe on the cluster');
      assert.equal(await page.locator('main :is(button, .loading)').count(), 0, place);
    }
    await page.goto('#/elections');
    await page.getByText('Every visible partition is led by its preferred leader.').waitFor();
    await page.goto('#/transactions');
    await click(page, 'Find');
    await page.getByText('No hanging transaction was found.').waitFor();
  },
);

inBrowser('an operator cannot drain a broker that hosts topics hidden from that operator', 'operator', async (page) => {
  await allow('operator', 'Topic', 'orders');
  await allow('operator', 'Cluster', clusterName);
  await createOn('hidden', [2]);
  await page.goto('#/delayed');
  await page.getByText('Hidden, because you are not authorized to describe their topics: 1 partition.').waitFor();
  await page.goto('#/brokers');
  await click(page, 'Drain broker 2');
  await untilAlert(page, 'that you are not authorized to describe, so you cannot drain it');
  await ask('operator', 'POST brokers/2/drain', moving);
  await untilOperationEnds(page, 'drain broker 2 failed');
  assert.equal(await page.getByText('cordoned').count(), 0);
});

inBrowser('a read-only user gets no button that changes the cluster', 'reader', async (page) => {
  await page.goto('#/brokers');
  await page.getByText('You have read-only access.').waitFor();
  await page.getByRole('heading', { name: 'Disks' }).waitFor();
  assert.equal(await page.locator('main button').count(), 0);
});

inBrowser(
  'a running command blocks console operations, and the cluster is balanced afterwards',
  'admin',
  async (page) => {
    await createOn('uneven', [1], [1], [1], [1], [1], [1]);
    await withLease(bootstrap, async () => {
      const started = await Promise.all([1, 2].map(() => ask('admin', 'POST balance', { ...moving, tolerance: 10 })));
      assert.deepEqual(started.map(({ status }) => status).sort(), [200, 409]);
      await page.goto('#/balance');
      await untilAlert(page, /`millrace test` .* holds the cluster's lease/);
      await page.getByRole('status').getByText('millrace test').waitFor();
    });
    await page.getByLabel('Sample traffic').fill('0');
    await click(page, 'Make a plan');
    await click(page, 'Balance the cluster');
    await answerDialog(page, 'Balance it');
    await untilOperationEnds(page, 'balance the cluster done');
    await assertNoLeftovers();
    assert.equal((await ask('admin', 'POST balance/plan', { ...moving, tolerance: 10 })).body.count, 0);
  },
);

inBrowser('brokers that are down are shown, and an unclean election warns of the loss', 'admin', async (page) => {
  await createOn('lossy', [2, 3]);
  await nodes[2].stop();
  await nodes[1].stop();
  await page.goto('#/brokers');
  await page.getByRole('row', { name: /^3 .*down/ }).waitFor();
  await page.getByText('unknown while the broker does not respond').nth(1).waitFor();
  await click(page, 'Drain broker 3');
  await untilAlert(page, 'cannot leave broker 3');
  await page.goto('#/elections');
  const electUnclean = async (): Promise<void> => {
    await page.getByRole('row', { name: 'lossy-0' }).getByRole('button', { name: 'Unclean election' }).click();
    assert.match(await answerDialog(page, 'Elect and accept the loss'), /permanently lost/);
  };
  await electUnclean();
  await untilAlert(page, /1 election failed. lossy-0: /);
  await nodes[2].start();
  await electUnclean();
  await until(async () => (await partitionsOf('lossy'))[0].leader === 3);
  await nodes[1].start();
  await settled();
});

test('`balance run` finishes a reassignment that the console started before its node restarted', async () => {
  const [{ replicas }] = await partitionsOf('orders');
  const partitions = [{ topic: 'orders', partition: 0, replicas: [replicas[0] === 2 ? 3 : 2] }];
  assert.equal((await ask('admin', 'POST reassignments', { throttle: 1000, sample: 0, partitions })).status, 200);
  await until(async () => (await listReassignments(client)).size === 1);
  await nodes[0].stop();
  await nodes[0].start();
  await until(async () => (await client.admin.nodes()).length === 3);
  await millrace.run('balance run --sample 0');
  await assertNoLeftovers();
});
