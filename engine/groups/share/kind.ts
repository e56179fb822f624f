import type { GroupKind } from '../group-kind.ts';
import { describeShareGroup, sharePartitions } from './describe.ts';
import { shareHeartbeat } from './heartbeat.ts';
import { alterShareOffsets, deleteShareOffsets } from './offsets.ts';
import { shareCodecs } from './records.ts';
import { ServedShareGroup } from './served-share-group.ts';

export const shareKind: GroupKind = {
  type: 'share',
  codecs: shareCodecs,
  create: ({ usage }, groupId) => new ServedShareGroup(groupId, usage),
  calls: {
    shareHeartbeat,
    shareDescribe: (context, { groupIds }, waiter) => {
      context.respond(
        waiter,
        'shareDescribe',
        groupIds.map((groupId) => describeShareGroup(context, groupId)),
      );
    },
    sharePartitions: (context, { groupId }, waiter) => {
      context.respond(waiter, 'sharePartitions', sharePartitions(context, groupId));
    },
    alterShareOffsets: (context, { request }, waiter) => alterShareOffsets(context, request, waiter),
    deleteShareOffsets: (context, { request }, waiter) => deleteShareOffsets(context, request, waiter),
    shareStateDone: (_context, { job, failures }) => job.finish(failures),
  },
};
