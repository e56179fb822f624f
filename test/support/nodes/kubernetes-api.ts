/** As much of Kubernetes' API as the chart's `lookup` needs. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { chartFolder, program } from '#tools/helm.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { type KubernetesObject, namespace } from './kubernetes-objects.ts';
import { tempDirFor } from './temp-dir.ts';

const resources = (groupVersion: string, ...kinds: string[]) => ({
  kind: 'APIResourceList',
  groupVersion,
  resources: kinds.map((kind) => ({ kind, name: `${kind.toLowerCase()}s`, namespaced: true, verbs: ['get'] })),
});

/** Returns a function that renders a chart for a namespace that has only this ConfigMap. */
export async function installerOver(
  t: TestContext,
  configMap: KubernetesObject,
  release = 'millrace',
  chart = chartFolder,
) {
  const groups = ['apps', 'policy'].map((name) => ({
    name,
    versions: [{ groupVersion: `${name}/v1`, version: 'v1' }],
  }));
  const pages: Record<string, object> = {
    '/version': { major: '1', minor: '28', gitVersion: 'v1.28.0' },
    '/api': { kind: 'APIVersions', versions: ['v1'] },
    '/apis': { kind: 'APIGroupList', groups },
    '/api/v1': resources('v1', 'ConfigMap', 'Service'),
    '/apis/apps/v1': resources('apps/v1', 'StatefulSet'),
    '/apis/policy/v1': resources('policy/v1', 'PodDisruptionBudget'),
    [`/api/v1/namespaces/${namespace}/configmaps/${configMap.metadata.name}`]: configMap,
    [`/api/v1/namespaces/${namespace}/configmaps`]: { apiVersion: 'v1', kind: 'ConfigMapList', items: [configMap] },
  };
  const server = createServer((request, response) => {
    const page = pages[request.url!.split('?')[0]];
    response.writeHead(page === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(page ?? { apiVersion: 'v1', kind: 'Status', reason: 'NotFound', code: 404 }));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const command = ['template', release, chart, `--namespace=${namespace}`, `--kube-apiserver=${address}`];
  const flags = ['--dry-run=server', '--disable-openapi-validation', '--take-ownership'];
  const env = { PATH: process.env.PATH, HOME: tempDirFor(t) };
  return async (...more: string[]) =>
    (await promisify(execFile)(program, [...command, ...flags, ...more], { cwd: repositoryRoot, env })).stdout;
}
