/** Compiles as long as programs that were written against the types of release f2bcebd7 compile. */
import type * as now from '#features/embed/index.ts';
import type * as nowQueue from '#features/embed/queue.ts';
import type * as oldQueue from './queue-types.ts';
import type * as old from './types.ts';

type Assignable<From extends To, To> = From;

/** Old options are still accepted, with all their keys, and new results still have what the old ones had. */
export type Checks = [
  Assignable<typeof now.startBroker, (options?: old.BrokerOptions) => Promise<old.Broker>>,
  Assignable<typeof now.startCluster, (options?: old.ClusterOptions) => Promise<old.Cluster>>,
  Assignable<typeof nowQueue.openQueue, (options: oldQueue.QueueOptions) => Promise<oldQueue.Queue>>,
  Assignable<old.LogLevel, now.LogLevel>,
  Assignable<old.TopicOptions, now.TopicOptions>,
  Assignable<keyof old.TopicOptions, keyof now.TopicOptions>,
  Assignable<old.Topics, now.Topics>,
  Assignable<old.BrokerOptions, now.BrokerOptions>,
  Assignable<keyof old.BrokerOptions, keyof now.BrokerOptions>,
  Assignable<old.ClusterOptions, now.ClusterOptions>,
  Assignable<keyof old.ClusterOptions, keyof now.ClusterOptions>,
  Assignable<old.NewRecord, now.NewRecord>,
  Assignable<keyof old.NewRecord, keyof now.NewRecord>,
  Assignable<now.StoredRecord, old.StoredRecord>,
  Assignable<old.WaitOptions, now.WaitOptions>,
  Assignable<keyof old.WaitOptions, keyof now.WaitOptions>,
  Assignable<old.ReadOptions, now.ReadOptions>,
  Assignable<keyof old.ReadOptions, keyof now.ReadOptions>,
  Assignable<old.GroupOptions, now.GroupOptions>,
  Assignable<keyof old.GroupOptions, keyof now.GroupOptions>,
  Assignable<now.ClusterNode, old.ClusterNode>,
  Assignable<now.Cluster, old.Cluster>,
  Assignable<now.Broker, old.Broker>,
  Assignable<oldQueue.QueueOptions, nowQueue.QueueOptions>,
  Assignable<keyof oldQueue.QueueOptions, keyof nowQueue.QueueOptions>,
  Assignable<nowQueue.QueueRecord, oldQueue.QueueRecord>,
  Assignable<nowQueue.Queue, oldQueue.Queue>,
];
