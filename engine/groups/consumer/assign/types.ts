/** Partitions by topic id. */
export type AssignedPartitions = ReadonlyMap<string, readonly number[]>;

export interface AssignedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Topic ids. */
  readonly subscribed: ReadonlySet<string>;
  /** The current target assignment. */
  readonly assignment: AssignedPartitions;
}

export interface TopicSummary {
  readonly topicId: string;
  readonly name: string;
  readonly partitions: number;
}

/** Plain data, so that another thread can compute the assignment. */
export interface AssignmentTask {
  readonly members: readonly AssignedMember[];
  readonly topics: ReadonlyMap<string, TopicSummary>;
}

/** Decides which member reads which partitions. Returns the new targets by member id. */
export type Assignor = (task: AssignmentTask) => ReadonlyMap<string, AssignedPartitions>;
