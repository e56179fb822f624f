/** The console on Apache Kafka. Shared features work, and pages that need Millrace say so. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { answerDialog, saveScreenshot, startBrowser } from '../../support/clients/browser.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { waitTimeoutMs } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { nodes } from './pair.ts';

test('the console works with Apache Kafka, and points out Millrace-only features', async (t) => {
  if (!requireApacheKafka(t)) return;
  await using browser = await startBrowser(t);
  if (browser === null) return;
  await using gateway = await startGatewayBeside(nodes.theirs.bootstrap, new MemoryLogger());
  const page = await browser.newPage({ baseURL: `http://127.0.0.1:${gateway.ports[0]}` });
  page.setDefaultTimeout(waitTimeoutMs);
  await page.goto('/#/brokers');
  await page.getByRole('progressbar', { name: 'Disk usage' }).waitFor();
  await page.getByText('Only Millrace has shards').waitFor();
  await page.goto('/#/delayed');
  await page.getByText('Only Millrace has delayed records').waitFor();
  assert.deepEqual(await page.locator('dd').allInnerTexts(), ['?', '?']);
  await page.goto('/#/backups');
  await page.getByText('The console does not know where your backups are').waitFor();

  await page.goto('/#/groups/console-queue/settings');
  const save = async (label: string, value: string): Promise<void> => {
    await page.getByLabel(label).fill(value);
    await page.getByRole('button', { name: 'Save the queue' }).click();
    await answerDialog(page, 'Configure it');
  };
  await save('Delivery attempts', '3');
  await page.getByText('The queue is configured.').waitFor();
  await save('Backoff (ms', '500');
  await page.getByRole('alert').getByText('need Millrace brokers').waitFor();
  await page.getByRole('row', { name: /share.record.lock.duration.ms .*lock.* 30 seconds/ }).waitFor();
  await saveScreenshot(page, 'apache-queue');

  await page.request.post('/console/api/balance', { data: { throttle: 1e6, sample: 0, tolerance: 10 } });
  await page.goto('/#/balance');
  await page.getByRole('heading', { name: 'Last operation: balance the cluster done' }).waitFor();
});
