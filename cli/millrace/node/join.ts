/** `millrace node add` and `replace`: joins a node with empty disks to the cluster. */

import { resolve } from 'node:path';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { votersIn } from '#engine/metadata/quorum-members.ts';
import { fillBroker } from '#features/balance/nodes/drain.ts';
import type { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { partitionsText } from '#features/balance/nodes/safety.ts';
import { isKnown, isUpIn, untilBrokerIs, waitUntilRecovered } from '#features/balance/nodes/steps.ts';
import type { RunSettings } from '#features/balance/once.ts';
import type { ClusterSurvey } from '#features/balance/survey.ts';
import { CommandError } from '#features/common/command-error.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { differencesCheck } from '#features/health/checks.ts';
import { runChecks } from '#features/health/run-checks.ts';
import { runningNodes } from '../../kit/server/stop-nodes.ts';
import { asOwnerOf, type OwnDirectory, readDirectories, requireOwnDirectories } from './directories.ts';
import { advertisedHost, runShell, startLocally } from './switches.ts';
import { addVoterFor, mayChangeVoters, untilAutoJoined } from './votes.ts';

/** The initial state of the local node and the cluster. */
interface JoiningNode {
  readonly file: string;
  readonly config: BrokerConfig;
  readonly empty: readonly OwnDirectory[];
  readonly survey: ClusterSurvey;
  readonly isKnown: boolean;
  /** Whether a node with this ID is already running in the cluster. */
  readonly runs: boolean;
}

async function inspectNode(work: NodeOperation, file: string): Promise<JoiningNode> {
  const config = readBrokerConfig(file);
  const { nodeId: id } = config;
  const [directories, survey, members] = [await readDirectories(config), await work.survey(), await work.members()];
  requireOwnDirectories(directories, id, survey.clusterId);
  const voter = votersIn(members).find((each) => each.id === id);
  if (config.isController && voter === undefined && !mayChangeVoters(members)) {
    throw new CommandError(
      `The voters are fixed by controller.quorum.voters, so node ${id} can only join as a broker.`,
    );
  }
  const runs = config.isBroker ? isUpIn(survey, id) : voter !== undefined && voter.role !== 'silent';
  const empty = directories.filter(({ meta }) => meta === null);
  return { file, config, empty, survey, isKnown: isKnown(id, survey, members), runs };
}

/** Formats the node, starts it and adds it as a voter, skipping completed steps. */
async function bringUp(work: NodeOperation, { file, config, empty, survey, runs }: JoiningNode): Promise<void> {
  const { nodeId: id } = config;
  const { startWith } = work.flags;
  if (empty.length > 0) {
    work.say(`Formatting ${empty.map(({ path }) => path).join(', ')} for cluster ${survey.clusterId}.`);
    // Without `--start-with` the node runs as the user of this command.
    await formatNode(file, survey.clusterId, { noInitialControllers: config.voters.length === 0 }, (format) =>
      startWith === undefined ? format() : asOwnerOf(empty[0].path, format),
    );
  }
  if (runs || runningNodes().some((each) => each.file === resolve(file))) work.say(`Node ${id} is already running.`);
  else if (startWith === undefined) await startLocally(work, id, [file]);
  else await runShell(work, startWith, id, advertisedHost(config));
  if (!config.isController) return;
  const own = (await readDirectories(config)).find(({ path }) => path === resolve(config.metadataLogDir));
  await addVoterFor(work, id, own!.meta!.directoryId, config.originals);
  work.say(`Node ${id} is a voter.`);
}

/** Adds a node and moves partitions onto it. If `fill` is null, no partitions are moved. */
export async function addNode(work: NodeOperation, fileOrId: string | number, fill: RunSettings | null): Promise<void> {
  const { id, isBroker } =
    typeof fileOrId === 'string' ? await addFromFile(work, fileOrId) : { id: fileOrId, isBroker: true };
  if (isBroker) {
    await untilBrokerIs(work, id, 'up');
    for (const { what, advice } of await runChecks(work.client, [differencesCheck]))
      work.say(`Warning: ${what} ${advice}`);
    await fillBroker(work, id, fill);
  }
  if (typeof fileOrId === 'number') await untilAutoJoined(work, id);
  work.say(`Node ${id} is part of the cluster.`);
}

async function addFromFile(work: NodeOperation, file: string): Promise<{ id: number; isBroker: boolean }> {
  const newcomer = await inspectNode(work, file);
  const { nodeId: id, isBroker } = newcomer.config;
  if (newcomer.isKnown && newcomer.empty.length > 0) {
    const advice = 'Give the new node another node.id, or use `millrace node replace` if it replaces that one.';
    throw new CommandError(`The cluster already has a node ${id}. ${advice}`);
  }
  await bringUp(work, newcomer);
  return { id, isBroker };
}

export async function replaceNode(work: NodeOperation, file: string): Promise<void> {
  const newcomer = await inspectNode(work, file);
  const { nodeId: id, isBroker } = newcomer.config;
  if (!newcomer.isKnown) throw new CommandError(`The cluster has no node ${id}. \`millrace node add\` adds a new one.`);
  if (newcomer.empty.length > 0) {
    if (newcomer.runs) {
      throw new CommandError(`Node ${id} is still running, or stopped only seconds ago. Stop it before replacing it.`);
    }
    const alone = [...newcomer.survey.partitions.values()].filter(
      (each) => each.leader < 0 && each.replicas.includes(id),
    );
    if (alone.length > 0 && work.flags.force !== true) {
      const advice =
        'Start the other brokers that have them, if there are any. --force proceeds without their records.';
      throw new CommandError(`No broker that is up has all records of ${partitionsText(alone)}. ${advice}`);
    }
    if (alone.length > 0)
      work.say(`Accepting the loss of the records that only node ${id} had in ${partitionsText(alone)}.`);
  }
  await bringUp(work, newcomer);
  if (isBroker) await waitUntilRecovered(work, id);
  const offline = [...(await work.survey()).partitions.values()].filter(({ leader }) => leader < 0);
  if (offline.length > 0) {
    const advice = '`kafka-leader-election.sh --election-type UNCLEAN` elects one, and loses the records that it lacks';
    work.say(`There is no leader for ${partitionsText(offline)}. ${advice}.`);
  }
  work.say(`Node ${id} is back.`);
}
