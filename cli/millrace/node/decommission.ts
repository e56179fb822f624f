/** `millrace node drain`: reassigns a node's partitions, and can then decommission the node. */

import { KafkaError, throwIfError } from '#client/errors.ts';
import { votersIn } from '#engine/metadata/quorum-members.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { drainBroker } from '#features/balance/nodes/drain.ts';
import type { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { partitionsText } from '#features/balance/nodes/safety.ts';
import {
  hostOf,
  isKnown,
  isUpIn,
  readSetting,
  uncordon,
  untilBrokerIs,
  untilSafeToStop,
} from '#features/balance/nodes/steps.ts';
import type { RunSettings } from '#features/balance/once.ts';
import type { ClusterSurvey } from '#features/balance/survey.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { unregisterController } from '../../kit/change-voters.ts';
import { localDaemon, runShell } from './switches.ts';
import { mayChangeVoters, removeVoterOf } from './votes.ts';

export async function decommissionNode(
  work: NodeOperation,
  id: number,
  moving: RunSettings,
  removes: boolean,
): Promise<void> {
  const [survey, members] = [await work.survey(), await work.members()];
  if (!isKnown(id, survey, members)) throw new CommandError(`The cluster has no node ${id}.`);
  const voters = votersIn(members);
  const isVoter = voters.some((each) => each.id === id);
  if (removes && isVoter && (voters.length === 1 || !mayChangeVoters(members))) {
    const why = voters.length === 1 ? 'it is the only controller' : 'it is a static voter in controller.quorum.voters';
    throw new CommandError(`Node ${id} cannot be removed: ${why}. Without --remove it is only drained.`);
  }
  const isBroker = isKnown(id, survey, []);
  if (removes) announceRemoval(work, id, isVoter ? voters.length - 1 : null);
  if (isBroker) await drainBroker(work, id, moving, isUpIn(survey, id));
  if (!removes) {
    const again = isBroker ? `, and \`millrace node add ${id}\` fills it again` : '';
    work.say(`Node ${id} has no partitions. --remove takes it out of the cluster${again}.`);
    return;
  }
  // One of only two voters must be removed while it is running. Other voters are stopped first, or they might rejoin.
  if (isVoter && voters.length === 2) await removeOneOfTwoVoters(work, id, isUpIn(survey, id));
  const isSilent = voters.some((each) => each.id === id && each.role === 'silent');
  if (isBroker ? isUpIn(await work.survey(), id) : !isSilent) await stop(work, id, survey, isBroker);
  else if (isBroker)
    work.say(
      `Broker ${id} is down, so any cordon on it remains. \`millrace node add ${id}\` removes it from a later broker ${id}.`,
    );
  if (isBroker) await requireNoNewReplicas(work, id);
  if (isVoter) await removeVoterOf(work, id);
  await unregister(work, id, isBroker, isVoter);
  work.say(`Disable any service that starts node ${id}, or it rejoins at its next boot.`);
  work.say(`Node ${id} has left the cluster.`);
}

/** @param votersLeft null if the node is not a voter. */
function announceRemoval(work: NodeOperation, id: number, votersLeft: number | null): void {
  work.say(
    `Node ${id} will be stopped, and will lose its registration${votersLeft === null ? '' : ' and its quorum membership'}.`,
  );
  if (votersLeft === null || votersLeft > 2) return;
  const quorum = `a quorum of ${countText(votersLeft, 'voter')}`;
  work.say(`Warning: that leaves ${quorum}, which cannot tolerate a failure. \`millrace node add\` adds a controller.`);
}

/** A topic may be created between the removal of the cordon and the stop. */
async function requireNoNewReplicas(work: NodeOperation, id: number): Promise<void> {
  const late = [...(await work.survey()).partitions.values()].filter(({ replicas }) => replicas.includes(id));
  if (late.length === 0) return;
  throw new CommandError(
    `Broker ${id} got ${partitionsText(late)} before it stopped. Run the command again to move them.`,
  );
}

async function removeOneOfTwoVoters(work: NodeOperation, id: number, isUp: boolean): Promise<void> {
  const key = 'controller.quorum.auto.join.enable';
  if (isUp && (await readSetting(work, id, key)) === 'true') {
    throw new CommandError(
      `Node ${id} is one of two voters, and would rejoin the quorum automatically. Restart it without ${key}.`,
    );
  }
  await removeVoterOf(work, id);
}

async function stop(work: NodeOperation, id: number, survey: ClusterSurvey, isBroker: boolean): Promise<void> {
  const { stopWith } = work.flags;
  const daemon = stopWith === undefined ? await localDaemon(work, id, survey.clusterId) : null;
  await untilSafeToStop(work, id);
  // The cordon config outlives the registration, and can only be changed while the broker is running.
  if (isBroker) await uncordon(work, id, `Removing the cordon, so that a later broker ${id} does not inherit it.`);
  if (stopWith !== undefined) await runShell(work, stopWith, id, await hostOf(work, id, survey));
  else if (daemon !== null) await daemon.stop();
  else work.say(`Stop node ${id} now, on its machine.`);
  if (isBroker) return untilBrokerIs(work, id, 'down');
  await work.waitFor(`controller ${id} is down`, async () => {
    const voter = votersIn(await work.members()).find((each) => each.id === id);
    return voter === undefined || voter.role === 'silent' ? null : 'it was active in the last few seconds';
  });
}

async function unregister(work: NodeOperation, id: number, isBroker: boolean, isVoter: boolean): Promise<void> {
  work.say(`Removing the registration of node ${id}.`);
  await work.cluster.confirmLease();
  if (isBroker) {
    await work.waitFor(`broker ${id} is unregistered`, async () => {
      if (!(await work.survey()).brokers.some((each) => each.id === id)) return null;
      const response = await work.client.call(apiKey.UnregisterBroker, { brokerId: id }, { controller: true });
      if (response.errorCode !== errorCode.BROKER_ID_NOT_REGISTERED) {
        throwIfError(response.errorCode, `broker ${id}`, response.errorMessage);
      }
      return 'the change has not reached the brokers yet';
    });
  }
  if (!isVoter) return;
  try {
    await unregisterController(work.client, id);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    work.say(`The registration of controller ${id} stays, which does no harm: ${error.text}`);
  }
}
