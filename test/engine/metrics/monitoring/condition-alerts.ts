/** Tests the alerts for certificates, stalled replicas, losses and shared machines. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { alerts, rulesFile } from '#cli/millrace/dashboards/alerts.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { phaseMinutes, replay } from './replay.ts';

test('the alerts for an expiring certificate or revocation list and a stalled replica fire, and then resolve', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const expiry = 'millrace_certificate_expiry_timestamp_seconds';
  // The replay begins in 1970.
  const page = (days: number, crlHours: number, stalled: number): string =>
    `# TYPE ${expiry} gauge\n${expiry}{subject="a"} ${days * 86_400}\n${expiry}{store="crl"} ${crlHours * 3600}\n` +
    `# TYPE millrace_stalled_replicas gauge\nmillrace_stalled_replicas ${stalled}\n`;
  const phases = [page(31, 24, 0), page(29, 5, 3), page(365, 24, 0)].map((text) => ({ 1: new Scrape(text) }));
  const firing = ['MillraceCertificateExpiring', 'MillraceRevocationListExpiring', 'MillraceReplicaStalled'].map(
    (name) => `{alertname="${name}"}`,
  );
  const expected = [[], firing, []].map((labels, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: (at + 1) * phaseMinutes - 1,
    labels,
  }));
  await replay(rules, phases, expected, rulesFile());
});

test('the alerts for lost metadata, abandoned records and waiting partitions fire, and then resolve', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const page = (gauge: number, counter: number): string =>
    `# TYPE millrace_metadata_lost gauge\nmillrace_metadata_lost ${gauge}\n` +
    `# TYPE millrace_waiting_partitions gauge\nmillrace_waiting_partitions ${gauge}\n` +
    `# TYPE millrace_abandoned_ranges_total counter\nmillrace_abandoned_ranges_total ${counter}\n`;
  const phases = [page(0, 0), page(1, 2), page(0, 2)].map((text) => ({ 1: new Scrape(text) }));
  const names = ['MillraceMetadataLost', 'MillracePartitionsWaiting', 'MillraceRecordsAbandoned'];
  const expected = [[], names.map((name) => `{alertname="${name}"}`), []].map((labels, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: at * phaseMinutes + (at === 1 ? 3 : phaseMinutes - 1),
    labels,
  }));
  await replay(rules, phases, expected, rulesFile());
});

test('an alert names the voters that share a machine, in their namespace', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const metric = 'millrace_voter_machine_info';
  const on = (machine: string, job = 'shop') =>
    new Scrape(`# TYPE ${metric} gauge\n${metric}{namespace="team",job="${job}",machine="${machine}"} 1\n`);
  const phases = ['abc', 'aba', 'abc'].map(([first, second, third]) => ({
    1: on(first),
    2: on(second),
    3: on(third),
    4: on('b', 'another cluster'),
  }));
  const expected = [[], [1, 3], []].map((ids, at) => ({
    expression: 'group(ALERTS{alertstate="firing",alertname="MillraceVotersShareMachine"}) by (namespace, instance)',
    minute: (at + 1) * phaseMinutes - 1,
    labels: ids.map((id) => `{namespace="team",instance="${id}"}`),
  }));
  await replay(rules, phases, expected, rulesFile());
});

test('every aggregation of an alert keeps the label namespace, by which the alert is routed', () => {
  const aggregations = alerts.flatMap(
    ({ expression }) => expression.match(/\b(sum|max|min|avg|count|group)\b[^)]*/g) ?? [],
  );
  assert.ok(aggregations.length > 10);
  for (const text of aggregations) assert.match(text, /^\w+ by \(namespace,/);
});
