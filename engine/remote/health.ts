import { InvariantError } from '../base/assert.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { StoreError } from '../base/object-store.ts';
import { type TierProblem, type TierWork, tierFailureMessage } from '../protocol/tier-report.ts';
import { UnlistedSegments } from './missing-offsets.ts';

/** One kind of work logs a failure at most this often. */
const logEveryMs = 60_000;
/** How long a failure is reported if its work is not retried. */
const forgetAfterMs = 15 * 60_000;
/** Failures are tracked separately for up to this many partitions. The rest are only counted. */
const maxSubjects = 10_000;

/** Another cluster runs on the same prefix of the store. */
export class SharedPrefix extends Error {}

function reasonOf(error: unknown): string {
  if (error instanceof StoreError) return error.reason;
  if (error instanceof SharedPrefix) return 'shared';
  return error instanceof UnlistedSegments ? 'unlisted' : 'other';
}

interface Failure {
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly reason: string;
  readonly message: string;
}

/** Tracks which kinds of work are failing, and why. It logs at most one line a minute for each kind. */
export class TierHealth {
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly failures = new Map<TierWork, Map<string, Failure>>();
  private readonly logged = new Map<TierWork, { atMs: number; unloggedCount: number; isOpen: boolean }>();

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock;
    this.logger = logger;
  }

  /** `subject`: the partition, if the failure may concern only one. */
  failed(work: TierWork, error: unknown, subject = ''): void {
    // All work on the tier reports its errors here and retries, which must not hide a bug.
    if (error instanceof InvariantError) throw error;
    const failures = this.failures.get(work) ?? new Map<string, Failure>();
    this.failures.set(work, failures);
    const lastMs = this.clock.wallMs();
    const reason = reasonOf(error);
    const message = error instanceof Error ? error.message : String(error);
    const key = failures.has(subject) || failures.size < maxSubjects ? subject : '';
    failures.set(key, { sinceMs: failures.get(key)?.sinceMs ?? lastMs, lastMs, reason, message });
    const atMs = this.clock.monotonicMs();
    const logged = this.logged.get(work);
    if (logged !== undefined && atMs - logged.atMs < logEveryMs) {
      logged.unloggedCount++;
      return;
    }
    const fields = { reason, cause: message, ...(subject !== '' && { partition: subject }) };
    this.logger.warn({ ...fields, failures: (logged?.unloggedCount ?? 0) + 1 }, tierFailureMessage({ work, reason }));
    this.logged.set(work, { atMs, unloggedCount: 0, isOpen: true });
  }

  succeeded(work: TierWork, subject = ''): void {
    const failures = this.failures.get(work);
    const logged = this.logged.get(work);
    if (failures?.delete(subject) !== true || failures.size > 0 || logged?.isOpen !== true) return;
    logged.isOpen = false;
    this.logger.info({ work }, 'tiered storage has recovered');
  }

  /** This broker has no more work for the partition. */
  forget(subject: string): void {
    for (const failures of this.failures.values()) failures.delete(subject);
  }

  /** Returns the latest cause and the time of the first failure for each kind of work. */
  problems(): TierProblem[] {
    const oldestMs = this.clock.wallMs() - forgetAfterMs;
    return [...this.failures].flatMap(([work, failures]) => {
      for (const [subject, { lastMs }] of failures) if (lastMs < oldestMs) failures.delete(subject);
      const all = [...failures.values()];
      if (all.length === 0) return [];
      const { reason, message } = all.reduce((a, b) => (b.lastMs >= a.lastMs ? b : a));
      return [{ work, reason, message, sinceMs: Math.min(...all.map(({ sinceMs }) => sinceMs)) }];
    });
  }
}
