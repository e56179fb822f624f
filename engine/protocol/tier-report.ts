/** What the remote thread tells about itself, for metrics and for `millrace status`. */

export type TierWork = 'copy' | 'delete' | 'read' | 'metadata';

export interface TierProblem {
  readonly work: TierWork;
  /** A StoreFailure, or `other`. */
  readonly reason: string;
  readonly message: string;
  /** Wall clock of the first failure. */
  readonly sinceMs: number;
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
] as const;
export type TierGauge = (typeof tierGauges)[number];

export type TierFigures = Record<TierCounter | TierGauge, number>;

export interface TierReport {
  readonly problems: readonly TierProblem[];
  /** With the counts of topics that are gone. */
  readonly total: TierFigures;
  readonly topics: readonly (readonly [topic: string, figures: TierFigures])[];
  /** How long copies have waited for their quota. */
  readonly copyThrottledMs: number;
}
