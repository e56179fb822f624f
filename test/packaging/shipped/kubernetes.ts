import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { manifest } from '#tools/release/target-packages.ts';
import { readSource } from '#tools/source-files.ts';
import { requirePythonPackage } from '../../support/clients/python-package.ts';
import {
  namespace,
  objectsIn,
  ofKind,
  only,
  releasedObjects,
  renderChart,
  requireHelm,
  type Service,
  type StatefulSet,
} from '../../support/nodes/kubernetes-objects.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { requireImage, sharedImage } from './built-image.ts';
import { Pods, poll } from './pods.ts';

const text = readSource('docker/kubernetes/millrace.yaml');
const clusterId = 'q1Sh-9_ISia_zwGINzRvyQ';

/** Validates the objects against the Kubernetes schemas, treating unknown keys as errors. */
const validator = `import sys, yaml, kubernetes_validate
for each in yaml.safe_load_all(sys.stdin): kubernetes_validate.validate(each, '1.35', strict=True)`;

const objects = objectsIn(text);
const set = only<StatefulSet>(objects, 'StatefulSet');
const idMap = { kind: 'ConfigMap', metadata: { name: 'millrace-cluster' }, data: { id: clusterId } };

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('the Kubernetes manifests', () => {
  test('pass schema validation, which a mistyped key would fail', async (t) => {
    const env = requirePythonPackage(t, 'kubernetes-validate', '1.37.0');
    if (env === null) return;
    const validate = (input: string) => runCommand('python3', ['-c', validator], { env, input });
    const secured = {
      controllers: { dedicated: true, storage: { class: 'fast' } },
      tls: { secretName: 'tls' },
      sasl: { secretName: 'users' },
      external: { type: 'NodePort', host: 'kafka.example.com' },
    };
    const ofChart = requireHelm(t) ? renderChart(secured).map((each) => JSON.stringify(each)) : [];
    const { code, stderr } = await validate([text, ...ofChart].join('\n---\n'));
    assert.equal(code, 0, stderr);
    assert.match(
      (await validate(text.replace('podManagementPolicy', 'podPolicy'))).stderr,
      /'podPolicy' was unexpected/,
    );
  });

  test('are consistent with each other, and use this version', () => {
    const { serviceName, template } = set.spec;
    const ports = template.spec.containers[0].ports.map(({ name }) => name);
    const services = ofKind<Service>(objects, 'Service');
    for (const { spec } of services) {
      assert.deepEqual(spec.selector, template.metadata.labels);
      for (const { targetPort } of spec.ports) assert.ok(ports.includes(targetPort), targetPort);
    }
    for (const { spec } of [set, only<StatefulSet>(objects, 'PodDisruptionBudget')])
      assert.deepEqual(spec.selector.matchLabels, template.metadata.labels);
    assert.ok(services.find(({ metadata }) => metadata.name === serviceName)?.spec.publishNotReadyAddresses);
    assert.equal(/newTag: (.*)/.exec(readSource('docker/kubernetes/kustomization.yaml'))![1], manifest.version);
  });

  test('have no rule that can keep a pod pending beside its volume', () => {
    assert.doesNotMatch(text, /DoNotSchedule|requiredDuringScheduling/);
  });

  test("update a cluster from the last release's, whose pods stop cleanly, and restart at new addresses with their records", async (t) => {
    if (!requireImage(t)) return;
    const pods = new Pods(t, sharedImage(), [...releasedObjects, idMap]);
    const indexes = Array.from({ length: set.spec.replicas }, (_, index) => index);
    await pods.start(0, 'zone-0');
    await pods.pod(0).prints(/"thread":"coordinator"/);
    assert.equal(await pods.isReady(0), false);
    for (const index of indexes.slice(1)) await pods.start(index, `zone-${index}`);
    for (const index of indexes) await pods.ready(index);
    const rows = indexes.map(
      (index) => `${index} +millrace-${index}.millrace-nodes.${namespace}.svc +9092 +zone-${index} `,
    );
    const areListed = async () => {
      const brokers = await pods.pod(0).sh('kafka-cluster list-endpoints --bootstrap-server localhost:9092');
      return rows.every((row) => new RegExp(`^${row}`, 'm').test(brokers));
    };
    await poll(pods.pod(0), areListed, 'the brokers have the names of their pods, and their zones as racks');
    await pods.pod(1).prints(/REST proxy on/);
    assert.match(await pods.pod(0).sh('wget -qO- --header "Host: millrace:8081" http://millrace-1:8081/'), /^\{\}/);
    await pods.pod(0).sh('millrace topic create a --partitions 3; echo first | millrace produce a');

    // A rolling update starts with the last pod.
    pods.apply([...objects, idMap]);
    const sent = ['first'];
    for (const index of [2, 1, 0]) {
      const other = pods.pod((index + 1) % 3);
      assert.equal(await pods.pod(index).stop(), 0);
      assert.match(pods.pod(index).printed, /"msg":"stopped"/);
      sent.push(`without-${index}`);
      await other.sh(`echo ${sent.at(-1)} | millrace produce a`);
      await pods.start(index, `zone-${index}`);
      await pods.ready(index);
      await pods.pod(index).prints(/"lastStop":"clean"/);
      const list = 'kafka-topics --bootstrap-server localhost:9092 --describe --under-replicated-partitions';
      assert.equal(await pods.pod(index).sh(list), '');
    }

    // After a machine is lost, the quorum and the records depend on the pod that has moved.
    await pods.pod(0).stop('SIGKILL');
    await pods.start(3);
    await pods.ready(3);
    await pods.pod(3).prints(/"controllers":""/);
    const read = await pods.pod(3).sh('echo last | millrace produce a; millrace consume a');
    assert.deepEqual(read.trim().split('\n').sort(), [...sent, 'last'].sort());
  });
});
