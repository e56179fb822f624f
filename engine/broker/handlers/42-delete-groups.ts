import type { DeletableGroupResult } from '../../protocol/generated/delete-groups-response.js';
import type { Init } from '../../protocol/types.ts';
import { callByPartition } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * DeleteGroups, versions 0 to 3: deletes groups without members, and all of their offsets. A group that is named twice
 * appears once in the response.
 */
export const handleDeleteGroups: HandlerOf<'DeleteGroups'> = (request, context, services, respond) => {
  const results: Init<DeletableGroupResult>[] = [];
  callByPartition(
    services,
    context,
    new Set(request.groupsNames),
    (groupIds) => ({ api: 'deleteGroups', groupIds }) as const,
    (groupIds, code, reply) => {
      const told = reply ?? groupIds.map((groupId) => ({ groupId, errorCode: code }));
      for (const result of told) results.push(result);
    },
    () => respond({ results }),
  );
};
