import { type CompletedBatch, completeBatch } from '#engine/log/validation/complete-batch.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import type { BatchTask } from '../batch-job.ts';
import { PayloadChecks } from '../payload-checks.ts';

/** Keeps the compiled schemas for further batches. */
const payloads = new PayloadChecks();

/** Background job: completes the validation of a batch whose topic validates payloads against schemas. */
export default function checkPayloads({ batch, config, nowMs }: BatchTask): Promise<CompletedBatch> {
  return completeBatch(batch, config, nowMs, checksum, compression, payloads);
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { checkPayloads as 'module.exports' };
