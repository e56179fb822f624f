/** The console with many topics, groups and viewers. It counts requests and rendered rows, and not time. */
import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { inChunks } from '#features/common/in-chunks.ts';
import { startBroker } from '#features/embed/index.ts';
import type { HealthReport } from '#features/gateway/console/health/report.ts';
import { healthRoutes } from '#features/gateway/console/health/routes.ts';
import type { Call } from '#features/gateway/http/route.ts';
import { startBrowser } from '../../support/clients/browser.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { eventually, until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const [topicCount, groupCount] = [10_000, 1000];
const names = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}-${index}`);
const broker = await startBroker();
const client = await connect({ bootstrap: broker.address });
after(async () => {
  await client.close();
  await broker.stop();
});
for (const chunk of inChunks(names('topic', topicCount))) {
  const topics = chunk.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  await client.call(apiKey.CreateTopics, { topics, timeoutMs: waitTimeoutMs }, { controller: true });
}
await until(async () => (await client.admin.topics()).length >= topicCount);
await broker.produce('topic-7', ['a', 'b']);
await inParallel(names('group', groupCount).entries(), 8, async ([index, group]) => {
  await setGroupOffsets(client, group, [{ topic: `topic-${index}`, partition: 0, offset: 0 }]);
});

/** Ten viewers load the overview at once. Returns their reports, and the requests of the gateway and of each viewer. */
async function viewOverview(t: TestContext) {
  await using own = await connect({ bootstrap: broker.address });
  await using stack = new AsyncDisposableStack();
  const viewers: Client[] = [];
  for (let count = 0; count < 10; count++) viewers.push(stack.use(await connect({ bootstrap: broker.address })));
  const [ownCalls, ...viewerCalls] = [own, ...viewers].map((each) => t.mock.method(each, 'call').mock);
  const [{ handle }] = healthRoutes({
    client: async () => viewers.pop()!,
    ownClient: async () => own,
    schemasTopic: '_schemas',
  });
  const reports = (await Promise.all(viewerCalls.map(() => handle({} as Call)))) as HealthReport[];
  return { reports, ownCalls, viewerCalls };
}

test('viewers of the overview share one survey, and each adds only three small requests', async (t) => {
  // On a busy machine a check can time out. Its problem may name a topic, so each viewer's ACLs would be read too.
  const { reports, ownCalls, viewerCalls } = await eventually(async () => {
    const viewed = await viewOverview(t);
    return viewed.reports.every(({ problems }) => problems.length === 0) && viewed;
  }, 'the overview has no problems');
  const lagging = [{ name: 'group-7', state: 'Empty', lag: 2, topics: ['topic-7'] }];
  for (const { groups } of reports) assert.deepEqual(groups, { count: groupCount, lagging, unknownCount: 0 });
  assert.equal(ownCalls.calls.filter(({ arguments: [key] }) => key === apiKey.DescribeQuorum).length, 1);
  for (const { calls } of viewerCalls) {
    const requests = calls.map(({ arguments: [, request] }) => JSON.stringify(request));
    assert.ok(requests.length === 3 && requests.every(({ length }) => length < 100), requests.join());
  }
});

test('with 10,000 topics and 1,000 groups, the lists and the search box render a bounded number of rows', async (t) => {
  await using browser = await startBrowser(t);
  if (browser === null) return;
  await using gateway = await startGatewayBeside(broker.address, new MemoryLogger());
  const page = await browser.newPage({ baseURL: `http://127.0.0.1:${gateway.ports[0]}` });
  page.setDefaultTimeout(waitTimeoutMs);
  const step = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    await work();
    t.diagnostic(`${name}: ${Math.round(performance.now() - startMs)} ms`);
  };
  await page.goto('/');
  await step('overview', () => page.getByRole('link', { name: '10,000' }).waitFor());
  for (const [kind, last] of [
    ['topics', 'topic-9999'],
    ['groups', 'group-999'],
  ]) {
    await page.goto(`/#/${kind}`);
    await step(kind, () => page.getByRole('button', { name: 'Show more' }).waitFor());
    await step(`${kind} with all columns`, () => page.getByText('…').first().waitFor({ state: 'detached' }));
    assert.equal(await page.locator('tbody tr').count(), 100);
    await page.getByLabel('Search').fill(last);
    await step(`search of ${kind}`, () => page.getByRole('link', { name: last }).waitFor());
  }
  await page.keyboard.press('Control+k');
  await step('search box', () => page.getByText(/^11,0\d\d more/).waitFor());
  assert.equal(await page.getByRole('option').count(), 10);
  await step('jump', async () => {
    await page.keyboard.type('topic-9876');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'topic-9876' }).waitFor();
  });
});
