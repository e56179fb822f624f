import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { containerProperties } from '#cli/millrace/container/container-properties.ts';
import { rulesFile } from '#cli/millrace/dashboards/alerts.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { manifestFile, renderManifest } from '#tools/generate/chart.ts';
import { helm } from '#tools/helm.ts';
import { readSource } from '#tools/source-files.ts';
import { installerOver } from '../../../support/nodes/kubernetes-api.ts';
import {
  type Certificate,
  expanded,
  type KubernetesObject,
  objectsIn,
  ofKind,
  only,
  releasedObjects,
  renderChart,
  requireHelm,
  type Service,
  type StatefulSet,
  variablesOf,
} from '../../../support/nodes/kubernetes-objects.ts';

interface MonitorEndpoint {
  readonly authorization?: { readonly credentials: { readonly name: string; readonly key: string } };
}

const idMap = { kind: 'ConfigMap', metadata: { name: 'millrace-cluster' }, data: { id: 'q1Sh-9_ISia_zwGINzRvyQ' } };
const everything = {
  controllers: { dedicated: true },
  tls: { issuerRef: { name: 'authority', kind: 'ClusterIssuer' } },
  sasl: { secretName: 'users' },
  external: { type: 'LoadBalancer', host: 'kafka-{id}.example.com' },
  monitoring: { enabled: true, labels: { release: 'prometheus' } },
};

/** Runs the command of a pod without TLS and SASL up to the image's script, and returns what that would configure. */
function propertiesOf(objects: readonly KubernetesObject[], ordinal: number): ReadonlyMap<string, string> {
  const set = only<StatefulSet>(objects, 'StatefulSet');
  const env = variablesOf(objects, set, ordinal, 'zone-a');
  const script = expanded(set.spec.template.spec.containers[0].command[2], env);
  const print = `exec '${process.execPath}' -p 'JSON.stringify(process.env)'`;
  const { stdout } = spawnSync('/bin/sh', ['-c', script.replace('exec /etc/kafka/docker/run', print)], { env });
  return parseProperties(containerProperties({ environment: JSON.parse(String(stdout)), warn: assert.fail }, ''));
}

test('the manifest changes nothing that must stay when it is applied over that of the last release', () => {
  const objects = objectsIn(readSource(manifestFile));
  for (const released of releasedObjects) {
    const current = only(objects, released.kind, released.metadata.name);
    const withoutPods = ({ spec }: KubernetesObject) => ({ ...spec, template: undefined, minReadySeconds: undefined });
    assert.deepEqual(withoutPods(current), withoutPods(released));
  }
  assert.deepEqual(ofKind(objects, 'ConfigMap'), []);
  for (const ordinal of [0, 3]) {
    const released = new Map(propertiesOf([...releasedObjects, idMap], ordinal));
    // The cluster has stored this value, and a new one gets it by default.
    released.delete('min.insync.replicas');
    released.delete('default.replication.factor');
    assert.deepEqual(propertiesOf([...objects, idMap], ordinal), released);
  }
  const [{ readinessProbe }] = only<StatefulSet>(objects, 'StatefulSet').spec.template.spec.containers;
  assert.equal(readinessProbe.httpGet.path, '/healthz?ready');
});

test('the bootstrap Service omits the pods of dead machines, unless it is told to keep unready ones', (t) => {
  if (!requireHelm(t)) return;
  const publishes = (values: object) =>
    only<Service>(renderChart(values), 'Service', 'millrace-bootstrap').spec.publishNotReadyAddresses;
  assert.equal(publishes({}), false);
  assert.equal(publishes({ service: { publishNotReadyAddresses: true } }), true);
});

test('the wait for a safe stop leaves a part of the grace period for the shutdown', (t) => {
  if (!requireHelm(t)) return;
  const waits = [30, 3600].map((terminationGracePeriodSeconds) =>
    propertiesOf(renderChart({ terminationGracePeriodSeconds }), 0).get('millrace.safe.shutdown.timeout.ms'),
  );
  assert.deepEqual(waits, ['15000', '3540000']);
});

test('maintenance changes no pod, so it restarts none', (t) => {
  if (!requireHelm(t)) return;
  const [before, after] = [[], [1, 1002]].map((maintenance) => renderChart({ ...everything, maintenance }));
  assert.deepEqual(ofKind(after, 'StatefulSet'), ofKind(before, 'StatefulSet'));
  assert.deepEqual(only(after, 'ConfigMap', 'millrace-maintenance').data, { 1: '', 1002: '' });
});

test('the manifest is current, and the chart passes helm lint', (t) => {
  if (!requireHelm(t)) return;
  assert.equal(readSource(manifestFile), renderManifest());
  for (const values of [{}, everything]) assert.match(helm(['lint', '--strict'], values), / 0 chart\(s\) failed/);
});

test('properties reach the node as they were written, and override or extend the defaults', (t) => {
  if (!requireHelm(t)) return;
  const properties = {
    'log.retention.bytes': 107_374_182_400,
    'log.cleaner.min.cleanable.ratio': 0.25,
    'auto.create.topics.enable': false,
    'min.insync.replicas': 1,
    'num.io.threads': 4,
    'broker.rack': 'own',
    'millrace.http.listeners': '',
    'listener.name.my_own.scram-sha-512.x': 'ä "a" \\w $(POD) $$1\n{{ b }}',
  };
  const objects = renderChart({ properties: { ...properties, 'millrace.http.allowed.hosts': 'proxy' } });
  const found = propertiesOf(objects, 0);
  for (const [key, value] of Object.entries(properties)) assert.equal(found.get(key), String(value), key);
  assert.match(found.get('millrace.http.allowed.hosts')!, /^millrace,millrace\.streams,.*,proxy$/);
  assert.match(only(objects, 'ConfigMap').data!.id, /^\w{21}A$/);
});

test("a variable in env replaces the chart's, because server-side apply refuses two of one name", (t) => {
  if (!requireHelm(t)) return;
  const env = ['MIN_INSYNC_REPLICAS', 'NUM_IO_THREADS', 'BROKER_RACK'].map((name) => ({
    name: `KAFKA_${name}`,
    value: '3',
  }));
  const objects = renderChart({ env: env.slice(1), extraEnv: env.slice(0, 1) });
  const [container] = only<StatefulSet>(objects, 'StatefulSet').spec.template.spec.containers;
  const names = container.env.map(({ name }) => name);
  assert.deepEqual(names, [...new Set(names)]);
  const found = propertiesOf(objects, 0);
  for (const key of ['min.insync.replicas', 'num.io.threads', 'broker.rack']) assert.equal(found.get(key), '3', key);
});

test('a new installation over kept volumes cannot change the voters', async (t) => {
  if (!requireHelm(t)) return;
  const kept = only(renderChart({}), 'ConfigMap');
  const install = await installerOver(t, kept);
  assert.equal(only(objectsIn(await install()), 'ConfigMap').data!.id, kept.data!.id);
  await assert.rejects(install('--set=controllers.dedicated=true'), /cannot change. The cluster's voters are 0@/);
  await assert.rejects(install('--set=fullnameOverride=kafka'), /as kafka it would start on empty volumes/);
});

test('a single node has no number of replicas that would stay when it grows, and a node port for its ID', (t) => {
  if (!requireHelm(t)) return;
  const external = { type: 'NodePort', host: '192.0.2.1', allowAnonymous: true };
  const objects = renderChart({ brokers: { count: 1 }, controllers: { count: 1 }, external }, 'no');
  const found = propertiesOf(objects, 0);
  const replicas = [...found].filter(([key]) => /replication\.factor|min\.isr|min\.insync/.test(key));
  assert.deepEqual(replicas, []);
  assert.equal(found.get('controller.quorum.voters'), '0@no-0.no-nodes.streams.svc:9093');
  assert.equal(only<Service>(objects, 'Service', 'no-0-external').spec.ports[0].nodePort, 30_090);
  const added = propertiesOf(objects, 2);
  assert.equal(added.get('process.roles'), 'broker');
  assert.match(added.get('advertised.listeners')!, /,EXTERNAL:\/\/192\.0\.2\.1:30092$/);
});

test('the chart sets the replication factor if the controllers cannot know how many brokers will come', (t) => {
  if (!requireHelm(t)) return;
  const variable = 'KAFKA_DEFAULT_REPLICATION_FACTOR';
  const factor = (count: number, controllers: object) =>
    [
      ...new Set(
        ofKind<StatefulSet>(renderChart({ brokers: { count }, controllers }), 'StatefulSet').map(
          ({ spec }) => spec.template.spec.containers[0].env.find(({ name }) => name === variable)?.value,
        ),
      ),
    ].join();
  const factors = [factor(2, { count: 1 }), factor(2, { dedicated: true }), factor(4, { count: 1 })];
  assert.deepEqual(factors, ['2', '2', '3']);
  assert.deepEqual([factor(1, { dedicated: true }), factor(4, { count: 3 })], ['', '']);
});

test('a scale-out adds a Service and a name in the certificate, and restarts no pod', (t) => {
  if (!requireHelm(t)) return;
  const [before, after] = [3, 4].map((count) => renderChart({ ...everything, brokers: { count } }));
  const templates = (objects: KubernetesObject[]) =>
    ofKind<StatefulSet>(objects, 'StatefulSet').map(({ spec }) => spec.template);
  assert.equal(templates(after).length, 2);
  assert.deepEqual(templates(after), templates(before));
  assert.ok(only<Service>(after, 'Service', 'millrace-3-external').spec.publishNotReadyAddresses);
  const [names, moreNames] = [before, after].map((each) => only<Certificate>(each, 'Certificate').spec.dnsNames);
  assert.deepEqual(moreNames, [...names, 'kafka-3.example.com']);
});

test('Prometheus gets our alerts, and one target for each node', (t) => {
  if (!requireHelm(t)) return;
  const objects = renderChart(everything);
  const [monitor, rule] = ['ServiceMonitor', 'PrometheusRule'].map((kind) => only(objects, kind));
  assert.deepEqual(rule.spec, parse(rulesFile()));
  for (const { metadata } of [monitor, rule]) assert.equal(metadata.labels!.release, 'prometheus');
  const { selector, endpoints } = monitor.spec as {
    selector: { matchExpressions: { key: string; values: string[] }[] };
    endpoints: { port: string }[];
  };
  const [{ key, values }] = selector.matchExpressions;
  const scraped = ofKind<Service>(objects, 'Service').filter(
    ({ metadata, spec }) =>
      values.includes(metadata.labels![key]) && spec.ports.some(({ name }) => name === endpoints[0].port),
  );
  assert.deepEqual(
    scraped.map(({ spec }) => spec.selector),
    ofKind<StatefulSet>(objects, 'StatefulSet').map(({ spec }) => spec.template.metadata.labels),
  );
});

test('the nodes pause between their stops, and Kubernetes does not', (t) => {
  if (!requireHelm(t)) return;
  const objects = renderChart({ minReadySeconds: 45 });
  assert.equal(propertiesOf(objects, 0).get('millrace.safe.shutdown.pause.ms'), '45000');
  assert.ok(!('minReadySeconds' in only(objects, 'StatefulSet').spec!));
});

test('outside clients must authenticate, unless that is waived', (t) => {
  if (!requireHelm(t)) return;
  const [external, tls] = [everything.external, everything.tls];
  const [required, ofListener] = [{ 'ssl.client.auth': 'required' }, 'listener.name.external.ssl.client.auth'];
  const inEnv = (value: string) => [{ name: 'KAFKA_SSL_CLIENT_AUTH', value }];
  for (const values of [
    { sasl: everything.sasl },
    { tls, properties: required },
    { tls, properties: { [ofListener]: 'required' } },
    { tls, env: inEnv('required') },
    { external: { ...external, allowAnonymous: true } },
  ])
    only(renderChart({ external, ...values }), 'Service', 'millrace-0-external');
  for (const values of [
    {},
    { tls },
    { properties: required },
    { tls, properties: { ...required, [ofListener]: 'requested' } },
    { tls, properties: required, env: inEnv('none') },
  ])
    assert.throws(() => renderChart({ external, ...values }), /set external\.allowAnonymous=true/);
});

test("in a secured cluster, all nodes' metrics need the token that Prometheus gets", (t) => {
  if (!requireHelm(t)) return;
  const secretsOf = (values: object, monitoring: object = {}) => {
    const objects = renderChart({
      controllers: { dedicated: true },
      monitoring: { enabled: true, ...monitoring },
      ...values,
    });
    const [{ authorization }] = (only(objects, 'ServiceMonitor').spec as { endpoints: MonitorEndpoint[] }).endpoints;
    const ofNodes = ofKind<StatefulSet>(objects, 'StatefulSet').map((set) => {
      const { containers, volumes } = set.spec.template.spec;
      const file = variablesOf(objects, set, 0).KAFKA_MILLRACE_METRICS_TOKEN_FILE;
      if (file === undefined) return undefined;
      const mount = containers[0].volumeMounts.find(({ mountPath }) => mountPath === dirname(file))!;
      const { secretName, items } = volumes.find(({ name }) => name === mount.name)!.secret!;
      return { name: secretName, key: items!.find(({ path }) => path === basename(file))!.key };
    });
    assert.deepEqual(ofNodes, [authorization?.credentials, authorization?.credentials]);
    const created = ofKind(objects, 'Secret').map(({ metadata, stringData }) => [
      metadata.name,
      stringData!.token.length,
    ]);
    return [authorization?.credentials.name, created];
  };
  const [{ sasl, tls }, generated] = [everything, ['millrace-metrics', [['millrace-metrics', 40]]]];
  assert.deepEqual([secretsOf({ sasl }), secretsOf({ tls })], [generated, generated]);
  assert.deepEqual(secretsOf({ sasl }, { secretName: 'own' }), ['own', []]);
  for (const open of [secretsOf({}), secretsOf({ sasl }, { allowAnonymous: true })])
    assert.deepEqual(open, [undefined, []]);
});

test("the manual's values render together", (t) => {
  if (!requireHelm(t)) return;
  const blocks = readSource('docs/getting-started/kubernetes.md').matchAll(/^```yaml values\n(.*?)^```/gms);
  const objects = renderChart(parse(Array.from(blocks, ([, text]) => text).join('')));
  for (const name of ['millrace-4-external', 'millrace-controller']) only(objects, 'Service', name);
  for (const kind of ['Certificate', 'PrometheusRule']) only(objects, kind);
});

test('values that cannot work are refused with the reason', (t) => {
  if (!requireHelm(t)) return;
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ broker: { count: 3 } }, /broker/],
    [{ controllers: { count: 2 } }, /controllers.count/],
    [{ brokers: { count: 1 } }, /For a single node, set both to 1/],
    [{ external: { type: 'NodePort' } }, /need both external.type and external.host/],
    [{ external: { type: 'LoadBalancer', host: 'kafka.example.com' } }, /external.host needs \{id\}/],
    [{ maintenance: [3] }, /maintenance names node 3/],
    [{ podLabels: { 'app.kubernetes.io/name': 'a' } }, /selects the pods/],
    [{ external: { loadBalancerSourceRanges: ['192.0.2.0/24'] } }, /need external.type=LoadBalancer/],
    [{ properties: { 'node.id': 1 } }, /The chart determines node.id/],
    [{ env: [{ name: 'KAFKA_LOG_DIRS', value: '/tmp' }] }, /The chart determines log.dirs/],
    [{ properties: { 'log.retention.ms': 2 ** 60 } }, /log.retention.ms/],
  ];
  for (const [values, reason] of cases) assert.throws(() => renderChart(values), reason);
  assert.throws(() => renderChart({}, 'a.b'), /becomes a host name/);
});
