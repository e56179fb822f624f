/** Consumers with client.rack fetch from the follower in their rack (KIP-392). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { createTopic } from '../../support/clients/calls.ts';
import { requireKcat, runKcat } from '../../support/clients/kcat.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { until } from '../../support/nodes/until.ts';

const topic = 'near';
const count = 1000;
const racks = ['a', 'b'];

test('kcat and ConsoleConsumer with client.rack read everything from the follower in their rack', async (t) => {
  if (!requireKcat(t) || !requireApacheKafka(t)) return;
  const metricsPorts = await freePorts(racks.length);
  const members = racks.map((rack, at) => ({
    id: at + 1,
    of: 'millrace' as const,
    roles: at === 0 ? ('broker,controller' as const) : ('broker' as const),
    properties: {
      'broker.rack': rack,
      'offsets.topic.replication.factor': '1',
      'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPorts[at]}`,
    },
  }));
  const cluster = await TestCluster.start(members, t);
  for (const { id } of members) {
    await until(
      () => cluster.node(id).running.lines.some((line) => line.includes('metrics on http')),
      'metrics are served',
    );
  }
  await createTopic(cluster.portOf(1), topic, 1, { replicas: [[1, 2]], configs: { 'min.insync.replicas': '2' } });
  const input = Array.from({ length: count }, (_, n) => `v${n}\n`).join('');
  const produced = await runKcat(['-b', cluster.bootstrap(1), '-P', '-t', topic, '-X', 'acks=all'], { input });
  assert.equal(produced.code, 0, produced.stderr);

  /** The bytes that consumers have fetched from the leader and from the follower. */
  const sent = async (): Promise<number[]> => {
    const pages = await Promise.all(metricsPorts.map(scrape));
    return pages.map((page) => page.sum('kafka_server_brokertopicmetrics_bytesout_total', { topic }));
  };
  const consume = async (...more: string[]): Promise<string> => {
    const args = ['-b', cluster.bootstrap(1), '-C', '-t', topic, '-p', '0', '-o', 'beginning', '-c', String(count)];
    return (await runKcat([...args, '-q', ...more])).stdout;
  };
  assert.equal(await consume('-X', 'client.rack=b'), input);
  const [none, byKcat] = await sent();
  assert.equal(none, 0);
  assert.ok(byKcat! > input.length, `${byKcat} bytes`);

  const tools = new ApacheTools();
  t.after(() => tools.close());
  const asked = ['--bootstrap-server', cluster.bootstrap(1), '--topic', topic, '--from-beginning'];
  const near = ['--max-messages', String(count), '--command-property', 'client.rack=b'];
  assert.equal(await tools.output(tool.consoleConsumer, [...asked, ...near]), input);
  const [still, byBoth] = await sent();
  assert.equal(still, 0);
  assert.ok(byBoth! - byKcat! > input.length, `${byBoth} bytes`);

  assert.equal(await consume(), input);
  const [byLeader] = await sent();
  assert.ok(byLeader! > input.length, 'who is in no rack reads from the leader');
});
