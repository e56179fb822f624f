import type { DirectoryId, LeaderEpoch, NodeId, Offset, TimestampMs } from '../base/brands.ts';
import type { BatchIdentity, EpochSample } from '../forks/fork-search.ts';
import type { LogLoss, LossCause } from './loss-states.ts';

/**
 * Identifies a replica. A node that returns with an empty disk keeps its ID but has a new directory ID. The zero UUID
 * means unknown.
 */
export interface ReplicaKey {
  readonly id: NodeId;
  readonly directoryId: DirectoryId;
}

export interface OffsetAndEpoch {
  readonly offset: Offset;
  readonly epoch: LeaderEpoch;
}

export interface VoterEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Voter extends ReplicaKey {
  readonly endpoints: readonly VoterEndpoint[];
  readonly minKraftVersion: number;
  readonly maxKraftVersion: number;
}

/**
 * The part of the log that the machine reads. It shows what the driver did before the event; the machine itself keeps
 * track of the effects of the current step.
 */
export interface RaftLogView {
  /**
   * The first offset that the log still has, and the epoch of the record before it (0, 0 for a log from the beginning).
   */
  start(): OffsetAndEpoch;
  /** The next offset to be written and the epoch of the last record. Read only at the start and after a snapshot. */
  end(): OffsetAndEpoch;
  /** The end of the largest epoch not above `epoch`; the log's start if there is none. */
  endOfEpoch(epoch: LeaderEpoch): OffsetAndEpoch;
  latestSnapshot(): OffsetAndEpoch | null;
  /** The batches to compare with a leader's, in order. */
  samples(): readonly LogSample[];
  /** A batch that begins shortly before this offset, if one is remembered. */
  sampleBefore(offset: Offset): LogSample | undefined;
  /** The batch that precedes all samples, if a snapshot describes it. */
  snapshotSample(): SnapshotSample | undefined;
}

/** Why a voter with a loss takes no part in elections. */
export type Wait = { readonly cause: LossCause['kind'] } /** These voters have not reported their log ends. */ & (
  | { readonly kind: 'absent-voters'; readonly ids: readonly NodeId[] }
  /** This observer has more committed records than the best voter. */
  | {
      readonly kind: 'longer-on-broker';
      readonly id: NodeId;
      readonly brokerOffset: Offset;
      readonly bestOffset: Offset;
    }
  | { readonly kind: 'bad-records' }
  | { readonly kind: 'voters-in-doubt' }
);

/** Why a replica does not follow the leader with this ID and epoch. */
export interface Conflict {
  /**
   * - `leader-lacks-records`: following it would discard committed records.
   * - `older-leader`: it keeps its majority in an epoch that the replica has left, or knows another leader of.
   */
  readonly kind: 'leader-lacks-records' | 'older-leader';
  readonly id: NodeId;
  readonly epoch: LeaderEpoch;
}

export type Obstacle = Wait | Conflict;

/** What must be durable before any response is sent: the file `quorum-state`. */
export interface ElectionState {
  readonly epoch: LeaderEpoch;
  /** -1 if none is known. */
  readonly leaderId: NodeId;
  readonly voted: ReplicaKey | null;
  readonly loss?: LogLoss;
}

export type ControlRecord =
  | {
      readonly kind: 'leader-change';
      readonly leaderId: NodeId;
      readonly voters: readonly ReplicaKey[];
      readonly granting: readonly ReplicaKey[];
    }
  | { readonly kind: 'kraft-version'; readonly version: number }
  | { readonly kind: 'voters'; readonly voters: readonly Voter[] }
  /** A record from another leader that this release does not know; it only takes up its offset. */
  | { readonly kind: 'other' };

/** A batch from the leader, unchanged. The driver owns `bytes`; the machine only passes them on. */
export interface ReplicatedBatch extends BatchIdentity {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly timestampMs: TimestampMs;
  readonly control: readonly ControlRecord[] | null;
  readonly bytes: Uint8Array;
}

/** A batch of this replica's log that the leader must have unchanged, unless one of the two has truncated it. */
export interface LogSample extends BatchIdentity, EpochSample {
  /** The end of the log before the batch. */
  readonly before: OffsetAndEpoch;
  readonly lastOffset: Offset;
}

/** The last batch of a snapshot, of which the snapshot's header has only the timestamp. */
export interface SnapshotSample extends EpochSample {
  /** The offset of the snapshot's last record, and the assumed epoch of the record before it. */
  readonly before: OffsetAndEpoch;
  readonly timestampMs: TimestampMs;
}

export type ComparedSample = LogSample | SnapshotSample;

/** The reasons for rejecting a kraft.version change. */
export type KraftUpgradeRejection = 'not-leader' | 'downgrade' | 'not-supported-by-all';

/** Errors between replicas; one module maps them to the protocol's codes. */
export type RaftError =
  | 'none'
  /** FENCED_LEADER_EPOCH: epoch fencing, the sender's epoch is older. */
  | 'fenced-epoch'
  /** UNKNOWN_LEADER_EPOCH: the receiver's epoch is older. */
  | 'unknown-epoch'
  /** NOT_LEADER_OR_FOLLOWER. */
  | 'not-leader'
  /** INVALID_VOTER_KEY: meant for another directory. */
  | 'invalid-voter-key'
  /** INVALID_REQUEST. */
  | 'invalid-request'
  /** SNAPSHOT_NOT_FOUND. */
  | 'snapshot-not-found'
  /** POSITION_OUT_OF_RANGE. */
  | 'position-out-of-range'
  /** VOTER_NOT_FOUND. */
  | 'voter-not-found'
  /** DUPLICATE_VOTER: the id already belongs to a voter. */
  | 'duplicate-voter'
  /** REQUEST_TIMED_OUT: the new voter has not caught up yet. */
  | 'lagging'
  /** UNSUPPORTED_VERSION: kraft.version forbids it. */
  | 'unsupported-version'
  /** REQUEST_TIMED_OUT: not now; an earlier change is not yet committed. */
  | 'busy';

export interface VoteRequest {
  readonly kind: 'vote';
  readonly candidate: ReplicaKey;
  /** In a pre-vote, the candidate's current epoch; in a vote, the epoch that it wants to lead. */
  readonly epoch: LeaderEpoch;
  /** The intended recipient. */
  readonly voter: ReplicaKey;
  readonly lastOffset: Offset;
  readonly lastEpoch: LeaderEpoch;
  readonly preVote: boolean;
  /** The voters whose removal the candidate does not know to be committed. Apache Kafka does not send them. */
  readonly voterIds?: readonly NodeId[];
}

export interface BeginEpochRequest {
  readonly kind: 'begin-epoch';
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  readonly voter: ReplicaKey;
  readonly endpoints: readonly VoterEndpoint[];
}

export interface EndEpochRequest {
  readonly kind: 'end-epoch';
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  /** Best successor first. */
  readonly preferred: readonly ReplicaKey[];
}

export interface FetchRequest {
  readonly kind: 'fetch';
  readonly replica: ReplicaKey;
  readonly epoch: LeaderEpoch;
  readonly offset: Offset;
  readonly lastEpoch: LeaderEpoch;
  /**
   * The high watermark that the sender knows, -1 for none: if there is a newer one, the response comes without delay
   * (KIP-1166).
   */
  readonly highWatermark: Offset;
  readonly maxWaitMs: number;
}

export interface FetchSnapshotRequest {
  readonly kind: 'fetch-snapshot';
  readonly replica: ReplicaKey;
  readonly epoch: LeaderEpoch;
  readonly snapshot: OffsetAndEpoch;
  readonly positionBytes: number;
}

export interface UpdateVoterRequest {
  readonly kind: 'update-voter';
  readonly epoch: LeaderEpoch;
  readonly voter: Voter;
}

/** Promotes an observer to a voter. */
export interface AddVoterRequest {
  readonly kind: 'add-voter';
  readonly voter: Voter;
  /** False: the response is sent when the change is written. */
  readonly ackWhenCommitted: boolean;
  readonly timeoutMs: number;
}

export interface RemoveVoterRequest {
  readonly kind: 'remove-voter';
  readonly voter: ReplicaKey;
  readonly timeoutMs: number;
}

export type ChangeVotersRequest = UpdateVoterRequest | AddVoterRequest | RemoveVoterRequest;

export type RaftRequest =
  VoteRequest | BeginEpochRequest | EndEpochRequest | FetchRequest | FetchSnapshotRequest | ChangeVotersRequest;

interface Response {
  readonly error: RaftError;
  /** The responder's current leader (-1 for none) and epoch, which every response includes. */
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
}

export interface VoteResponse extends Response {
  readonly kind: 'vote';
  readonly granted: boolean;
  /** The peer does not support pre-votes and was not asked, so this says nothing about its epoch. */
  readonly isAssumed?: true;
}
export interface BeginEpochResponse extends Response {
  readonly kind: 'begin-epoch';
}
export interface EndEpochResponse extends Response {
  readonly kind: 'end-epoch';
}
export interface FetchResponse extends Response {
  readonly kind: 'fetch';
  readonly highWatermark: Offset;
  /** If set, the follower's log diverges from the leader's at or before this end. */
  readonly diverging: OffsetAndEpoch | null;
  /** If set, the follower must load this snapshot first. */
  readonly snapshot: OffsetAndEpoch | null;
  readonly batches: readonly ReplicatedBatch[];
}
export interface FetchSnapshotResponse extends Response {
  readonly kind: 'fetch-snapshot';
  readonly snapshot: OffsetAndEpoch;
  readonly sizeBytes: number;
  readonly positionBytes: number;
  readonly bytes: Uint8Array;
}
export interface ChangeVotersResponse extends Response {
  readonly kind: 'change-voters';
}

export type RaftResponse =
  VoteResponse | BeginEpochResponse | EndEpochResponse | FetchResponse | FetchSnapshotResponse | ChangeVotersResponse;

export type RaftEvent =
  /** Sent once, before all others. */
  | { readonly type: 'start' }
  /** Time has passed: at or after `nextDeadlineMs`, or at any other moment. */
  | { readonly type: 'tick' }
  /** `id` identifies the request in the later `respond` effect. */
  | { readonly type: 'request'; readonly id: number; readonly request: RaftRequest }
  | { readonly type: 'response'; readonly correlation: number; readonly response: RaftResponse }
  /** The request will get no response: the connection dropped, or was refused. */
  | { readonly type: 'no-response'; readonly correlation: number }
  /** The complete set of nodes whose hosts have not responded for `silenceMs`. */
  | { readonly type: 'silent-hosts'; readonly ids: readonly NodeId[]; readonly silenceMs: number }
  /** This node, as leader, has written records in the current epoch; they end at `endOffset`. */
  | { readonly type: 'appended'; readonly endOffset: Offset }
  /** Records below `offset` are durable. */
  | { readonly type: 'flushed'; readonly offset: Offset }
  /** The snapshot of a `snapshot-complete` effect is in place, and the log starts after it. */
  | { readonly type: 'snapshot-installed'; readonly voters: readonly Voter[] | null; readonly kraftVersion: number }
  /** The snapshot of a `snapshot-complete` effect arrived damaged and was deleted. */
  | { readonly type: 'snapshot-damaged' }
  /** Sets kraft.version. This node must be the leader, and `Raft.kraftUpgradeError` must return null. */
  | { readonly type: 'upgrade-kraft-version'; readonly version: number }
  /** An operator lets this node take part in elections without the records that it has lost. */
  | { readonly type: 'loss-accepted' }
  /** Give up leadership of `epoch`, and name successors. */
  | { readonly type: 'resign'; readonly epoch: LeaderEpoch };

/**
 * Effects, to be executed in order. Log changes and notifications apply immediately. `send`, `respond` and disk writes
 * of the log wait until every earlier `persist` is durable.
 */
export type RaftEffect =
  | { readonly type: 'persist'; readonly state: ElectionState }
  /** Write one control batch in `epoch`; the log's end moves at once. */
  | { readonly type: 'append-control'; readonly epoch: LeaderEpoch; readonly records: readonly ControlRecord[] }
  /** Write the leader's batches unchanged; the log's end moves at once. */
  | { readonly type: 'append-batches'; readonly batches: readonly ReplicatedBatch[] }
  /** Remove records at and above `offset`; the log's end moves at once. */
  | { readonly type: 'truncate'; readonly offset: Offset }
  /** A `to` below -1 refers to the bootstrap server with the index `-2 - to`. */
  | { readonly type: 'send'; readonly correlation: number; readonly to: NodeId; readonly request: RaftRequest }
  /** For 'fetch' with `readFrom` ≥ 0 the driver adds records from there; for 'fetch-snapshot' the file's bytes and size. */
  | { readonly type: 'respond'; readonly id: number; readonly response: RaftResponse; readonly readFrom: Offset }
  | { readonly type: 'high-watermark'; readonly offset: Offset }
  | { readonly type: 'leader'; readonly leaderId: NodeId; readonly epoch: LeaderEpoch }
  /** This node leads, and everything up to and including its own epoch's first batch is committed. */
  | { readonly type: 'became-leader'; readonly epoch: LeaderEpoch; readonly epochStart: Offset }
  | { readonly type: 'resigned'; readonly epoch: LeaderEpoch }
  /** A part of the leader's snapshot, in order; position 0 starts again from the beginning. */
  | {
      readonly type: 'snapshot-bytes';
      readonly id: OffsetAndEpoch;
      readonly positionBytes: number;
      readonly bytes: Uint8Array;
    }
  /**
   * Put the snapshot in place, let the log start after it, and respond with `snapshot-installed` or `snapshot-damaged`.
   */
  | { readonly type: 'snapshot-complete'; readonly id: OffsetAndEpoch }
  /** The quorum goes on from `end`, without records that were durable here. */
  | { readonly type: 'records-lost'; readonly end: OffsetAndEpoch }
  /** The log was truncated at `firstOffset`, because a quorum that was rolled back has used `epoch` again. */
  | {
      readonly type: 'epoch-reused';
      readonly epoch: LeaderEpoch;
      readonly firstOffset: Offset;
      readonly endOffset: Offset;
    }
  | { readonly type: 'obstacle'; readonly obstacle: Obstacle | null }
  /** The voter set in force changed (also by truncation). */
  | { readonly type: 'voters'; readonly voters: readonly Voter[] };

export interface RaftOptions {
  readonly local: ReplicaKey;
  /** This node's endpoints, for BeginQuorumEpoch and its own entry in the voter set. */
  readonly endpoints: readonly VoterEndpoint[];
  /** False on a node that is only a broker: it never becomes a candidate, whatever the voter set says. */
  readonly canBeVoter: boolean;
  /** controller.quorum.auto.join.enable: a node that is not a voter asks to become one. */
  readonly autoJoin?: boolean;
  /** Without `autoJoin`, a node that is not a voter takes the place of one that has its node ID. */
  readonly replacesVoter?: boolean;
  /** How many bootstrap servers can be asked while no leader is known. */
  readonly bootstrapServers: number;
  /** controller.quorum.election.timeout.ms */
  readonly electionTimeoutMs: number;
  /** controller.quorum.election.backoff.max.ms */
  readonly electionBackoffMaxMs: number;
  /** controller.quorum.fetch.timeout.ms */
  readonly fetchTimeoutMs: number;
  /** controller.quorum.request.timeout.ms */
  readonly requestTimeoutMs: number;
  /** controller.quorum.retry.backoff.ms */
  readonly retryBackoffMs: number;
}

export const defaultRaftTimings = {
  electionTimeoutMs: 1000,
  electionBackoffMaxMs: 1000,
  fetchTimeoutMs: 2000,
  requestTimeoutMs: 2000,
  retryBackoffMs: 20,
} as const;
