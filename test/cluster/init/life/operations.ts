/** What an operator does to a cluster over the years, with the commands of the manual. */

import assert from 'node:assert/strict';
import { copyFileSync, cpSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { until } from '../../../support/nodes/until.ts';
import { pick } from '../../../support/samples/seeded-random.ts';
import { AppFolder, startWith, stopWith } from '../loopback-cluster.ts';
import { hostOf } from '../loopback-names.ts';
import type { Deployment, LiveNode } from './deployment.ts';
import { numbersBelow, storedNumbers, whileBusy } from './workloads.ts';

type LifeOperation = (deployment: Deployment) => Promise<unknown>;

/** Takes the first free host, which may have had a node before. */
async function addNode(deployment: Deployment, isController: boolean): Promise<void> {
  const { cluster, hosts } = deployment;
  const host = numbersBelow(hosts.length + 1)
    .map((at) => hostOf(at + 1))
    .find((each) => !hosts.includes(each))!;
  await cluster.millrace(`init --add ${host} ${isController ? '--controller' : ''}`);
  const id = Number(/^node\.id=(\d+)$/m.exec(readFileSync(`cluster/${host}/server.properties`, 'utf8'))![1]);
  await cluster.deploy(host);
  await cluster.serves(host);
  await cluster.millrace(`node add ${id} --timeout 240`);
  deployment.nodes = [...deployment.nodes, { id, host, isController }];
}

async function removeNode(deployment: Deployment, node: LiveNode): Promise<void> {
  const { cluster } = deployment;
  await cluster.millrace(`node drain ${node.id} --remove ${stopWith} --timeout 240`);
  await cluster.millrace(`init --remove ${node.host}`);
  deployment.nodes = deployment.nodes.filter((each) => each !== node);
  cluster.copy('server.properties', deployment.hosts);
  cluster.sourceEnvironment();
}

const addBroker: LifeOperation = (deployment) => addNode(deployment, false);
const drainBroker: LifeOperation = (deployment) =>
  removeNode(deployment, deployment.nodes.find(({ isController }) => !isController)!);

async function replaceController(deployment: Deployment): Promise<void> {
  const old = pick(
    deployment.random,
    deployment.nodes.filter(({ isController }) => isController),
  );
  await addNode(deployment, true);
  await removeNode(deployment, old);
}

/** Returns the host, after the applications have worked before, during and perhaps after its node's end. */
async function stopUnderLoad({ cluster, random, hosts, orders }: Deployment, signal: 'TERM' | 'KILL'): Promise<string> {
  const host = pick(random, hosts);
  const acknowledges = (count: number): Promise<void> => {
    const wanted = orders.acknowledgedCount + count;
    return until(() => orders.acknowledgedCount >= wanted, 'more orders are acknowledged');
  };
  await whileBusy(async () => {
    await acknowledges(2);
    await cluster.service(host, signal);
    await acknowledges(random.below(4));
  });
  return host;
}

async function replaceDisk(deployment: Deployment): Promise<void> {
  const host = await stopUnderLoad(deployment, pick(deployment.random, ['TERM', 'KILL'] as const));
  await deployment.cluster.deploy(host, '--replace');
}

async function killNode(deployment: Deployment): Promise<void> {
  await deployment.cluster.service(await stopUnderLoad(deployment, 'KILL'), 'start');
}

function restartNode({ cluster, random, nodes }: Deployment): Promise<unknown> {
  return cluster.millrace(`node restart ${pick(random, nodes).id} ${stopWith} ${startWith} --timeout 240`);
}

/** Runs `revoke`, after which the folder's open connection and its new ones must stop working. */
async function losesAccess(folder: AppFolder, revoke: () => Promise<unknown>): Promise<void> {
  await using client = await folder.connect();
  await revoke();
  const staysConnected = () => client.call(apiKey.Metadata, { topics: [] }).then(() => sleep(250, false));
  await assert.rejects(until(staysConnected, `${folder.path} is rejected`), /SASL_AUTHENTICATION_FAILED/);
}

async function replaceAppUser({ cluster, random, apps }: Deployment): Promise<void> {
  const app = pick(random, apps);
  const { user, folder } = app;
  app.user = `${user}-2`;
  await cluster.millrace(`app add ${app.user} ${app.workload.flags}`);
  await app.restart(app.user);
  await losesAccess(folder, () => cluster.millrace(`app remove ${user}`));
}

async function replaceAppPassword({ cluster, random, apps }: Deployment): Promise<void> {
  const app = pick(random, apps);
  await app.stop();
  await losesAccess(app.folder, () => cluster.millrace(`app add ${app.user} --new-password --out renewed`));
  await app.restart('renewed');
}

async function replaceAdminPassword({ cluster }: Deployment): Promise<void> {
  copyFileSync('cluster/admin/admin.properties', 'old-admin.properties');
  await cluster.millrace('password admin');
  const isRejected = async () =>
    /authenticat/i.test((await cluster.attempt('topic list --command-config old-admin.properties')).stderr);
  await until(isRejected, "the administrator's old password is rejected");
}

async function replaceNodePassword({ cluster, hosts }: Deployment): Promise<void> {
  for (const step of ['add', 'use', 'retire']) {
    await cluster.millrace(`password nodes ${step}`);
    cluster.copy('server.properties', hosts);
    await cluster.millrace(`node restart --all ${stopWith} ${startWith} --timeout 240`);
  }
}

async function replaceAuthority(deployment: Deployment): Promise<void> {
  const { cluster, apps } = deployment;
  const folders = apps.map(({ folder }) => folder.path).join(' ');
  cpSync(apps[0]!.folder.path, 'old-authority', { recursive: true });
  await cluster.millrace(`certificate add-ca ${folders}`);
  await distribute(deployment, 'authority.pem');
  await deployment.restartApps();
  await cluster.millrace('certificate renew');
  await distribute(deployment, 'node.pem');
  await cluster.millrace(`certificate remove-ca ${folders}`);
  await distribute(deployment, 'authority.pem');
  await deployment.restartApps();
  await assert.rejects(new AppFolder('old-authority').connect(), /certificate/i);
}

/** Copies a file to every host, and waits until its node has loaded it. */
async function distribute({ cluster, hosts }: Deployment, name: string): Promise<void> {
  const lengths = hosts.map((host) => cluster.log(host).length);
  cluster.copy(name, hosts);
  await until(
    () => hosts.every((host, at) => /use new certificates/.test(cluster.log(host).slice(lengths[at]))),
    `the nodes load ${name}`,
  );
}

async function backUp(deployment: Deployment): Promise<void> {
  const { cluster, orders } = deployment;
  const count = orders.acknowledgedCount;
  const copy = `restored-${count}`;
  await cluster.millrace('backup create --to backups');
  await cluster.millrace('backup verify --from backups');
  await cluster.millrace(`backup restore --from backups --topics orders --as ${copy}`);
  await using admin = await deployment.connectAdmin();
  for (const stored of await storedNumbers(admin, copy))
    assert.deepEqual(stored, numbersBelow(Math.max(count, stored.length)));
  await cluster.millrace(`topic delete ${copy}`);
}

/** All operations in a random order. The second backup is incremental. */
export function shuffledOperations({ random }: Deployment): LifeOperation[] {
  const ofNodes = [addBroker, addBroker, replaceController, replaceDisk, killNode, restartNode];
  const ofSecrets = [replaceAppUser, replaceAppPassword, replaceAdminPassword, replaceNodePassword, replaceAuthority];
  const order: LifeOperation[] = [];
  for (const each of [...ofNodes, ...ofSecrets, backUp, backUp]) order.splice(random.below(order.length + 1), 0, each);
  // Three replicas need three brokers, so the drain comes after the addition.
  return order.with(order.lastIndexOf(addBroker), drainBroker);
}
