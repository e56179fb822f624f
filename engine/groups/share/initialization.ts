import { decide } from '../decisions.ts';
import type { GroupContext } from '../types.ts';
import type { ServedShareGroup } from './served-share-group.ts';
import { changeStates, type StartOf, type StateFailures } from './state-jobs.ts';
import {
  afterInitialization,
  allPartitions,
  type TopicSet,
  withoutPartitions,
  withoutTopics,
  withPartitions,
} from './state-partitions.ts';

/** The subscribed partitions that have no state yet. */
export function uninitializedPartitions({ topics }: GroupContext, { group }: ServedShareGroup): TopicSet[] {
  const { initialized } = group.head.partitions;
  const subscribed = new Map<string, TopicSet>();
  for (const topicName of group.topics.keys()) {
    const topic = topics.find(topicName);
    if (topic === null || initialized.get(topic.topicId)?.partitions.length === topic.partitions) continue;
    subscribed.set(topic.topicId, { topicId: topic.topicId, topicName, partitions: allPartitions(topic.partitions) });
  }
  return [...withoutPartitions(subscribed, initialized.values()).values()];
}

/**
 * The partitions of `lacking` to initialize now. `isRetry`: an earlier request for some of them has failed, or came
 * from an earlier coordinator. That request may still arrive, so the new one needs a higher state epoch.
 */
export function dueForInitialization(
  { now }: GroupContext,
  { group, initializations, retriesFromMs }: ServedShareGroup,
  lacking: readonly TopicSet[],
): { readonly due: readonly TopicSet[]; readonly isRetry: boolean } {
  const { initializing } = group.head.partitions;
  if (initializations === 0 && now.monotonicMs >= retriesFromMs) {
    return { due: lacking, isRetry: lacking.some(({ topicId }) => initializing.has(topicId)) };
  }
  const due = withoutPartitions(new Map(lacking.map((topic) => [topic.topicId, topic])), initializing.values());
  return { due: [...due.values()], isRetry: false };
}

/**
 * Initializes subscribed partitions. A partition added to one of the group's topics starts at its first record, and a
 * new topic follows `share.auto.offset.reset`. Returns the callback for the commit.
 */
export function initializeSubscribed(
  context: GroupContext,
  served: ServedShareGroup,
  due: readonly TopicSet[],
): () => void {
  const { initialized } = served.group.head.partitions;
  return initialize(context, served, due, ({ topicId }) => (initialized.has(topicId) ? 0 : -1));
}

/**
 * Records the partitions as initializing in the current group epoch. Returns the function that sends the request once
 * that record is committed. `done` gets the failures, and an error code if the result could not be recorded.
 */
export function initialize(
  context: GroupContext,
  served: ServedShareGroup,
  wanted: readonly TopicSet[],
  startOffsetOf: (key: Parameters<StartOf>[0]) => number,
  done?: (failures: StateFailures, code: number) => void,
): () => void {
  const { id, head } = served.group;
  const topics = wanted.map((topic) => {
    return { ...topic, series: head.partitions.initializing.get(topic.topicId)?.series ?? Symbol() };
  });
  const initializing = withPartitions(head.partitions.initializing, topics);
  served.record('partitions', {
    ...head.partitions,
    initializing,
    deleting: withoutTopics(head.partitions.deleting, initializing),
  });
  served.retriesFromMs =
    context.now.monotonicMs + context.settings(id).broker.number('group.share.initialize.retry.interval.ms');
  return () => {
    served.initializations += 1;
    const startOf: StartOf = (key) => ({ stateEpoch: head.epoch, startOffset: startOffsetOf(key) });
    changeStates(context, id, topics, startOf, (failures) => {
      const end = (code: number): void => {
        served.initializations -= 1;
        done?.(failures, code);
      };
      decide(context, served, {
        run: () => {
          writeResult(served, topics, failures, done === undefined);
          return () => end(0);
        },
        refuse: end,
      });
    });
  };
}

/**
 * Records the result, except for partitions whose deletion has begun meanwhile. With `triesAgain`, failed partitions
 * stay initializing.
 */
function writeResult(
  served: ServedShareGroup,
  asked: readonly TopicSet[],
  failures: StateFailures,
  triesAgain: boolean,
): void {
  const { partitions: before } = served.group.head;
  const topics = asked.filter(({ topicId, series }) => before.initializing.get(topicId)?.series === series);
  const ready = topics.flatMap((topic) => {
    const wanted = new Set(before.initializing.get(topic.topicId)?.partitions);
    const failed = failures.get(topic.topicId);
    // A new topic succeeds or fails as a whole. Otherwise the retry would treat its other partitions as newly added,
    // and start them at offset 0.
    if (triesAgain && failed !== undefined) return [];
    const partitions = topic.partitions.filter((partition) => wanted.has(partition) && failed?.has(partition) !== true);
    return partitions.length === 0 ? [] : [{ topicId: topic.topicId, topicName: topic.topicName, partitions }];
  });
  const ended = triesAgain ? ready : topics;
  if (ended.length === 0) return;
  served.record('partitions', afterInitialization(before, ended, ready));
}
