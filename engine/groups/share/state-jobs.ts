import type { ShareKey, StateOutcome } from '../../protocol/share-state.ts';
import type { GroupContext } from '../types.ts';
import type { TopicSet } from './state-partitions.ts';

/** Work for the share coordinators. The result comes back as `StateJobDone`. */
export interface StateJob {
  readonly kind: 'shareState';
  readonly groupId: string;
  /** Without `start`, the state is deleted. */
  readonly steps: readonly {
    readonly key: ShareKey;
    readonly start?: { readonly stateEpoch: number; readonly startOffset: number };
  }[];
  /** Applies the result to the group. */
  finish(failures: StateFailures): void;
}

export interface StateJobDone {
  readonly api: 'shareStateDone';
  readonly job: StateJob;
  readonly failures: StateFailures;
}

/** By topic id and partition. */
export type StateFailures = ReadonlyMap<string, ReadonlyMap<number, StateOutcome>>;

export type StartOf = (key: ShareKey) => NonNullable<StateJob['steps'][number]['start']>;

/** Asks the share coordinators to initialize the partitions' state, or to delete it if `startOf` is null. */
export function changeStates(
  context: GroupContext,
  groupId: string,
  topics: readonly TopicSet[],
  startOf: StartOf | null,
  finish: (failures: StateFailures) => void,
): void {
  const keys = topics.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => ({ groupId, topicId, partition })),
  );
  const steps = keys.map((key) => (startOf === null ? { key } : { key, start: startOf(key) }));
  if (steps.length === 0) finish(new Map());
  else context.send({ kind: 'shareState', groupId, steps, finish });
}

/** The first failure in a topic. */
export function failureOf(failures: StateFailures, topicId: string): StateOutcome | undefined {
  return failures.get(topicId)?.values().next().value;
}
