/** `millrace init` for a new cluster. It writes local files, and contacts nothing. */
import { join } from 'node:path';
import { SystemRandom } from '#engine/io/random.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { type Files, ignoredByGit, randomPassword, writeNewFolder } from '../secret-files.ts';
import { givenAuthority, newAuthority, readAuthority } from './authority.ts';
import { type InitFlags, layoutOf, nodesOf, requireReachable } from './flags.ts';
import { administratorFolder, controllerFormat, nodeFolder } from './folders.ts';
import { adminFolder, folderOf } from './names.ts';
import { type ClusterPlan, isController, type PlannedNode, planDefaults } from './plan.ts';
import { newClusterSettings } from './server-properties.ts';

/** Three controllers and three replicas tolerate the loss of one node. */
const fullCount = 3;

export interface WrittenNodes {
  readonly plan: ClusterPlan;
  readonly nodes: readonly PlannedNode[];
  readonly notes: readonly string[];
}

/** Throws CommandError, and then leaves nothing behind. */
export async function createCluster(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  const { directory } = flags;
  const given = givenAuthority(flags);
  const nodes = nodesOf(hosts, flags, { nodes: [], retired: [], port: flags.port }, fullCount);
  const plan: ClusterPlan = {
    clusterId: randomUuid(new SystemRandom()),
    nodes,
    ...planDefaults,
    settings: newClusterSettings,
    replicationFactor: Math.min(nodes.length, fullCount),
    ...layoutOf(flags),
    nodePassword: randomPassword(),
    authority: given,
  };
  requireReachable(plan);
  const authority = given === null ? newAuthority(plan.clusterId) : readAuthority(given.certificate, given.key);
  const password = randomPassword();
  const format = await controllerFormat(plan, password);
  const files = inFolder(adminFolder, administratorFolder(directory, plan, authority, password));
  for (const node of nodes) {
    const own = await nodeFolder(plan, node, authority, isController(node) ? format : {});
    files.push(...inFolder(folderOf(node.host), own));
  }
  const advice = 'Use --add for a further node of that cluster, or --directory for another cluster.';
  writeNewFolder(directory, { ...ignoredByGit, ...Object.fromEntries(files) }, advice);
  return { plan, nodes, notes: [] };
}

function inFolder(folder: string, files: Files): [path: string, text: string][] {
  return Object.entries(files).map(([name, text]) => [join(folder, name), text]);
}
