import { errorCode } from '../protocol/errors.ts';
import type { BatchedGroup, BatchedType } from './batched-group.ts';
import { groupError, type Rejection } from './consumer/rejection.ts';
import { hasRoomForGroup } from './join.ts';
import type { GroupContext } from './types.ts';

/** All group types share one namespace of IDs. */

export function groupOfType<G extends BatchedGroup>(context: GroupContext, type: G['type'], id: string): G | undefined {
  const served = context.batched.get(id);
  return served?.type === type ? (served as G) : undefined;
}

/** The error for a group that does not exist or has another type. */
export function missingGroup({ groups, batched }: GroupContext, type: BatchedType | 'classic', id: string): Rejection {
  const served = batched.get(id);
  const isOther = groups.has(id) || (served?.isRecorded === true && served.type !== type);
  return isOther ? wrongTypeError(type, id) : groupError(errorCode.GROUP_ID_NOT_FOUND, `Group ${id} not found.`);
}

export function wrongTypeError(type: BatchedType | 'classic', id: string): Rejection {
  return groupError(errorCode.GROUP_ID_NOT_FOUND, `Group ${id} is not a ${type} group.`);
}

/**
 * The group that a heartbeat is for. A joining member also creates a new one; its decision must then replace a classic
 * group of that name, or refuse (`replace-classic.ts`).
 */
export function serveGroup<G extends BatchedGroup>(
  context: GroupContext,
  type: G['type'],
  id: string,
  mayCreate: boolean,
  create: () => G,
): G | Rejection {
  if (context.batched.has(id)) return groupOfType<G>(context, type, id) ?? wrongTypeError(type, id);
  const classic = context.groups.get(id);
  if (!mayCreate) {
    if (classic !== undefined) return wrongTypeError(type, id);
    return groupError(errorCode.GROUP_ID_NOT_FOUND, `${type[0]!.toUpperCase()}${type.slice(1)} group ${id} not found.`);
  }
  if (classic === undefined ? !hasRoomForGroup(context) : classic.state === 'Dead') {
    return groupError(
      errorCode.COORDINATOR_NOT_AVAILABLE,
      'The coordinator cannot accept any more groups at the moment.',
    );
  }
  const served = create();
  context.batched.set(id, served);
  return served;
}
