import assert from 'node:assert/strict';
import { test } from 'node:test';
import { collectTrafficReports } from '#engine/metrics/collect-clients.ts';
import { Exposition, renderFamilies } from '#engine/metrics/exposition.ts';
import { QuotaUsage } from '#engine/security/quota-usage.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';

const entity = (clientId: string) => JSON.stringify(['producer_byte_rate', null, clientId]);

function pageOf(shards: QuotaUsage[], nowMs: number): Scrape {
  const out = new Exposition();
  const reports = shards.map((each) => ({
    ...each.report(nowMs),
    software: [],
    sendingConnections: 0,
    minFetchRate: 0,
  }));
  collectTrafficReports(out, new Map(reports.entries()));
  return new Scrape(renderFamilies(out.families, 'text'));
}

test('rates are added up over the shards, throttle times are averaged, and idle clients disappear', () => {
  const shards = [new QuotaUsage(), new QuotaUsage()];
  for (let nowMs = 0; nowMs < 100_000; nowMs += 1000)
    for (const [at, usage] of shards.entries()) usage.record(entity('shop'), 500, 100 * at, nowMs);
  const labels = { user: '', client_id: 'shop' };
  assert.equal(pageOf(shards, 100_000).value('kafka_server_produce_byte_rate', labels), 1000);
  assert.equal(pageOf(shards, 100_000).value('kafka_server_produce_throttle_time', labels), 50);
  assert.equal(pageOf(shards, 130_000).value('kafka_server_produce_byte_rate', labels), undefined);
});

test('series are bounded, and a throttled client stays visible among many others and while it is silent', () => {
  const usage = new QuotaUsage();
  for (let count = 0; count < 2000; count++) usage.record(entity(`client-${count}`), 9, 0, 0);
  usage.record(entity('shop'), 1, 90_000, 0);
  const page = pageOf([usage], 0);
  assert.equal(page.samples.filter(({ name }) => name === 'kafka_server_produce_byte_rate').length, 500);
  assert.equal(page.sum('kafka_server_produce_throttle_time'), 90_000);
  assert.deepEqual(
    [page.sum('millrace_quota_entities_omitted'), page.sum('millrace_quota_untracked_requests_total')],
    [1, 1500],
  );
  assert.equal(pageOf([usage], 60_000).sum('kafka_server_produce_throttle_time'), 30_000);
});
