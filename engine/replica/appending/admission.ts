/** Decides whether an online partition accepts an append now, whatever its batch contains. */

import type { NodeId } from '../../base/brands.ts';
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import type { TopicMirror } from '../common/host.ts';
import type { Append } from './append.ts';
import type { DiskUser } from './disk-admission.ts';
import { diskError, diskRejection } from './disk-admission.ts';

export interface AdmittingReplica extends DiskUser {
  readonly role: 'leader' | 'follower';
  readonly isReadOnly: boolean;
  readonly minInsyncReplicas: ConfiguredMinIsr;
  readonly leadership: {
    readonly isr: readonly NodeId[];
    effectiveMinIsr(minInsyncReplicas: ConfiguredMinIsr): number;
  } | null;
  readonly sleepState: { wake(): void };
}

/** 0, or the error code of the response. */
export function admissionError(partition: AdmittingReplica, append: Append): number {
  if (partition.role !== 'leader') return errorCode.NOT_LEADER_OR_FOLLOWER;
  if (partition.log.failure !== null) return errorCode.KAFKA_STORAGE_ERROR;
  if (partition.isReadOnly && append.origin !== 'replication') return readOnlyError(partition.mirror, append);
  const rejected = diskError(partition, append);
  if (rejected !== 0) return rejected;
  const { leadership } = partition;
  if (leadership === null || append.acks !== -1) return 0;
  const isEnough = leadership.isr.length >= leadership.effectiveMinIsr(partition.minInsyncReplicas);
  // After a restart, followers queue to rejoin their ISRs. Waking the partition gives its followers priority.
  if (!isEnough) partition.sleepState.wake();
  return isEnough ? 0 : errorCode.NOT_ENOUGH_REPLICAS;
}

/** Explains such an error code to the producer, if the code alone does not. */
export function admissionDetail(partition: AdmittingReplica, code: number): ProduceDetail | undefined {
  if (code === errorCode.KAFKA_STORAGE_ERROR) return diskRejection(partition);
  const { mirror, identity } = partition;
  if (mirror === undefined || code !== errorCode.POLICY_VIOLATION) return undefined;
  const message = `The topic ${identity.topic} is read-only until the mirror ${mirror.name} is promoted.`;
  return { message, recordErrors: [] };
}

/** Producers retry during a restore or a promotion, which end by themselves, and fail at once otherwise. */
function readOnlyError(mirror: TopicMirror | undefined, { origin }: Append): number {
  if (mirror === undefined) return errorCode.NOT_ENOUGH_REPLICAS;
  // With this code, a coordinator ends a transaction without a marker in this partition.
  if (origin === 'coordinator') return errorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT;
  return mirror.isStopped ? errorCode.NOT_ENOUGH_REPLICAS : errorCode.POLICY_VIOLATION;
}
