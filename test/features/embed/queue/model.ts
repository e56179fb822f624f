/** The invariants of a queue's job runs, which must hold despite worker and broker failures. */

export interface Run {
  readonly job: number;
  /** `partition:offset` */
  readonly place: string;
  /** On the clock that all processes share. */
  readonly startedNs: bigint;
  outcome: 'running' | 'returned' | 'threw';
  /** Whether the worker lost the job's lock, or was killed before the outcome could be stored. */
  isInterrupted: boolean;
}

/** The data of jobs that can only end as dead letters. Healthy jobs are numbered from 0. */
export const badJobs = { crashing: -1, hung: -2, throwing: -3 } as const;

export function violations(jobCount: number, runs: readonly Run[]): string[] {
  const byJob = Map.groupBy(runs, ({ job }) => job);
  const found: string[] = [];
  for (let job = 0; job < jobCount; job++) {
    const own = (byJob.get(job) ?? []).sort((a, b) => Number(a.startedNs - b.startedNs));
    if (!own.some(({ outcome }) => outcome === 'returned')) found.push(`job ${job} was lost`);
    if (new Set(own.map(({ place }) => place)).size > 1) found.push(`job ${job} was stored twice`);
    if (own.slice(0, -1).some(({ outcome, isInterrupted }) => outcome !== 'threw' && !isInterrupted)) {
      found.push(`job ${job} ran again without a reason`);
    }
  }
  return found;
}
