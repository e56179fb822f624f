/**
 * Emulates Kubernetes for a StatefulSet. It runs the pods from the image on a private network, each with its own
 * address, variables, volumes and name, and throws on anything that it does not support.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { type BuiltImage, hostsFileText, makeVolume, runImage } from './built-image.ts';
import type { Sandbox } from './sandbox.ts';
import { type CleanupScope, StartedProgram } from './started-program.ts';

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

export interface StatefulSet {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly volumeClaimTemplates: readonly { readonly metadata: { readonly name: string } }[];
    readonly template: {
      readonly metadata: { readonly labels: Readonly<Record<string, string>> };
      readonly spec: {
        readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
        readonly containers: readonly PodContainer[];
      };
    };
  };
}

export const namespace = 'streams';

export class Pods {
  private readonly t: CleanupScope;
  private readonly image: BuiltImage;
  private readonly set: StatefulSet;
  private readonly container: PodContainer;
  /** Values of config maps, by NAME/KEY. */
  private readonly configMaps: Readonly<Record<string, string>>;
  private readonly bridge: StartedProgram;
  private readonly hosts = join(makeTempDir('millrace-hosts-'), 'hosts');
  private readonly claims = new Map<string, string>();
  private readonly running = new Map<number, { readonly address: string; readonly sandbox: Sandbox }>();
  private readonly addresses = new Map<number, string>();
  private starts = 0;

  constructor(t: CleanupScope, image: BuiltImage, set: StatefulSet, configMaps: Readonly<Record<string, string>>) {
    this.t = t;
    this.image = image;
    this.set = set;
    this.container = set.spec.template.spec.containers[0];
    this.configMaps = configMaps;
    const script = 'ip link add name pods type bridge; ip link set pods up; echo up; exec cat';
    this.bridge = new StartedProgram(t, 'unshare', ['--net', 'sh', '-ec', script], {});
  }

  pod(index: number): Sandbox {
    return this.running.get(index)!.sandbox;
  }

  /** Starts the pod with a new address and its existing persistent volumes. */
  async start(index: number, zone = ''): Promise<void> {
    await this.bridge.prints(/^up$/m);
    const { spec, metadata } = this.set;
    const name = `${metadata.name}-${index}`;
    const [address, link] = [`192.0.2.${++this.starts}`, `pod${this.starts}`];
    this.addresses.set(index, `${address} ${name}.${spec.serviceName}.${namespace}.svc ${name}`);
    writeFileSync(this.hosts, hostsFileText([...this.addresses.values()]));
    const ofBridge = `/proc/${this.bridge.child.pid}/ns/net`;
    const { runAsUser, runAsGroup } = spec.template.spec.securityContext;
    const mounts = this.container.volumeMounts.map((mount) => {
      const isClaim = spec.volumeClaimTemplates.some((claim) => claim.metadata.name === mount.name);
      const folder = this.claims.get(`${mount.name}-${name}`) ?? makeVolume(runAsUser, runAsGroup);
      if (isClaim) this.claims.set(`${mount.name}-${name}`, folder);
      return [mount.mountPath, folder];
    });
    const env = this.variablesOf(name, index, zone);
    const sandbox = runImage(this.t, this.image, {
      command: this.container.command.map((word) => expanded(word, env)),
      env,
      user: `${runAsUser}:${runAsGroup}`,
      writes: this.container.securityContext.readOnlyRootFilesystem ? 'refused' : 'discarded',
      mounts: { ...Object.fromEntries(mounts), '/etc/hosts': this.hosts },
      hostname: name,
      network: [
        `ip link add name eth0 type veth peer name ${link} netns ${ofBridge}`,
        `nsenter --net=${ofBridge} ip link set ${link} master pods up`,
        `ip address add ${address}/24 dev eth0`,
        'ip link set eth0 up',
      ],
    });
    this.running.set(index, { address, sandbox });
  }

  /** Runs the readiness probe against the pod's address. */
  async isReady(index: number): Promise<boolean> {
    const { address, sandbox } = this.running.get(index)!;
    const { path, port } = this.container.readinessProbe.httpGet;
    const { containerPort } = this.container.ports.find(({ name }) => name === port)!;
    return (await sandbox.exec(['wget', '-qO-', `http://${address}:${containerPort}${path}`])).code === 0;
  }

  private variablesOf(name: string, index: number, zone: string): Record<string, string> {
    const known: Readonly<Record<string, string>> = {
      'metadata.name': name,
      'metadata.namespace': namespace,
      "metadata.labels['apps.kubernetes.io/pod-index']": String(index),
      "metadata.labels['topology.kubernetes.io/zone']": zone,
      'requests.cpu': this.container.resources.requests.cpu,
      ...this.configMaps,
    };
    const env: Record<string, string> = {};
    for (const { name: key, value, valueFrom: { fieldRef, resourceFieldRef, configMapKeyRef: map } = {} } of this
      .container.env) {
      const source = fieldRef?.fieldPath ?? resourceFieldRef?.resource ?? `${map?.name}/${map?.key}`;
      env[key] = value === undefined ? known[source] : expanded(value, env);
      assert.notEqual(env[key], undefined, `${key} has no value`);
    }
    return env;
  }
}

function expanded(text: string, env: Readonly<Record<string, string>>): string {
  return text.replace(/\$\((\w+)\)/g, (_, name) => env[name] ?? assert.fail(`${name} is used before it is set`));
}
