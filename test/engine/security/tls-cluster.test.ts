/** TLS between the nodes of a replicating three-node quorum, which may include Apache Kafka. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { connect } from '#client/client.ts';
import type { TlsMaterial } from '#engine/base/tls.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { eventually } from '../../support/nodes/until.ts';

const certificates = new TestCertificates();
const nodeStore = certificates.keyStore('node', ['127.0.0.1']);
const material: TlsMaterial = certificates.material('client');

const properties = {
  'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:SSL',
  'inter.broker.listener.name': 'PLAINTEXT',
  'ssl.client.auth': 'required',
  ...certificates.properties(nodeStore),
};

const member = (id: number, of: Member['of']): Member => ({ id, of, roles: 'broker,controller', properties });

/** Writes to every partition of a topic with three replicas, and reads it back once all replicas are in sync. */
async function replicates(cluster: TestCluster): Promise<void> {
  await using client = await connect({ bootstrap: cluster.bootstrap(), tls: async () => material });
  await client.admin.createTopic({ name: 'replicated', partitions: 3, replicationFactor: 3 });
  await using producer = client.producer();
  const sent = Array.from({ length: 300 }, (_, n) => `record ${n}`);
  await Promise.all(sent.map((value, n) => producer.send({ topic: 'replicated', partition: n % 3, value })));
  await eventually(async () => {
    const { partitions } = await client.admin.topic('replicated');
    return partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3) || undefined;
  }, 'all replicas are in sync');
  const ends = await client.admin.offsets(
    [0, 1, 2].map((partition) => ({ topic: 'replicated', partition, at: 'latest' as const })),
  );
  assert.deepEqual(
    ends.map(({ offset }) => offset),
    [100, 100, 100],
  );
}

it('three nodes replicate over mutual TLS', async (t) => {
  const cluster = await TestCluster.start(
    [1, 2, 3].map((id) => member(id, 'millrace')),
    t,
  );
  await replicates(cluster);
});

it('nodes replicate over TLS with an Apache Kafka node', async (t) => {
  if (!requireApacheKafka(t)) return;
  const cluster = await TestCluster.start([member(1, 'millrace'), member(2, 'millrace'), member(3, 'apache')], t);
  await replicates(cluster);
});
