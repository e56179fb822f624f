import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeAuthority, makeCertificate } from '#features/common/certificates/issue.ts';
import {
  type Certificate,
  type KubernetesObject,
  only,
  renderChart,
  requireHelm,
} from '../../support/nodes/kubernetes-objects.ts';
import { requireImage, sharedImage } from './built-image.ts';
import { outsideName, Pods } from './pods.ts';

const authority = makeAuthority('authority');
/** The passwords have the characters that a shell, a properties file or JAAS would interpret. */
const users = { node: 'n"o\\d$(e) `x`;=\n', admin: "pä ss'${chart:/etc:passwd", 'audit.job-1': 'secret' };
const controller = 1000;

/** The chart's objects, with the Secret of the users and the one that cert-manager would write. */
function release(count: number, properties: object = {}): KubernetesObject[] {
  const host = 'kafka-{id}.example.com';
  const objects = renderChart({
    clusterId: 'q1Sh-9_ISia_zwGINzRvyQ',
    brokers: { count },
    // The addresses in /etc/hosts are never stale, so the nodes need no pause between their stops.
    minReadySeconds: 0,
    controllers: { dedicated: true, count: 1 },
    tls: { issuerRef: { name: 'authority' } },
    sasl: { secretName: 'users' },
    external: { type: 'LoadBalancer', host, annotations: { [outsideName]: host } },
    properties: { 'offsets.topic.num.partitions': 1, ...properties },
  });
  const { secretName, commonName, dnsNames } = only<Certificate>(objects, 'Certificate').spec;
  const { key, certificate } = makeCertificate(authority, commonName, dnsNames);
  const stringData = { 'tls.key': key.trim(), 'tls.crt': certificate, 'ca.crt': authority.certificate };
  return [
    ...objects,
    { kind: 'Secret', metadata: { name: secretName }, stringData },
    { kind: 'Secret', metadata: { name: 'users' }, stringData: users },
  ];
}

/** Produces numbers until the file `stop` exists, and prints the last one when all are acknowledged. */
const load = `cd /opt/kafka/config; printf '%s' "$PROPERTIES" >client.properties; set -o pipefail; echo started
for ((last = 0; ; )); do
  echo $((++last))
  if [ -e stop ]; then echo $last >last; break; fi
  usleep 100000
done | millrace produce orders
echo "acknowledged $(cat last)"; exec sleep 1000`;

const listSubjects = (user: keyof typeof users, password: string = users[user]): string =>
  `NODE_EXTRA_CA_CERTS=/mnt/tls/ca.crt node -p 'fetch("https://millrace-bootstrap:8081/subjects", {
    headers: { authorization: "Basic ${Buffer.from(`${user}:${password}`).toString('base64')}" },
  }).then(({ status }) => console.log(status)), ""'`;

test('a secured cluster from the chart is updated and grows under the load of an outside client', async (t) => {
  if (!requireHelm(t) || !requireImage(t)) return;
  const pods = new Pods(t, sharedImage(), release(3));
  const brokers = [0, 1, 2];
  for (const id of [controller, ...brokers]) await pods.start(id);
  for (const id of [controller, ...brokers]) await pods.ready(id);
  const properties = await pods.pod(0).sh(`cd /opt/kafka/config
    millrace topic create orders --partitions 3 >&2
    millrace app add shop --produce orders --consume orders >&2
    cat shop/java.properties`);
  assert.match(properties, /SASL_SSL.*SCRAM-SHA-512/s);
  assert.doesNotMatch(properties, /keystore/);
  const env = {
    PROPERTIES: properties,
    MILLRACE_SERVER: brokers.map((id) => `kafka-${id}.example.com:9094`).join(),
    MILLRACE_COMMAND_CONFIG: '/opt/kafka/config/client.properties',
  };
  const client = await pods.startOutside(load, env);
  const denied = await client.exec(['millrace', 'topic', 'create', 'other']);
  assert.match(denied.stderr, /authoriz/i);
  await pods.pod(0).prints(/REST proxy on https/);
  const statuses = await pods.pod(0).sh(`${listSubjects('admin')}; ${listSubjects('audit.job-1', 'wrong')}`);
  assert.deepEqual(statuses.trim().split(/\s+/), ['200', '401']);

  const changed = { 'log.retention.ms': 604_800_001 };
  pods.apply(release(3, changed));
  for (const id of [controller, 2, 1, 0]) {
    assert.equal(await pods.pod(id).stop(), 0);
    await pods.start(id, '', id === 2 ? [0, 1] : []);
    if (id === 2) {
      // This broker reaches the controller, but not the leaders.
      await pods.ready(id, '/healthz');
      for (const leader of [0, 1]) await pods.ready(leader);
      assert.equal(await pods.isReady(id), false);
      pods.reconnect(id);
    }
    await pods.ready(id);
  }
  const updated = await pods
    .pod(0)
    .sh(`kafka-topics --bootstrap-server "$MILLRACE_SERVER" --describe --under-replicated-partitions
    grep ^log.retention.ms /opt/kafka/config/server.properties`);
  assert.equal(updated, 'log.retention.ms=604800001\n');

  // The new broker has no replicas to wait for. The others load the certificate that now also has its name.
  pods.apply(release(4, changed));
  await pods.start(3);
  await pods.ready(3);
  assert.match(await client.sh('millrace topic list --server kafka-3.example.com:9094'), /orders/);
  await pods.pod(0).prints(/new connections use new certificates/);

  await client.sh('touch /opt/kafka/config/stop');
  const count = Number((await client.prints(/acknowledged (\d+)\n/))[1]);
  assert.ok(count > 5, `${count} records`);
  const read = (await client.sh('millrace consume orders')).trim().split('\n').map(Number);
  assert.deepEqual(
    read.sort((a, b) => a - b),
    Array.from({ length: count }, (_, index) => index + 1),
  );
});
