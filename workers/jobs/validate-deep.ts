import { type CompletedBatch, completeBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';
import { checksum } from '#native/checksum.ts';
import { reusingCompression } from '#native/compression.ts';

export interface ValidateDeepTask {
  /**
   * One batch, from its first byte: a copy, or a view of shared memory that does not change until the job has finished.
   */
  readonly batch: Uint8Array;
  readonly config: ValidationConfig;
  readonly nowMs: number;
}

/**
 * Background job: checks a compressed batch that is too large for the shard, and recompresses it if its topic requires
 * that.
 */
export default function validateDeep(task: ValidateDeepTask): Promise<CompletedBatch> {
  return completeBatch(task.batch, task.config, task.nowMs, checksum, reusingCompression);
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { validateDeep as 'module.exports' };
