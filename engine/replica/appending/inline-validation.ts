import { compressionCodec } from '../../base/codec.ts';
import { batchLimits } from '../../base/limits.ts';
import { validateSmallInflated } from '../../log/validation/inflate-batch.ts';
import { recompressBatch } from '../../log/validation/recompress-batch.ts';
import { keepsCodec, validateBatch } from '../../log/validation/validate-batch.ts';
import type { ValidationStatus } from '../../log/validation/validation-types.ts';
import { ValidationResult } from '../../log/validation/validation-types.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchCodec, batchMaxTimestamp, batchRecordCount, batchSizeBytes } from '../../protocol/records/batch-view.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Append } from './append.ts';
import type { AppendTarget } from './append-target.ts';

/** One result serves all partitions of a thread: it is read before the next validation begins. */
export const result = new ValidationResult();
/**
 * The bytes that this thread has decompressed since its last `submit`. They are capped, so that a request with many
 * batches cannot stall a turn.
 */
let inflatedBytes = 0;
/** The `Compression.costOf` of the batches that it has recompressed since then, which is capped too. */
let compressionCost = 0;

export function resetInlineBudget(): void {
  inflatedBytes = 0;
  compressionCost = 0;
}

/** Validates a partition's batches on the shard, as far as that is cheap enough. The status tells what is left to do. */
export class InlineValidation {
  private readonly target: AppendTarget;
  private readonly host: ReplicaHost;
  /** The compression ratio of the last compressed batch, used to predict which batches are too large for the shard. */
  private inflationRatio = 1;

  constructor(target: AppendTarget, host: ReplicaHost) {
    this.target = target;
    this.host = host;
  }

  /** Whether the shard would recompress the batch itself. */
  isCheap(append: Append): boolean {
    const expectedBytes = this.expectedBytesOf(append);
    const cost = this.costOf(expectedBytes);
    const usesFreeCore = this.host.jobs.inlineRate !== undefined && isWorthOffloading(cost, expectedBytes);
    return cost <= batchLimits.inlineCompressionCost && !usesFreeCore;
  }

  /** Validation has no side effects, so if it throws, only this batch fails and the shard continues. */
  validate({ bytes, from, length }: Append, nowMs: number): ValidationStatus {
    const { validation } = this.target;
    const { checksum, compression, recordWalk, logger } = this.host;
    try {
      const status = validateBatch(bytes, from, length, validation, checksum, nowMs, result, recordWalk);
      if (status === 'needs-recompress')
        return this.recompressHere(bytes, from, bytes.subarray(from + batchHeaderBytes, from + result.batchBytes));
      if (status !== 'needs-inflate' || !this.shouldInflateHere()) return status;
      const recompress = keepsCodec(validation, result.codec) ? undefined : this.recompressHere.bind(this, bytes, from);
      const inflated = validateSmallInflated(
        bytes,
        from,
        validation,
        compression,
        nowMs,
        result,
        recordWalk,
        recompress,
      );
      inflatedBytes += result.inflatedBytes;
      this.updateInflationRatio(result.inflatedBytes, length);
      return inflated;
    } catch (error) {
      logger.error({ err: error, partition: validation.topicPartition }, 'batch validation failed unexpectedly');
      return result.reject(errorCode.UNKNOWN_SERVER_ERROR, 'the check failed', 'The batch could not be checked.');
    }
  }

  /** A batch that needs the background pool anyway would be decompressed twice. */
  private shouldInflateHere(): boolean {
    const { validation } = this.target;
    const expectedBytes = result.batchBytes * this.inflationRatio;
    if (validation.schemas?.ofPayloads === true) return false;
    if (!keepsCodec(validation, result.codec) && !this.isAffordable(expectedBytes)) return false;
    return expectedBytes <= batchLimits.nativeInlineInflateBytes && inflatedBytes < batchLimits.inflatedBytesPerTurn;
  }

  /** The status stays `needs-recompress` if the batch is too expensive for the shard. */
  private recompressHere(bytes: Uint8Array, from: number, records: Uint8Array): ValidationStatus {
    if (!this.isAffordable(records.length)) return 'needs-recompress';
    const cost = this.costOf(records.length);
    compressionCost += cost;
    if (isWorthOffloading(cost, records.length)) this.host.jobs.inlineRate?.record(cost);
    const { checksum, compression } = this.host;
    return recompressBatch(bytes.subarray(from), records, this.target.validation, checksum, compression, result);
  }

  private isAffordable(recordBytes: number): boolean {
    const cost = this.costOf(recordBytes);
    if (cost > batchLimits.inlineCompressionCost || compressionCost >= batchLimits.compressionCostPerTurn) return false;
    return !isWorthOffloading(cost, recordBytes) || (this.host.jobs.inlineRate?.waitMs() ?? 0) === 0;
  }

  private costOf(recordBytes: number): number {
    const { targetCodec, targetLevel } = this.target.validation;
    return this.host.compression.costOf(targetCodec!, recordBytes, targetLevel);
  }

  updateInflationRatio(bytes: number, batchBytes: number): void {
    if (bytes > 0) this.inflationRatio = bytes / batchBytes;
  }

  expectedBytesOf({ bytes, from, length }: Append): number {
    return length * (batchCodec(bytes, from) === compressionCodec.none ? 1 : this.inflationRatio);
  }
}

/** This node built the batch, so it needs no validation. */
export function acceptInternal({ bytes, from }: Append): ValidationStatus {
  result.begin();
  result.batchBytes = batchSizeBytes(bytes, from);
  result.recordCount = batchRecordCount(bytes, from);
  result.maxTimestampMs = batchMaxTimestamp(bytes, from);
  return (result.status = 'ok');
}

/** Passing a batch to another thread and back has a fixed cost, and one for each byte of its records. */
function isWorthOffloading(cost: number, recordBytes: number): boolean {
  return cost >= batchLimits.minOffloadedCost + recordBytes;
}
