/** The metrics and health that a running node reports under load and during failures. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import type { Health } from '#engine/metrics/health.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { privateApiKey, privateMetricKey } from '#engine/protocol/private-api-keys.ts';
import { awaitCoordinator, commitOf, deletion, joining, RecordingClient } from '../support/apache/group-listener.ts';
import { smallGroups } from '../support/apache/plain-node.ts';
import { createTopic, NodeClient } from '../support/clients/calls.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { startIdempotentLoad } from '../support/clients/loads.ts';
import { setFault } from '../support/nodes/fault-files.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { MillraceDidNotServe, startMillrace } from '../support/nodes/millrace.ts';
import { getPage, type Scrape, scrape } from '../support/nodes/read-metrics.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually } from '../support/nodes/until.ts';
import { testBatch } from '../support/worlds/log-fixture.ts';
import { bundleEmbeddedNode } from './bundled.ts';

const { EmbeddedNode } = await bundleEmbeddedNode();
const traffic = 'kafka_server_brokertopicmetrics_';

async function embedded(t: TestContext, properties: Readonly<Record<string, string>> = {}, shardDeathsAllowed = 100) {
  const served = { 'millrace.metrics.listener': 'http://127.0.0.1:0', ...properties };
  const node = await EmbeddedNode.start(t, { shardDeathsAllowed, properties: served });
  const port = await eventually(() => node.node.observer.port ?? false, 'metrics are served');
  return { node, port };
}

async function health(port: number): Promise<{ readonly status: number; readonly body: Health }> {
  const { status, text } = await getPage(port, '/healthz');
  return { status, body: JSON.parse(text) as Health };
}

/** Waits for exactly these reasons, because a thread may be briefly late on a busy machine. */
async function untilHealth(port: number, status: number, reasons: readonly string[]): Promise<Health> {
  return eventually(async () => {
    const response = await health(port);
    return response.status === status && response.body.reasons.join() === reasons.join() && response.body;
  }, `${status} for the reasons: ${reasons.join()}`);
}

test('a private API has its own request metrics, separate from the Kafka API that carries it', async (t) => {
  const { node, port } = await embedded(t);
  await using client = await connect({ bootstrap: `127.0.0.1:${node.port}` });
  const to = { node: (await client.admin.nodes())[0]! };
  const { load } = await client.call(apiKey.DescribeLogDirs, { topics: [], describeLoad: {} }, to);
  assert.ok(load!.shards.length > 0);
  await client.call(apiKey.DescribeLogDirs, { topics: [], describeTierStatus: true }, to);
  await client.call(apiKey.DescribeLogDirs, { topics: [] }, to);
  await client.call(privateApiKey.RestoreBatches, { restoreBatches: { topic: 'missing' } }, to);
  await client.call(apiKey.OffsetForLeaderEpoch, { replicaId: 2, topics: [] }, to);
  await client.call(apiKey.OffsetForLeaderEpoch, { fetchStray: { topic: 'missing' } }, to);
  await client.call(privateApiKey.HoldCommits, { holdCommitsMs: 0 }, to);
  await client.call(apiKey.ShareAcknowledge, { groupId: 'g', memberId: '', describeProgress: true }, to);
  await client.call(privateApiKey.AlterMirroredLogs, { alterMirroredLogs: { mirror: 'missing' } }, to);
  await client.call(apiKey.DescribeLogDirs, { topics: [], describeMirrors: true }, to);
  await client.call(apiKey.DescribeLogDirs, { topics: [], describeScrub: true }, to);
  await client.call(apiKey.DescribeLogDirs, { topics: [], describeStrayLogs: {} }, to);
  await client.call(privateApiKey.AlterScrub, { topics: [], alterScrub: {} }, to);
  const preparePromotion = { mirror: 'missing', fencesProducers: false, quietMs: 0 };
  await client.call(privateApiKey.PrepareMirrorPromotion, { topics: [], preparePromotion }, to);
  await client.call(apiKey.ApiVersions, { clientSoftwareName: 'last', clientSoftwareVersion: '1' }, to);
  const page = await scrape(port);
  const requests = 'kafka_network_requestmetrics_';
  for (const request of [...Object.keys(privateMetricKey), 'DescribeLogDirs']) {
    assert.equal(page.sum(`${requests}requests_total`, { request }), 1, request);
    assert.equal(page.value(`${requests}totaltimems_count`, { request }), 1, request);
  }
  for (const request of ['WriteTxnMarkers', 'OffsetForLeaderEpoch', 'ListTransactions', 'ShareAcknowledge']) {
    assert.equal(page.sum(`${requests}requests_total`, { request }), 0, request);
  }
  assert.equal(
    page.value(`${requests}errors_total`, { request: 'RestoreBatches', error: 'UNKNOWN_TOPIC_OR_PARTITION' }),
    1,
  );
});

test('after a load the counters match exactly what the clients sent and received', async (t) => {
  const { node, port } = await embedded(t);
  await createTopic(node.port, 'one', 4);
  await createTopic(node.port, 'two', 1);
  const sent = { records: 0, bytes: 0, requests: 0 };
  const clients = await Promise.all(Array.from({ length: 4 }, () => NodeClient.connect(node.port, t)));
  const pages: Promise<Scrape>[] = [];
  await Promise.all(
    clients.map(async (client, number) => {
      for (let request = 0; request < 50; request++) {
        const count = 1 + ((request + number) % 7);
        const batch = testBatch({ count, valueBytes: 100, timestampMs: Date.now() });
        const { errorCode: code } = await client.produce('one', (request + number) % 4, batch);
        assert.equal(code, 0);
        sent.records += count;
        sent.bytes += batch.length;
        sent.requests += 1;
        // Scrapes under load must be complete and consistent with the final values.
        if (request % 10 === 0) pages.push(scrape(port));
      }
    }),
  );
  // A late scrape would also count the second topic.
  const pagesUnderLoad = await Promise.all(pages);
  const [client] = clients;
  assert.equal((await client!.produce('two', 0, testBatch({ count: 5, timestampMs: Date.now() }))).errorCode, 0);
  const tooOld = testBatch({ count: 1, timestampMs: Date.now() });
  // A CRC mismatch is rejected, but does not count as a broker failure.
  tooOld[tooOld.length - 1]! ^= 1;
  assert.equal((await client!.produce('two', 0, tooOld)).errorCode, errorCode.CORRUPT_MESSAGE);
  let read = 0;
  for (let partition = 0; partition < 4; partition++) read += (await client!.read('one', partition)).length;
  assert.equal(read, sent.records);
  const page = await scrape(port);
  const one = { topic: 'one' };
  assert.equal(page.value(`${traffic}messagesin_total`, one), sent.records);
  assert.equal(page.value(`${traffic}bytesin_total`, one), sent.bytes);
  assert.equal(page.value(`${traffic}bytesout_total`, one), sent.bytes);
  assert.equal(page.value(`${traffic}totalproducerequests_total`, one), sent.requests);
  assert.equal(page.value(`${traffic}messagesin_total`), sent.records + 5);
  assert.equal(page.value(`${traffic}totalproducerequests_total`, { topic: 'two' }), 2);
  assert.equal(page.value(`${traffic}failedproducerequests_total`), 0);
  const produce = { request: 'Produce' };
  const requests = 'kafka_network_requestmetrics_';
  assert.equal(page.sum(`${requests}requests_total`, produce), sent.requests + 2);
  assert.equal(page.value(`${requests}requests_total`, { ...produce, version: '12' }), sent.requests + 2);
  assert.equal(page.value(`${requests}errors_total`, { ...produce, error: 'NONE' }), sent.requests + 1);
  assert.equal(page.value(`${requests}errors_total`, { ...produce, error: 'CORRUPT_MESSAGE' }), 1);
  assert.equal(page.value(`${requests}totaltimems_count`, produce), sent.requests + 2);
  assert.equal(page.value('millrace_request_duration_seconds_count', produce), sent.requests + 2);
  assert.equal(page.sum(`${requests}errors_total`, { request: 'CreateTopics' }), 2);
  const fetches = page.sum(`${requests}requests_total`, { request: 'Fetch' });
  assert.ok(fetches > 0);
  assert.equal(page.sum(`${requests}requests_total`, { request: 'FetchConsumer' }), fetches);
  assert.equal(page.value(`${requests}totaltimems_count`, { request: 'FetchConsumer' }), fetches);
  assert.equal(page.sum('kafka_log_log_logendoffset', one), sent.records);
  assert.equal(page.sum('kafka_log_log_size', one), sent.bytes);
  assert.equal(page.value('kafka_server_replicamanager_leadercount'), 5);
  assert.equal(page.value('kafka_controller_kafkacontroller_globaltopiccount'), 2);
  const shards = new Set(page.samples.map(({ labels }) => labels.shard).filter((shard) => shard !== undefined));
  assert.deepEqual([...shards], ['0', '1']);
  let before = 0;
  for (const earlier of pagesUnderLoad) {
    const now = earlier.value(`${traffic}messagesin_total`)!;
    assert.ok(now <= sent.records);
    before = Math.max(before, now);
  }
  assert.ok(before > 0, 'pages were made while records came');
});

test('group metrics report states, offsets and activity', async (t) => {
  const { node, port } = await embedded(t, {
    'group.initial.rebalance.delay.ms': '0',
    'offsets.topic.num.partitions': '1',
  });
  await createTopic(node.port, 'a', 1);
  const listener = new RecordingClient(node.port, new Map());
  t.after(() => listener.close());
  await awaitCoordinator(listener);
  const manager = 'kafka_coordinator_group_groupmetadatamanager_';
  const events = 'kafka_server_group_coordinator_metrics_';
  /** Shards update their gauges only periodically. */
  const untilTold = (expected: Readonly<Record<string, number>>): Promise<boolean> =>
    eventually(async () => {
      const page = await scrape(port);
      return Object.entries(expected).every(([name, value]) => page.value(name) === value);
    }, JSON.stringify(expected));
  // With version 3, a member joins in one round trip.
  const longTimeouts = { sessionTimeoutMs: 1_000_000, rebalanceTimeoutMs: 1_000_000 };
  const joined = (await listener.ask(apiKey.JoinGroup, 3, joining('members', longTimeouts))) as JoinGroupResponse;
  assert.equal(joined.errorCode, 0);
  await untilTold({ [`${manager}numgroups`]: 1, [`${manager}numgroupscompletingrebalance`]: 1 });
  const { generationId, memberId } = joined;
  const assignments = [{ memberId, assignment: new Uint8Array(1) }];
  await listener.ask(apiKey.SyncGroup, 2, { groupId: 'members', generationId, memberId, assignments });
  for (const groupId of ['one', 'two', 'one']) await listener.ask(apiKey.OffsetCommit, 8, commitOf(groupId, {}));
  await listener.ask(apiKey.OffsetDelete, 0, deletion('two', ['a']));
  await untilTold({
    [`${manager}numgroups`]: 3,
    [`${manager}numgroupsstable`]: 1,
    [`${manager}numgroupsempty`]: 2,
    [`${manager}numgroupscompletingrebalance`]: 0,
    [`${manager}numoffsets`]: 1,
    [`${events}group_completed_rebalance_count`]: 1,
    [`${events}offset_commit_count`]: 3,
    [`${events}offset_deletion_count`]: 1,
    [`${events}offset_expiration_count`]: 0,
  });
});

test('a node stops right after startup, whatever the state of its metrics thread', async (t) => {
  for (let start = 0; start < 2; start++) {
    const properties = { 'millrace.metrics.listener': 'http://127.0.0.1:0' };
    await (await EmbeddedNode.start(t, { properties })).stop();
  }
});

test('the counts of open and closed connections match the clients', async (t) => {
  const { node, port } = await embedded(t);
  const clients = await Promise.all(Array.from({ length: 6 }, () => NodeClient.connect(node.port, t)));
  for (const client of clients) await client.logDirs();
  const metric = 'kafka_server_socket_server_metrics_connection_';
  const listener = { listener: 'PLAINTEXT' };
  assert.equal((await scrape(port)).sum(`${metric}count`, listener), 6);
  clients[0]!.wire.close();
  clients[1]!.wire.close();
  await eventually(async () => (await scrape(port)).sum(`${metric}count`, listener) === 4, 'four are left');
  const page = await scrape(port);
  assert.equal(page.sum(`${metric}creation_total`, listener), 6);
  assert.equal(page.sum(`${metric}close_total`, listener), 2);
});

test('counters never decrease across shard crashes, and each crash is reported', async (t) => {
  const { node, port } = await embedded(t);
  await createTopic(node.port, 'deaths', 4);
  const load = startIdempotentLoad(t, node.port, 'deaths', 4, 2);
  const highest = new Map<string, number>();
  const counts: string[] = [];
  const look = async (): Promise<void> => {
    const page = await scrape(port);
    for (const { name, labels, value } of page.samples) {
      if (!/_(total|count|bucket)$/.test(name) || name.endsWith('connection_count')) continue;
      const key = `${name}${JSON.stringify(labels)}`;
      if (value < (highest.get(key) ?? 0)) counts.push(`${key}: ${highest.get(key)}, then ${value}`);
      highest.set(key, value);
    }
  };
  const deaths = 4;
  for (let death = 0; death < deaths; death++) {
    const { count } = load;
    await eventually(async () => {
      await look();
      return load.count > count + 50;
    }, 'the load goes on');
    await node.inflict({ shard: death % 2, kind: 'throw' });
    await eventually(async () => {
      await look();
      return node.deaths() === death + 1;
    }, 'a shard died');
  }
  await load.stop();
  await look();
  assert.deepEqual(counts, []);
  assert.equal((await scrape(port)).sum('millrace_shard_restarts_total'), deaths);
  // Retried batches are counted once, and batches lost in a ring are not counted.
  const records = (await scrape(port)).value(`${traffic}messagesin_total`, { topic: 'deaths' })!;
  assert.ok(records >= load.count, `${records} were counted, ${load.count} acknowledged`);
});

test('topics and partitions beyond the limit are counted only in the totals', async (t) => {
  const { node, port } = await embedded(t, {
    'millrace.metrics.topics.max': '1',
    'millrace.metrics.partitions.max': '1',
  });
  await createTopic(node.port, 'first', 1);
  const client = await NodeClient.connect(node.port, t);
  const produce = async (topic: string): Promise<void> => {
    for (let n = 0; n < 3; n++) assert.equal((await client.produce(topic, 0)).errorCode, 0);
  };
  await produce('first');
  await createTopic(node.port, 'second', 1);
  await createTopic(node.port, 'third', 1);
  await produce('second');
  await produce('third');
  const page = await scrape(port);
  const topics = page.samples.filter(({ name, labels }) => name === `${traffic}messagesin_total` && 'topic' in labels);
  assert.ok(topics.length >= 1 && topics.length <= 2, 'one a shard');
  assert.equal(page.value(`${traffic}totalproducerequests_total`), 9);
  assert.equal(page.samples.filter(({ name }) => name === 'kafka_log_log_logendoffset').length, 1);
  assert.equal(page.value('millrace_partitions_omitted'), 2);
});

test('a schema topic that can expire shows in the metrics and in status until it is compacted', async (t) => {
  const [port, httpPort] = (await freePorts(2)) as [number, number];
  const registry = `http://127.0.0.1:${httpPort}`;
  const properties = {
    ...smallGroups,
    'millrace.metrics.listener': `http://127.0.0.1:${port}`,
    'millrace.http.listeners': registry,
  };
  const millrace = new InProcessCli((await startMillrace({ properties }, t)).bootstrap);
  const untilRefused = (value: number, status: number) =>
    eventually(async () => {
      const response = await fetch(`${registry}/subjects`);
      await response.text();
      return response.status === status && (await scrape(port)).value('millrace_schema_topic_refused') === value;
    }, `millrace_schema_topic_refused is ${value}`);
  await untilRefused(0, 200);
  await millrace.run('topic create _schemas --partitions 1');
  await untilRefused(1, 200);
  const status = millrace.begin('status');
  await status.ended;
  assert.match(status.printed.text, /_schemas can expire.*refuses to use it.*cleanup.policy=compact/s);
  await millrace.run('config topic _schemas --set cleanup.policy=compact');
  // A write checks the topic at once, which saves waiting for the periodic check.
  const headers = { 'content-type': 'application/json' };
  await (await fetch(`${registry}/config`, { method: 'PUT', headers, body: '{"compatibility":"NONE"}' })).text();
  await untilRefused(0, 200);
  assert.doesNotMatch(await millrace.run('status'), /_schemas/);
});

test('healthz: returns 503 while a shard is stuck, and 200 before and after', async (t) => {
  const { node, port } = await embedded(t);
  const well = await untilHealth(port, 200, []);
  assert.equal(well.status, 'ok');
  assert.equal(well.metadataLog.leaderId, 1);
  await node.inflict({ shard: 1, kind: 'block', forMs: 10_000 });
  const ill = await eventually(async () => {
    const response = await health(port);
    // On a busy machine the other shard may be briefly late too.
    return response.body.reasons.length === 1 && response.body.reasons[0]!.startsWith('shard 1') && response;
  }, 'the shard is missed');
  assert.equal(ill.status, 503);
  assert.match(ill.body.reasons[0]!, /^shard 1 has been unresponsive for \d+ ms$/);
  await eventually(async () => (await health(port)).status === 200, 'it goes on');
});

test('healthz: an offline directory is reported, and the node stays healthy', async (t) => {
  const home = tempDirFor(t, 'millrace-health-');
  const [metricsPort] = await freePorts(1);
  const data = [join(home, 'a'), join(home, 'b')];
  const node = await startMillrace(
    {
      program: join(import.meta.dirname, '../support/nodes/faulty-disk-node.ts'),
      properties: {
        'log.dirs': data.join(','),
        'metadata.log.dir': join(home, 'metadata'),
        'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
      },
    },
    t,
  );
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 2);
  for (const partition of [0, 1]) assert.equal((await client.produce('t', partition)).errorCode, 0);
  const where = `metrics on http://127.0.0.1:${metricsPort}/metrics`;
  await eventually(() => node.lines.some((line) => line.includes(where)), 'it says where metrics are');
  setFault(data[0]!, 'write', true);
  await eventually(async () => {
    const codes = [(await client.produce('t', 0)).errorCode, (await client.produce('t', 1)).errorCode];
    const { logDirectories } = (await health(metricsPort!)).body;
    const isOffline = logDirectories.some(({ path, isOnline }) => path === data[0] && !isOnline);
    return isOffline && codes.includes(errorCode.KAFKA_STORAGE_ERROR);
  }, `${data[0]} is offline`);
  await untilHealth(metricsPort!, 200, []);
  const page = await scrape(metricsPort!);
  assert.equal(page.value('kafka_log_logmanager_offlinelogdirectorycount'), 1);
  assert.equal(page.value('kafka_log_logmanager_logdirectoryoffline', { logDirectory: data[0]! }), 1);
  assert.equal(page.value('kafka_server_replicamanager_offlinereplicacount'), 1);
  const spaceOf = (logDirectory: string, kind: string) =>
    page.value(`millrace_log_directory_${kind}_bytes`, { logDirectory });
  assert.equal(spaceOf(data[0]!, 'usable'), undefined);
  assert.ok(spaceOf(data[1]!, 'total')! >= spaceOf(data[1]!, 'usable')! && spaceOf(data[1]!, 'usable')! > 0);
});

test('healthz: a controller-only node is healthy without a broker registration', async (t) => {
  const [port, metricsPort] = await freePorts(2);
  const listener = `CONTROLLER://127.0.0.1:${port}`;
  const properties = {
    'process.roles': 'controller',
    listeners: listener,
    'advertised.listeners': listener,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${port}`,
    'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
  };
  const node = await startMillrace({ properties }, t);
  await eventually(() => node.lines.some((line) => line.includes('health on /healthz')), 'it says where metrics are');
  await untilHealth(metricsPort!, 200, []);
  await node.stop();
});

test('a port conflict stops the node only if the port was configured explicitly', async (t) => {
  const hold = async (port: number): Promise<void> => {
    const holder = createServer();
    t.after(() => holder.close());
    const listen = (): Promise<void> =>
      new Promise((resolve, reject) => {
        holder.once('error', reject);
        holder.listen(port, '127.0.0.1', resolve);
      });
    // Another test may hold the port briefly. A permanent holder causes the same conflict as we would.
    for (let tries = 0; tries < 50; tries++) {
      try {
        await listen();
        return;
      } catch (error) {
        assert.equal((error as NodeJS.ErrnoException).code, 'EADDRINUSE');
        await sleep(100);
      }
    }
  };
  const [taken, exporterPort] = await freePorts(2);
  await hold(taken!);
  const properties = { 'millrace.metrics.listener': `http://127.0.0.1:${taken}` };
  await assert.rejects(startMillrace({ properties }, t), (error: Error) => {
    assert.ok(error instanceof MillraceDidNotServe);
    assert.equal(error.ended.code, 1);
    assert.match(error.ended.stderr, /cannot listen on .*the port is in use/);
    return true;
  });
  await hold(9644);
  const rules = join(tempDirFor(t), 'exporter.yml');
  writeFileSync(rules, 'rules: []\n');
  const env = { KAFKA_OPTS: `-javaagent:/jmx_prometheus_javaagent.jar=127.0.0.1:${exporterPort}:${rules}` };
  const node = await startMillrace({ without: ['millrace.metrics.listener'], env }, t);
  await eventually(
    () => node.lines.some((line) => /"level":"warn".*the port is in use.*metrics are not served/.test(line)),
    'it says that it does without',
  );
  assert.match((await getPage(exporterPort!, '/metrics')).text, /^millrace_build_info/m);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 1);
  await node.stop();
});

test('a node logs its setup and status at startup and shutdown', async (t) => {
  const node = await startMillrace({}, t);
  await node.stop();
  // V8 would report an unknown flag from bin/millrace.js here.
  assert.equal((await node.ended).stderr, '');
  const said = (pattern: RegExp): boolean => node.lines.some((line) => pattern.test(line));
  assert.ok(said(/"shards":\d+,"natives":.*"msg":"Millrace \d+\.\d+\.\d+, node 1 of cluster [\w-]{22}"/));
  assert.ok(said(/"state":"online","logs":0,"lastStop":"none","msg":"log directory"/));
  assert.ok(said(/"stopMs":\d+,"upSeconds":\d+,"counters":.*"msg":"stopped"/));
  await node.restart();
  assert.ok(said(/"state":"online","logs":0,"lastStop":"clean","msg":"log directory"/));
  await node.stop();
});
