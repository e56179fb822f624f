/** The alert for tiered storage. test/crash/tiered-storage.test.ts sees its metric rise on a real node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rulesFile } from '../../../cli/dashboards/alerts.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { Scrape } from '../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { phaseMinutes, replay } from './replay.ts';

test('the alert for tiered storage fires while copies fail', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const course = [0, 1, 0];
  const phases = course.map((value) => ({
    1: new Scrape(`# TYPE millrace_tier_failing gauge\nmillrace_tier_failing{work="copy"} ${value}\n`),
  }));
  const expected = course.map((value, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: (at + 1) * phaseMinutes - 1,
    labels: value === 0 ? [] : ['{alertname="MillraceTierFailing"}'],
  }));
  await replay(rules, phases, expected, rulesFile());
});
