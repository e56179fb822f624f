import type { Deadlines } from '../base/deadlines.ts';
import type { Logger } from '../base/logger.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import type { GroupApi, GroupCaller, GroupReplies } from '../protocol/group-calls.ts';
import type { MachineEffect, MachineProducer, Moment, Waiter } from '../protocol/topic-machine.ts';
import type { BatchedGroup } from './batched-group.ts';
import type { ClassicGroup, GroupUsage } from './classic-group.ts';
import type { AssignedPartitions, AssignmentTask } from './consumer/assign/types.ts';
import type { GroupTopics } from './consumer/group-topics.ts';
import type { GroupRecord } from './group-records.ts';
import type { FindLogStarts, LogStartsFound } from './kept-offsets.ts';
import type { OffsetStore } from './offset-store.ts';
import type { Rebalances } from './rebalances.ts';
import type { StateJob, StateJobDone } from './share/state-jobs.ts';
import type { AssignTasks, TasksAssigned } from './streams/targets.ts';

/** The broker settings that the group coordinator uses. */
export interface GroupConfig {
  /** group.min.session.timeout.ms */
  readonly minSessionTimeoutMs: number;
  /** group.max.session.timeout.ms */
  readonly maxSessionTimeoutMs: number;
  /** group.initial.rebalance.delay.ms */
  readonly initialRebalanceDelayMs: number;
  /** group.max.size */
  readonly maxSize: number;
  /** offset.metadata.max.bytes, in UTF-16 units as in Kafka. */
  readonly offsetMetadataMaxLength: number;
  /** offsets.commit.timeout.ms; read when the partition is loaded. */
  readonly commitTimeoutMs: number;
  /** offsets.retention.minutes, in milliseconds. */
  readonly offsetsRetentionMs: number;
  /** offsets.retention.minutes is not set, so older offsets stay while their records do. */
  readonly keepsOffsetsWithRecords: boolean;
  /** offsets.retention.check.interval.ms */
  readonly retentionCheckIntervalMs: number;
}

/** The settings of a group of the consumer protocol: its own, or the broker's. */
export interface ConsumerGroupConfig {
  /** consumer.session.timeout.ms */
  readonly sessionTimeoutMs: number;
  /** consumer.heartbeat.interval.ms */
  readonly heartbeatIntervalMs: number;
  /** consumer.assignment.interval.ms */
  readonly assignmentIntervalMs: number;
  /** consumer.assignor.offload.enable: another thread may compute large assignments. */
  readonly offloadsAssignment: boolean;
  /** group.consumer.max.size */
  readonly maxSize: number;
  /** group.consumer.assignors by name; the first is the default. */
  readonly assignors: readonly string[];
  /** group.consumer.migration.policy */
  readonly migrationPolicy: 'disabled' | 'upgrade' | 'downgrade' | 'bidirectional';
  /** group.consumer.regex.refresh.interval.ms */
  readonly patternRefreshMs: number;
}

/** The sources of a share or streams group's settings. */
export interface GroupConfigSources {
  /** The group's own configs, if it has any. */
  readonly own: ReadonlyMap<string, string> | undefined;
  readonly broker: ConfigValues;
}

/** Work that would take too long on the machine's thread. The result comes back as a call. */
export type GroupMessage =
  | StateJob
  | AssignTasks
  | FindLogStarts
  | {
      readonly kind: 'resolvePatterns';
      readonly groupId: string;
      readonly patterns: readonly string[];
      /** Topics that this client may not see are left out. */
      readonly caller: GroupCaller | null;
    }
  | { readonly kind: 'assign'; readonly groupId: string; readonly job: AssignmentJob };

/** An expensive target assignment, which another thread computes. */
export interface AssignmentJob {
  readonly assignor: string;
  readonly task: AssignmentTask;
  /** The group's epoch that the targets are for. */
  readonly epoch: number;
}

export type GroupEffect = MachineEffect<GroupReplies[GroupApi], GroupRecord, GroupMessage>;

/** The result of a message. No client waits for it. */
export type GroupResult = StateJobDone | PatternsResolved | TargetsFound | TasksAssigned | LogStartsFound;

export interface TargetsFound {
  readonly api: 'targetsFound';
  readonly groupId: string;
  /** The same object as in the message. */
  readonly job: AssignmentJob;
  /** By member; null if the work failed. */
  readonly targets: ReadonlyMap<string, AssignedPartitions> | null;
}

export interface PatternsResolved {
  readonly api: 'patternsResolved';
  readonly groupId: string;
  /** The version of the topics before the search. */
  readonly version: number;
  /** The topics of each regular expression. */
  readonly found: ReadonlyMap<string, readonly string[]>;
}

/** Receives the result of an append exactly once. Success is reported after the records have been replayed. */
export interface AppendOutcome {
  committed(): void;
  /**
   * The error code of the append. After REQUEST_TIMED_OUT its records may still be committed, and only `settled` is
   * called after that.
   */
  failed(errorCode: number): void;
  /** The final result after REQUEST_TIMED_OUT: 0, or an error code. */
  settled?(errorCode: number): void;
}

/** Events that are only counted, because they are frequent. */
export type GroupEvent =
  | 'completedRebalances'
  | 'consumerRebalances'
  | 'shareRebalances'
  | 'streamsRebalances'
  | 'committedOffsets'
  | 'expiredOffsets'
  | 'deletedOffsets';

export interface GroupMachineOptions {
  readonly logger: Logger;
  readonly topics: GroupTopics;
  /** Read again with every event that needs it, because some keys change while the broker runs. */
  readonly config: () => GroupConfig;
  /** Generates a UUID for a member ID. It encodes `timeMs` if given, and is otherwise random. */
  readonly newUuid: (timeMs?: number) => string;
  /** An id for a member of the consumer protocol. */
  readonly newMemberId: () => string;
  readonly consumerConfig: (groupId: string) => ConsumerGroupConfig;
  readonly settings: (groupId: string) => GroupConfigSources;
  /** Counts what was recorded, for metrics. */
  readonly count: (event: GroupEvent, times: number) => void;
}

/** The state shared by all parts of the group state machine. */
export interface GroupContext extends GroupMachineOptions {
  /** Classic groups. */
  readonly groups: Map<string, ClassicGroup>;
  /** All other groups. A classic group with the same name is about to be replaced. */
  readonly batched: Map<string, BatchedGroup>;
  /** The ids of groups that were read from records which are not known to be committed. */
  readonly groupsInTail: ReadonlySet<string>;
  readonly offsets: OffsetStore;
  readonly usage: GroupUsage;
  readonly deadlines: Deadlines;
  readonly rebalances: Rebalances;
  /** The time of the event that is being handled. */
  readonly now: Moment;
  /** The partition has loaded, so groups also have transient state. */
  readonly isServing: boolean;
  respond<A extends GroupApi>(waiter: Waiter, api: A, reply: GroupReplies[A]): void;
  append(records: readonly GroupRecord[], outcome: AppendOutcome, producer?: MachineProducer): void;
  send(message: GroupMessage): void;
  /**
   * Runs when the earlier appends are decided, which may be at once. `errorCode` 0: their records are committed;
   * otherwise some are not, or not yet.
   */
  whenDecided(run: (errorCode: number) => void): void;
}
