import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { QuorumProgress } from '../metadata/quorum-members.ts';
import { errorCode } from '../protocol/errors.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';

/** The part of the metadata log that the controller writes to. */
export interface ControllerLog {
  /** Finalized level of the feature kraft.version. */
  readonly kraftVersion?: number;
  /** Returns why kraft.version cannot be set to this level, or null if it can be or already is. */
  kraftUpgradeError?(level: number): string | null;
  /** Sets kraft.version to the level (KIP-853). Throws like `append`. */
  upgradeKraftVersion?(epoch: LeaderEpoch, level: number): void;
  /** Null unless this node leads. */
  describeQuorum?(): QuorumProgress | null;
  isLeader(): boolean;
  leaderId(): NodeId;
  endOffset(): Offset;
  highWatermark(): Offset;
  /** Whether too many records are uncommitted, in which case `append` rejects new decisions. */
  readonly isBacklogged: boolean;
  /**
   * Throws an error whose `reason` is one of `AppendRejection`; in that case nothing was appended. Records with
   * `continues` complete an earlier decision, and are not refused because of a backlog.
   */
  append(epoch: LeaderEpoch, records: readonly MetadataRecord[], continues?: boolean): Offset;
}

export type AppendRejection = 'not-leader' | 'too-large' | 'backlogged';

/** The reason of a refused append; null for any other error. */
export function appendError(error: unknown): AppendRejection | null {
  if (!(error instanceof Error) || error.name !== 'MetadataLogError' || !('reason' in error)) return null;
  const { reason } = error;
  return reason === 'not-leader' || reason === 'too-large' || reason === 'backlogged' ? reason : null;
}

/** Error codes for clients if a decision cannot be written. */
export const errorCodes = {
  'not-leader': errorCode.NOT_CONTROLLER,
  'too-large': errorCode.POLICY_VIOLATION,
  backlogged: errorCode.REQUEST_TIMED_OUT,
} as const;
