/** Pages and commands for users with few permissions, and then with a broker down. The tests run in this order. */

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { run as kafkaTransactions } from '#cli/kafka/kafka-transactions.ts';
import { createAcls, deleteAcls } from '#client/acls.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, clusterName } from '#engine/security/acl-codes.ts';
import { describeTransaction } from '#features/common/transactions/coordinated.ts';
import { enableKey } from '#features/dead-letters/letters.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { until } from '../../support/nodes/until.ts';
import { ask, backups, client, commandOf, millrace, nodes, type User } from './console-operations/cluster.ts';
import { checkPage, inBrowser } from './console-operations/pages.ts';

const settled = () => informed(nodes.map(({ place }) => place.port));
const gapsOf = async (user: User, list: string): Promise<string> =>
  (await ask(user, `GET gaps?of=${list}`)).body.join();

function acl(user: User, operation: keyof typeof aclOperation, type: keyof typeof aclResource, resourceName: string) {
  const pattern = { resourceType: aclResource[type], resourceName, patternType: aclPattern.literal };
  return {
    ...pattern,
    principal: `User:${user}`,
    host: '*',
    operation: aclOperation[operation],
    permissionType: aclPermission.allow,
  };
}

function runAs(user: User, line: string, status = 0): Promise<string> {
  const { server, config } = commandOf(user);
  return new InProcessCli(server).run(`${line} --command-config ${config}`, status);
}

const placements = {
  orders: [
    [1, 2],
    [1, 2],
    [1, 2],
  ],
  replicated: [[2, 3]],
  split: [[1], [3]],
  __consumer_offsets: [[3]],
  __transaction_state: [[3]],
};
const topics = Object.entries(placements).map(([name, replicas]) => {
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  return { name, numPartitions: -1, replicationFactor: -1, assignments };
});
await client.call(apiKey.CreateTopics, { topics }, { controller: true });
await createAcls(client, [
  acl('operator', 'All', 'Cluster', clusterName),
  acl('operator', 'All', 'Topic', 'orders'),
  acl('limited', 'Read', 'Topic', 'orders'),
  acl('limited', 'DescribeConfigs', 'Topic', 'orders'),
  acl('limited', 'Describe', 'Group', 'readers'),
  acl('limited', 'DescribeConfigs', 'Group', 'readers'),
]);
await settled();
const abort = 'DELETE transactions/hanging?topic=orders&partition=0&startOffset=0&minutes=0';

test('a list is complete with a wildcard ACL, unless a DENY makes an exception', async () => {
  for (const [list, type] of [
    ['topics', 'Topic'],
    ['transactions', 'TransactionalId'],
  ] as const) {
    const wildcard = acl('operator', 'Describe', type, '*');
    const denial = {
      ...wildcard,
      resourceName: 'sp',
      patternType: aclPattern.prefixed,
      permissionType: aclPermission.deny,
    };
    assert.equal(await gapsOf('admin', list), '');
    await createAcls(client, [wildcard]).then(settled);
    assert.equal(await gapsOf('operator', list), '');
    await createAcls(client, [denial]).then(settled);
    assert.match(await gapsOf('operator', list), /ACLs may hide/);
    await deleteAcls(client, [wildcard, denial]).then(settled);
  }
});

test("commands warn that ACLs may hide resources, and do not stop a hidden partition's only replica", async () => {
  for (const line of ['status', 'topic list', 'dlq list', 'export', 'balance plan --sample 0']) {
    assert.match(await runAs('operator', line, line === 'export' ? 1 : 0), /ACLs may hide topics/, line);
    assert.doesNotMatch(await runAs('admin', line), /ACLs may hide/, line);
  }
  assert.match(await runAs('limited', 'dlq list orders'), /Replays are not shown/);
  assert.match(await runAs('limited', 'group list'), /ACLs may hide groups/);
  assert.match(
    await runAs('operator', 'node restart 3 --stop-with false --start-with false', 1),
    /only live replicas of partitions in 3 topics that you are not authorized to describe/,
  );
  assert.match(await runAs('operator', `debug bundle --out ${backups}.tar.gz`), /ACLs may hide topics/);
});

test('node restart proceeds without the lease if the user may not take it', async () => {
  const denial = { ...acl('operator', 'AlterConfigs', 'Cluster', clusterName), permissionType: aclPermission.deny };
  await createAcls(client, [denial]).then(settled);
  const stop = `--stop-with 'touch ${backups}.stopping; false' --start-with false`;
  assert.match(await runAs('operator', `node restart 3 --force ${stop}`, 1), /continuing without the cluster's lease/);
  await deleteAcls(client, [denial]).then(settled);
  assert.ok(existsSync(`${backups}.stopping`));
});

inBrowser('an encrypted backup is listed with its age', 'admin', async (page) => {
  writeFileSync(`${backups}.key`, `${'ab'.repeat(32)}\n`, { mode: 0o600 });
  await millrace.run(`backup create --to ${backups} --topics orders --key-file ${backups}.key`);
  await page.goto('#/backups');
  await page.getByRole('row', { name: /encrypted/ }).waitFor();
  assert.match(await page.locator('dl').innerText(), /^Newest encrypted backup\s+\d.* old$/);
  assert.equal(await page.getByRole('alert').getByText('encrypted').count(), 0);
  await checkPage(page, 'encrypted');
});

test('a reassignment plan counts leader changes, and warns of a lower replication factor', async () => {
  const partitions = [{ topic: 'orders', partition: 0, replicas: [3] }];
  const { body } = await ask('admin', 'POST reassignments/plan', { throttle: 1e6, sample: 0, partitions });
  assert.match(body.summary, /1 change of leader/);
  assert.match(body.warnings.join(), /orders-0 will have only 1 replica/);
});

inBrowser(
  'a live transaction with a hidden transactional id cannot be aborted as hanging',
  'operator',
  async (page) => {
    await openTransaction(client, 'checkout', 'orders');
    await page.goto('#/transactions');
    await page.getByText('ACLs may hide transactional IDs').waitFor();
    await page.getByText('No open transaction is visible.').waitFor();
    await page.getByLabel('Idle for at least').fill('0');
    await page.getByRole('button', { name: 'Find' }).click();
    await page.getByText(/may be live.*orders-0/).waitFor();
    await checkPage(page, 'hidden-transaction');
    assert.match((await ask('operator', abort)).body.message, /may be live, so nothing was aborted/);
    const { server, config } = commandOf('operator');
    const words = `--bootstrap-server ${server} --command-config ${config} find-hanging --topic orders --max-transaction-timeout 0`;
    assert.match((await runOurs(kafkaTransactions, words.split(' '))).stderr, /may be live/);
  },
);

inBrowser('denied actions are disabled with the reason, and denied pages stop loading', 'limited', async (page) => {
  for (const [place, reason, button] of [
    ['topics/orders/settings', 'Delete on topic orders', 'Delete this topic'],
    ['topics/orders', 'Write on topic orders', 'New record'],
    ['groups/readers/settings', 'AlterConfigs on group readers', 'Save the queue'],
    ['elections', 'Alter on the cluster', 'Elect all preferred leaders'],
  ]) {
    await page.goto(`#/${place}`);
    await page.getByText(`You need ${reason}`).first().waitFor();
    assert.ok(await page.getByRole('button', { name: button }).isDisabled(), place);
    await checkPage(page, `denied-${place.replaceAll('/', '-')}`);
  }
  for (const place of ['schemas', 'access/permissions']) {
    await page.goto(`#/${place}`);
    await page.getByRole('alert').first().waitFor();
    await page.getByText('Loading…').waitFor({ state: 'hidden' });
  }
});

inBrowser('Create is disabled only for topic names that no ACL allows', 'limited', async (page) => {
  const prefixed = { ...acl('limited', 'Create', 'Topic', 'team-'), patternType: aclPattern.prefixed };
  await createAcls(client, [prefixed]).then(settled);
  await page.goto('#/topics');
  await page.getByRole('button', { name: 'New topic' }).click();
  await page.locator('input[name=name]').fill('other');
  await page.getByText('You need Create on topic other').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Create' }).isDisabled());
  await page.locator('input[name=name]').fill('team-a');
  await page.getByRole('button', { name: 'Create', disabled: false }).waitFor();
  assert.deepEqual((await ask('limited', 'GET denied-operations?newTopic=team-a')).body.denied, []);
  await settled();
  assert.ok((await client.admin.listTopics()).visible.every(({ name }) => name !== 'team-a'));
});

inBrowser('Abort needs Write on the transactional ID, and the check fences no producer', 'limited', async (page) => {
  const before = await describeTransaction(client, 'checkout');
  await createAcls(client, [acl('limited', 'Describe', 'TransactionalId', 'checkout')]).then(settled);
  await page.goto('#/transactions');
  await page.getByTitle('You need Write on transactional ID checkout').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Abort' }).isDisabled());
  const prefixed = { ...acl('limited', 'Write', 'TransactionalId', 'check'), patternType: aclPattern.prefixed };
  await createAcls(client, [prefixed]).then(settled);
  assert.deepEqual((await ask('limited', 'GET denied-operations?transactionalId=checkout')).body.denied, []);
  assert.deepEqual(await describeTransaction(client, 'checkout'), before);
});

inBrowser('a replay needs Write on its transactional ID and on _millrace_replays', 'limited', async (page) => {
  const configs = { [enableKey]: 'true' };
  await client.admin.createTopic({ name: 'dlq.orders', partitions: 1, replicationFactor: 3, configs });
  const reading = [acl('limited', 'All', 'Topic', 'dlq.orders'), acl('limited', 'Read', 'Topic', replaysTopic)];
  await createAcls(client, reading).then(settled);
  await page.goto('#/dead-letters/dlq.orders');
  await page.getByText('You need Write on transactional ID millrace-dlq-replay').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Replay all' }).isDisabled());
  await createAcls(client, [acl('limited', 'Write', 'TransactionalId', 'millrace-dlq-replay')]).then(settled);
  await client.admin.createTopic({ name: replaysTopic, partitions: 1, replicationFactor: 3 }).then(settled);
  await page.reload();
  await page.getByText(`You need Write on topic ${replaysTopic}`).waitFor();
});

test('commands report a broker that is down, and treat its groups and transactions as unknown', async () => {
  await using producer = client.producer();
  await producer.send({ topic: 'split', partition: 0, value: 'still here' });
  await nodes[2].kill();
  await until(async () => (await client.admin.nodes()).length === 2);
  await informed(nodes.slice(0, 2).map(({ place }) => place.port));
  assert.match(await runAs('operator', 'status'), /Broker 3 is down/);
  assert.match(await runAs('admin', 'group list'), /partitions of __consumer_offsets are offline/);
  assert.match(await runAs('operator', 'group list'), /broker 3 is down/);
  assert.match(await runAs('operator', 'node drain 3', 1), /is down, and may have replicas/);
  assert.match((await ask('admin', abort)).body.message, /may be live.*__transaction_state are offline/);
});

inBrowser(
  'a restricted user sees the dead broker, and the cluster is not shown as healthy',
  'operator',
  async (page) => {
    for (const place of ['topics', 'groups', 'follow', 'dead-letters', 'brokers', 'balance', 'elections', '']) {
      await page.goto(`#/${place}`);
      await page.locator(`a[aria-current][href="#/${place}"]`).waitFor();
      await page.getByText('ACLs may hide topics').waitFor();
    }
    await page.getByRole('region', { name: 'Health' }).getByText('Broker 3 is down.').waitFor();
    assert.match(await page.locator('dl').innerText(), /Brokers\s+2 of 3.*Partitions\s+≥/s);
    assert.doesNotMatch(await page.locator('main').innerText(), /healthy/);
    await checkPage(page, 'hidden-overview');
  },
);

inBrowser('an offline partition does not hide the records of the others', 'admin', async (page) => {
  await page.goto('#/topics/split');
  await page.getByText('Not shown, because they are offline: split-1.').waitFor();
  await page.getByText('still here').first().waitFor();
  await checkPage(page, 'offline-partition');
});
