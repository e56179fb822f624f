/**
 * A real Kubernetes cluster on this machine. One host has the control plane and the clients, and routes between three
 * machines with a kubelet each. Volumes are folders that every machine can mount.
 */
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { makeAuthority, makeCertificate } from '#features/common/certificates/issue.ts';
import { runProgram } from '#tools/release/run-program.ts';
import { requireHelm } from '../../support/nodes/kubernetes-objects.ts';
import { skipForDevice, skipForWant } from '../../support/nodes/skip.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { requireImage } from '../shipped/built-image.ts';
import { Host, ownCgroups, path, programs } from './host.ts';
import { pauseImage } from './images.ts';

const controlAddress = '10.0.0.1';
const [podRange, serviceRange] = ['10.1.0.0/16', '10.2.0.0/24'];
const machineNumbers = [1, 2, 3];
const volumeCount = 12;
/** The control host serves Kubernetes' API here without authentication. */
export const apiProxy = 'http://127.0.0.1:8001';

const cniFolder = [join(programs, 'usr/lib/cni'), '/usr/lib/cni'].find((each) => existsSync(each));
const needed =
  'etcd coredns kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy kubectl containerd runc nft';

/** Whether this machine can run the cluster; skips the test if not. */
export function requireKubernetes(t: TestContext): boolean {
  if (!existsSync(programs)) {
    t.skip(`Kubernetes is not installed in ${programs}: nothing was checked on it`);
    return false;
  }
  if (!requireHelm(t) || !requireImage(t)) return false;
  if (ownCgroups() === null) return skipForDevice(t, 'a cgroup hierarchy of version 1 for each controller');
  const isMissing = (name: string) =>
    spawnSync('sh', ['-c', `command -v ${name}`], { env: { PATH: path } }).status !== 0;
  const missing = needed.split(' ').find(isMissing) ?? (cniFolder === undefined ? 'containernetworking-plugins' : null);
  return missing === null || skipForWant(t, missing);
}

/** Returns the control host, whose programs reach Kubernetes' API, the Services and the pods, and know their names. */
export async function startKubernetes(t: TestContext, imageArchives: readonly string[]): Promise<Host> {
  const root = makeTempDir('millrace-kubernetes-');
  const env = { KUBECONFIG: join(root, 'control/kubeconfig'), HOME: root };
  const control = new Host(join(root, 'control'), env);
  const machines = machineNumbers.map((number) => new Host(join(root, `machine-${number}`), env));
  const stop = () => Promise.all([control, ...machines].map((host) => host.stop()));
  t.after(stop);
  // The hosts are in process groups of their own, so they would outlive Ctrl-C.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop().finally(() => process.exit(1)));
  await startControlPlane(control, env.KUBECONFIG);
  await Promise.all(
    machines.map(async (machine, index) => {
      await bootMachine(machine, machineNumbers[index], control);
      await startKubelet(machine, machineNumbers[index], env.KUBECONFIG, imageArchives);
      await eventually(() => control.run('kubectl', 'wait', '--for=condition=Ready', `node/${machine.name}`));
    }),
  );
  await addVolumes(control);
  return control;
}

async function startControlPlane(control: Host, kubeconfig: string): Promise<void> {
  control.write('resolv.conf', `nameserver ${controlAddress}\nsearch cluster.local\noptions ndots:5\n`);
  await control.boot(`ip address add ${controlAddress}/32 dev lo; mount --bind resolv.conf /etc/resolv.conf`);
  const [authority, token] = [makeAuthority('kubernetes'), randomUUID()];
  const { key, certificate } = makeCertificate(authority, 'api', [controlAddress]);
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const accountKey = control.write('accounts.key', String(privateKey.export({ type: 'sec1', format: 'pem' })));
  const server = `https://${controlAddress}:6443`;
  control.write('kubeconfig', {
    clusters: [
      { name: 'test', cluster: { server, 'certificate-authority': control.write('ca.crt', authority.certificate) } },
    ],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  });
  control.startDaemon('etcd', { 'data-dir': join(control.folder, 'etcd'), 'unsafe-no-fsync': true });
  control.startDaemon('kube-apiserver', {
    'etcd-servers': 'http://127.0.0.1:2379',
    'advertise-address': controlAddress,
    'tls-cert-file': control.write('api.crt', certificate),
    'tls-private-key-file': control.write('api.key', key),
    'token-auth-file': control.write('tokens.csv', `${token},test,test,system:masters\n`),
    'authorization-mode': 'RBAC',
    'service-cluster-ip-range': serviceRange,
    'service-account-issuer': server,
    'service-account-key-file': accountKey,
    'service-account-signing-key-file': accountKey,
    'kubelet-preferred-address-types': 'InternalIP',
  });
  await eventually(() => control.run('kubectl', 'get', '--raw=/readyz'));
  const alone = { kubeconfig, 'leader-elect': false, 'secure-port': 0 };
  control.startDaemon('kube-controller-manager', {
    ...alone,
    'flex-volume-plugin-dir': join(control.folder, 'plugins'),
  });
  control.startDaemon('kube-scheduler', alone);
  // As with kubeadm, the old address of a pod stays in the cache for 30 seconds.
  const zone = `cluster.local {\nbind ${controlAddress}\ncache 30\nkubernetes cluster.local {\nkubeconfig ${kubeconfig}\nttl 30\n}\n`;
  control.startDaemon('coredns', {
    conf: control.write(
      'Corefile',
      `${zone}}\n. {\nbind ${controlAddress}\ntemplate ANY ANY {\nrcode NXDOMAIN\n}\n}\n`,
    ),
  });
  control.start('kubectl', 'proxy', `--port=${new URL(apiProxy).port}`);
}

/** The kubelet refuses other values. It reads these from files that hide the kernel's own. */
const kernelSettings = {
  'kernel/keys/root_maxbytes': 25_000_000,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
};

async function bootMachine(machine: Host, number: number, control: Host): Promise<void> {
  const settings = Object.entries(kernelSettings).map(
    ([name, value], index) => `mount --bind ${machine.write(`setting-${index}`, `${value}\n`)} /proc/sys/${name}`,
  );
  const folders = 'for name in lib log; do mkdir $name; mount --bind $name /var/$name; done';
  await machine.boot([...settings, folders, 'mount --make-rshared /'].join('\n'));
  const link = `link add ${machine.name} type veth peer name eth0 netns ${machine.pid}`;
  runProgram('nsenter', [`--target=${control.pid}`, '--net', 'ip', ...link.split(' ')]);
  const [gateway, address, pods] = [`10.0.${number}.1`, `10.0.${number}.2`, `10.1.${number}.0/24`];
  const up = (device: string, own: string) => `ip address add ${own}/24 dev ${device}; ip link set ${device} up`;
  // The kube-proxy of the first machine serves the clients.
  const routes = [pods, ...(number === 1 ? [serviceRange] : [])].map((range) => `ip route add ${range} via ${address}`);
  await control.run('sh', '-ec', [up(machine.name, gateway), ...routes].join('; '));
  // Packets for a deleted pod get no response, so a stale address costs a client its whole timeout.
  await machine.run(
    'sh',
    '-ec',
    `${up('eth0', address)}; ip route add default via ${gateway}; ip route add blackhole ${pods}`,
  );
  const ipam = { type: 'host-local', subnet: pods, routes: [{ dst: '0.0.0.0/0' }] };
  mkdirSync(join(machine.folder, 'cni'));
  machine.write('cni/pods.conflist', { cniVersion: '0.4.0', name: 'pods', plugins: [{ type: 'ptp', ipam }] });
}

async function startKubelet(machine: Host, number: number, kubeconfig: string, archives: readonly string[]) {
  const runtime = `version = 2
    disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
    [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "${pauseImage}"
    disable_apparmor = true
    restrict_oom_score_adj = true
    cni = { bin_dir = "${cniFolder}", conf_dir = "${machine.folder}/cni" }`;
  machine.startDaemon('containerd', { config: machine.write('containerd.toml', runtime) });
  await eventually(() => machine.run('ctr', 'version'));
  for (const archive of archives) await machine.run('ctr', '--namespace=k8s.io', 'images', 'import', archive);
  const config = machine.write('kubelet.json', {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    clusterDNS: [controlAddress],
    clusterDomain: 'cluster.local',
    resolvConf: '',
    // The kubelet must neither adjust the real machine, nor react to its state.
    protectKernelDefaults: true,
    makeIPTablesUtilChains: false,
    volumePluginDir: join(machine.folder, 'plugins'),
    oomScoreAdj: 0,
    maxOpenFiles: Number(runProgram('sh', ['-c', 'ulimit -Hn'])),
    failCgroupV1: false,
    failSwapOn: false,
    evictionHard: { 'memory.available': '0%' },
    imageGCHighThresholdPercent: 100,
    localStorageCapacityIsolation: false,
  });
  machine.startDaemon('kubelet', { config, kubeconfig, 'node-ip': `10.0.${number}.2` });
  const conntrack = ['max-per-core', 'tcp-timeout-established', 'tcp-timeout-close-wait'];
  machine.startDaemon('kube-proxy', {
    kubeconfig,
    'proxy-mode': 'nftables',
    'cluster-cidr': podRange,
    'oom-score-adj': 0,
    ...Object.fromEntries(conntrack.map((name) => [`conntrack-${name}`, 0])),
  });
}

/** A volume is not used again after its claim is deleted, so each new claim gets an empty one. */
async function addVolumes(control: Host): Promise<void> {
  const anyMachine = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
  const items = Array.from({ length: volumeCount }, (_, index) => {
    const name = `volume-${index}`;
    mkdirSync(join(control.folder, name));
    const spec = {
      capacity: { storage: '100Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: join(control.folder, name) },
      nodeAffinity: { required: { nodeSelectorTerms: [anyMachine] } },
    };
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
  });
  await control.run(
    'kubectl',
    'create',
    '-f',
    control.write('volumes.json', { apiVersion: 'v1', kind: 'List', items }),
  );
}
