/** What stops work shows on the overview, in `status --check` and in the health metrics alike. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { alterReassignments } from '#client/reassignments.ts';
import { alterCredentials } from '#client/scram-credentials.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { scramMechanism } from '#engine/security/sasl/mechanisms.ts';
import { abort } from '#features/common/transactions/abort.ts';
import { saveScreenshot, startBrowser } from '../../support/clients/browser.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { writeInTransaction } from '../../support/clients/open-transactions.ts';
import { ClusterNode, freeNodePorts, startAll } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { propertiesText } from '../../support/nodes/millrace.ts';
import { saslClient } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until, untilResponds, waitTimeoutMs } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';

const places = await freeNodePorts(2);
const [httpPort, ...saslPorts] = await freePorts(3);
const root = `http://127.0.0.1:${httpPort}`;
const nodes = places.map((place, at) => {
  const controller = at === 0 ? `,CONTROLLER://127.0.0.1:${place.controllerPort}` : '';
  const listeners = `PLAINTEXT://127.0.0.1:${place.port},SASL_PLAINTEXT://127.0.0.1:${saslPorts[at]}${controller}`;
  const properties = {
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:admin',
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': '2',
    'transaction.partition.verification.enable': 'false',
    // The broker must not abort the hanging transaction by itself.
    'transaction.max.timeout.ms': '86400000',
    'auto.create.topics.enable': 'false',
    ...(at === 0 && { 'millrace.http.listeners': root }),
  };
  return new ClusterNode(place, [places[0]], { roles: at === 0 ? 'broker,controller' : 'broker', properties });
});
await startAll({ after }, nodes, []);
const client = await connect({ bootstrap: `127.0.0.1:${places[0].port}` });
after(() => client.close());
const millrace = new InProcessCli(`127.0.0.1:${places[0].port}`);
await alterCredentials(client, 'admin', { set: [{ mechanism: scramMechanism('SCRAM-SHA-256')!, password: 'secret' }] });
await untilResponds(root);

const headersOf = (user: string) => ({ authorization: `Basic ${btoa(`${user}:secret`)}` });
const get = async (path: string, user = 'admin') =>
  (await fetch(`${root}/console/api/${path}`, { headers: headersOf(user) })).text();

function cliOf(user: string) {
  const file = join(makeTempDir('millrace-health-'), 'client.properties');
  writeFileSync(file, propertiesText(saslClient('SCRAM-SHA-256', { username: user, password: 'secret' })));
  return () => new InProcessCli(`127.0.0.1:${saslPorts[0]}`).begin(`status --check --command-config ${file}`);
}

function untilChecked(status: number, pattern: RegExp, begin = () => millrace.begin('status --check')): Promise<void> {
  let text = '';
  return until(async () => {
    const { printed, ended } = begin();
    const found = await ended;
    text = printed.text;
    return found === status && pattern.test(text);
  }).catch((cause) => Promise.reject(new Error(text, { cause })));
}

async function untilReported(check: string, pattern: RegExp): Promise<void> {
  await untilChecked(1, pattern);
  await until(async () => pattern.test(await get('health')));
  const sample = new RegExp(`{check="${check}",level="(critical|warning)"} 1`);
  await until(async () => sample.test(await get('health/metrics')));
}

const untilHealthy = () => untilChecked(0, /^(?!.*warning)/s);

test('offsets with one replica fail the check before and after their topic exists, but lag does not', async () => {
  await untilReported('internal-replication', /offsets.topic.replication.factor is 1 on broker 1, 2/);
  await millrace.run('topic create orders --partitions 1');
  await using producer = client.producer();
  for (const value of ['a', 'b']) await producer.send({ topic: 'orders', value });
  await setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: 0 }]);
  await untilChecked(1, /__consumer_offsets has partitions with one replica/);
  await alterReassignments(client, [{ topic: '__consumer_offsets', partition: 0, replicas: [1, 2] }], true);
  await untilHealthy();
});

test("a hanging transaction is a problem, and its group's page explains it; a user of the form can authenticate", async (t) => {
  await writeInTransaction(client, 'lost', 'orders', { producerId: 4711n, producerEpoch: 0 });
  await setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: 2 }]);
  await untilReported(
    'transactions',
    /A hanging transaction keeps read_committed consumers from reading on in orders-0/,
  );
  await using browser = await startBrowser(t);
  if (browser !== null) {
    const page = await browser.newPage({
      baseURL: root,
      extraHTTPHeaders: headersOf('admin'),
      viewport: { width: 1280, height: 800 },
    });
    page.setDefaultTimeout(waitTimeoutMs);
    await page.goto('/');
    await page.getByRole('region', { name: 'Health' }).getByRole('link', { name: 'Transactions' }).waitFor();
    await saveScreenshot(page, 'hanging-overview');
    await page.goto('/#/groups/billing');
    await page.getByText('the group cannot read past a hanging transaction in orders-0').waitFor();
    await saveScreenshot(page, 'stuck-group');
    await page.goto('/#/access');
    await page.getByLabel('Name', { exact: true }).fill('carol');
    for (const label of ['Password', 'Confirm password']) await page.getByLabel(label, { exact: true }).fill('secret');
    await page.getByRole('button', { name: 'Create' }).click();
    await page.getByRole('row', { name: /carol SCRAM-SHA-256, SCRAM-SHA-512 \(not enabled\)/ }).waitFor();
    await saveScreenshot(page, 'mechanisms');
    await until(async () => (await get('user', 'carol')).includes('carol'));
  }
});

test('a check that lacks rights is unknown and fails, and the overview names no hidden topic', async () => {
  await alterCredentials(client, 'monitor', {
    set: [{ mechanism: scramMechanism('SCRAM-SHA-256')!, password: 'secret' }],
  });
  const allow = (...rights: string[]) =>
    createAcls(
      client,
      rights.map((each) => acl(`allow User:monitor ${each}`)),
    );
  await allow('Describe Cluster kafka-cluster', 'DescribeConfigs Cluster kafka-cluster');
  await until(async () => (await get('health', 'monitor')).includes('"isUp":true,"disks":['));
  assert.doesNotMatch(await get('health', 'monitor'), /orders/);
  assert.match(await get('health/metrics', 'monitor'), /{check="hidden-topics",level="unknown"} 1/);
  await allow('Describe Topic *', 'DescribeConfigs Topic *');
  await untilChecked(
    1,
    /Could not check the coordinators.*Could not check for hanging transactions/s,
    cliOf('monitor'),
  );
  await abort(client, { topic: 'orders', partition: 0 }, { startOffset: 2n });
  await untilHealthy();
});

test('a queue whose dead-letter topic is gone is a problem until the topic is back', async () => {
  const createTopic = () =>
    client.admin.createTopic({
      name: 'dlq.mails',
      partitions: 1,
      configs: { 'errors.deadletterqueue.group.enable': 'true' },
    });
  await createTopic();
  await millrace.run(
    'config group mailers --set share.auto.offset.reset=earliest --set errors.deadletterqueue.topic.name=dlq.mails',
  );
  await client.admin.deleteTopic('dlq.mails');
  await until(async () =>
    (
      await Promise.all(
        [1, 2].map((node) => client.call(apiKey.Metadata, { topics: [{ name: 'dlq.mails' }] }, { node })),
      )
    ).every(({ topics }) => topics[0].errorCode !== 0),
  );
  await using worker = client.shareConsumer({ group: 'mailers', topics: ['orders'] });
  for (const job of await worker.read({ maxWaitMs: waitTimeoutMs })) job.reject();
  await worker.commit();
  await untilReported('queues', /Share group mailers cannot write the dead letters of \d failed jobs? in orders-0/);
  await createTopic();
  await untilHealthy();
});
