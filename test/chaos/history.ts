/** The history of client operations and their results, which is all that the checkers know about a run. */

export type SendOutcome =
  /** `offset` is that of the first value, or -1 if the broker only recognized the batch as a duplicate. */
  | { readonly kind: 'acknowledged'; readonly offset: number }
  /** Rejected before anything was written. */
  | { readonly kind: 'refused'; readonly error: string }
  /** The batch may or may not have been written. */
  | { readonly kind: 'unknown'; readonly error: string };

/** One produced batch, including all its retries. */
export interface Send {
  readonly producer: number;
  readonly partition: number;
  /** Values are unique across the history. */
  readonly values: readonly string[];
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: SendOutcome;
}

export interface SeenRecord {
  readonly offset: number;
  readonly value: string;
}

/** One response to a consumer. */
export interface Poll {
  readonly consumer: string;
  /** Changes after each seek. Within a session, offsets only increase. */
  readonly session: number;
  readonly partition: number;
  readonly atMs: number;
  readonly records: readonly SeenRecord[];
}

/** The log of one replica at the end of the run. */
export interface ReplicaLog {
  readonly nodeId: number;
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** A digest of each batch's bytes, by base offset. */
  readonly batches: ReadonlyMap<number, string>;
}

export interface History {
  /** In the order in which each producer sent them. */
  readonly sends: readonly Send[];
  /** In the order in which each consumer got them. */
  readonly polls: readonly Poll[];
  /** All records of each partition, read after the cluster had recovered. */
  readonly finalReads: ReadonlyMap<number, readonly SeenRecord[]>;
  readonly replicas: readonly ReplicaLog[];
}

export type FindingKind =
  | 'lost'
  | 'unseen'
  | 'duplicate'
  | 'inconsistent-offset'
  | 'reordered'
  | 'poll-skip'
  | 'poll-back'
  | 'phantom'
  | 'refused-but-written'
  | 'diverged'
  | 'producer-surprise'
  | 'consumer-surprise'
  | 'no-progress'
  | 'node-died';

export interface Finding {
  readonly kind: FindingKind;
  readonly what: string;
}
