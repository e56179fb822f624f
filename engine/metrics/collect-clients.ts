import type { QuotaUse, TrafficReport } from '../protocol/traffic-report.ts';
import { countedListeners, listenerCells } from './cell-layout.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';
import type { Sums } from './recent-sums.ts';
import { sumKey } from './thread-sums.ts';

/** The metrics of each quota's use and of its throttle time. */
const quotaMetrics = {
  producer_byte_rate: ['kafka_server_produce_byte_rate', 'kafka_server_produce_throttle_time'],
  consumer_byte_rate: ['kafka_server_fetch_byte_rate', 'kafka_server_fetch_throttle_time'],
  request_percentage: ['kafka_server_request_request_time', 'kafka_server_request_throttle_time'],
} as const;
/** For each kind of quota. */
const maxQuotaEntities = 500;
const sockets = 'kafka_server_socketservermetrics_';

/** Writes what the shards have reported for this scrape. */
export function collectTrafficReports(out: Exposition, traffic: ReadonlyMap<number, TrafficReport>): void {
  if (traffic.size === 0) return;
  const reports = [...traffic.values()];
  collectQuotas(
    out,
    reports.flatMap(({ quotas }) => quotas),
  );
  out.begin('millrace_quota_untracked_requests_total');
  for (const [shard, { untrackedRequests }] of traffic) out.sample(untrackedRequests, shard);
  out.begin(`${sockets}connections`);
  for (const [shard, { software }] of traffic)
    for (const { labels, count } of software) out.sample(count, ...labels, shard);
  out.begin('kafka_network_requestchannel_responsequeuesize');
  for (const [shard, { sendingConnections }] of traffic) out.sample(sendingConnections, shard);
  const rate = Math.min(...reports.map(({ minFetchRate }) => minFetchRate));
  out.begin('kafka_server_replicafetchermanager_minfetchrate').sample(Number.isFinite(rate) ? rate : 0, 'Replica');
}

function collectQuotas(out: Exposition, uses: readonly QuotaUse[]): void {
  const byEntity = Map.groupBy(uses, ({ key, user, clientId }) => JSON.stringify([key, user, clientId]));
  const merged = Array.from(byEntity.values(), (ofShards) => {
    const sum = (field: 'perSecond' | 'requests' | 'throttleMs') => ofShards.reduce((all, use) => all + use[field], 0);
    return { ...ofShards[0]!, perSecond: sum('perSecond'), averageMs: sum('throttleMs') / sum('requests') };
  }).sort((a, b) => b.averageMs - a.averageMs || b.perSecond - a.perSecond);
  let omitted = merged.length;
  for (const [quota, [ofUse, ofThrottle]] of Object.entries(quotaMetrics)) {
    const listed = merged.filter(({ key }) => key === quota).slice(0, maxQuotaEntities);
    omitted -= listed.length;
    out.begin(ofUse);
    for (const { perSecond, user, clientId } of listed) out.sample(perSecond, user, clientId);
    out.begin(ofThrottle);
    for (const { averageMs, user, clientId } of listed) out.sample(averageMs, user, clientId);
  }
  out.single('millrace_quota_entities_omitted', omitted);
}

export function collectListenerRates(
  out: Exposition,
  { listeners, recent }: MetricsSource,
  sums: Sums,
  nowMs: number,
): void {
  const totals = sums.get(sumKey.listeners);
  if (totals === undefined) return;
  const write = (name: string, cells: Float64Array, cell: number, factor: number): void => {
    out.begin(name);
    for (const [at, listener] of listeners.slice(0, countedListeners).entries())
      out.sample(cells[at * listenerCells.each + cell]! * factor, listener);
  };
  const lately = recent.since(sumKey.listeners, totals);
  write(`${sockets}connection_creation_rate`, lately, listenerCells.accepted, 1 / recent.seconds(nowMs));
  write(`${sockets}connection_close_rate`, lately, listenerCells.closed, 1 / recent.seconds(nowMs));
  write('kafka_network_acceptor_acceptorblockedpercent', totals, listenerCells.blockedMs, 1e6);
}
