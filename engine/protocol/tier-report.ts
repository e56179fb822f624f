/** The remote thread's status report, for metrics and `millrace status`. */
import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';

export type TierWork = 'copy' | 'delete' | 'read' | 'metadata';

/** The consequence of a failure in each kind of work. */
export const tierFailureMessages: Readonly<Record<TierWork, string>> = {
  copy: 'segments cannot be uploaded to tiered storage, and stay on disk',
  delete: 'segments cannot be deleted from tiered storage',
  read: 'tiered storage cannot be read',
  metadata: 'the list of tiered segments cannot be read or written',
};

export interface TierProblem {
  readonly work: TierWork;
  /** A StoreFailure, `unlisted` (records are in no listed segment), `shared` (with another cluster), or `other`. */
  readonly reason: string;
  readonly message: string;
  /** Wall clock of the first failure. */
  readonly sinceMs: number;
}

export function tierFailureMessage({ work, reason }: Pick<TierProblem, 'work' | 'reason'>): string {
  return reason === 'shared' ? 'tiered storage is shared with another cluster' : tierFailureMessages[work];
}

export const tierCounters = [
  'copyRequests',
  'copyBytes',
  'copyErrors',
  'deleteRequests',
  'deleteErrors',
  'fetchRequests',
  'fetchBytes',
  'fetchErrors',
  'auxStateRequests',
  'auxStateErrors',
] as const;
export type TierCounter = (typeof tierCounters)[number];

/** Sums over the partitions that the broker leads. */
export const tierGauges = [
  'copyLagBytes',
  'copyLagSegments',
  'deleteLagBytes',
  'deleteLagSegments',
  'sizeBytes',
  'segmentCount',
  'unlistedOffsets',
] as const;
export type TierGauge = (typeof tierGauges)[number];

export type TierMetrics = Record<TierCounter | TierGauge, number>;

export interface TierReport {
  readonly problems: readonly TierProblem[];
  /** Includes the counts of removed topics. */
  readonly total: TierMetrics;
  readonly topics: readonly (readonly [topic: string, figures: TierMetrics])[];
  /** How long uploads have waited for their quota. */
  readonly copyThrottledMs: number;
  /** Failed renewals of S3 credentials that were still valid. The thread that opened the store adds it. */
  readonly failedRenewals?: number;
}

/** The location and health of a broker's tiered storage. */
export interface TierStatus {
  /** `s3://bucket/` or a directory, and the prefix of all keys there. */
  readonly address: string;
  readonly prefix: string;
  readonly layout: 'aiven' | 'local';
  /** The list of tiered segments is loaded. That begins when the cluster has its first tiered topic. */
  readonly isLoaded: boolean;
  readonly total: TierMetrics;
  readonly problems: readonly TierProblem[];
  /** Tiered bytes of the partitions that the broker leads, for topics that have some. */
  readonly topics: readonly TieredSize[];
  /** What the properties file asks of `__remote_log_metadata`, which DescribeConfigs hides. */
  readonly topicProperties: readonly TopicProperty[];
}

export interface TopicProperty {
  /** Without the prefix `rlmm.config.`. */
  readonly name: string;
  readonly value: number;
}

export interface TieredSize {
  readonly topic: string;
  readonly sizeBytes: number;
}

/** The response to DescribeTierStatus. It is `silent` if the remote thread does not respond. */
export type TierStatusResponse = TierStatus | 'silent';

const figuresShape = shape.fields<TierMetrics>(
  Object.fromEntries([...tierCounters, ...tierGauges].map((name) => [name, shape.finite])) as Record<
    keyof TierMetrics,
    shape.Shape<number>
  >,
);

const tierStatusShape = shape.fields<TierStatus>({
  address: v.string(),
  prefix: v.string(),
  layout: shape.oneOf('aiven', 'local'),
  isLoaded: v.boolean(),
  total: figuresShape,
  problems: v.array(
    shape.fields<TierProblem>({
      work: shape.oneOf(...(Object.keys(tierFailureMessages) as TierWork[])),
      reason: v.string(),
      message: v.string(),
      sinceMs: shape.finite,
    }),
  ),
  topics: v.array(shape.fields<TieredSize>({ topic: v.string(), sizeBytes: shape.finite })),
  topicProperties: v.array(shape.fields<TopicProperty>({ name: v.string(), value: shape.finite })),
});

export const tierStatusResponseShape: shape.Shape<TierStatusResponse> = v.lazy((value) =>
  value === 'silent' ? v.literal('silent') : tierStatusShape,
);
