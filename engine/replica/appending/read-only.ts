/** How a partition refuses appends while a restore or a mirror writes to it. */

import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import type { TopicMirror, TopicSettings } from '../common/host.ts';
import type { Append } from './append.ts';

export function isReadOnly({ restoreSource = '', mirror }: TopicSettings): boolean {
  return restoreSource !== '' || mirror !== undefined;
}

/** Producers retry during a restore or a promotion, which end by themselves, and fail at once otherwise. */
export function readOnlyError(mirror: TopicMirror | undefined, { origin }: Append): number {
  if (mirror === undefined) return errorCode.NOT_ENOUGH_REPLICAS;
  // With this code, a coordinator ends a transaction without a marker in this partition.
  if (origin === 'coordinator') return errorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT;
  return mirror.isStopped ? errorCode.NOT_ENOUGH_REPLICAS : errorCode.POLICY_VIOLATION;
}

export function readOnlyDetail(
  topic: string,
  mirror: TopicMirror | undefined,
  code: number,
): ProduceDetail | undefined {
  if (mirror === undefined || code !== errorCode.POLICY_VIOLATION) return undefined;
  return { message: `The topic ${topic} is read-only until the mirror ${mirror.name} is promoted.`, recordErrors: [] };
}
