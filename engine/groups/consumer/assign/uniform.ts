import type { AssignedMember, AssignmentTask, Assignor } from './types.ts';
import { assignHomogeneous } from './uniform-alike.ts';
import { assignHeterogeneous } from './uniform-varied.ts';

/**
 * `uniform`: members get equal numbers of partitions, as far as their subscriptions allow, and keep as many of their
 * old partitions as possible.
 */
export const assignUniformly: Assignor = (task) => {
  const [first] = task.members;
  if (first === undefined) return new Map();
  return hasHomogeneousSubscriptions(task, first)
    ? assignHomogeneous(task, [...first.subscribed])
    : assignHeterogeneous(task);
};

function hasHomogeneousSubscriptions({ members }: AssignmentTask, { subscribed }: AssignedMember): boolean {
  const known = new Set([subscribed]);
  return members.every(({ subscribed: own }) => {
    if (known.has(own)) return true;
    if (own.size !== subscribed.size) return false;
    for (const topicId of own) if (!subscribed.has(topicId)) return false;
    known.add(own);
    return true;
  });
}
