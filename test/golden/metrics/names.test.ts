import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { metricDefinitions } from '#engine/metrics/catalog.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { askForMBeans, exportedMetrics, mbeansFile } from './apache-mbeans.ts';

/** Dashboards and alerts depend on these names. Adding a line is safe, but removing or changing one breaks them. */
const golden = readFileSync(join(import.meta.dirname, 'names.txt'), 'utf8')
  .trim()
  .split('\n');

test('metric names, types and labels stay stable for dashboards', () => {
  const ours = metricDefinitions.map(({ name, type, labels }) =>
    `${type === 'info' ? `${name}_info` : name} ${type} ${labels.join(',')}`.trim(),
  );
  const changes = [
    ...ours.filter((line) => !golden.includes(line)).map((line) => `new, add it to names.txt: ${line}`),
    ...golden.filter((line) => !ours.includes(line)).map((line) => `gone, which breaks boards: ${line}`),
  ];
  assert.deepEqual(changes, []);
  assert.deepEqual(ours.sort(), golden);
  assert.equal(new Set(golden.map((line) => line.split(' ')[0])).size, golden.length);
});

test('metric names and labels follow Prometheus conventions', () => {
  for (const { name, type, labels, help } of metricDefinitions) {
    assert.match(name, /^(kafka|burrow|millrace|process)_[a-z0-9_]+$/);
    // Burrow has a gauge whose name ends in `_total`.
    if (!name.startsWith('burrow_')) assert.equal(name.endsWith('_total'), type === 'counter', name);
    for (const label of labels) assert.match(label, /^[a-z][a-zA-Z_]*$/);
    for (const reserved of ['le', 'quantile']) assert.ok(!labels.includes(reserved), name);
    assert.match(help, /\.$/, name);
  }
});

/** Labels that the exporter's rules add, or that Apache Kafka only has after a failure. */
const otherLabels: Readonly<Record<string, string>> = {
  kafka_server_raft_metrics_current_state: 'state',
  kafka_server_raftmetrics_current_state: 'current_state',
  kafka_server_brokertopicmetrics_failedproducerequests_total: 'topic',
  kafka_server_brokertopicmetrics_failedfetchrequests_total: 'topic',
};

/** Metrics that Apache Kafka only registers once a replica has been throttled. */
const onceThrottled: ReadonlySet<string> = new Set([
  'kafka_server_followerreplication_byte_rate',
  'kafka_server_leaderreplication_byte_rate',
]);

/** Metrics that Apache Kafka only registers with a tiered storage plugin. */
const onceTiered = /^kafka_server_brokertopicmetrics_(build)?remote/;

/** Metrics that Apache Kafka only registers for a client with a quota. */
const onceLimited = /^kafka_server_(produce|fetch|request)_(byte_rate|request_time|throttle_time)$/;

/** Undoes the spelling of Confluent's rules for the exporter. */
function standardName(name: string): string {
  return name
    .replace(/persec$/, '_total')
    .replace(/(?<!_)percent(_oneminuterate)?$/, '_percent')
    .replace('_socketservermetrics_', '_socket_server_metrics_');
}

const standardLabels: Readonly<Record<string, string>> = {
  client_software_name: 'clientSoftwareName',
  client_software_version: 'clientSoftwareVersion',
  clientid: 'clientId',
  network_processor: 'networkProcessor',
};

test('every Kafka-named metric exists in Apache Kafka with the same labels', () => {
  const theirs = exportedMetrics();
  assert.ok(theirs.size > 300);
  const ours = metricDefinitions.filter(
    ({ name }) =>
      /^kafka_(?!consumergroup_|sharegroup_|topic_|broker_info)/.test(name) &&
      !onceThrottled.has(name) &&
      !onceLimited.test(name) &&
      !onceTiered.test(name),
  );
  assert.ok(ours.length > 50, `${ours.length} metrics`);
  for (const { name, type, labels } of ours) {
    // Strimzi's rules for the exporter spell these names differently.
    const standard = standardName(name).replace(
      /_raft(channel)?metrics_/,
      (_, channel) => `_raft_${channel ? 'channel_' : ''}metrics_`,
    );
    const isState = standard.endsWith('_current_state');
    const shown = type === 'info' || isState ? `${standard}_info` : standard;
    const known = theirs.get(shown);
    assert.ok(known !== undefined, `${shown} is not among Apache Kafka's`);
    for (const label of labels)
      assert.ok(known.has(standardLabels[label] ?? label) || otherLabels[name] === label, `${shown}{${label}}`);
  }
});

test('the golden file of MBeans matches a running Apache Kafka node', async (t) => {
  if (!requireApacheKafka(t)) return;
  // Some MBeans come and go, but the ones that we rely on are always present.
  const now = new Set((await askForMBeans()).split('\n'));
  const gone = readFileSync(mbeansFile, 'utf8')
    .split('\n')
    .filter((line) => !now.has(line));
  assert.deepEqual(gone, []);
});
