import type { PartitionLog } from '../../log/partition-log.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { Append } from '../appending/append.ts';
import type { PartitionIdentity } from '../common/partition-identity.ts';

/** What delayed records need from their partition. */
export interface DelayTarget {
  readonly identity: PartitionIdentity;
  readonly name: string;
  readonly role: 'leader' | 'follower';
  readonly leaderEpoch: number;
  /** Nothing is delivered in a restored or mirrored log: the copies may be among the records still to come. */
  readonly isReadOnly?: boolean;
  readonly hasLog: boolean;
  readonly isOnline: boolean;
  readonly log: PartitionLog;
  readonly validation: ValidationConfig;
  /** If not, a corrupt batch cannot be repaired, so it is skipped. */
  readonly hasOtherReplicas?: boolean;
  readonly readFailures?: { failed(error: Error, offset: number): void };
  whenOpen(action: () => void): void;
}

/** Accepts broker-generated batches. */
export interface InternalAppends {
  pushInternal(append: Append): void;
}
