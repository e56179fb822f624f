import { type CompletedBatch, completeBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';

export interface ValidateDeepTask {
  /**
   * One batch, from its first byte: a copy, or a view of shared memory that does not change until the job has finished.
   */
  readonly batch: Uint8Array;
  readonly config: ValidationConfig;
  readonly nowMs: number;
}

/** Background job: checks batches that are too expensive for the shard, and recompresses them if their topic requires it. */
export default function validateDeep(tasks: readonly ValidateDeepTask[]): Promise<CompletedBatch[]> {
  return Promise.all(
    tasks.map(({ batch, config, nowMs }) => completeBatch(batch, config, nowMs, checksum, compression)),
  );
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { validateDeep as 'module.exports' };
