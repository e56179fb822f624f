import type { ProcessStats } from '../base/process-stats.ts';
import { collectAliases } from './collect-aliases.ts';
import { collectListenerRates, collectTrafficReports } from './collect-clients.ts';
import { collectGroups } from './collect-groups.ts';
import { collectLag } from './collect-lag.ts';
import { collectMirrors } from './collect-mirrors.ts';
import { collectLogs, collectNode, collectProcess, collectTelemetry } from './collect-node.ts';
import { collectPartitions } from './collect-partitions.ts';
import { collectCleaner, collectShards } from './collect-shards.ts';
import { collectShareGroups, collectShares } from './collect-shares.ts';
import { collectStrimzi } from './collect-strimzi.ts';
import { collectTier } from './collect-tier.ts';
import { collectTimers } from './collect-timers.ts';
import { collectRequests, collectTopics } from './collect-traffic.ts';
import { Exposition, type MetricFamily } from './exposition.ts';
import type { MetricsMoment, MetricsSource } from './metrics-source.ts';
import { sumThreads } from './thread-sums.ts';

/** All metrics, from shared memory as it is now and from what shards and clients have reported. */
export function renderMetrics(source: MetricsSource, facts: ProcessStats, moment: MetricsMoment): MetricFamily[] {
  const out = new Exposition();
  const sums = sumThreads(source.threads);
  collectTopics(out, source);
  collectRequests(out, source, sums);
  // Partitions are published only to shards, so a node without shards has no partition metrics.
  if (source.shards > 0) {
    collectPartitions(out, source);
    if (source.servesStrimzi === true) collectStrimzi(out, source);
    collectGroups(out, source);
    collectLag(out, source, source.lag(moment.sharedMs));
    collectCleaner(out, source);
    collectShares(out, source);
    if (source.shares !== undefined) collectShareGroups(out, source.shares(moment.sharedMs));
    collectTier(out, source);
    collectMirrors(out, source);
  }
  collectNode(out, source, sums, moment);
  collectLogs(out, source, sums);
  collectShards(out, source, sums);
  collectProcess(out, facts);
  collectTelemetry(out, source);
  collectTimers(out, source, sums);
  collectListenerRates(out, source, sums, moment.sharedMs);
  if (source.traffic !== undefined) collectTrafficReports(out, source.traffic);
  collectAliases(out, source);
  return [...out.families, ...(source.clients?.families(moment.sharedMs) ?? [])];
}
