/** The console's four daily tasks in a real browser. The tests share a cluster and must run in order. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import type { Page } from 'playwright-core';
import { createAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, clusterName } from '#engine/security/acl-codes.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import type { HealthReport } from '#features/gateway/console/health/report.ts';
import { healthRoutes } from '#features/gateway/console/health/routes.ts';
import type { Call } from '#features/gateway/http/route.ts';
import { saveScreenshot } from '../../support/clients/browser.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { bareCertificate } from '../../support/samples/bare-certificates.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { ask, bootstrap, client, commandOf, millrace, nodes, type User } from './console-operations/cluster.ts';
import { inBrowser } from './console-operations/pages.ts';
import { assertAccessible } from './console-tasks/accessibility.ts';
import { everyPage } from './console-tasks/every-page.ts';

const markup = '<img src=x onerror=alert(1)>';
const hourMs = 3_600_000;
const settled = () => informed(nodes.map(({ place }) => place.port));
/** Waits until the figure with this name, followed by its note, matches. */
const untilFact = (page: Page, name: string, text: RegExp) =>
  page.locator(`.facts > div:has(> dt:text-is("${name}")) dd`).filter({ hasText: text }).waitFor();
const healthOf = (page: Page) => page.getByRole('region', { name: 'Health' });

async function allowTo(
  user: User,
  operation: 'Describe' | 'DescribeConfigs' | 'Read',
  type: keyof typeof aclResource,
  resourceName: string,
) {
  const who = { principal: `User:${user}`, host: '*', permissionType: aclPermission.allow };
  const what = { resourceType: aclResource[type], resourceName, patternType: aclPattern.literal };
  await createAcls(client, [{ ...who, ...what, operation: aclOperation[operation] }]);
  await settled();
}

// With one replica, the cluster would not be healthy.
for (const [name, policy] of Object.entries({ __consumer_offsets: 'compact', __share_group_state: 'delete' }))
  await client.admin.createTopic({ name, partitions: 1, replicationFactor: 3, configs: { 'cleanup.policy': policy } });
const topics = { orders: {}, mails: {}, 'dlq.mails': { 'errors.deadletterqueue.group.enable': 'true' } };
for (const [name, configs] of Object.entries(topics))
  await client.admin.createTopic({ name, partitions: 1, replicationFactor: 3, configs });
const queueConfigs = new Map([
  ['share.auto.offset.reset', 'earliest'],
  ['errors.deadletterqueue.topic.name', 'dlq.mails'],
]);
await alterConfigs(client, { type: resourceType.group, name: 'mailers' }, { set: queueConfigs });
await settled();
const producer = client.producer();
after(() => producer.close());
const startMs = Date.now();
const orders = [
  { name: 'Bob', total: 1 },
  { name: 'Ada Lovelace', total: 120, note: markup, text: 'long '.repeat(99) },
  markup,
];
for (const [index, order] of orders.entries()) {
  const value = typeof order === 'string' ? order : JSON.stringify(order);
  const headers = [{ key: 'trace', value: Buffer.from(index === 1 ? markup : `t-${index}`) }];
  await producer.send({
    topic: 'orders',
    key: `k${index}`,
    value,
    headers,
    timestampMs: startMs - (3 - index) * 24 * hourMs,
  });
}
await setGroupOffsets(client, 'analytics', [{ topic: 'orders', partition: 0, offset: 1 }]);
for (const value of ['a', 'b', 'c', 'd']) await producer.send({ topic: 'mails', value });
{
  await using worker = client.shareConsumer({
    group: 'mailers',
    topics: ['mails'],
    maxRecords: 1,
    acquireMode: 'record_limit',
  });
  (await worker.read({ maxWaitMs: waitTimeoutMs }))[0].reject();
  await worker.commit();
}

inBrowser('the overview shows health, lag, dead letters and disks on one screen', 'admin', async (page) => {
  await page.goto('');
  // The machine's own disk may be almost full.
  await healthOf(page)
    .getByText(/The cluster is healthy|of broker 1 is \d+ % full/)
    .waitFor();
  await page.getByText('No running broker uses a certificate.').waitFor();
  await page.getByRole('navigation', { name: 'Breadcrumb' }).getByText('staging').waitFor();
  await page
    .getByRole('listitem')
    .filter({ hasText: /^analytics\s+empty\s+2$/ })
    .waitFor();
  await page
    .getByRole('listitem')
    .filter({ hasText: /^dlq.mails\s+1$/ })
    .waitFor();
  await untilFact(page, 'Topics', /^3 and \d internal/);
  assert.equal(await page.getByRole('progressbar', { name: 'Disk usage' }).count(), 3);
  // The charts appear only when the broker has run for ten seconds.
  await page.locator('canvas').nth(2).waitFor();
  assert.ok((await page.locator('html').evaluate(({ scrollHeight }) => scrollHeight)) <= 800, 'it needs no scrolling');
  await assertAccessible(page);
  await page.getByRole('link', { name: 'dlq.mails' }).click();
  await page.getByText('mails-0 at 0').waitFor();
  await millrace.run('status --check');
});

inBrowser('the overview warns of a certificate that expires soon', 'admin', async (page) => {
  const certificates = new TestCertificates();
  const store = certificates.keyStore('soon');
  const { key, certificate } = bareCertificate('soon', { days: 10 });
  writeFileSync(store, key + certificate);
  const [port, secure, controller] = await freePorts(3);
  const listeners = `PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${secure},CONTROLLER://127.0.0.1:${controller}`;
  const properties = {
    ...certificates.properties(store),
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
  };
  await using stack = new AsyncDisposableStack();
  const owner = { after: (stop: () => unknown) => stack.defer(async () => void (await stop())) };
  await startMillrace({ properties, without: ['controller.quorum.bootstrap.servers'] }, owner);
  await using gateway = await startGatewayBeside(`127.0.0.1:${port}`, new MemoryLogger());
  await page.goto(`http://127.0.0.1:${gateway.ports[0]}`);
  await page
    .getByRole('listitem')
    .filter({ hasText: /^CN=soon 9 days$/ })
    .waitFor();
  await healthOf(page).getByText('the certificate of CN=soon in the keystore of SSL expires').waitFor();
  await saveScreenshot(page, 'certificate');
  await healthOf(page).getByRole('link', { name: 'Settings of broker 1' }).click();
  await page.getByRole('heading', { name: 'Settings of broker 1' }).waitFor();
  await page.getByText('ssl.keystore.location', { exact: true }).waitFor();
  await page.goto('about:blank');
});

inBrowser('a record is found from the keyboard, and its search is in the URL', 'admin', async (page) => {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.goto('#/groups');
  await page.getByRole('link', { name: 'analytics' }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.type('ORD');
  await page.getByRole('option', { name: 'orders topic', selected: true }).waitFor();
  await assertAccessible(page);
  await page.keyboard.press('Enter');
  const search = async (filter: string, result: string): Promise<void> => {
    await page.getByLabel('Filter').fill(filter);
    await page.keyboard.press('Enter');
    await page.getByText(result).waitFor();
  };
  await search('total > 100', 'Did you mean value.total?');
  await search('value.totl > 100', 'No scanned record has value.totl.');
  await search(`"${markup}"`, '2 found in 3 records.');
  await search('ada', '1 found in 3 records.');
  await page.goBack();
  await page.getByText('2 found in 3 records.').waitFor();
  assert.equal(await page.getByLabel('Filter').inputValue(), `"${markup}"`);
  await page.goForward();
  await page.reload();
  const record = page.locator('.record', { hasText: 'Lovelace' });
  assert.ok((await record.boundingBox())!.height < 40, 'a long record takes one line');
  await record.locator('summary').press('Enter');
  await record.getByText(`trace: ${markup}`).waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await record.getByRole('button', { name: 'Copied' }).waitFor();
  assert.equal(await page.evaluate('navigator.clipboard.readText()'), JSON.stringify(orders[1], null, 2));
  assert.ok((await record.locator('.code').boundingBox())!.width > 900, 'the value has the full width');
  assert.equal(await page.locator('img').count(), 0, 'a user’s text stays text');
  await assertAccessible(page);
  await page.goto('#/topics/orders?from=live&filter=total+>+1');
  await page.getByRole('alert').getByText('Did you mean value.total?').waitFor();
});

inBrowser('a record opens with its schema, which the search box finds too', 'admin', async (page) => {
  await client.admin.createTopic({ name: 'shipments', partitions: 1, replicationFactor: 3 });
  await settled();
  const value = { type: 'AVRO', schema: '{"type":"array","items":"string"}', data: ['Oslo'] };
  const { id } = (await ask('admin', 'GET cluster')).body;
  await page.request.post(`v3/clusters/${id}/topics/shipments/records`, { data: { value } });
  await page.goto('#/topics/shipments?filter=oslo');
  await page.locator('.record summary').click();
  await page.getByText('Schema 1 of the value').click();
  await page.getByText('"items": "string"').waitFor();
  await page.getByRole('button', { name: 'Go to a topic' }).click();
  await page.keyboard.type('ship val');
  await page.getByRole('option', { name: 'shipments-value schema' }).click();
  await page.getByRole('heading', { name: 'shipments-value' }).waitFor();
});

inBrowser('a long search shows its progress, and can be stopped and continued', 'admin', async (page) => {
  // The first response is that of a scan that ran out of time, and the second never arrives.
  const partial = {
    records: [],
    scanned: 1000,
    remaining: 3000,
    isWhole: true,
    isFull: false,
    next: {},
    before: '0:2',
  };
  let requests = 0;
  await page.route('**/messages?*', (route) => {
    if (++requests === 1) return route.fulfill({ json: partial });
    return requests === 2 ? undefined : route.continue();
  });
  await page.goto('#/topics/orders?filter=bob');
  await page.getByText('0 found in 1,000 records, about 3,000 left.').waitFor();
  assert.equal(await page.getByRole('progressbar').getAttribute('value'), '0.25');
  await until(async () => requests === 2);
  await Promise.all([page.waitForEvent('requestfailed'), page.getByRole('button', { name: 'Stop' }).click()]);
  await page.getByText('The search is not finished.').waitFor();
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('1 found in 1,002 records.').waitFor();
});

inBrowser('a topic is created with configs, marked in the list and summarized on its page', 'admin', async (page) => {
  await page.goto('#/topics');
  await page.getByRole('button', { name: 'New topic' }).click();
  await page.keyboard.type('customers');
  const form = page.locator('form');
  await form.getByLabel('Partitions').fill('2');
  await form.getByLabel('Replicas').fill('3');
  await form.getByLabel('Cleanup policy').selectOption('compact,delete');
  await form.getByLabel('Retention').fill('3d');
  await form.getByRole('button', { name: 'Add a config' }).click();
  await form.getByLabel('Config').fill('retention.bytes');
  await form.getByLabel('Its value').fill('1 GiB');
  await page.keyboard.press('Enter');
  await page.getByRole('row', { name: /^customers .* compacted/ }).waitFor();
  await page.getByRole('columnheader', { name: 'Records (estimate)' }).waitFor();
  await assertAccessible(page);
  await page.getByRole('link', { name: 'customers' }).click();
  const facts = {
    Partitions: /^2 all in sync/,
    Replicas: /^3 /,
    Records: /^0 estimate/,
    Size: /^0 B /,
    'Records/s': /^0 estimate/,
    Retention: /^3 days or 1 GiB per partition/,
    'Cleanup policy': /^compact, delete/,
  };
  for (const [name, text] of Object.entries(facts)) await untilFact(page, name, text);
});

inBrowser('a group shows its lag in records and in time, and a queue its jobs', 'admin', async (page) => {
  await page.goto('#/groups/analytics');
  await untilFact(page, 'Lag', /^2 /);
  await untilFact(page, 'Lag in time', /^2 days/);
  await page.getByText('The group has no members. Its consumers have stopped').waitFor();
  await using consuming = await connect({ bootstrap, clientId: markup });
  await using reader = consuming.reader({ topics: ['orders'], group: 'analytics', autoCommitMs: null });
  await reader.read({ maxWaitMs: waitTimeoutMs });
  await page.reload();
  await page.getByRole('row', { name: `orders 0 2 1 3 2 days ${markup} on 127.0.0.1` }).waitFor();
  await assertAccessible(page);
  await page.keyboard.press('Control+k');
  await page.keyboard.type('mailers');
  await page.keyboard.press('Enter');
  const jobs = { Waiting: /^3 /, Locked: /^0 running/, Paused: /^0 retrying/, 'Dead letters': /^1 /, Dropped: /^0 / };
  for (const [name, text] of Object.entries(jobs)) await untilFact(page, name, text);
});

inBrowser('a restricted user does the four tasks, and is told what is hidden', 'limited', async (page) => {
  await allowTo('limited', 'Describe', 'Topic', 'orders');
  await allowTo('limited', 'Describe', 'Group', 'analytics');
  await page.goto('');
  await healthOf(page).getByText('You see the topics and groups that your ACLs allow').waitFor();
  await healthOf(page).getByText('This needs Describe on the cluster.').waitFor();
  await page.getByRole('link', { name: 'analytics' }).waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /mail|all healthy/);
  await saveScreenshot(page, 'restricted-overview');
  await page.getByRole('link', { name: 'analytics' }).click();
  await untilFact(page, 'Lag in time', /^\? needs Read on orders/);
  await page.keyboard.press('/');
  await page.keyboard.type('mail');
  await page
    .getByRole('dialog')
    .getByText(/No matches.*ACLs may hide topics/)
    .waitFor();
  await page.keyboard.press('Escape');
  await allowTo('limited', 'Read', 'Topic', 'orders');
  await page.goto('#/topics/orders?filter=t-0');
  await page.locator('.record', { hasText: 'Bob' }).waitFor();
  await untilFact(page, 'Size', /^\? /);
  await untilFact(page, 'Retention', /^\? needs DescribeConfigs/);
});

inBrowser('the shared overview names no group or topic that is hidden from its viewer', 'operator', async (page) => {
  await allowTo('operator', 'Describe', 'Cluster', clusterName);
  // The operator may see the topic of one group, and the other group itself, but neither has both.
  await allowTo('operator', 'Describe', 'Topic', 'orders');
  await allowTo('operator', 'Describe', 'Group', 'mailers');
  await page.goto('');
  await page.getByText('The lag of 2 groups is unknown or hidden from you.').waitFor();
  await healthOf(page)
    .getByText(/The health of the cluster is unknown|of broker 1 is \d+ % full/)
    .waitFor();
  assert.doesNotMatch(JSON.stringify((await ask('operator', 'GET health')).body), /analytics|mail/);
});

test('a gateway with fewer permissions than its viewer hides nothing from the viewer', async () => {
  const { server, config } = commandOf('operator');
  await using own = await connect({ bootstrap: server, ...clientSettings(readPropertiesFile(config)) });
  // The gateway first lacks the configs of topics and a group, and then only the group.
  for (const operation of ['Describe', 'DescribeConfigs'] as const) {
    await allowTo('operator', operation, 'Topic', '*');
    const [{ handle }] = healthRoutes({ client: async () => client, ownClient: async () => own, schemasTopic: '' });
    const { groups, deadLetters } = (await handle({} as Call)) as HealthReport;
    assert.deepEqual(deadLetters, { topics: [{ topic: 'dlq.mails', count: 1 }], moreCount: 0, unknownCount: 0 });
    assert.match(JSON.stringify(groups), /"analytics".*"unknownCount":0/);
  }
});

inBrowser('no page has a serious accessibility violation in either theme', 'admin', async (page) => {
  for (const place of Object.values(everyPage)) {
    await page.goto(`#/${place}`);
    await page.locator('main .card').first().waitFor();
    await page.locator('.loading').first().waitFor({ state: 'detached' });
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await assertAccessible(page);
    }
  }
});

inBrowser('with a broker down, each problem links to its page, and the other tasks work', 'admin', async (page) => {
  // The coordinator must survive, so that the pages need not wait for its successor.
  const { leader } = (await client.admin.topic('__consumer_offsets')).partitions[0];
  const down = leader === 3 ? 2 : 3;
  await nodes[down - 1].stop();
  await page.goto('');
  await healthOf(page).getByText(`Broker ${down} is down.`).waitFor();
  await untilFact(page, 'Brokers', /^2 of 3/);
  await page.emulateMedia({ colorScheme: 'dark' });
  await assertAccessible(page);
  await saveScreenshot(page, 'broker-down');
  await healthOf(page).getByRole('link', { name: 'Affected topics' }).click();
  await page
    .getByRole('row', { name: /^orders .*1 under-replicated/ })
    .getByRole('link')
    .click();
  await untilFact(page, 'Partitions', /^1 1 not in sync/);
  await page.goto('#/topics/orders?filter=Ada');
  await page.getByText('1 found in 3 records.').waitFor();
  await page.goto('#/groups/analytics');
  await untilFact(page, 'Lag in time', /^2 days/);
  await page.goto('');
  await healthOf(page).getByRole('listitem').filter({ hasText: 'is down' }).getByRole('link').click();
  await page.getByRole('row', { name: new RegExp(`^${down} .*down`) }).waitFor();
  await millrace.run('status');
  await millrace.run('status --check', 1);
});
