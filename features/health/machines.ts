/** Finds voters that fail together, because they run on one machine. */
import { type QuorumMember, votersIn } from '#engine/metadata/quorum-members.ts';
import type { ControllerProperty } from '#engine/protocol/generated/describe-quorum-response.js';
import type { Diagnostic } from '../common/diagnostic.ts';
import { printable } from '../common/text/printable.ts';
import { notChecked } from './run-checks.ts';

/** A cluster on a laptop has no other choice, so these change no exit code. */
export function sharedMachines(
  members: readonly QuorumMember[],
  properties: readonly ControllerProperty[],
): Diagnostic[] {
  const voters = votersIn(members)
    .map(({ id }) => id)
    .sort((a, b) => a - b);
  const machines = new Map(
    properties.filter(({ name }) => name === 'millrace.machine').map((each) => [each.id, each.value]),
  );
  const byMachine = Map.groupBy(voters, (id) => machines.get(id));
  return [...byMachine].flatMap(([machine, ids]): Diagnostic[] => {
    if (machine === undefined) return ids.length === voters.length ? [] : [unknownMachines(ids)];
    if (ids.length === 1) return [];
    const isFatal = voters.length - ids.length <= voters.length / 2;
    const effect = isFatal
      ? 'the cluster stops when it fails'
      : `its failure takes ${ids.length} of ${voters.length} voters`;
    const what = `Voters ${ids.join(', ')} share the machine ${printable(machine)}, so ${effect}.`;
    const advice =
      'Give each voter its own machine. In Kubernetes, set separateMachines=true, or delete one of these pods once another machine can take it.';
    return [{ what, advice, isAdvanceNotice: true }];
  });
}

function unknownMachines(ids: readonly number[]): Diagnostic {
  const reason = `Voter ${ids.join(', ')} has not registered a millrace.machine, unlike the others.`;
  return { ...notChecked('whether voters share a machine', reason), isAdvanceNotice: true };
}
