import type { ServedGroup } from './served-group.ts';

/** Writes a member's tombstones. The one for its metadata comes last. */
export function writeRemoval(served: ServedGroup, memberId: string): void {
  const groupId = served.group.id;
  for (const kind of ['current', 'target', 'member'] as const) {
    served.write({ kind, groupId, of: memberId, value: null });
  }
}

/** Writes the tombstones of a group with all its members. */
export function writeTombstones(served: ServedGroup): void {
  const { group } = served;
  const groupId = group.id;
  const members = [...group.members.keys()];
  for (const of of members) served.write({ kind: 'current', groupId, of, value: null });
  for (const of of members) served.write({ kind: 'target', groupId, of, value: null });
  served.write({ kind: 'targetEpoch', groupId, of: '', value: null });
  for (const of of members) served.write({ kind: 'member', groupId, of, value: null });
  for (const of of [...group.patterns.keys()]) served.write({ kind: 'pattern', groupId, of, value: null });
  served.write({ kind: 'oldTopics', groupId, of: '', value: null });
  served.write({ kind: 'groupEpoch', groupId, of: '', value: null });
}
