import { type Health, healthOf } from './health.ts';
import type { MetricsMoment, MetricsSource } from './metrics-source.ts';

/**
 * Whether a rolling update may stop the next node: this one is healthy, and its replicas have joined the ISR since it
 * started. Replicas that lag later do not count, because one slow leader would then make all its followers unready.
 */
export function readinessOf(source: MetricsSource, moment: MetricsMoment): Health {
  const health = healthOf(source, moment);
  // A healthy broker has published the metadata up to its registration, so the ISRs are not those of its previous run.
  if (health.status !== 'ok' || source.node.get('wasReady') === 1) return health;
  let lagging = 0;
  const unreadable = source.reader.forEachPartition((_row, { isReplica, isInSync, leader, isReassigning }) => {
    // A leaderless partition may wait for a node that is not started yet, and a reassignment may take days.
    if (isReplica && !isInSync && leader >= 0 && !isReassigning) lagging++;
  });
  const reasons = [
    ...(lagging > 0 ? [`${lagging} replica(s) of this broker are not in sync yet`] : []),
    ...(unreadable > 0 ? [`the state of ${unreadable} partition(s) is changing`] : []),
  ];
  if (reasons.length > 0) return { ...health, status: 'unavailable', reasons };
  source.node.set('wasReady', true);
  return health;
}
