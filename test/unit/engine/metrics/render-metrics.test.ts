import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { metricDefinitions } from '#engine/metrics/catalog.ts';
import { timerNames } from '#engine/metrics/cell-layout.ts';
import { ClientMetrics } from '#engine/metrics/client-metrics.ts';
import { type ExpositionFormat, renderFamilies } from '#engine/metrics/exposition.ts';
import type { GroupLag } from '#engine/metrics/lag.ts';
import type { MetricsSource } from '#engine/metrics/metrics-source.ts';
import { renderMetrics } from '#engine/metrics/render-metrics.ts';
import { noShareCounts, ShareTotals } from '#engine/metrics/share-activity.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { TierCounts } from '#engine/remote/counts.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { type MetricsFixture, metricsSource } from '../../../support/worlds/metrics-source.ts';
import { partitionState } from '../../../support/worlds/partition-state.ts';

const moment = { sharedMs: 5000, wallMs: 100_000 };
const io = new Map(
  ['read_bytes', 'write_bytes', 'cancelled_write_bytes', 'rchar', 'wchar', 'syscr', 'syscw'].map((name) => [name, 1]),
);
const facts = { io, cpuSeconds: 1.5, residentBytes: 1e8, openFiles: 20, maxOpenFiles: 1024, startedAtSeconds: 1e9 };
const random = new SeededRandom(7);

function render(source: MetricsSource, format: ExpositionFormat = 'text'): Scrape {
  return new Scrape(renderFamilies(renderMetrics(source, facts, moment), format));
}

function groupLag(
  group: string,
  isShare: boolean,
  ...lags: readonly (readonly [number | null, number | null])[]
): GroupLag {
  const partitions = lags.map(([records, seconds], partition) => ({
    topic: 't',
    partition,
    offset: 10,
    records,
    seconds,
  }));
  return { group, isShare, members: isShare ? null : 2, partitions };
}

function createTopic(fixture: MetricsFixture, name: string, isr: readonly number[], minInsync?: number): number {
  const config = encodeTopicConfig(
    new Map(minInsync === undefined ? [] : [['min.insync.replicas', String(minInsync)]]),
  );
  const partition = partitionState({ replicas: [1, 2], isr });
  return fixture.createTopic({ id: randomUuid(random), name, isInternal: false, config }, [partition, partition]);
}

function load(fixture: MetricsFixture): void {
  const { threads, writer, source } = fixture;
  const row = createTopic(fixture, 'a.topic', [1], 2);
  // The effective min.insync.replicas never exceeds the number of replicas.
  createTopic(fixture, 'other', [1, 2], 3);
  const generation = writer.topics.generationOf(row);
  for (const thread of threads) {
    thread.connectionOpened('PLAINTEXT');
    thread.connectionClosed('PLAINTEXT');
    thread.countRequest(0, 9);
    thread.countError(0, 0);
    thread.countTimes(0, 3, 1);
    for (const timer of timerNames) thread.countTime(timer, 2);
    thread.countFlush(2);
    thread.countCommit(4);
    thread.countAppended(row, generation, 100, 2);
    thread.countProduce(row, generation, true);
    thread.countFetch(row, generation, 50, false);
    thread.add('busyMs', 100);
    thread.add('idleMs', 300);
  }
  for (const row of [0, 1, 2, 3]) {
    source.metadata.runtime.open(row, {
      logDirectory: row % 2,
      logStartOffset: 1,
      logEndOffset: 2 ** 40,
      highWatermark: 5,
      recoveryPoint: 0,
      sizeBytes: 4096,
    });
  }
}

test('every metric of the catalog is written, and nothing twice, in both formats', () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  load(fixture);
  fixture.node.set('isVoter', true);
  const shares = new ShareTotals(1);
  const activity = { group: 'b', topic: 'a', partition: 0, counts: noShareCounts(), records: null };
  shares.reported(0, { partitions: [activity], leftOut: 0 }, 0);
  const lag = { lagRecords: 1, lagSeconds: 1, copiedBytes: 1 };
  const mirrored = { topic: 'a', aligning: 0, mirroring: 1, failed: 0, ...lag, failures: [], error: null };
  const synced = { task: 'topics', succeededAtMs: 1, count: 1, error: null, skipped: [] } as const;
  const use = { user: 'a', clientId: '', perSecond: 1, requests: 1, throttleMs: 1 };
  const quotas = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage'].map((key) => ({ ...use, key }));
  const software = [{ labels: ['kcat', '1', 'PLAINTEXT'] as const, count: 1 }];
  const source = {
    ...fixture.source,
    traffic: new Map([[0, { quotas, software, untrackedRequests: 0, sendingConnections: 0, minFetchRate: 2 }]]),
    shares: () => shares.all(0),
    lagNames: ['kafka_exporter', 'burrow'],
    servesStrimzi: true,
    machine: 'm',
    lag: () => ({ groups: [groupLag('a', false, [1, 1]), groupLag('b', true, [1, 1])], leftOut: 0 }),
    clients: new ClientMetrics(1, () => null),
    exports: { sent: 1, failed: 0 },
    certificates: () => [{ listener: 'A', store: 'keystore', subject: 'CN=a', serial: '1', notAfterMs: 1 } as const],
    tier: () => ({ ...new TierCounts().report([{ topic: 'a', gauges: null }]), problems: [] }),
    mirrors: () => [{ name: 'm', version: 1, topics: [mirrored], sync: [synced] }],
  };
  for (const format of ['text', 'openmetrics'] as const) {
    const { types } = render(source, format);
    const expected = metricDefinitions.map(({ name, type }) => {
      if (format === 'text') return type === 'info' ? `${name}_info` : name;
      return type === 'counter' ? name.replace(/_total$/, '') : name;
    });
    const unwritten = expected.filter((name) => !types.has(name));
    assert.deepEqual(unwritten, [], 'no file engine/metrics/collect-*.ts writes these metrics of the catalog');
    assert.deepEqual([...types.keys()].sort(), expected.sort());
  }
});

test('only a voter that knows its machine reports it', () => {
  const { source, node } = metricsSource({ sharedMs: 4900 });
  const reported = (machine: string) =>
    render({ ...source, machine }).samples.flatMap(({ name, labels }) =>
      name === 'millrace_voter_machine_info' ? [labels] : [],
    );
  assert.deepEqual(reported('a'), []);
  node.set('isVoter', true);
  assert.deepEqual([reported('a'), reported('')], [[{ machine: 'a' }], []]);
});

test('a controller-only node does not report zero partitions or zero offline partitions', () => {
  const { source } = metricsSource({ sharedMs: 4900 });
  const { types } = render({ ...source, shards: 0 });
  const families = [...types.keys()];
  assert.deepEqual(
    families.filter((name) => /partition|globaltopiccount|leadercount/.test(name)),
    [],
  );
  assert.ok(families.includes('kafka_controller_kafkacontroller_activecontrollercount'));
});

test('totals and topic metrics are summed over threads', () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  load(fixture);
  const page = render(fixture.source);
  const topic = { topic: 'a.topic' };
  const traffic = 'kafka_server_brokertopicmetrics_';
  assert.equal(page.value(`${traffic}bytesin_total`), 300);
  assert.equal(page.value(`${traffic}bytesin_total`, topic), 300);
  assert.equal(page.value(`${traffic}messagesin_total`, topic), 6);
  assert.equal(page.value(`${traffic}bytesout_total`, topic), 150);
  assert.equal(page.value(`${traffic}failedproducerequests_total`, topic), 3);
  assert.equal(page.value(`${traffic}failedfetchrequests_total`, topic), 0);
  assert.equal(page.value(`${traffic}bytesin_total`, { topic: 'other' }), undefined, 'it had no traffic');
  const request = { request: 'Produce' };
  assert.equal(page.value('kafka_network_requestmetrics_requests_total', { ...request, version: '9' }), 3);
  assert.equal(page.value('kafka_network_requestmetrics_errors_total', { ...request, error: 'NONE' }), 3);
  assert.equal(page.value('kafka_network_requestmetrics_totaltimems_count', request), 3);
  assert.equal(page.value('kafka_network_requestmetrics_totaltimems_sum', request), 9);
  const buckets = page.samples.filter(({ name }) => name === 'millrace_request_duration_seconds_bucket');
  assert.deepEqual(
    buckets.map(({ value }) => value),
    buckets.map(({ labels }) => (Number(labels.le?.replace('+Inf', 'Infinity')) > 0.003 ? 3 : 0)),
  );
  assert.equal(page.value('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent'), 0.75);
  const connection = { listener: 'PLAINTEXT', networkProcessor: '2' };
  assert.equal(page.value('kafka_server_socket_server_metrics_connection_creation_total', connection), 1);
  assert.equal(page.value('kafka_server_socket_server_metrics_connection_count', connection), 0);
});

test('a replica that a reassignment is adding does not make a partition under-replicated', () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  const partitions = [[1, 2], [1]].map((isr) => partitionState({ replicas: [1, 2, 3], isr, addingReplicas: [3] }));
  const config = encodeTopicConfig(new Map());
  fixture.createTopic({ id: randomUuid(random), name: 'moving', isInternal: false, config }, partitions);
  assert.equal(render(fixture.source).value('kafka_server_replicamanager_underreplicatedpartitions'), 1);
});

test('without min.insync.replicas, a partition is under its minimum only if three of its replicas count', () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  fixture.node.set('minInsyncReplicas', 0);
  const shapes = [{ replicas: [1, 2, 3] }, { replicas: [1, 2] }, { replicas: [1, 2, 3], addingReplicas: [3] }];
  const partitions = shapes.map((shape) => partitionState({ ...shape, isr: [1] }));
  const config = encodeTopicConfig(new Map());
  fixture.createTopic({ id: randomUuid(random), name: 'plain', isInternal: false, config }, partitions);
  const of = (name: string) => render(fixture.source).value(`kafka_server_replicamanager_${name}isrpartitioncount`);
  assert.deepEqual([of('undermin'), of('atmin')], [1, 2]);
});

test('partitions are counted by state, and have their own metrics up to the limit', () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  load(fixture);
  fixture.offline.add('/b');
  const page = render(fixture.source);
  const of = (name: string): number | undefined => page.value(`kafka_server_replicamanager_${name}`);
  assert.deepEqual(
    ['leadercount', 'partitioncount', 'underreplicatedpartitions', 'underminisrpartitioncount'].map(of),
    [4, 4, 2, 2],
  );
  assert.equal(of('atminisrpartitioncount'), 2);
  assert.equal(of('offlinereplicacount'), 2);
  assert.equal(page.sum('kafka_log_logmanager_logdirectoryoffline'), 1);
  assert.equal(page.samples.filter(({ name }) => name === 'kafka_log_log_size').length, 2);
  assert.equal(page.value('kafka_log_log_logendoffset', { topic: 'a.topic', partition: '1' }), 2 ** 40);
  assert.equal(page.value('millrace_partitions_omitted'), 2);
});

test("a deleted topic's counters are removed, and reused cells start at zero", () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  load(fixture);
  fixture.writer.removeTopic(0, 10);
  const page = render(fixture.source);
  const metric = 'kafka_server_brokertopicmetrics_bytesin_total';
  assert.deepEqual(
    page.samples.filter(({ name }) => name === metric).map(({ labels, value }) => [labels.topic, value]),
    [[undefined, 300]],
  );
  fixture.writer.reclaim(10);
  const row = createTopic(fixture, 'again', [1]);
  assert.equal(row, 0);
  fixture.threads[0]!.countAppended(row, fixture.writer.topics.generationOf(row), 5, 1);
  const later = render(fixture.source);
  assert.equal(later.value(metric, { topic: 'again' }), 5);
});

test('only the partitions with the highest lag get their own samples, but sums include all partitions', () => {
  const { source } = metricsSource({ sharedMs: 4900 });
  const groups = [groupLag('a "b"', false, [1, 90], [50, 2], [null, null], [7, null]), groupLag('empty', false)];
  const page = render({ ...source, lag: () => ({ groups, leftOut: 3 }) });
  const consumergroup = 'a "b"';
  const lags = page.samples.filter(({ name }) => name === 'kafka_consumergroup_lag');
  assert.deepEqual(
    lags.map(({ labels, value }) => [labels.partition, value]),
    [
      ['1', 50],
      ['3', 7],
    ],
  );
  assert.equal(page.value('kafka_consumergroup_lag_sum', { consumergroup, topic: 't' }), 58);
  assert.equal(page.value('kafka_consumergroup_current_offset_sum', { consumergroup, topic: 't' }), 40);
  assert.equal(page.value('kafka_consumergroup_max_lag_seconds', { consumergroup }), 90);
  assert.equal(page.value('kafka_consumergroup_max_lag_seconds', { consumergroup: 'empty' }), undefined);
  assert.equal(page.value('kafka_consumergroup_members', { consumergroup: 'empty' }), 2);
  const counts = ['samples_omitted', 'offsets_omitted', 'offsets_unknown'];
  assert.deepEqual(
    counts.map((name) => page.value(`millrace_lag_${name}`)),
    [2, 3, 1],
  );
  assert.ok(!page.types.has('burrow_kafka_consumer_lag_total'));
});

test("log size is reported as a percentage of the topic's or node's limit, or as 0 if there is no limit", () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  const config = encodeTopicConfig(new Map([['retention.bytes', '3000']]));
  fixture.createTopic({ id: randomUuid(random), name: 'own', isInternal: false, config }, [partitionState({})]);
  load(fixture);
  const percents = (): (number | undefined)[] =>
    ['own', 'a.topic'].map((topic) =>
      render(fixture.source).value('kafka_log_log_retentionsizein_percent', { topic, partition: '0' }),
    );
  fixture.node.set('retentionBytes', -1);
  assert.deepEqual(percents(), [136, 0]);
  fixture.node.set('retentionBytes', 8192);
  assert.deepEqual(percents(), [136, 50]);
});

test("the partition metrics of Strimzi's dashboards are optional, and limited in number", () => {
  const fixture = metricsSource({ sharedMs: 4900 });
  load(fixture);
  assert.equal(render(fixture.source).types.has('kafka_cluster_partition_replicascount'), false);
  const page = render({ ...fixture.source, servesStrimzi: true, maxPartitions: 3 });
  const valuesOf = (metric: string) =>
    page.samples.filter(({ name }) => name === `kafka_${metric}`).map(({ value }) => value);
  assert.deepEqual(valuesOf('topic_partitions'), [2, 2]);
  assert.deepEqual(valuesOf('cluster_partition_replicascount'), [2, 2, 2]);
  assert.deepEqual(valuesOf('cluster_partition_underminisr'), [1, 1, 0]);
  assert.deepEqual(valuesOf('cluster_partition_atminisr'), [0, 0, 1]);
  assert.deepEqual(valuesOf('topic_partition_in_sync_replica'), [1, 1, 2]);
  assert.deepEqual(valuesOf('topic_partition_under_replicated_partition'), [1, 1, 0]);
  assert.deepEqual(valuesOf('topic_partition_oldest_offset'), [1, 1, 1]);
  assert.equal(page.value('kafka_server_raftmetrics_current_state', { current_state: 'leader' }), 1);
});
