import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { type PackedOutcomes, type PackedTask, packOutcomes, unpackTask } from '../batch-job.ts';

/** Background job: checks batches that are too expensive for the shard, and recompresses them if their topic requires it. */
export default async function validateDeep(tasks: readonly PackedTask[]): Promise<PackedOutcomes> {
  const outcomes = tasks
    .map(unpackTask)
    .map(({ batch, config, nowMs }) => completeBatch(batch, config, nowMs, checksum, compression));
  return packOutcomes(await Promise.all(outcomes));
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { validateDeep as 'module.exports' };
