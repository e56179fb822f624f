/** Tests the alerts for tiered storage and lost records. test/crash checks their metrics on real nodes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rulesFile } from '#cli/millrace/dashboards/alerts.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { phaseMinutes, replay } from './replay.ts';

test('the alert for tiered storage fires while uploads fail', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const scenario = [0, 1, 0];
  const phases = scenario.map((value) => ({
    1: new Scrape(`# TYPE millrace_tier_failing gauge\nmillrace_tier_failing{work="copy"} ${value}\n`),
  }));
  const expected = scenario.map((value, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: (at + 1) * phaseMinutes - 1,
    labels: value === 0 ? [] : ['{alertname="MillraceTierFailing"}'],
  }));
  await replay(rules, phases, expected, rulesFile());
});

test('the alerts for lost records fire when their metrics rise, and then resolve', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const page = (unlisted: number, count: number): string =>
    `# TYPE millrace_tier_unlisted_offsets gauge\nmillrace_tier_unlisted_offsets{topic="orders"} ${unlisted}\n` +
    `# TYPE millrace_schema_topic_refused gauge\nmillrace_schema_topic_refused ${Math.sign(unlisted)}\n` +
    `# TYPE millrace_unrepaired_ranges gauge\nmillrace_unrepaired_ranges ${unlisted}\n` +
    [
      'millrace_damaged_logs_total',
      'millrace_journal_losses_total',
      'millrace_corrupt_ranges_total',
      'millrace_refused_truncations_total',
    ]
      .map((name) => `# TYPE ${name} counter\n${name} ${count}\n`)
      .join('');
  const phases = [page(0, 0), page(7, 1), page(0, 1)].map((text) => ({ 1: new Scrape(text) }));
  const names = [
    'MillraceCorruptionFound',
    'MillraceCorruptionUnrepaired',
    'MillraceJournalLost',
    'MillraceLeaderLostRecords',
    'MillraceLogDamaged',
    'MillraceSchemaTopicRefused',
    'MillraceTierSegmentsUnlisted',
  ];
  const expression = 'group(ALERTS{alertstate="firing"}) by (alertname)';
  const expected = [
    { expression, minute: phaseMinutes - 1, labels: [] },
    { expression, minute: phaseMinutes + 2, labels: names.map((name) => `{alertname="${name}"}`) },
    { expression, minute: 3 * phaseMinutes - 1, labels: [] },
  ];
  await replay(rules, phases, expected, rulesFile());
});
