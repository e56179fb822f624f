/** Warns about unavailable voters, since one more failure may then cost the quorum its majority. */

import { type LostVoter, lostVoters, type QuorumMember, votersIn } from '#engine/metadata/quorum-members.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import type { HealthFinding } from './finding.ts';

/** @param server a broker's address, for the commands that the advice names. */
export function quorumWarnings(members: readonly QuorumMember[], server: string): HealthFinding[] {
  const lost = lostVoters(members);
  const voters = votersIn(members).length;
  const left = voters - lost.length;
  const majority = Math.floor(voters / 2) + 1;
  const risk = left > majority ? '' : ' The cluster stops when another one fails.';
  return lost.map((voter) => ({
    what: `controller ${voter.id} ${problemText(voter)}: ${left} of ${voters} voters are left.${risk}`,
    advice: adviceFor(voter, server),
    summary: `Controller ${voter.id} is not voting, so ${left} of ${voters} voters are left. \`millrace status\` shows how to repair the quorum.`,
    link: { page: 'brokers', label: 'Controllers' },
  }));
}

function problemText({ isReplaced }: LostVoter): string {
  return isReplaced
    ? 'is not a voter, because the quorum still lists its former directory'
    : 'does not respond, but still counts as a voter';
}

function adviceFor({ id, directoryId, isReplaced }: LostVoter, server: string): string {
  const tool = `bin/kafka-metadata-quorum.sh --bootstrap-server ${server}`;
  const remove = `${tool} remove-controller --controller-id ${id} --controller-directory-id ${directoryId}`;
  if (isReplaced) {
    return `Run on node ${id}, with its properties file:\n  ${remove}\n  ${tool} --command-config config/server.properties add-controller`;
  }
  const start = `Start node ${id} again.`;
  return directoryId === null
    ? start
    : `${start} If it is gone and will not be replaced, remove it from the quorum:\n  ${remove}`;
}

/** A single voter is a deliberate choice, but two suggest a fault tolerance that they do not provide. */
export function twoVotersWarning(members: readonly QuorumMember[]): Diagnostic[] {
  if (votersIn(members).length !== 2) return [];
  const what = 'The quorum has 2 voters, so the cluster stops when either of them fails.';
  return [{ what, advice: 'Add a third controller, for example with `millrace node add`.' }];
}
