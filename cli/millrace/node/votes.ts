/** Adds and removes voters (KIP-853). */

import { KafkaError } from '#client/errors.ts';
import { isCaughtUp, lostVoters, type QuorumMember, votersIn } from '#engine/metadata/quorum-members.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { readSetting } from '#features/balance/nodes/steps.ts';
import { addController, removeController } from '../../kit/change-voters.ts';

/** A controller with `controller.quorum.auto.join.enable` may make the same change first. */
const alreadyAppliedErrors: ReadonlySet<number> = new Set([errorCode.DUPLICATE_VOTER, errorCode.VOTER_NOT_FOUND]);

function ignoreAlreadyDone(error: unknown): void {
  if (!(error instanceof KafkaError && alreadyAppliedErrors.has(error.code))) throw error;
}

/** False for a static quorum (`controller.quorum.voters`). */
export function mayChangeVoters(members: readonly QuorumMember[]): boolean {
  return votersIn(members).every(({ directoryId }) => directoryId !== null);
}

async function removeVoter(work: NodeOperation, { id, directoryId }: QuorumMember): Promise<void> {
  work.say(`Removing directory ${directoryId} of node ${id} from the quorum.`);
  await work.cluster.confirmLease();
  const removal = { id, directoryId: directoryId!, isDryRun: false, unregisters: false };
  await Array.fromAsync(removeController(work.client, removal)).catch(ignoreAlreadyDone);
}

/** Resolves once the controller is a voter, replacing any earlier directory ID of its node. */
export function addVoterFor(
  work: NodeOperation,
  id: number,
  directoryId: string | null,
  properties: ReadonlyMap<string, string>,
): Promise<void> {
  return work.waitFor(`node ${id} is a voter`, async () => {
    const members = await work.members();
    const voter = votersIn(members).find((each) => each.id === id);
    if (!mayChangeVoters(members)) return voter === undefined || isCaughtUp(voter) ? null : 'it lags';
    if (voter?.directoryId === directoryId) return isCaughtUp(voter) ? null : 'it lags';
    const self = members.find((each) => each.id === id && each.directoryId === directoryId);
    if (self === undefined || !isCaughtUp(self)) return 'it has not replicated the metadata log yet';
    if (voter !== undefined) await removeVoter(work, voter);
    work.say(`Adding node ${id} as a voter.`);
    await work.cluster.confirmLease();
    await addController(work.client, properties, false).catch(ignoreAlreadyDone);
    return 'the change is not committed yet';
  });
}

/** Waits for a running broker that is also a controller, and that adds itself to the quorum. */
export async function untilAutoJoined(work: NodeOperation, id: number): Promise<void> {
  if ((await readSetting(work, id, 'controller.quorum.auto.join.enable')) !== 'true') return;
  if (!(await readSetting(work, id, 'process.roles')).includes('controller')) return;
  await work.waitFor(`node ${id} is a voter`, async () => {
    const members = await work.members();
    return !mayChangeVoters(members) || votersIn(members).some((each) => each.id === id)
      ? null
      : 'it has not joined yet';
  });
}

/** Resolves once the node is no longer a voter. Waits while the remaining voters lack a live majority. */
export function removeVoterOf(work: NodeOperation, id: number): Promise<void> {
  return work.waitFor(`node ${id} is no longer a voter`, async () => {
    const members = await work.members();
    const voter = votersIn(members).find((each) => each.id === id);
    if (voter === undefined) return null;
    const lost = lostVoters(members).filter((each) => each.id !== id);
    const staying = votersIn(members).length - 1;
    if (staying - lost.length <= staying / 2) return `the quorum needs controller ${lost[0].id} back first`;
    await removeVoter(work, voter);
    return 'the change is not committed yet';
  });
}
