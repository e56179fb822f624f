import { messageLimits } from '../base/limits.ts';
import { errorCode } from '../protocol/errors.ts';

/**
 * Groups that a request names twice are described twice, up to a limit: a small request must not cause a huge response.
 */
export function inOrderOf<T extends object>(
  groupIds: readonly string[],
  described: ReadonlyMap<string, T>,
  bytesOf: (group: T) => number,
): (T | { groupId: string; errorCode: number })[] {
  const told = new Map<string, number>();
  let left: number = messageLimits.repeatedBytes;
  return groupIds.map((groupId) => {
    const group = described.get(groupId)!;
    const bytes = told.get(groupId);
    if (bytes === undefined) told.set(groupId, bytesOf(group));
    else left -= bytes;
    if (bytes === undefined || left >= 0) return group;
    return { groupId, errorCode: errorCode.INVALID_REQUEST };
  });
}
