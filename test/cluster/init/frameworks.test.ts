/** Kafka Streams and Kafka Connect, exactly once, with only what `app add` gives them on a node from `millrace init`. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { StartedProgram } from '../../packaging/shipped/started-program.ts';
import { javaFlags } from '../../support/apache/apache-kafka.ts';
import { requireConnect, requireStreams } from '../../support/apache/framework-jars.ts';
import { javaProgram } from '../../support/apache/java-program.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { propertiesText } from '../../support/nodes/millrace.ts';
import { AppFolder, LoopbackCluster } from './loopback-cluster.ts';

const cluster = await LoopbackCluster.start({ after }, ['127.0.0.1']);
const millrace = cluster.millrace.bind(cluster);
const denial = /AuthorizationException|AUTHORIZATION_FAILED/;

for (const protocol of ['classic', 'streams']) {
  test(`Kafka Streams counts words and purges its repartition topic, with the ${protocol} protocol`, async (t) => {
    const classpath = requireStreams(t);
    if (classpath === null) return;
    const [id, input, output] = [`${protocol}-count`, `${protocol}.lines`, `${protocol}.counts`];
    for (const topic of [input, output]) await millrace(`topic create ${topic} --partitions 1`);
    await millrace(`app add ${protocol} --streams ${id} --consume ${input} --produce ${output}`);
    await millrace(`app add ${protocol}-reader --consume ${output}`);
    await millrace(`produce ${input}`, 0, 'one two two\n');
    const properties = readPropertiesFile(`${protocol}/java.properties`);
    const words = [
      ...javaProgram(join(import.meta.dirname, '../../support/apache/java/WordCount.java'), classpath),
      ...[properties.get('bootstrap.servers')!, resolve(protocol, 'state'), input, output],
      ...Array.from(properties, (pair) => pair.join('=')),
      ...[`application.id=${id}`, `group.protocol=${protocol}`, 'repartition.purge.interval.ms=100'],
    ];
    const application = new StartedProgram(t, 'java', [...javaFlags(), ...words], {});
    await using client = await new AppFolder(`${protocol}-reader`).connect();
    await using reader = client.reader({ topics: [output], from: 'earliest', isolation: 'read_committed' });
    const counts: Record<string, number> = {};
    await application.until(async () => {
      for (const { key, value } of await reader.read({ maxWaitMs: 500 }))
        counts[Buffer.from(key!).toString()] = Number(Buffer.from(value!).readBigInt64BE());
      return counts.one === 1 && counts.two === 2;
    }, 'the words are counted');
    await using own = await new AppFolder(protocol).connect();
    const topic = (await own.admin.topics()).find((name) => name.endsWith('-repartition'))!;
    await application.until(async () => {
      // Kafka Streams purges only after a commit.
      await millrace(`produce ${input}`, 0, 'more\n');
      return (await own.admin.offsets([{ topic, partition: 0, at: 'earliest' }]))[0]!.offset > 0;
    }, 'the repartition topic is purged');
    assert.doesNotMatch(application.printed, denial);
  });
}

test('Kafka Connect copies a file through a topic, and resets the offsets of its connectors', async (t) => {
  const classpath = requireConnect(t);
  if (classpath === null) return;
  await millrace('topic create rows --partitions 1');
  await millrace('app add etl --connect etl --connector source --produce rows --connector sink --consume rows');
  // The worker's settings are also written without the flags.
  await millrace('app add etl --new-password --out next');
  const url = `http://127.0.0.1:${await freePort()}`;
  const own = {
    listeners: url,
    'exactly.once.source.support': 'enabled',
    'plugin.discovery': 'service_load',
    'offset.storage.partitions': '1',
    // On a busy machine the worker must not lose its tasks for five minutes.
    'session.timeout.ms': '55000',
    'scheduled.rebalance.max.delay.ms': '0',
  };
  appendFileSync('next/connect.properties', propertiesText(own));
  const main = ['-cp', classpath, 'org.apache.kafka.connect.cli.ConnectDistributed', 'next/connect.properties'];
  const worker = new StartedProgram(t, 'java', [...javaFlags(768), ...main], {});
  // The worker rejects requests while it starts or rebalances.
  const succeeds = (method: string, path: string, body?: object) =>
    worker.until(async () => {
      assert.doesNotMatch(worker.printed, denial);
      const request = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
      return (await fetch(`${url}/${path}`, request).catch(() => null))?.ok === true;
    }, `${method} ${path}`);
  writeFileSync('in.txt', 'one\ntwo\n');
  const connectors = {
    source: { 'connector.class': 'FileStreamSource', file: 'in.txt', topic: 'rows' },
    sink: { 'connector.class': 'FileStreamSink', file: 'out.txt', topics: 'rows' },
  };
  await succeeds('GET', 'health');
  for (const [name, config] of Object.entries(connectors)) await succeeds('PUT', `connectors/${name}/config`, config);
  await worker.until(
    () => existsSync('out.txt') && readFileSync('out.txt', 'utf8').startsWith('one\ntwo\n'),
    'the rows arrive',
  );
  for (const name of Object.keys(connectors)) {
    await succeeds('PUT', `connectors/${name}/stop`);
    await succeeds('DELETE', `connectors/${name}/offsets`);
  }
  assert.doesNotMatch(worker.printed, denial);
});
