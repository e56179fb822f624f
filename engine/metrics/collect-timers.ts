import { histogramCell, type MetricTimer, phasedApis, requestPhases } from './cell-layout.ts';
import { longestMs } from './collect-node.ts';
import { countAll, summary } from './collect-traffic.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';
import type { Sums } from './recent-sums.ts';
import { sumKey } from './thread-sums.ts';

/** Writes the phases of requests, and the times of the controller, of elections and of loading transactions. */
export function collectTimers(out: Exposition, source: MetricsSource, sums: Sums): void {
  const summarize = (timer: MetricTimer, ...labels: string[]): void => {
    const times = sums.get(sumKey.timer(timer));
    if (times !== undefined) summary(out, source, times, sumKey.timer(timer), labels);
  };
  for (const phase of requestPhases) {
    out.begin(`kafka_network_requestmetrics_${phase}timems`);
    for (const api of phasedApis) summarize(`${api} ${phase}`, api);
  }
  out.begin('kafka_controller_controllereventmanager_eventqueuetimems');
  summarize('controllerQueue');
  out.begin('kafka_controller_controllereventmanager_eventqueueprocessingtimems');
  summarize('controllerProcessing');
  const extremes = (timer: MetricTimer, name: string): void => {
    const key = sumKey.timer(timer);
    const lately = source.recent.since(key, sums.get(key) ?? new Float64Array(histogramCell.each));
    out.single(`${name}_avg`, lately[histogramCell.sumMs]! / countAll(lately));
    out.single(`${name}_max`, longestMs(lately));
  };
  extremes('election', 'kafka_server_raft_metrics_election_latency');
  if (source.shards > 0)
    extremes('transactionLoad', 'kafka_server_transaction_coordinator_metrics_partition_load_time');
}
