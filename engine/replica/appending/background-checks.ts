import { batchLimits } from '../../base/limits.ts';
import type { CompletedBatch } from '../../log/validation/complete-batch.ts';
import type { ValidationConfig } from '../../log/validation/validation-types.ts';
import type { BatchJobs } from '../common/host.ts';
import type { Append } from './append.ts';

/**
 * The batches of one partition that the background pool is checking, or has checked. Validation has no side effects, so
 * several may be checked at once, and are still appended in the order in which they arrived.
 */
export class BackgroundChecks {
  readonly #jobs: BatchJobs;
  readonly #checks = new Map<Append, { outcome?: CompletedBatch; resume?: () => void }>();

  constructor(jobs: BatchJobs) {
    this.#jobs = jobs;
  }

  /** Each check may hold a replacement of `max.message.bytes` until the earlier ones are done. */
  get isFull(): boolean {
    return this.#checks.size >= batchLimits.checksPerPartition;
  }

  has(append: Append): boolean {
    return this.#checks.has(append);
  }

  begin(append: Append, config: ValidationConfig, nowMs: number, expectedBytes: number): void {
    const check: { outcome?: CompletedBatch; resume?: () => void } = {};
    this.#checks.set(append, check);
    const checked = (outcome: CompletedBatch): void => {
      check.outcome = outcome;
      check.resume?.();
    };
    const batch = append.bytes.subarray(append.from, append.from + append.length);
    this.#jobs.checkBatch(batch, config, nowMs, checked, expectedBytes);
  }

  /**
   * Returns true, and calls `resume` later, if the batch is still being checked. No response may be sent before that,
   * because it would release the memory that the job reads.
   */
  mustAwait(append: Append, resume: () => void): boolean {
    const check = this.#checks.get(append);
    if (check === undefined || check.outcome !== undefined) return false;
    check.resume = resume;
    return true;
  }

  /** Removes a finished check. */
  take(append: Append): CompletedBatch | undefined {
    const outcome = this.#checks.get(append)?.outcome;
    this.#checks.delete(append);
    return outcome;
  }
}
