import { type TierMetrics, tierFailureMessages } from '../protocol/tier-report.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';

const names: Readonly<Record<keyof TierMetrics, string>> = {
  copyRequests: 'kafka_server_brokertopicmetrics_remotecopyrequests_total',
  copyBytes: 'kafka_server_brokertopicmetrics_remotecopybytes_total',
  copyErrors: 'kafka_server_brokertopicmetrics_remotecopyerrors_total',
  deleteRequests: 'kafka_server_brokertopicmetrics_remotedeleterequests_total',
  deleteErrors: 'kafka_server_brokertopicmetrics_remotedeleteerrors_total',
  fetchRequests: 'kafka_server_brokertopicmetrics_remotefetchrequests_total',
  fetchBytes: 'kafka_server_brokertopicmetrics_remotefetchbytes_total',
  fetchErrors: 'kafka_server_brokertopicmetrics_remotefetcherrors_total',
  auxStateRequests: 'kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total',
  auxStateErrors: 'kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total',
  copyLagBytes: 'kafka_server_brokertopicmetrics_remotecopylagbytes',
  copyLagSegments: 'kafka_server_brokertopicmetrics_remotecopylagsegments',
  deleteLagBytes: 'kafka_server_brokertopicmetrics_remotedeletelagbytes',
  deleteLagSegments: 'kafka_server_brokertopicmetrics_remotedeletelagsegments',
  sizeBytes: 'kafka_server_brokertopicmetrics_remotelogsizebytes',
  segmentCount: 'kafka_server_brokertopicmetrics_remotelogmetadatacount',
  unlistedOffsets: 'millrace_tier_unlisted_offsets',
};

/** Writes the metrics from the tiered storage thread's latest report. */
export function collectTier(out: Exposition, source: MetricsSource): void {
  const report = source.tier?.();
  if (report === undefined) return;
  for (const [figure, name] of Object.entries(names) as [keyof TierMetrics, string][]) {
    out.begin(name).sample(report.total[figure], '');
    for (const [topic, figures] of report.topics) out.sample(figures[figure], topic);
  }
  out.begin('millrace_tier_failing');
  for (const work of Object.keys(tierFailureMessages)) {
    out.sample(Number(report.problems.some((problem) => problem.work === work)), work);
  }
  out.single('millrace_tier_copy_throttled_seconds_total', report.copyThrottledMs / 1000);
}
