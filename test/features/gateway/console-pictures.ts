/**
 * Takes the console screenshots in docs/pictures, using a small cluster with sample orders:
 *
 *     node test/features/gateway/console-pictures.ts
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { type Client, connect } from '#client/client.ts';
import { type Cluster, startCluster } from '#features/embed/index.ts';
import { Gateway } from '#features/gateway/gateway.ts';
import { startBrowser } from '../../support/clients/browser.ts';

const folder = join(import.meta.dirname, '../../../docs/pictures');
const loadMs = 60_000;
const silent = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };
const cities = ['Oslo', 'Porto', 'Quito', 'Riga', 'Seoul'];

async function main(): Promise<void> {
  const browser = await startBrowser({
    skip: (reason) => {
      throw new Error(reason);
    },
  });
  const topics = { orders: { partitions: 6 }, payments: { partitions: 3 }, shipments: { partitions: 3 }, returns: {} };
  await using cluster = await startCluster({ nodes: 3, topics });
  const bootstrap = cluster.address;
  await using client = await connect({ bootstrap });
  await using gateway = await Gateway.start({
    cluster: { bootstrap },
    callers: { bootstrap, mechanisms: [] },
    listeners: [{ host: '127.0.0.1', port: 0 }],
    schemas: { name: '_schemas', replicationFactor: 3 },
    version: process.env.npm_package_version ?? '0.5.0',
    logger: silent,
    historyEveryMs: 1000,
  });
  await load(cluster, client);
  try {
    const options = { baseURL: `http://127.0.0.1:${gateway.ports[0]}`, viewport: { width: 1200, height: 760 } };
    const page = await browser!.newPage(options);
    mkdirSync(folder, { recursive: true });
    // Capture the history page first, so that its charts end when the load does.
    await page.setViewportSize({ width: 1200, height: 1180 });
    await takeScreenshot(page, 'history', 'topics/orders/history');
    await page.setViewportSize(options.viewport);
    await takeScreenshot(page, 'overview', '');
    await takeScreenshot(page, 'topics', 'topics');
    await takeScreenshot(page, 'messages', 'topics/orders', () => page.locator('summary').first().click());
    await takeScreenshot(page, 'follow', 'follow/order-1007');
    await takeScreenshot(page, 'settings', 'topics/orders/settings', () => page.getByLabel('Search').fill('retention'));
    await takeScreenshot(page, 'balance', 'balance', async () => {
      await page.getByLabel('Sample traffic').fill('0');
      await page.getByRole('button', { name: 'Make a plan' }).click();
      await page.getByRole('heading', { name: 'Planned reassignments' }).waitFor();
    });
    await page.setViewportSize({ width: 1200, height: 1020 });
    await takeScreenshot(page, 'brokers', 'brokers', () =>
      page.getByRole('progressbar', { name: 'Load' }).first().waitFor(),
    );
  } finally {
    await browser!.close();
  }
}

async function takeScreenshot(page: Page, name: string, place: string, prepare?: () => Promise<void>): Promise<void> {
  await page.goto(`/#/${place}`);
  await page.locator('main .card').first().waitFor();
  await prepare?.();
  await page.mouse.move(0, 0);
  // Wait for charts and numbers that load later.
  await page.waitForTimeout(1500);
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 80 });
  writeFileSync(join(folder, `${name}.webp`), Buffer.from(data, 'base64'));
}

/** Produces orders in waves, while one group lags and one node is temporarily down. */
async function load(cluster: Cluster, client: Client): Promise<void> {
  const ended = new AbortController();
  const groups = [read(client, 'billing', 500, ended.signal), read(client, 'analytics', 30, ended.signal)];
  const startMs = Date.now();
  let order = 1000;
  let isAway = false;
  while (Date.now() - startMs < loadMs) {
    const share = (Date.now() - startMs) / loadMs;
    const count = Math.round(25 + 20 * Math.sin(share * 12));
    await Promise.all([
      cluster.produce(
        'orders',
        Array.from({ length: count }, () => orderOf(++order)),
      ),
      cluster.produce('payments', [{ key: `order-${order}`, value: `{"order":"order-${order}","paid":true}` }]),
    ]);
    if (share > 0.5 && !isAway) {
      isAway = true;
      await cluster.nodes[2]!.stop();
    }
    await sleep(200);
  }
  await cluster.nodes[2]!.start();
  ended.abort();
  await Promise.all(groups);
}

function orderOf(number: number) {
  const id = 900_719_925_474_000_000n + BigInt(number);
  const city = cities[number % cities.length];
  const value = `{"id":${id},"total":${(number % 90) + 9.5},"city":"${city}"}`;
  return { key: `order-${number}`, value, headers: { 'trace-id': `t-${number}` } };
}

/** A consumer that reads up to `maxRecords` at a time. */
async function read(client: Client, group: string, maxRecords: number, signal: AbortSignal): Promise<void> {
  await using reader = client.reader({ topics: ['orders', 'payments'], group, from: 'earliest', autoCommitMs: 500 });
  while (!signal.aborted) {
    await reader.read({ maxRecords });
    await sleep(500);
  }
}

await main();
