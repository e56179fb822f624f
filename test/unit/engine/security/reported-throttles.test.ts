import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quotaLimits } from '#engine/base/limits.ts';
import { QuotaCells } from '#engine/security/quota-cells.ts';
import { Quotas } from '#engine/security/quotas.ts';

/** The throttle time that metrics report for a client that has used its quota for so many seconds beyond its burst. */
function reportedMs(key: 'request_percentage' | 'producer_byte_rate', excessSeconds: number): number {
  const nowMs = 1_000_000;
  const quotas = new Quotas(new QuotaCells(QuotaCells.allocate(), () => nowMs, 1000));
  quotas.apply({ set: [{ key, value: 100, entity: [['user', 'ann']] }], removed: [], all: false });
  const client = { user: 'ann', clientId: 'app' };
  const waitMs = quotas.use(key, client, quotas.burst(key, client) * (1 + excessSeconds));
  assert.equal(Math.round(waitMs), 1000 * excessSeconds);
  return Math.round(quotas.usage.report(nowMs).quotas[0].throttleMs);
}

test('metrics report the time that a client really waits, which only a request quota limits to one second', () => {
  assert.equal(reportedMs('request_percentage', 0.5), 500);
  assert.equal(reportedMs('request_percentage', 5), quotaLimits.longestRequestWaitMs);
  assert.equal(reportedMs('producer_byte_rate', 5), 5000);
});
