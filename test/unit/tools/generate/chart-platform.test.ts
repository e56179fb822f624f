/** What platform teams do with the chart: their usual values, a parent chart, OpenShift and cert-manager. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { expiryWarningDays } from '#engine/base/certificate-expiry.ts';
import { chartFolder, helm } from '#tools/helm.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { installerOver } from '../../../support/nodes/kubernetes-api.ts';
import {
  type KubernetesObject,
  objectsIn,
  ofKind,
  only,
  renderChart,
  requireHelm,
  type StatefulSet,
} from '../../../support/nodes/kubernetes-objects.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const clusterId = 'q1Sh-9_ISia_zwGINzRvyQ';
const everyKind = {
  controllers: { dedicated: true },
  tls: { issuerRef: { name: 'authority' } },
  external: { type: 'LoadBalancer', host: 'kafka-{id}.example.com', allowAnonymous: true },
  monitoring: { enabled: true },
  serviceAccount: { create: true },
  maintenance: [0],
};

const podOf = (objects: readonly KubernetesObject[], name = 'millrace') =>
  only<StatefulSet>(objects, 'StatefulSet', name).spec.template;

function copyOfChart(folder: string): string {
  cpSync(join(repositoryRoot, chartFolder), folder, { recursive: true });
  return folder;
}

function parentChart(t: TestContext, alias?: string): string {
  const folder = tempDirFor(t);
  const dependencies = [{ name: 'millrace', alias, version: '*', condition: 'millrace.enabled' }];
  const chart = { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies };
  writeFileSync(join(folder, 'Chart.yaml'), JSON.stringify(chart));
  copyOfChart(join(folder, 'charts/millrace'));
  return folder;
}

test('the usual values reach the pods, and those of a role replace them', (t) => {
  if (!requireHelm(t)) return;
  const fields = {
    serviceAccountName: 'kafka',
    priorityClassName: 'high',
    nodeSelector: { pool: 'data' },
    tolerations: [{ key: 'data', operator: 'Exists' }],
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
    initContainers: [{ name: 'first', image: 'a' }],
  };
  const [volume, mount] = [
    { name: 'keys', emptyDir: {} },
    { name: 'keys', mountPath: '/keys' },
  ];
  const objects = renderChart({
    ...fields,
    podLabels: { team: 'a' },
    podAnnotations: { note: 'b' },
    extraVolumes: [volume],
    extraVolumeMounts: [mount],
    extraContainers: [{ name: 'beside', image: 'a' }],
    controllers: { dedicated: true, priorityClassName: 'higher' },
  });
  const { metadata, spec } = podOf(objects);
  assert.partialDeepStrictEqual(spec, { ...fields, volumes: [volume] });
  assert.partialDeepStrictEqual(spec.containers, [{ volumeMounts: [mount] }, { name: 'beside' }]);
  const selector = { 'app.kubernetes.io/name': 'millrace' };
  assert.deepEqual(metadata, { labels: { ...selector, team: 'a' }, annotations: { note: 'b' } });
  assert.deepEqual(only<StatefulSet>(objects, 'StatefulSet', 'millrace').spec.selector.matchLabels, selector);
  assert.partialDeepStrictEqual(podOf(objects, 'millrace-controller').spec, { ...fields, priorityClassName: 'higher' });
});

test('every resource has the common labels and annotations, and nothing keeps a name that was overridden', (t) => {
  if (!requireHelm(t)) return;
  const common = { commonLabels: { team: 'a' }, commonAnnotations: { note: 'b' } };
  const external = { ...everyKind.external, loadBalancerSourceRanges: ['192.0.2.0/24'] };
  const objects = renderChart({ ...everyKind, ...common, external, fullnameOverride: 'events' }, 'overridden');
  assert.equal(new Set(objects.map(({ kind }) => kind)).size, 9);
  for (const { metadata } of objects) {
    assert.partialDeepStrictEqual(metadata, { labels: common.commonLabels, annotations: common.commonAnnotations });
    assert.match(metadata.name, /^events/);
  }
  assert.doesNotMatch(JSON.stringify(objects), /overridden/);
  assert.partialDeepStrictEqual(podOf(objects, 'events').spec, { serviceAccountName: 'events' });
  const { spec } = only(objects, 'Service', 'events-2-external');
  assert.partialDeepStrictEqual(spec, { loadBalancerSourceRanges: ['192.0.2.0/24'] });
});

test("separateMachines adds to the user's affinity, and without it no rule keeps a pod from its volume", (t) => {
  if (!requireHelm(t)) return;
  const apart = (...terms: object[]) => ({
    podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms },
  });
  const own = { topologyKey: 'rack', labelSelector: {} };
  const objects = renderChart({ separateMachines: true, affinity: apart(own), controllers: { dedicated: true } });
  for (const name of ['millrace', 'millrace-controller']) {
    const labelSelector = { matchLabels: { 'app.kubernetes.io/name': name } };
    const { affinity } = podOf(objects, name).spec as { affinity?: object };
    assert.deepEqual(affinity, apart(own, { topologyKey: 'kubernetes.io/hostname', labelSelector }));
  }
  const { spec } = podOf(renderChart({}));
  assert.doesNotMatch(JSON.stringify(spec), /DoNotSchedule|requiredDuringScheduling/);
  const preferred = [{ weight: 100, podAffinityTerm: { topologyKey: 'kubernetes.io/hostname' } }];
  const podAntiAffinity = { preferredDuringSchedulingIgnoredDuringExecution: preferred };
  assert.partialDeepStrictEqual(spec, { affinity: { podAntiAffinity } });
  const topologySpreadConstraints = [{ topologyKey: 'rack', maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' }];
  assert.ok(!('affinity' in podOf(renderChart({ topologySpreadConstraints })).spec));
});

test('pods have no fixed IDs on OpenShift or if those are null, and stay restricted', (t) => {
  if (!requireHelm(t)) return;
  const contextOf = (podSecurityContext: object, ...flags: string[]) =>
    podOf(renderChart({ podSecurityContext }, 'millrace', ...flags)).spec.securityContext;
  const rest = {
    runAsNonRoot: true,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const openShift = '--api-versions=security.openshift.io/v1';
  assert.deepEqual(contextOf({}, openShift), rest);
  assert.deepEqual(contextOf({ fsGroup: 5 }, openShift), { ...rest, fsGroup: 5 });
  assert.deepEqual(contextOf({ runAsUser: null, runAsGroup: null, fsGroup: null }), rest);
});

test('cert-manager renews the certificate before the alert about its expiry fires', (t) => {
  if (!requireHelm(t)) return;
  const { renewBefore } = only(renderChart(everyKind), 'Certificate').spec as { renewBefore: string };
  assert.ok(Number(/^(\d+)h/.exec(renewBefore)![1]) > (expiryWarningDays + 7) * 24, renewBefore);
});

test('values without a grace period or the IDs of the pods are refused, as --reuse-values may give them', (t) => {
  if (!requireHelm(t)) return;
  const chart = copyOfChart(tempDirFor(t));
  const file = join(chart, 'values.yaml');
  const all = parse(readFileSync(file, 'utf8'));
  for (const key of ['terminationGracePeriodSeconds', 'podSecurityContext']) {
    writeFileSync(file, JSON.stringify({ ...all, [key]: undefined }));
    assert.throws(() => helm(['template', 'millrace', '--kube-version=1.28.0'], { clusterId }, chart), new RegExp(key));
  }
});

test("as a dependency, the chart has a condition, and leaves the release's name to its parent", (t) => {
  if (!requireHelm(t)) return;
  const parent = parentChart(t);
  const render = (millrace: object) =>
    objectsIn(helm(['template', 'shop', '--kube-version=1.28.0'], { millrace }, parent));
  assert.deepEqual(render({ enabled: false }), []);
  for (const values of [{}, { ...everyKind, enabled: true, clusterId }]) {
    const objects = render(values);
    assert.ok(objects.length > 0);
    for (const { metadata } of objects) assert.match(metadata.name, /^shop-millrace/);
  }
  // These are the values of a release of 0.8.0 under Argo CD.
  only(render({ clusterId }), 'StatefulSet', 'shop');
});

test('an installed dependency keeps its name', async (t) => {
  if (!requireHelm(t)) return;
  const parent = parentChart(t);
  for (const [name, flag] of [
    ['shop', '--set=millrace.enabled=true'],
    ['shop-millrace', `--set=millrace.clusterId=${clusterId}`],
  ]) {
    const install = await installerOver(t, only(renderChart({ clusterId }, name), 'ConfigMap'), 'shop', parent);
    const sets = ofKind(objectsIn(await install(flag)), 'StatefulSet');
    assert.deepEqual(
      sets.map(({ metadata }) => metadata.name),
      [name],
    );
  }
});

test('an upgrade cannot change the name, whichever value has set it', async (t) => {
  if (!requireHelm(t)) return;
  const stored = (owner: string): KubernetesObject => {
    const map = only(renderChart({ fullnameOverride: 'events' }, owner), 'ConfigMap');
    const annotations = { ...map.metadata.annotations, 'meta.helm.sh/release-name': owner };
    return { ...map, metadata: { ...map.metadata, annotations } };
  };
  const upgrade = async (owner: string, chart: string, ...flags: string[]) =>
    (await installerOver(t, stored(owner), 'shop', chart))('--is-upgrade', ...flags);
  await upgrade('shop', chartFolder, '--set=fullnameOverride=events');
  await assert.rejects(upgrade('shop', chartFolder), /is called events, and as shop it would start on empty volumes/);
  await assert.rejects(upgrade('shop', chartFolder, '--set=fullnameOverride=kafka'), /Set fullnameOverride=events/);
  await assert.rejects(upgrade('shop', parentChart(t)), /is called events, and as shop-millrace/);
  // The cluster belongs to another release, or to another dependency of this one.
  await upgrade('other', parentChart(t));
  await upgrade('shop', parentChart(t, 'second'));
});
