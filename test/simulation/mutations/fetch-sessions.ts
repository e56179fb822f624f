import type { Mutation } from './list.ts';

/** Lost wake-ups, which the full scan must notice. */
export const fetchSessionMutations: readonly Mutation[] = [
  {
    name: 'a fetch session is not woken by an append',
    file: 'engine/replica/partition/partition-replication.ts',
    from: 'partition.followerWaiters.notify();',
    to: '',
    seeds: 20,
    withData: true,
  },
  {
    name: 'a fetch session is not woken by a new leader epoch',
    file: 'engine/replica/partition/partition.ts',
    from: 'this.replication.failWaiting(errorCode.NOT_LEADER_OR_FOLLOWER);\n    this.wakeWaiters();',
    to: 'this.replication.failWaiting(errorCode.NOT_LEADER_OR_FOLLOWER);',
    seeds: 50,
    withData: true,
  },
  {
    name: 'a fetch session is not woken by another shard',
    file: 'engine/shard/fetch/subscriptions.ts',
    from: 'this.byId.get(words[at])?.onFired(words[at + 1]);',
    to: '',
    seeds: 20,
    withHandoffs: true,
  },
];
