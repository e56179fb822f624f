/**
 * Our controller handles a broker with very many partitions in batches, and tells the caller to retry. Apache Kafka's
 * brokers and admin clients retry until it is done, although their own controller never does this.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { MetadataResponsePartition } from '#engine/protocol/generated/metadata-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { createTopic, metadata } from '../../support/clients/calls.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { eventually } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

const partitions = 14;

test("Apache Kafka's brokers and tools retry while the controller applies a large change in batches", async (t) => {
  if (!requireApacheKafka(t)) return;
  const program = join(import.meta.dirname, 'small-parts-node.ts');
  const [metricsPort] = await freePorts(1);
  const properties = {
    'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
    // Losing one replica then populates the ELR, from which a killed broker must be removed.
    'min.insync.replicas': '3',
  };
  const cluster = await TestCluster.start(
    [
      { id: 1, of: 'millrace', roles: 'controller', program, properties },
      { id: 2, of: 'apache', roles: 'broker' },
      { id: 3, of: 'apache', roles: 'broker' },
      { id: 4, of: 'millrace', roles: 'broker' },
    ],
    t,
  );
  await createTopic(cluster.portOf(4), 'wide', partitions, { replicas: 3 });
  /** Waits until every partition satisfies `holds` in node 4's metadata. */
  const all = (what: string, holds: (partition: MetadataResponsePartition) => boolean): Promise<true> =>
    eventually(async () => {
      const [topic] = (await metadata(cluster.portOf(4), 'wide')).topics;
      return (topic!.partitions.length === partitions && topic!.partitions.every(holds)) || undefined;
    }, what);
  const hasInSync =
    (...ids: number[]) =>
    ({ isrNodes }: MetadataResponsePartition): boolean =>
      [...isrNodes].sort().join() === ids.join();
  const wasToldToComeAgain = async (request: string): Promise<void> => {
    const page = await scrape(metricsPort!);
    const errors = page.value('kafka_network_requestmetrics_errors_total', { request, error: 'REQUEST_TIMED_OUT' });
    assert.ok(errors! > 0, `${request} is decided in parts`);
  };
  await all('all replicas are in sync', hasInSync(2, 3, 4));

  await cluster.node(2).kill();
  await cluster.node(2).start();
  await all('a broker that was killed is back in all', hasInSync(2, 3, 4));
  await wasToldToComeAgain('BrokerRegistration');

  // The broker is still alive, so all its leaderships have yet to be moved.
  const bootstrap = ['--bootstrap-server', cluster.bootstrap(4)];
  const unregistered = await tools.output(tool.cluster, ['unregister', ...bootstrap, '--id', '3']);
  assert.match(unregistered, /Broker 3 is no longer registered/);
  await wasToldToComeAgain('UnregisterBroker');
  await all('others lead what it led', ({ leaderId }) => leaderId === 2 || leaderId === 4);
  await cluster.node(3).kill();

  await cluster.node(2).stop();
  await all('a broker that stops leaves nothing behind', ({ leaderId }) => leaderId === 4);
});
