/** The messages of the private APIs DescribeScrub and AlterScrub (docs/decisions/0056). */
import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';
import { type StrayLogName, type StrayLogRemoval, strayLogNamesShape, strayLogRemovalShape } from './stray-report.ts';

/**
 * - repaired: the replica has the records again.
 * - rebuilding: the replica has gone offline, to be replicated again from a verified one.
 * - pending: the repair is not possible yet, and will be retried.
 * - lost: every replica has responded, and none has the records.
 * - discarded: an operator has accepted their loss, or the partition went on because no replica has them.
 */
const corruptionStates = ['repaired', 'rebuilding', 'pending', 'lost', 'discarded'] as const;

export interface PartitionOffsets {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

export interface Corruption extends PartitionOffsets {
  readonly state: (typeof corruptionStates)[number];
  readonly detail: string;
}

export function isUnresolved({ state }: Corruption): boolean {
  return state === 'pending' || state === 'lost';
}

/** The check of the remote segments of the partitions that a broker leads. */
export interface RemoteScrub {
  readonly segmentCount: number;
  /** Segments that lack an object, and partitions that lack segments. */
  readonly missingCount: number;
  /** Descriptions of the first few. */
  readonly missing: readonly string[];
  /** Why the check could not be finished. */
  readonly error?: string | undefined;
}

export interface ScrubPass {
  readonly startedMs: number;
  /** -1 while it runs. */
  readonly endedMs: number;
  /** An operator has started it. */
  readonly isRequested: boolean;
  /** Null: all topics. */
  readonly topics: readonly string[] | null;
  readonly totalLogs: number;
  readonly verifiedLogs: number;
  readonly verifiedBytes: number;
  /** Logs that were offline or unreadable, and the names of the first few. */
  readonly skippedLogs: number;
  readonly skipped: readonly string[];
  /** Absent without tiered storage, and until the local logs are verified. */
  readonly remote?: RemoteScrub | undefined;
}

/** Whether the pass left nothing out, and found all remote segments. */
export function isWholePass({ skippedLogs, remote }: ScrubPass): boolean {
  return skippedLogs === 0 && (remote === undefined || (remote.missingCount === 0 && remote.error === undefined));
}

/** The partitions that a broker does not lead yet, because absent replicas may have more records. */
export interface ReplicaWaits {
  readonly count: number;
  readonly brokers: readonly number[];
  /** The names of the first few. */
  readonly partitions: readonly string[];
}

export interface ScrubStatus {
  /** The running or last pass of this process. */
  readonly pass: ScrubPass | null;
  /** When all logs were last verified; -1 if never. */
  readonly completedMs: number;
  readonly unresolvedCount: number;
  /** The first unresolved ranges, then the latest that were resolved since the pass started. */
  readonly corruptions: readonly Corruption[];
  /** Absent if no partition waits. */
  readonly waits?: ReplicaWaits | undefined;
  /** One for each of the request's `removeStrayLogs`. */
  readonly strayLogRemovals?: readonly StrayLogRemoval[] | undefined;
}

export interface AlterScrubRequest {
  /** Starts a pass, unless one that an operator has started is running. A rate of 0 means no limit. */
  readonly start?: { readonly topics: readonly string[] | null; readonly bytesPerSecond: number } | undefined;
  /** Discards the records in this range that no replica has. */
  readonly acceptLoss?: PartitionOffsets | undefined;
  /** Lets all partitions that wait for absent replicas go on without them. */
  readonly endWaits?: boolean | undefined;
  /** Deletes those of these stray logs that no replica needs. */
  readonly removeStrayLogs?: readonly StrayLogName[] | undefined;
}

const offsetFields = {
  topic: v.string(),
  partition: shape.whole(0),
  firstOffset: shape.whole(0),
  lastOffset: shape.whole(-1),
};
const topicsShape = v.nullable(v.array(v.string()));

export const corruptionShape = shape.fields<Corruption>({
  ...offsetFields,
  state: shape.oneOf(...corruptionStates),
  detail: v.string(),
});

export const alterScrubRequestShape = shape.fields<AlterScrubRequest>({
  start: v.optional(
    shape.fields<NonNullable<AlterScrubRequest['start']>>({ topics: topicsShape, bytesPerSecond: shape.whole(0) }),
  ),
  acceptLoss: v.optional(shape.fields<PartitionOffsets>(offsetFields)),
  endWaits: v.optional(v.boolean()),
  removeStrayLogs: v.optional(strayLogNamesShape),
});

export const scrubStatusShape = shape.fields<ScrubStatus>({
  pass: v.nullable(
    shape.fields<ScrubPass>({
      startedMs: shape.finite,
      endedMs: shape.finite,
      isRequested: v.boolean(),
      topics: topicsShape,
      totalLogs: shape.finite,
      verifiedLogs: shape.finite,
      verifiedBytes: shape.finite,
      skippedLogs: shape.finite,
      skipped: v.array(v.string()),
      remote: v.optional(
        shape.fields<RemoteScrub>({
          segmentCount: shape.finite,
          missingCount: shape.finite,
          missing: v.array(v.string()),
          error: v.optional(v.string()),
        }),
      ),
    }),
  ),
  completedMs: shape.finite,
  unresolvedCount: shape.finite,
  corruptions: v.array(corruptionShape),
  waits: v.optional(
    shape.fields<ReplicaWaits>({
      count: shape.finite,
      brokers: v.array(shape.finite),
      partitions: v.array(v.string()),
    }),
  ),
  strayLogRemovals: v.optional(v.array(strayLogRemovalShape)),
});

/** The explanation for a lost offset range that an operator cannot discard. */
export const lostMarkerDetail = 'a transaction marker is among them, so they cannot be skipped';

/** The start of the explanation for a partition whose leader waits for records that are missing from the end of its log. */
export const missingEndDetail =
  'the partition is unavailable, because these records are missing from the end of its log';

export function isMissingEnd({ detail }: Corruption): boolean {
  return detail.startsWith(missingEndDetail);
}

/** The start of the explanation for records that were given up without an operator. */
export const abandonedDetail = 'the partition went on without them';

export function isAbandoned({ state, detail }: Corruption): boolean {
  return state === 'discarded' && detail.startsWith(abandonedDetail);
}

export function waitText({ count, brokers, partitions }: ReplicaWaits): string {
  const named = partitions.length === 0 ? '' : ` (${partitions.join(', ')}${count > partitions.length ? ', …' : ''})`;
  const subject = count === 1 ? `1 partition${named} waits` : `${count} partitions${named} wait`;
  return `${subject} for the replica on broker ${brokers.join(' or ')}, which may have more records`;
}

export const waitAdvice =
  'Start that broker or bring its log directory back, or go on without its records: `millrace scrub accept-loss --all`';
