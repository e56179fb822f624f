/** `millrace init`, `init --add` and `certificate renew`. They write local files, and contact nothing. */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { SystemRandom } from '#engine/io/random.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Row } from '../context.ts';
import { type Files, ignoredByGit, randomPassword, replaceFile, writeNewFolder } from '../secret-files.ts';
import { type AuthorityFlags, authorityOf, expiryOf, keyStoreFor, newAuthority, readAuthority } from './authority.ts';
import { type InitFlags, layoutOf, nodesOf } from './flags.ts';
import { administratorFolder, controllerFormat, nodeFolder } from './folders.ts';
import { adminFolder, folderOf, nodeFiles } from './names.ts';
import { type ClusterPlan, lockPlan, type PlannedNode, planPath, planText, readPlan } from './plan.ts';
import { isController } from './server-properties.ts';

/** Three controllers and three replicas tolerate the loss of one node. */
const fullCount = 3;

export interface WrittenNodes {
  readonly plan: ClusterPlan;
  readonly nodes: readonly PlannedNode[];
}

/** Throws CommandError, and then leaves nothing behind. */
export async function createCluster(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  const { directory, caCert, caKey } = flags;
  if ((caCert === undefined) !== (caKey === undefined)) throw new CommandError('Give both --ca-cert and --ca-key.');
  const nodes = nodesOf(hosts, flags.racks, []);
  const plan: ClusterPlan = {
    clusterId: randomUuid(new SystemRandom()),
    nodes,
    controllerCount: Math.min(nodes.length, fullCount),
    replicationFactor: Math.min(nodes.length, fullCount),
    ...layoutOf(flags),
    nodePassword: randomPassword(),
    authority: caCert === undefined ? null : { certificate: resolve(caCert), key: resolve(caKey!) },
  };
  const authority = caCert === undefined ? newAuthority(plan.clusterId) : readAuthority(caCert, caKey!);
  const password = randomPassword();
  const format = await controllerFormat(plan, password);
  const files = inFolder(adminFolder, administratorFolder(directory, plan, authority, password));
  for (const node of nodes) {
    const own = await nodeFolder(plan, node, authority, isController(plan, node) ? format : {});
    files.push(...inFolder(folderOf(node.host), own));
  }
  const advice = 'Use --add for a further node of that cluster, or --directory for another cluster.';
  writeNewFolder(directory, { ...ignoredByGit, ...Object.fromEntries(files) }, advice);
  return { plan, nodes };
}

function inFolder(folder: string, files: Files): [path: string, text: string][] {
  return Object.entries(files).map(([name, text]) => [join(folder, name), text]);
}

/** Writes folders for further nodes. Throws CommandError, and then leaves nothing behind. */
export async function addNodeFolders(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  using _lock = lockPlan(flags.directory);
  const before = readPlan(flags.directory);
  const nodes = nodesOf(hosts, flags.racks, before.nodes);
  // Two voters stop when either fails, so they get a third. All other nodes are only brokers.
  const controllerCount = before.controllerCount === 2 ? fullCount : before.controllerCount;
  const plan = { ...before, controllerCount, nodes: [...before.nodes, ...nodes] };
  const authority = authorityOf(flags.directory, plan, flags);
  const written: string[] = [];
  try {
    for (const node of nodes) {
      const folder = join(flags.directory, folderOf(node.host));
      writeNewFolder(folder, await nodeFolder(plan, node, authority), 'Move it away first.');
      written.push(folder);
    }
    replaceFile(planPath(flags.directory), planText(plan));
  } catch (error) {
    for (const folder of written) rmSync(folder, { recursive: true });
    throw error;
  }
  return { plan, nodes };
}

/** Replaces the key and certificate of every node. Throws CommandError. */
export async function renewCertificates(directory: string, flags: AuthorityFlags): Promise<Row[]> {
  using _lock = lockPlan(directory);
  const plan = readPlan(directory);
  const authority = authorityOf(directory, plan, flags);
  const keyStores = await Promise.all(plan.nodes.map((node) => keyStoreFor(authority, node)));
  return plan.nodes.map(({ id, host }, at) => {
    const file = join(directory, folderOf(host), nodeFiles.keyStore);
    replaceFile(file, keyStores[at]);
    return { node: id, host, file, expires: expiryOf(keyStores[at], authority) };
  });
}
