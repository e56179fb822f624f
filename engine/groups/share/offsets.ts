import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { AlterShareGroupOffsetsRequest } from '../../protocol/generated/alter-share-group-offsets-request.js';
import type { DeleteShareGroupOffsetsRequest } from '../../protocol/generated/delete-share-group-offsets-request.js';
import type { DeleteShareGroupOffsetsResponseTopic } from '../../protocol/generated/delete-share-group-offsets-response.js';
import type { ShareGroupReplies } from '../../protocol/share-group-calls.ts';
import { offsetOf } from '../../protocol/share-state.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import type { Init } from '../../protocol/types.ts';
import { groupError, isRejection, type Rejection } from '../consumer/rejection.ts';
import { decide } from '../decisions.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import { writeDeleting } from './deletion.ts';
import { serveShareGroup } from './heartbeat.ts';
import { initialize } from './initialization.ts';
import type { ServedShareGroup } from './served-share-group.ts';
import { changeStates, failureOf, type StateFailures } from './state-jobs.ts';
import { noStatePartitions, type TopicSet, withoutTopics } from './state-partitions.ts';

const rejectionOf = (code: number): Rejection => groupError(code, errorMessage(code));
const unknown = rejectionOf(errorCode.UNKNOWN_TOPIC_OR_PARTITION);

/** Runs a decision for a group without members. */
function decideIfEmpty(
  context: GroupContext,
  served: ServedShareGroup | Rejection,
  refuse: (refused: Rejection) => void,
  run: (served: ServedShareGroup) => () => void,
): void {
  if (isRejection(served)) {
    refuse(served);
    return;
  }
  decide(context, served, {
    run: () => {
      if (served.group.members.size === 0) return run(served);
      refuse(rejectionOf(errorCode.NON_EMPTY_GROUP));
      return null;
    },
    refuse: (code) => refuse(rejectionOf(code)),
  });
}

/** AlterShareGroupOffsets: reinitializes partitions at the given offsets, creating the group if necessary. */
export function alterShareOffsets(context: GroupContext, request: AlterShareGroupOffsetsRequest, waiter: Waiter): void {
  const respond = (reply: ShareGroupReplies['alterShareOffsets']): void =>
    context.respond(waiter, 'alterShareOffsets', reply);
  decideIfEmpty(context, serveShareGroup(context, request.groupId, true), respond, (served) => {
    const asked = request.topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions,
      topic: context.topics.find(topicName),
    }));
    const offsets = new Map<string, Map<number, number>>();
    const altered = new Map<string, TopicSet>();
    for (const { partitions, topic } of asked) {
      const valid = partitions.filter(
        ({ partitionIndex }) => partitionIndex >= 0 && partitionIndex < (topic?.partitions ?? 0),
      );
      if (topic === null || valid.length === 0) continue;
      const starts = offsets.get(topic.topicId) ?? new Map<number, number>();
      for (const { partitionIndex, startOffset } of valid) starts.set(partitionIndex, offsetOf(startOffset));
      offsets.set(topic.topicId, starts);
    }
    for (const [topicId, starts] of offsets) {
      altered.set(topicId, {
        topicId,
        topicName: context.topics.nameOf(topicId) ?? '',
        partitions: [...starts.keys()],
      });
    }
    const done = (failures: StateFailures, code: number): void => {
      const responses = asked.map(({ topicName, partitions, topic }) => ({
        topicName,
        ...(topic === null ? {} : { topicId: topic.topicId }),
        partitions: partitions.map(({ partitionIndex }) => {
          const isValid = topic !== null && offsets.get(topic.topicId)?.has(partitionIndex) === true;
          return { partitionIndex, ...(isValid ? failures.get(topic.topicId)?.get(partitionIndex) : unknown) };
        }),
      }));
      respond(code === 0 ? { responses } : rejectionOf(code));
    };
    if (altered.size === 0) return () => done(new Map(), 0);
    return initialize(
      context,
      served,
      [...altered.values()],
      (key) => offsets.get(key.topicId)!.get(key.partition)!,
      done,
    );
  });
}

/** DeleteShareGroupOffsets: deletes the group's state in whole topics. */
export function deleteShareOffsets(
  context: GroupContext,
  request: DeleteShareGroupOffsetsRequest,
  waiter: Waiter,
): void {
  const { groupId } = request;
  const respond = (reply: ShareGroupReplies['deleteShareOffsets']): void =>
    context.respond(waiter, 'deleteShareOffsets', reply);
  const found = groupOfType<ServedShareGroup>(context, 'share', groupId) ?? missingGroup(context, 'share', groupId);
  decideIfEmpty(context, found, respond, (served) => {
    const { partitions } = served.group.head;
    if (partitions === noStatePartitions) return () => respond({ responses: [] });
    const ids = new Set<string>();
    const refused: Init<DeleteShareGroupOffsetsResponseTopic>[] = [];
    for (const { topicName } of request.topics) {
      const id = context.topics.find(topicName)?.topicId;
      if (id === undefined) refused.push({ topicName, ...unknown });
      else if (partitions.initialized.has(id) || partitions.deleting.has(id)) ids.add(id);
      else refused.push({ topicName, ...unknown, errorMessage: 'There is no offset information to delete.' });
    }
    const toDelete = writeDeleting(context, served, ids);
    return () =>
      changeStates(context, groupId, toDelete, null, (failures) => {
        const told = toDelete.map(({ topicName, topicId }) => ({
          topicName,
          topicId,
          ...failureOf(failures, topicId),
        }));
        const gone = ids.difference(failures);
        writeDeleted(context, served, gone, (code) =>
          respond(code === 0 ? { responses: [...told, ...refused] } : rejectionOf(code)),
        );
      });
  });
}

function writeDeleted(
  context: GroupContext,
  served: ServedShareGroup,
  ids: ReadonlySet<string>,
  done: (code: number) => void,
): void {
  decide(context, served, {
    run: () => {
      const { partitions } = served.group.head;
      if (ids.size > 0)
        served.record('partitions', { ...partitions, deleting: withoutTopics(partitions.deleting, ids) });
      return () => done(0);
    },
    refuse: done,
  });
}
