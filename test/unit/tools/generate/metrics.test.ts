import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { metricDefinitions } from '#engine/metrics/catalog.ts';
import { metricsPage, renderMetricsPage } from '#tools/generate/metrics.ts';

test('docs/reference/metrics.md matches the metrics table', () => {
  assert.equal(readFileSync(metricsPage, 'utf8'), renderMetricsPage());
});

test('every metric appears on the page exactly once', () => {
  const page = renderMetricsPage();
  for (const { name, type } of metricDefinitions) {
    const shown = type === 'info' ? `${name}_info` : name;
    assert.equal(page.split(`\n| \`${shown}\` |`).length, 2, shown);
  }
});
