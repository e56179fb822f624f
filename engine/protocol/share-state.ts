/** The durable state of share partitions (KIP-932), as a shard reads and writes it. Offsets are numbers. */

/** The topic whose partitions store the state of share partitions. */
export const shareStateTopic = '__share_group_state';

/** A share partition: one partition of a topic, as one share group reads it. */
export interface ShareKey {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/** Records with the same state and count. States: 0 available, 2 acknowledged, 3 archiving, 4 archived. */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

export interface StateWrite {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  /** -1: it stays as it is. */
  readonly startOffset: number;
  /** How many records from the start offset on are acknowledged or archived (KIP-1226); -1: not known. */
  readonly deliveryCompleteCount: number;
  /** Only the records that changed. */
  readonly stateBatches: readonly StateBatch[];
}

export interface StateOutcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export interface StateRead extends StateOutcome {
  readonly stateEpoch: number;
  /** -1: not set yet, so the group's `share.auto.offset.reset` decides. */
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
}

export interface StateSummary extends StateOutcome {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
}

/**
 * A shard's client of the share coordinators, on this node or on others. It creates the state topic, finds the
 * coordinator, and tries again while that is loading or moving. Each `done` is called once, never before the method has
 * returned. The calls for one share partition take effect, and end, in the order in which they were made.
 */
export interface ShareStateClient {
  /** Sets the start offset and forgets all batches. */
  initialize(key: ShareKey, stateEpoch: number, startOffset: number, done: (outcome: StateOutcome) => void): void;
  /** Records the leader epoch, so that writes of earlier leaders are refused from now on. */
  read(key: ShareKey, leaderEpoch: number, done: (state: StateRead) => void): void;
  /** Done when the change is committed. */
  write(key: ShareKey, change: StateWrite, done: (outcome: StateOutcome) => void): void;
  delete(key: ShareKey, done: (outcome: StateOutcome) => void): void;
  summary(key: ShareKey, done: (summary: StateSummary) => void): void;
}
