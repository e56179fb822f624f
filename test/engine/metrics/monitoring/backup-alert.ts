/** Tests the late backup alert against the metrics of `millrace backup create`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rulesFile } from '#cli/millrace/dashboards/alerts.ts';
import { BackupMetrics } from '#features/backup/backup-metrics.ts';
import type { Manifest } from '#features/backup/format/manifest.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { phaseMinutes, replay } from './replay.ts';

test('the alert for a late backup fires when backups fail and when the command is dead', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const rules = join(tempDirFor(t), 'rules.yml');
  writeFileSync(rules, rulesFile());
  const phaseMs = phaseMinutes * 60_000;
  const metrics = new BackupMetrics('s3://backups/"prod"/', null, 1.2 * phaseMs);
  /** The phase at whose start the newest backup was taken; null while the command is dead. */
  const scenario = [0, 1, 1, 3, null, 5];
  const phases = scenario.map((phase) => {
    metrics.last = { takenAtMs: (phase ?? 0) * phaseMs } as Manifest;
    return { backup: phase === null ? null : new Scrape(metrics.text()) };
  });
  const expected = scenario.map((phase, at) => ({
    expression: 'group(ALERTS{alertstate="firing"}) by (alertname)',
    minute: (at + 1) * phaseMinutes - 1,
    labels: phase === at ? [] : ['{alertname="MillraceBackupLate"}'],
  }));
  await replay(rules, phases, expected, rulesFile());
});
