/** The objects of the chart and the manifests, with the fields that tests read. */
import assert from 'node:assert/strict';
import { parseAllDocuments } from 'yaml';
import { hasHelm, helm } from '#tools/helm.ts';
import { readSource } from '#tools/source-files.ts';
import { type Skippable, skipForWant } from './skip.ts';

type Texts = Readonly<Record<string, string>>;

export interface KubernetesObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Texts; readonly annotations?: Texts };
  readonly spec?: object;
  /** The content of a ConfigMap. */
  readonly data?: Texts;
  /** The content of a Secret. */
  readonly stringData?: Texts;
}

export interface Service extends KubernetesObject {
  readonly spec: {
    readonly selector: Texts;
    readonly publishNotReadyAddresses?: boolean;
    readonly ports: readonly {
      readonly name: string;
      readonly port: number;
      readonly targetPort: string;
      readonly nodePort?: number;
    }[];
  };
}

export interface Certificate extends KubernetesObject {
  readonly spec: {
    readonly secretName: string;
    readonly commonName: string;
    readonly dnsNames: readonly string[];
    readonly ipAddresses?: readonly string[];
  };
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly resourceFieldRef?: { readonly resource: string };
    readonly configMapKeyRef?: { readonly name: string; readonly key: string };
  };
}

interface PodContainer {
  readonly command: readonly string[];
  readonly env: readonly Variable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly readinessProbe: { readonly httpGet: { readonly path: string; readonly port: string } };
  readonly resources: { readonly requests: { readonly cpu: string } };
  readonly securityContext: { readonly readOnlyRootFilesystem: boolean };
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
}

export interface SecretVolume {
  readonly secretName: string;
  readonly items?: readonly { readonly key: string; readonly path: string }[];
}

export interface StatefulSet extends KubernetesObject {
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly ordinals?: { readonly start: number };
    readonly selector: { readonly matchLabels: Texts };
    readonly volumeClaimTemplates: readonly { readonly metadata: { readonly name: string } }[];
    readonly template: {
      readonly metadata: { readonly labels: Texts };
      readonly spec: {
        readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
        readonly containers: readonly PodContainer[];
        readonly volumes: readonly { readonly name: string; readonly secret?: SecretVolume }[];
      };
    };
  };
}

export const namespace = 'streams';

export const objectsIn = (text: string): KubernetesObject[] =>
  parseAllDocuments(text).flatMap((each) => each.toJS() ?? []);

/** The manifest of the last release. */
export const releasedObjects = objectsIn(readSource('test/golden/kubernetes/16b8613ba.yaml'));

export function ofKind<T extends KubernetesObject>(objects: readonly KubernetesObject[], kind: string): T[] {
  return objects.filter((each) => each.kind === kind) as T[];
}

/** The one object of this kind, or of this kind and name. */
export function only<T extends KubernetesObject>(objects: readonly KubernetesObject[], kind: string, name?: string): T {
  const found = ofKind<T>(objects, kind).filter(({ metadata }) => name === undefined || metadata.name === name);
  assert.equal(found.length, 1, `objects of the kind ${kind}, called ${name ?? 'anything'}`);
  return found[0];
}

export const requireHelm = (t: Skippable): boolean => hasHelm() || skipForWant(t, 'helm');

export function renderChart(values: object, release = 'millrace', ...flags: string[]): KubernetesObject[] {
  return objectsIn(helm(['template', release, `--namespace=${namespace}`, '--kube-version=1.28.0', ...flags], values));
}

/** Expands $(NAME) and $$ as Kubernetes does, but fails for an unknown name. */
export function expanded(text: string, env: Texts): string {
  return text.replace(/\$\$|\$\((\w+)\)/g, (_, name?: string) =>
    name === undefined ? '$' : (env[name] ?? assert.fail(`${name} is used before it is set`)),
  );
}

/** The variables of a pod, as its kubelet would resolve them. */
export function variablesOf(objects: readonly KubernetesObject[], set: StatefulSet, ordinal: number, zone = ''): Texts {
  const [container] = set.spec.template.spec.containers;
  const { cpu } = container.resources.requests;
  const known: Texts = {
    'metadata.name': `${set.metadata.name}-${ordinal}`,
    'metadata.namespace': namespace,
    'spec.nodeName': `machine-${ordinal}`,
    "metadata.labels['apps.kubernetes.io/pod-index']": String(ordinal),
    "metadata.labels['topology.kubernetes.io/zone']": zone,
    'requests.cpu': String(Math.ceil(Number.parseFloat(cpu) / (cpu.endsWith('m') ? 1000 : 1))),
  };
  const env: Record<string, string> = {};
  for (const { name, value, valueFrom: { fieldRef, resourceFieldRef, configMapKeyRef: map } = {} } of container.env) {
    assert.equal(env[name], undefined, `${name} is set twice`);
    if (value !== undefined) env[name] = expanded(value, env);
    else if (map !== undefined) env[name] = only(objects, 'ConfigMap', map.name).data![map.key];
    else env[name] = known[fieldRef?.fieldPath ?? resourceFieldRef!.resource];
    assert.notEqual(env[name], undefined, `${name} has no value`);
  }
  return env;
}
