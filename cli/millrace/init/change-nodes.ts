/** `millrace init --add`, `--update` and `--remove`. They contact nothing, and throw CommandError. */

import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import { ownerOnly, readTextFile, withFileErrors, writeNewFolder } from '../secret-files.ts';
import { shellWord } from '../shell-word.ts';
import { authorityOf, keyStoreFor } from './authority.ts';
import { type InitFlags, nodesOf, requireReachable, withNames } from './flags.ts';
import { adminPath, editedFile, existingNodePath, type FileText, nodePath, writeFiles } from './folder-edits.ts';
import { clientServers, nodeFolder, validateProperties } from './folders.ts';
import { parseHosts } from './hosts.ts';
import { folderOf } from './names.ts';
import {
  type ClusterPlan,
  controllersOf,
  isController,
  lockPlan,
  type PlannedNode,
  planFile,
  readPlan,
} from './plan.ts';
import { bootstrapServers, externalListener } from './server-properties.ts';
import { sharedEdits } from './shared-edits.ts';
import type { WrittenNodes } from './write-cluster.ts';

/** Writes folders for further nodes, and leaves none behind if that fails. */
export async function addNodeFolders(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  const { directory } = flags;
  using _lock = lockPlan(directory);
  const before = readPlan(directory);
  // Two voters stop when either fails, so they get a third.
  const controllerCount = flags.controller ? hosts.length : Number(controllersOf(before).length === 2);
  const nodes = nodesOf(hosts, flags, before, controllerCount);
  const plan = { ...before, nodes: [...before.nodes, ...nodes] };
  requireReachable(plan);
  const authority = authorityOf(directory, plan, flags);
  const { editsFor, notes } = sharedEdits(directory, before);
  // The two initial controllers of a small cluster suffice to find its third.
  const movesQuorum = controllerCount > 0 && (flags.controller === true || plan.retired.length > 0);
  const others = movesQuorum ? controllerAddresses(directory, plan) : [];
  const written: string[] = [];
  try {
    for (const node of nodes) {
      const folder = join(directory, folderOf(node.host));
      writeNewFolder(folder, await nodeFolder(plan, node, authority, {}, editsFor(node)), 'Move it away first.');
      written.push(folder);
    }
    writeFiles([...others, planFile(directory, plan)]);
  } catch (error) {
    for (const folder of written) rmSync(folder, { recursive: true });
    throw error;
  }
  return { plan, nodes, notes: movesQuorum ? [...notes, controllersNote] : notes };
}

/** Gives present nodes further names, or a listener for outside clients. */
export async function updateNodeFolders(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  const { directory, san, external } = flags;
  if (san === undefined && external === undefined) throw new CommandError('--update needs --san or --external.');
  using _lock = lockPlan(directory);
  const before = readPlan(directory);
  const nodes = withNames(presentNodes(before, hosts), flags, before.port);
  const plan = { ...before, nodes: before.nodes.map((node) => nodes.find(({ id }) => id === node.id) ?? node) };
  requireReachable(plan);
  const authority = authorityOf(directory, plan, flags);
  const files: FileText[] = [];
  for (const node of nodes) {
    files.push([nodePath(directory, node, 'keyStore'), await keyStoreFor(authority, node)]);
    if (external === undefined) continue;
    const file = editedFile(existingNodePath(directory, node, 'properties'), (present) =>
      externalListener(plan, node, present),
    );
    validateProperties(file[1]);
    files.push(file);
  }
  writeFiles([...files, planFile(directory, plan)]);
  return { plan, nodes, notes: [] };
}

/** Retires the IDs of nodes that have left the cluster, so that their hosts can be added again. */
export function removeNodeFolders(hosts: readonly string[], { directory }: InitFlags): WrittenNodes {
  using _lock = lockPlan(directory);
  const before = readPlan(directory);
  const nodes = presentNodes(before, hosts);
  const retired = [...before.retired, ...nodes.map(({ id, host }) => ({ id, host }))];
  const plan = { ...before, retired, nodes: before.nodes.filter((node) => !nodes.includes(node)) };
  if (controllersOf(plan).length === 0) {
    throw new CommandError('No controller would remain. Add one first, with --add --controller.');
  }
  const movesQuorum = nodes.some(isController);
  const others = movesQuorum ? controllerAddresses(directory, plan) : [];
  for (const { id, host } of nodes) {
    const folder = join(directory, folderOf(host));
    withFileErrors(`Cannot move ${folder}`, () => {
      mkdirSync(adminPath(directory, 'retired'), { recursive: true, mode: ownerOnly.folder });
      if (existsSync(folder)) renameSync(folder, join(adminPath(directory, 'retired'), String(id)));
    });
  }
  writeFiles([...others, planFile(directory, plan)]);
  return { plan, nodes, notes: movesQuorum ? [controllersNote] : [] };
}

function presentNodes({ nodes }: ClusterPlan, words: readonly string[]): PlannedNode[] {
  return parseHosts(words).map((host) => {
    const node = nodes.find((each) => each.host === host);
    if (node === undefined) throw new CommandError(`${host} has no node in this cluster.`);
    return node;
  });
}

const controllersNote =
  "controller.quorum.bootstrap.servers has changed in the other nodes' server.properties. Copy those to their hosts; no restart is needed.";

/**
 * The files that name the controllers' addresses. `format.properties` keeps the initial voters, because a shorter list
 * would let fewer new machines found a second cluster.
 */
function controllerAddresses(directory: string, plan: ClusterPlan): FileText[] {
  const paths = plan.nodes.map((node) => nodePath(directory, node, 'properties')).filter(existsSync);
  const files = paths.map((path) => editedFile(path, () => bootstrapServers(plan)));
  const script = adminPath(directory, 'environment');
  if (!existsSync(script)) return files;
  return [
    ...files,
    [script, readTextFile(script).replace(/(?<=^export MILLRACE_SERVER=).*/m, shellWord(clientServers(plan)))],
  ];
}
