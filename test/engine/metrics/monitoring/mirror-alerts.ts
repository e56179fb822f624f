/** Tests the mirror alerts. test/features/mirror/records.test.ts checks their metrics on a real node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rulesFile } from '#cli/millrace/dashboards/alerts.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { phaseMinutes, replay } from './replay.ts';

const gauge = (name: string, labels: string, value: number): string =>
  `# TYPE millrace_mirror_${name} gauge\nmillrace_mirror_${name}{mirror="east"${labels && `,${labels}`}} ${value}\n`;

test('mirror alerts fire while a mirror lags, has a failed partition, or cannot copy offsets', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const scenario = [
    { lag: 1, failed: 0, failing: 0, alerts: [] },
    { lag: 90, failed: 0, failing: 0, alerts: ['MillraceMirrorLagging'] },
    { lag: 0, failed: 2, failing: 0, alerts: ['MillraceMirrorFailed'] },
    { lag: 0, failed: 0, failing: 0, alerts: [] },
    { lag: 0, failed: 0, failing: 1, alerts: ['MillraceMirrorFailed'] },
    { lag: 0, failed: 0, failing: 0, incomplete: 1, alerts: ['MillraceMirrorFailed'] },
  ];
  const phases = scenario.map(({ lag, failed, failing, incomplete = 0 }) => ({
    1: new Scrape(
      gauge('lag_seconds', 'topic="orders"', lag) +
        gauge('partitions', 'state="FAILED"', failed) +
        gauge('incomplete_partitions', '', incomplete) +
        gauge('sync_failing', 'task="groups"', failing),
    ),
  }));
  const expected = scenario.map(({ alerts }, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: (at + 1) * phaseMinutes - 1,
    labels: alerts.map((name) => `{alertname="${name}"}`),
  }));
  await replay(rules, phases, expected, rulesFile());
});
