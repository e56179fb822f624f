import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { alterReassignments } from '#client/reassignments.ts';
import { readPoints } from '#workers/otlp/read-points.ts';
import { requireApacheKafka, runTool } from '../../../support/apache/apache-kafka.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import { client, cluster, collector, createTopic, scrapeUntil, secrets } from './cluster.ts';
import { apacheResponses, runScenario, subscribe } from './telemetry-scenario.ts';

test('a node exports metrics over OTLP, logs a rejection by the collector, and keeps exporting', async () => {
  const { path, headers, body } = await eventually(() => collector.last.get(2));
  assert.deepEqual(
    [path, headers['content-type'], headers['content-encoding'], headers.authorization],
    ['/v1/metrics', 'application/x-protobuf', 'gzip', `Bearer ${secrets.header}`],
  );
  const shards = readPoints(gunzipSync(body))!.find(({ name }) => name === 'millrace_shards')!;
  assert.equal(shards.value, 2);
  assert.deepEqual(shards.attributes.slice(0, 2), [
    ['service.name', 'millrace'],
    ['service.instance.id', '2'],
  ]);
  const warnings = () => cluster.node(2).running.lines.filter((line) => /status 503.*could not be exported/.test(line));
  collector.status = 503;
  await until(() => warnings().length > 0);
  const count = (result: string, min: number) =>
    scrapeUntil(2, (page) => page.value('millrace_otlp_exports_total', { result })! >= min);
  const page = await count('failed', 2);
  collector.status = 200;
  await count('sent', page.value('millrace_otlp_exports_total', { result: 'sent' })! + 1);
});

test('trace context headers reach consumers unchanged, even from another replica and after recompression', async () => {
  const topic = 'traced';
  await createTopic(topic, [[1, 2]], { 'compression.type': 'zstd', 'message.timestamp.type': 'LogAppendTime' });
  const headers = [
    ['traceparent', '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'],
    ['tracestate', 'congo=t61rcWkgMzE, rojo=00f067aa0ba902b7'],
    ['baggage', 'user=Am%C3%A9lie'],
    ['tracestate', ''],
    ['grpc-trace-bin', '\u0000ÿ\u0001'],
  ].map(([key, value]) => ({ key, value: Buffer.from(value, 'latin1') }));
  await using producer = client.producer({ compression: 'gzip' });
  await producer.send({ topic, value: 'with', headers });
  await producer.send({ topic, value: 'without' });
  assert.deepEqual(await alterReassignments(client, [{ topic, partition: 0, replicas: [2] }], true), []);
  await until(async () => (await client.admin.topic(topic)).partitions[0].leader === 2);
  await using reader = client.reader({ topics: [topic], from: 'earliest' });
  const read = [];
  while (read.length < 2) read.push(...(await reader.read()));
  const found = read.map((record) => record.headers.map(({ key, value }) => ({ key, value: Buffer.from(value!) })));
  assert.deepEqual(found, [headers, []]);
});

test("requests for client metrics get Apache Kafka's responses", async () => {
  assert.deepEqual(await runScenario(cluster.portOf(2)), readFileSync(apacheResponses, 'utf8').trimEnd().split('\n'));
});

test('Java client metrics appear at /metrics and over OTLP, with their deltas summed', async (t) => {
  if (!requireApacheKafka(t)) return;
  await createTopic('pushed', [[1]]);
  const metrics = 'org.apache.kafka.producer.record.,org.apache.kafka.consumer.fetch.manager.records.';
  await subscribe(cluster.portOf(1), 'java', {
    metrics,
    'interval.ms': '500',
    match: 'client_id=java-.*,client_software_name=apache-kafka-java',
  });
  await cluster.informed();
  const file = join(tempDirFor(t), 'export');
  const java = runTool(join(import.meta.dirname, 'PushingClients.java'), [cluster.bootstrap(), 'pushed', file]);
  const sent = 'org_apache_kafka_producer_record_send_total';
  const consumed = 'org_apache_kafka_consumer_fetch_manager_records_consumed_total';
  let exported: Buffer = Buffer.alloc(0);
  try {
    // Each client pushes to a broker of its choice.
    await until(async () => {
      await sleep(1000);
      const pages = await Promise.all([1, 2, 3].map((id) => scrapeUntil(id, () => true)));
      const sum = (name: string, labels: Record<string, string>) =>
        pages.reduce((all, page) => all + page.sum(name, labels), 0);
      const counts = [
        sum(sent, { client_id: 'java-producer', user: 'ANONYMOUS' }),
        sum(consumed, { client_id: 'java-consumer', group_id: 'java' }),
      ];
      assert.ok(pages.every((page) => !page.types.has('org_apache_kafka_producer_request_total')));
      assert.ok(counts[0] <= 25);
      return counts.every((count) => count >= 25);
    });
    exported = await eventually(async () => {
      await sleep(500);
      return [...collector.last.values()].map(({ body }) => gunzipSync(body)).find((body) => body.includes(sent));
    });
  } finally {
    writeFileSync(`${file}.new`, exported);
    renameSync(`${file}.new`, file);
  }
  const { code, stdout, stderr } = await java;
  assert.equal(code, 0, stderr);
  const text = stdout.replace(/\s+/g, ' ');
  const metric = (name: string): string =>
    text.split(' metrics { ').find((each) => each.startsWith(`name: "${name}"`))!;
  assert.match(
    metric(sent),
    /sum \{ .* as_double: \d+\.0 .*"java-producer".* AGGREGATION_TEMPORALITY_CUMULATIVE is_monotonic: true/,
  );
  assert.match(
    metric('millrace_request_duration_seconds'),
    /histogram \{ .*count: \d+ sum: .*( bucket_counts: \d+){20}( explicit_bounds: \S+){19} attributes/,
  );
  assert.match(
    metric('kafka_network_requestmetrics_totaltimems'),
    /summary \{ .*quantile_values \{ quantile: 0\.99 value: /,
  );
  assert.match(metric('millrace_build_info'), /gauge \{ .*as_double: 1\.0 .*key: "node_id"/);
  // Fields that the schema does not know are printed with their numbers.
  assert.doesNotMatch(stdout, /^\s*\d+[: ]/m);
});
