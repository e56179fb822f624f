import { errorCode } from '../protocol/errors.ts';
import type { BatchedGroup } from './batched-group.ts';
import type { Rejection } from './consumer/rejection.ts';
import { rejectAll } from './join.ts';
import { wrongTypeError } from './lookup.ts';
import { prepareRebalance, renewSession } from './rebalance.ts';
import type { GroupContext } from './types.ts';

/** Replaces an empty classic group, keeping its offsets. Returns null on success. */
export function replaceEmptyClassic(context: GroupContext, served: BatchedGroup): Rejection | null {
  const classic = context.groups.get(served.group.id);
  if (served.isRecorded || served.replaces !== null || classic === undefined) return null;
  if (classic.state !== 'Empty') return wrongTypeError(served.type, classic.id);
  served.replaces = classic;
  served.write({ kind: 'group', groupId: classic.id, value: null });
  return null;
}

/** The records of the upgrade are committed: the classic group is gone. */
export function finishUpgrade(context: GroupContext, served: BatchedGroup): void {
  const { replaces } = served;
  served.replaces = null;
  if (replaces === null) return;
  // An append of the classic group may have failed meanwhile, and begun a rebalance.
  rejectAll(context, replaces, errorCode.REBALANCE_IN_PROGRESS);
  if (context.groups.get(replaces.id) === replaces) context.groups.delete(replaces.id);
  replaces.clear();
}

/** The records could not be written. The classic group continues, and its members join again. */
export function revertUpgrade(context: GroupContext, served: BatchedGroup): void {
  const { replaces } = served;
  served.replaces = null;
  if (replaces === null || replaces.state === 'Empty') return;
  for (const member of replaces.members.values()) renewSession(context, member);
  prepareRebalance(context, replaces, { reason: 'its change to the consumer protocol could not be recorded' });
}
