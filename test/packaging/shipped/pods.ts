/**
 * Emulates Kubernetes for StatefulSets. It runs the pods from the image on a private network, each with its own
 * address, variables, volumes and name, and throws on anything that it does not support. Pods are known by their
 * ordinals, and Services are entries in /etc/hosts.
 */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runProgram } from '#tools/release/run-program.ts';
import {
  expanded,
  type KubernetesObject,
  namespace,
  ofKind,
  only,
  type SecretVolume,
  type Service,
  type StatefulSet,
  variablesOf,
} from '../../support/nodes/kubernetes-objects.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { type BuiltImage, hostsFileText, makeVolume, runImage } from './built-image.ts';
import type { Sandbox } from './sandbox.ts';
import { type CleanupScope, StartedProgram } from './started-program.ts';

interface Pod {
  readonly name: string;
  readonly address: string;
  /** The StatefulSet as it was when the pod started. */
  readonly set: StatefulSet;
  readonly sandbox: Sandbox;
  /** The result of the latest readiness probe. */
  isReady: boolean;
}

/** A Service with this annotation gets a name outside the cluster, as from ExternalDNS. */
export const outsideName = 'external-dns.alpha.kubernetes.io/hostname';

/** Polls slowly, because each check starts processes. */
export function poll(pod: Sandbox, isSo: () => Promise<boolean>, what: string): Promise<void> {
  return pod.until(async () => (await isSo()) || sleep(500, false), what);
}

export class Pods {
  private readonly t: CleanupScope;
  private readonly image: BuiltImage;
  private objects: readonly KubernetesObject[];
  private readonly bridge: StartedProgram;
  private readonly hosts = join(makeTempDir('millrace-hosts-'), 'hosts');
  private readonly outsideHosts = `${this.hosts}-outside`;
  private readonly claims = new Map<string, string>();
  private readonly secretFolders = new Map<string, SecretVolume>();
  private readonly pods = new Map<number, Pod>();
  private starts = 0;
  private revision = 0;

  constructor(t: CleanupScope, image: BuiltImage, objects: readonly KubernetesObject[]) {
    this.t = t;
    this.image = image;
    this.objects = objects;
    const script = 'ip link add name pods type bridge; ip link set pods up; echo up; exec cat';
    this.bridge = new StartedProgram(t, 'unshare', ['--net', 'sh', '-ec', script], {});
    this.writeHosts();
  }

  /** Replaces all objects. Running pods see the new Secrets, and get the new template when they are started again. */
  apply(objects: readonly KubernetesObject[]): void {
    this.objects = objects;
    for (const [folder, volume] of this.secretFolders) this.writeSecret(folder, volume);
  }

  pod(ordinal: number): Sandbox {
    return this.pods.get(ordinal)!.sandbox;
  }

  /** Starts the pod with a new address and its existing persistent volumes. It has no route to `unreachable`. */
  async start(ordinal: number, zone = '', unreachable: readonly number[] = []): Promise<void> {
    const set = ofKind<StatefulSet>(this.objects, 'StatefulSet').findLast(
      ({ spec }) => (spec.ordinals?.start ?? 0) <= ordinal,
    )!;
    const name = `${set.metadata.name}-${ordinal}`;
    const { containers, securityContext } = set.spec.template.spec;
    const [{ command, volumeMounts, securityContext: ofContainer }] = containers;
    const mounts = volumeMounts.map((mount) => [mount.mountPath, this.volume(set, name, mount.name)]);
    const env = variablesOf(this.objects, set, ordinal, zone);
    const { address, network } = await this.attach();
    const sandbox = runImage(this.t, this.image, {
      command: command.map((word) => expanded(word, env)),
      env,
      user: `${securityContext.runAsUser}:${securityContext.runAsGroup}`,
      writes: ofContainer.readOnlyRootFilesystem ? 'refused' : 'discarded',
      mounts: { ...Object.fromEntries(mounts), '/etc/hosts': this.hosts },
      hostname: name,
      network: [...network, ...unreachable.map((each) => `ip route add unreachable ${this.pods.get(each)!.address}`)],
    });
    this.pods.set(ordinal, { name, address, set, sandbox, isReady: false });
    this.writeHosts();
  }

  /** Lets the pod reach all others. */
  reconnect(ordinal: number): void {
    const net = `--net=/proc/${this.pod(ordinal).child.pid}/ns/net`;
    runProgram('nsenter', [net, 'ip', 'route', 'flush', 'type', 'unreachable']);
  }

  /** Runs a script on a machine that knows only the outside names. It can write to /opt/kafka/config. */
  async startOutside(script: string, env: Readonly<Record<string, string>>): Promise<Sandbox> {
    const mounts = { '/etc/hosts': this.outsideHosts, '/opt/kafka/config': makeVolume(1000, 1000) };
    const { network } = await this.attach();
    return runImage(this.t, this.image, { command: ['bash', '-ec', script], env, mounts, network });
  }

  /** Runs the readiness probe against the pod's address. `path` replaces the probe's own. */
  async isReady(ordinal: number, path?: string): Promise<boolean> {
    const pod = this.pods.get(ordinal)!;
    const { address, sandbox, set } = pod;
    const { httpGet } = set.spec.template.spec.containers[0].readinessProbe;
    const url = `http://${address}:${portOf(set, httpGet.port)}${path ?? httpGet.path}`;
    const isReady = (await sandbox.exec(['wget', '-qO-', url])).code === 0;
    if (path === undefined && isReady !== pod.isReady) {
      pod.isReady = isReady;
      this.writeHosts();
    }
    return isReady;
  }

  ready(ordinal: number, path?: string): Promise<void> {
    return poll(this.pod(ordinal), () => this.isReady(ordinal, path), `pod ${ordinal} is ready`);
  }

  /** A new address, and the commands that connect a sandbox to the bridge with it. */
  private async attach(): Promise<{ address: string; network: string[] }> {
    await this.bridge.prints(/^up$/m);
    const [address, link] = [`192.0.2.${++this.starts}`, `pod${this.starts}`];
    const ofBridge = `/proc/${this.bridge.child.pid}/ns/net`;
    const network = [
      `ip link add name eth0 type veth peer name ${link} netns ${ofBridge}`,
      `nsenter --net=${ofBridge} ip link set ${link} master pods up`,
      `ip address add ${address}/24 dev eth0`,
      'ip link set eth0 up',
    ];
    return { address, network };
  }

  private writeHosts(): void {
    const [inside, outside]: string[][] = [[], []];
    for (const { metadata, spec } of ofKind<Service>(this.objects, 'Service')) {
      for (const { name, address, set, isReady } of this.pods.values()) {
        if (!isReady && !spec.publishNotReadyAddresses) continue;
        const labels: Record<string, string> = { 'statefulset.kubernetes.io/pod-name': name };
        Object.assign(labels, set.spec.template.metadata.labels);
        if (!Object.entries(spec.selector).every(([key, value]) => labels[key] === value)) continue;
        for (const { port, targetPort } of spec.ports) assert.equal(port, portOf(set, targetPort));
        const isHeadless = metadata.name === set.spec.serviceName;
        inside.push(`${address} ${isHeadless ? `${name}.${metadata.name}.${namespace}.svc ${name}` : metadata.name}`);
        if (metadata.annotations?.[outsideName]) outside.push(`${address} ${metadata.annotations[outsideName]}`);
      }
    }
    writeFileSync(this.hosts, hostsFileText(inside));
    writeFileSync(this.outsideHosts, hostsFileText(outside));
  }

  private volume({ spec }: StatefulSet, pod: string, name: string): string {
    const { securityContext, volumes } = spec.template.spec;
    const folder =
      this.claims.get(`${name}-${pod}`) ?? makeVolume(securityContext.runAsUser, securityContext.runAsGroup);
    if (spec.volumeClaimTemplates.some(({ metadata }) => metadata.name === name)) {
      this.claims.set(`${name}-${pod}`, folder);
      return folder;
    }
    const { secret } = volumes.find((each) => each.name === name) ?? assert.fail(`there is no volume ${name}`);
    if (secret !== undefined) {
      this.secretFolders.set(folder, secret);
      this.writeSecret(folder, secret);
    }
    return folder;
  }

  /** Like the kubelet, this makes each file a link into `..data`, which it replaces atomically. */
  private writeSecret(folder: string, { secretName, items }: SecretVolume): void {
    const content = only(this.objects, 'Secret', secretName).stringData!;
    const files = items ?? Object.keys(content).map((key) => ({ key, path: key }));
    const version = `..${++this.revision}`;
    mkdirSync(join(folder, version));
    chmodSync(join(folder, version), 0o755);
    for (const { key, path } of files) {
      writeFileSync(join(folder, version, path), content[key]);
      chmodSync(join(folder, version, path), 0o644);
      symlinkSync(`..data/${path}`, join(folder, '..link'));
      renameSync(join(folder, '..link'), join(folder, path));
    }
    symlinkSync(version, join(folder, '..link'));
    renameSync(join(folder, '..link'), join(folder, '..data'));
  }
}

function portOf({ spec }: StatefulSet, name: string): number {
  return spec.template.spec.containers[0].ports.find((port) => port.name === name)!.containerPort;
}
