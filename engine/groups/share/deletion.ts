import { errorCode } from '../../protocol/errors.ts';
import { decide } from '../decisions.ts';
import { deleteBatchedGroup } from '../deletion.ts';
import type { GroupContext } from '../types.ts';
import type { ServedShareGroup } from './served-share-group.ts';
import { changeStates } from './state-jobs.ts';
import {
  allPartitions,
  noStatePartitions,
  type StatePartitions,
  type TopicSet,
  withoutTopics,
  withPartitions,
} from './state-partitions.ts';

function topicIdsOf({ initializing, initialized, deleting }: StatePartitions): Set<string> {
  return new Set([...initialized.keys(), ...initializing.keys(), ...deleting.keys()]);
}

/**
 * Marks the state of these topics as being deleted. Returns all of their partitions, because even a failed request may
 * have initialized some. Deleted topics are omitted, because the share coordinators clean those up.
 */
export function writeDeleting(
  { topics }: GroupContext,
  served: ServedShareGroup,
  ids: ReadonlySet<string>,
): TopicSet[] {
  const toDelete = [...ids].flatMap((topicId) => {
    const topic = topics.find(topics.nameOf(topicId) ?? '');
    return topic === null ? [] : [{ topicId, topicName: topic.name, partitions: allPartitions(topic.partitions) }];
  });
  const left = without(served.group.head.partitions, ids);
  served.record('partitions', { ...left, deleting: withPartitions(left.deleting, toDelete) });
  return toDelete;
}

function without(
  { initializing, initialized, deleting }: StatePartitions,
  ids: Pick<ReadonlySet<string>, 'has'>,
): StatePartitions {
  return {
    initializing: withoutTopics(initializing, ids),
    initialized: withoutTopics(initialized, ids),
    deleting: withoutTopics(deleting, ids),
  };
}

/** Deletes the state of a group without members, and then the group. */
export function deleteShareGroup(context: GroupContext, served: ServedShareGroup, done: (code: number) => void): void {
  const { group } = served;
  const deleteGroup = (): void => {
    const { initializing, initialized } = group.head.partitions;
    // Another request has deleted the group, and a new group with offsets may have reused its ID.
    if (context.batched.get(group.id) !== served) done(errorCode.GROUP_ID_NOT_FOUND);
    // A member may have joined and left in the meantime, leaving state behind.
    else if (initializing.size + initialized.size > 0) deleteShareGroup(context, served, done);
    else deleteBatchedGroup(context, served, done);
  };
  decide(context, served, {
    run: () => {
      if (group.members.size > 0) {
        done(errorCode.NON_EMPTY_GROUP);
        return null;
      }
      const { partitions } = group.head;
      const toDelete = partitions === noStatePartitions ? [] : writeDeleting(context, served, topicIdsOf(partitions));
      return () =>
        changeStates(context, group.id, toDelete, null, (failures) => {
          const [failure] = failures.values().flatMap((ofTopic) => ofTopic.values());
          if (failure === undefined) deleteGroup();
          else done(failure.errorCode);
        });
    },
    refuse: done,
  });
}

/** Removes deleted topics from the group's state. If the write fails, the group's next coordinator removes them. */
export function forgetTopics(
  context: GroupContext,
  served: ServedShareGroup,
  ids: Pick<ReadonlySet<string>, 'has'>,
): void {
  const { group } = served;
  const isConcerned = (): boolean =>
    topicIdsOf(group.head.partitions)
      .values()
      .some((id) => ids.has(id));
  if (!isConcerned()) return;
  decide(context, served, {
    run: () => {
      if (isConcerned()) served.record('partitions', without(group.head.partitions, ids));
      return () => {};
    },
    refuse: (code) =>
      context.logger.warn({ code, group: group.id }, 'a share group could not remove the state of deleted topics'),
  });
}
