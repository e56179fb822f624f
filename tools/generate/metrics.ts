/** Generates docs/reference/metrics.md from the metrics table. --check only reports whether the page is stale. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type MetricDefinition, metricDefinitions } from '#engine/metrics/catalog.ts';
import { repositoryRoot } from '../source-files.ts';

export const metricsPage = join(repositoryRoot, 'docs/reference/metrics.md');

const introduction = [
  '<!-- Written by tools/generate/metrics.ts from engine/metrics/catalog.ts. Do not edit. -->',
  '# Metrics',
  '',
  '`GET /metrics` on `millrace.metrics.listener` (`http://127.0.0.1:9644` by default) returns the Prometheus text format,',
  'or OpenMetrics if the `Accept` header asks for it. See [Monitoring](../operations/monitoring.md) for alerts and dashboards.',
  '',
  "- `kafka_` metrics have the names that the Prometheus JMX exporter gives Apache Kafka's. Those that do not apply to",
  '  Millrace are omitted. The [consumer lag](../operations/monitoring.md#consumer-lag) metrics follow kafka_exporter.',
  '- Quantiles cover the last five minutes. Request times run from the read that completes a request until its response is',
  '  handed to the socket, with one clock reading for all requests in the same step.',
  "- Metrics without samples are omitted. A topic's counters are deleted with it; all others survive a shard restart.",
  '- Shard and node gauges are at most 250 ms old.',
  '- Each node reports its own replicas, logs and topics. All nodes report cluster-wide counts, but only brokers report those of topics and partitions.',
  '',
];

const parts: readonly (readonly [title: string, pattern: RegExp])[] = [
  ['Topics', /^kafka_server_brokertopicmetrics/],
  ['Requests', /^kafka_network_request|^millrace_request_duration/],
  ['Broker', /^kafka_server_(?!brokertopicmetrics|raft|group)|^kafka_network_(socketserver|acceptor)/],
  ['Consumer groups', /^kafka_coordinator_group|^kafka_server_group/],
  ['Lag', /^kafka_(consumergroup|sharegroup)_|^kafka_topic_partition_current|^burrow_|^millrace_lag_/],
  ['Partitions, with millrace.metrics.strimzi.enable', /^kafka_(broker|cluster|topic(?!_partition_current))_/],
  ['Controller and metadata quorum', /^kafka_controller_|^kafka_server_raft/],
  ['Logs', /^kafka_log_/],
  ['Millrace', /^millrace_(?!request_duration|lag_)/],
  ['Process', /^process_/],
];

export function renderMetricsPage(): string {
  const sections = parts.flatMap(([title, pattern]) => [
    `## ${title}`,
    '',
    '| metric | type | labels | description |',
    '| --- | --- | --- | --- |',
    ...metricDefinitions.filter(({ name }) => pattern.test(name)).map(row),
    '',
  ]);
  return [...introduction, ...sections].join('\n');
}

function row({ name, type, labels, help }: MetricDefinition): string {
  const shown = type === 'info' ? `${name}_info` : name;
  return `| \`${shown}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ')} | ${help} |`;
}

if (import.meta.main) {
  const page = renderMetricsPage();
  if (!process.argv.includes('--check')) writeFileSync(metricsPage, page);
  else if (readFileSync(metricsPage, 'utf8') !== page) {
    console.error('docs/reference/metrics.md is not what the table says: run `node tools/generate/metrics.ts`');
    process.exitCode = 1;
  }
}
