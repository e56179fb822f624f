import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';

const ofTopics = [
  ['millrace_mirror_lag_records', 'lagRecords'],
  ['millrace_mirror_lag_seconds', 'lagSeconds'],
  ['millrace_mirror_copied_bytes_total', 'copiedBytes'],
] as const;

const states = [
  ['LOG_ALIGNMENT', 'aligning'],
  ['MIRRORING', 'mirroring'],
  ['FAILED', 'failed'],
] as const;

/** Writes the metrics from the mirror thread's latest reports. */
export function collectMirrors(out: Exposition, source: MetricsSource): void {
  const reports = source.mirrors?.() ?? [];
  if (reports.length === 0) return;
  for (const [metric, figure] of ofTopics) {
    out.begin(metric);
    for (const { name, topics } of reports) {
      // An unknown lag in records has no sample. The lag in seconds is then a lower bound, which lets the alert fire.
      for (const each of topics)
        if (figure !== 'lagRecords' || !each.unmeasured) out.sample(each[figure], name, each.topic);
    }
  }
  out.begin('millrace_mirror_partitions');
  for (const { name, topics } of reports) {
    for (const [state, figure] of states)
      out.sample(
        topics.reduce((sum, each) => sum + each[figure], 0),
        name,
        state,
      );
  }
  out.begin('millrace_mirror_sync_failing');
  for (const { name, sync } of reports)
    for (const { task, error, blockers = [] } of sync)
      out.sample(Number(error !== null || blockers.length > 0), name, task);
  out.begin('millrace_mirror_incomplete_partitions');
  for (const { name, topics } of reports)
    out.sample(
      topics.reduce((sum, each) => sum + (each.startingLate ?? 0), 0),
      name,
    );
}
