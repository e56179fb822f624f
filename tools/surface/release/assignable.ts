/** Compiles as long as programs that were written against the types of the last release compile. */
import type * as now from '#features/embed/index.ts';
import type * as nowQueue from '#features/embed/queue.ts';
import type * as oldFaults from './fault-types.ts';
import type * as oldJobs from './job-types.ts';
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
  Assignable<oldFaults.ExpelOptions, now.ExpelOptions>,
  Assignable<keyof oldFaults.ExpelOptions, keyof now.ExpelOptions>,
  Assignable<oldFaults.FaultEffect, now.FaultEffect>,
  Assignable<keyof oldFaults.FaultEffect, keyof now.FaultEffect>,
  Assignable<oldFaults.FaultRule, now.FaultRule>,
  Assignable<keyof oldFaults.FaultRule, keyof now.FaultRule>,
  Assignable<oldFaults.MoveOptions, now.MoveOptions>,
  Assignable<keyof oldFaults.MoveOptions, keyof now.MoveOptions>,
  Assignable<now.BrokerClock, oldFaults.BrokerClock>,
  Assignable<now.Fault, oldFaults.Fault>,
  Assignable<now.Faults, oldFaults.Faults>,
  Assignable<oldJobs.AddOptions, nowQueue.AddOptions>,
  Assignable<keyof oldJobs.AddOptions, keyof nowQueue.AddOptions>,
  Assignable<oldJobs.JobCodec<string>, nowQueue.JobCodec<string>>,
  Assignable<keyof oldJobs.JobCodec<string>, keyof nowQueue.JobCodec<string>>,
  Assignable<oldJobs.JobQueueOptions, nowQueue.JobQueueOptions>,
  Assignable<keyof oldJobs.JobQueueOptions, keyof nowQueue.JobQueueOptions>,
  Assignable<oldJobs.WorkOptions, nowQueue.WorkOptions>,
  Assignable<keyof oldJobs.WorkOptions, keyof nowQueue.WorkOptions>,
  Assignable<nowQueue.AddedJob, oldJobs.AddedJob>,
  Assignable<nowQueue.Job, oldJobs.Job>,
  Assignable<nowQueue.JobQueue, oldJobs.JobQueue>,
  Assignable<nowQueue.JobWorker, oldJobs.JobWorker>,
];
