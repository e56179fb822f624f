/** `millrace node restart`: a rolling restart or upgrade. Nodes restart one at a time, each once it is safe to stop. */

import { isCaughtUp, votersIn } from '#engine/metadata/quorum-members.ts';
import { quorumRisks } from '#engine/metadata/stop-risks.ts';
import type { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import {
  hostOf,
  isKnown,
  isUpIn,
  readRisks,
  rejectPermanentRisks,
  untilBrokerIs,
  untilSafeToStop,
  waitUntilRecovered,
} from '#features/balance/nodes/steps.ts';
import type { ClusterSurvey } from '#features/balance/survey.ts';
import { CommandError } from '#features/common/command-error.ts';
import { localDaemon, type NodeControl, runShell } from './switches.ts';

/** @param named null for all running nodes. */
export async function restartNodes(work: NodeOperation, named: readonly number[] | null): Promise<void> {
  const [survey, members] = [await work.survey(), await work.members()];
  const running = [
    ...survey.brokers.filter(({ isUp }) => isUp),
    ...votersIn(members).filter(({ role }) => role !== 'silent'),
  ];
  const active = members.find(({ role }) => role === 'active')?.id;
  // Restart the active controller last, so that only one election is needed.
  const all = running.map(({ id }) => id).sort((a, b) => Number(a === active) - Number(b === active) || a - b);
  const switches = new Map<number, NodeControl>();
  // Check all nodes up front, so that the restart does not fail halfway.
  for (const id of new Set(named ?? all)) {
    if (!isKnown(id, survey, members)) throw new CommandError(`The cluster has no node ${id}.`);
    switches.set(id, await controlFor(work, id, survey));
    rejectPermanentRisks(work, id, await readRisks(work, id));
  }
  for (const [id, nodeSwitch] of switches) await restart(work, id, nodeSwitch, isKnown(id, survey, []));
}

async function controlFor(work: NodeOperation, id: number, survey: ClusterSurvey): Promise<NodeControl> {
  const { stopWith, startWith } = work.flags;
  if (stopWith !== undefined && startWith !== undefined) {
    const host = await hostOf(work, id, survey);
    return { stop: () => runShell(work, stopWith, id, host), start: () => runShell(work, startWith, id, host) };
  }
  if (stopWith !== startWith) throw new CommandError('--stop-with and --start-with must be used together.');
  const daemon = await localDaemon(work, id, survey.clusterId);
  if (daemon !== null) return daemon;
  if (isKnown(id, survey, []) && !isUpIn(survey, id)) {
    const advice = 'Start it on its machine, for example with `kafka-server-start.sh -daemon FILE`';
    throw new CommandError(`Node ${id} is down. ${advice}, or give --stop-with and --start-with.`);
  }
  const example =
    "--stop-with 'ssh $NODE_HOST sudo systemctl stop millrace' --start-with 'ssh $NODE_HOST sudo systemctl start millrace'";
  throw new CommandError(
    `Node ${id} was not started on this machine with \`kafka-server-start.sh -daemon\`, from this installation and with this LOG_DIR. Specify how to stop and start it:\n  ${example}`,
  );
}

async function restart(work: NodeOperation, id: number, nodeSwitch: NodeControl, isBroker: boolean): Promise<void> {
  await untilSafeToStop(work, id);
  const members = await work.members();
  const isVoter = votersIn(members).some((each) => each.id === id);
  const { brokers } = await work.survey();
  // With `--force`, no other node may be left to report that this one is down.
  const isObservable = quorumRisks(id, members).length === 0 && brokers.some((each) => each.isUp && each.id !== id);
  await work.uninterruptibly(`Node ${id} will be restarted before the command exits.`, async () => {
    try {
      await nodeSwitch.stop();
      // Otherwise the old process would be mistaken for the new one, and its replicas would appear caught up.
      if (isBroker && isObservable) await untilBrokerIs(work, id, 'down');
      await nodeSwitch.start();
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      throw new CommandError(`${error.message}\nNode ${id} may be down now. No further node was stopped.`);
    }
  });
  if (isBroker) await waitUntilRecovered(work, id);
  if (isVoter) await waitForVoterFetch(work, id);
  work.say(`Node ${id} is back.`);
}

/** A stopped voter still appears live for a few seconds, so wait until it fetches again. */
async function waitForVoterFetch(work: NodeOperation, id: number): Promise<void> {
  let firstSeenMs: number | undefined;
  await work.waitFor(`controller ${id} is back`, async () => {
    const voter = votersIn(await work.members()).find((each) => each.id === id);
    if (voter === undefined) return 'it is not a voter';
    firstSeenMs ??= voter.lastFetchMs;
    const isHeard = voter.role === 'active' || voter.lastFetchMs > firstSeenMs;
    return isHeard && isCaughtUp(voter) ? null : 'it has not caught up with the metadata log';
  });
}
