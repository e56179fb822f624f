import { errorCode } from '../../protocol/errors.ts';
import type { PartitionData } from '../../protocol/generated/share-acknowledge-response.js';
import type { ShareProgress } from '../../protocol/share-progress.ts';
import type { Init } from '../../protocol/types.ts';
import type { HandlerOf } from '../handler.ts';
import { askShareOwners, itemOf, type Located, locateSharePartition } from '../share/share-owners.ts';
import { groupError, namedPartitions, ShareResponse } from '../share/share-request.ts';
import type { PartitionById } from '../share/share-sessions.ts';

/** DescribeShareProgress: the in-flight records of share partitions that this broker leads. It needs no share session. */
export const handleDescribeShareProgress: HandlerOf<'ShareAcknowledge'> = (request, context, services, respond) => {
  const refused = groupError(request, context, services, 'Describe');
  if (refused !== null) {
    respond(refused);
    return;
  }
  const groupId = request.groupId!;
  const made = new ShareResponse<Init<PartitionData>>(context, services);
  const add = (about: PartitionById, code: number, progress: ShareProgress | null = null): void => {
    const told = { partitionIndex: about.partition, errorCode: code, currentLeader: made.leaderOf(about, code) };
    made.add(about.topicId, { ...told, progress: progress ?? undefined });
  };
  const placed: Located<PartitionById>[] = [];
  for (const about of namedPartitions(request).values()) {
    const place = locateSharePartition(services, about, context.access, 'Describe');
    if (typeof place === 'number') add(about, place);
    else placed.push({ place, about });
  }
  askShareOwners(
    services,
    placed,
    (some) => ({ kind: 'share', step: 'progress', groupId, memberId: '', items: some.map(itemOf) }) as const,
    (about, progress) => add(about, progress === undefined ? errorCode.REQUEST_TIMED_OUT : 0, progress),
    () => respond(made.response(services.shares.lockMsOf(groupId))),
  );
};
