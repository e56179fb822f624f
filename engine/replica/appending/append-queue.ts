import type { TimestampMs } from '../../base/brands.ts';
import { compressionCodec } from '../../base/codec.ts';
import { Fifo } from '../../base/fifo.ts';
import { batchLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { type ProducerKey, readProducerKey } from '../../log/producers/producer-key.ts';
import type { ProducerVerdict } from '../../log/producers/producer-state.ts';
import { assignOffsets } from '../../log/validation/assign-offsets.ts';
import { applyCompleted, type CompletedBatch } from '../../log/validation/complete-batch.ts';
import { validateSmallInflated } from '../../log/validation/inflate-batch.ts';
import { recompressBatch } from '../../log/validation/recompress-batch.ts';
import { keepsCodec, validateBatch } from '../../log/validation/validate-batch.ts';
import {
  type ValidationConfig,
  ValidationResult,
  type ValidationStatus,
} from '../../log/validation/validation-types.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import {
  batchCodec,
  batchIsControl,
  batchIsTransactional,
  batchMaxTimestamp,
  batchRecordCount,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Append } from './append.ts';
import { BackgroundChecks } from './background-checks.ts';
import { tooManyProducers, uncertainProducer, verdictCode } from './producer-errors.ts';
import { mayOvertakeLostBatch, RejectedProducers } from './rejected-producers.ts';
import { RepairWait } from './repair-wait.ts';
import { SchemaWait } from './schema-wait.ts';

/** What the queue needs from its partition. */
export interface AppendTarget {
  readonly hasLog: boolean;
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
  readonly hasOtherReplicas: boolean;
  /**
   * The time, on the clock that all threads share, since which this object has observed every transaction marker.
   * Earlier markers have no known write time, because another leader or a shard that died wrote them, or the partition
   * was closed since. 0 if there can be no such markers.
   */
  readonly markersKnownSinceMs: number;
  readonly validation: ValidationConfig;
  /** Null or absent unless the partition supports delayed records. */
  readonly delays?: { admit(count: number): string | null } | null;
  /** 0 if a batch may be appended now, otherwise the error code of the response. */
  appendError(append: Append): number;
  /** Explains such an error code to the producer, if the code alone does not. */
  appendErrorDetail?(code: number): ProduceDetail | undefined;
  /** A batch was staged. */
  countAppended(bytes: number, records: number): void;
  /** A write of staged batches ended; if it succeeded, they are in the log, but may not be durable yet. */
  written(appends: readonly Append[], errorCode: number): void;
}

type Rejection = Pick<CompletedBatch, 'errorCode' | 'errorMessage' | 'recordErrors' | 'unknownSchema'>;

/** One result serves all partitions of a thread: it is read before the next validation begins. */
const result = new ValidationResult();

/**
 * The bytes that this thread has decompressed since its last `submit`. They are capped, so that a request with many
 * batches cannot stall a turn.
 */
let inflatedBytes = 0;
/** The `Compression.costOf` of the batches that it has recompressed since then, which is capped too. */
let compressionCost = 0;

/**
 * A partition's pending appends, in arrival order. While the first batch is being decompressed, recompressed or
 * schema-validated in the background, the rest wait, and those that need the pool too are recompressed meanwhile. Other
 * partitions are unaffected. While the log is searched for the original of a retried batch, only the later batches of
 * that producer wait.
 */
export class AppendQueue {
  private readonly target: AppendTarget;
  private readonly host: ReplicaHost;
  private readonly waiting = new Fifo<Append>();
  readonly refusedProducers: RejectedProducers;
  private schemaWait: SchemaWait | undefined;
  private repairWait: RepairWait | undefined = undefined;
  private isOffloaded = false;
  private checks: BackgroundChecks | undefined = undefined;
  /** How many batches at the front of `waiting` have been given to the background pool. */
  private checkedAheadCount = 0;
  /** By producer, a retry that needs a search of the log, followed by that producer's later batches. */
  private readonly searches = new Map<ProducerKey, Append[]>();
  private isSearching = false;
  /** The compression ratio of the last compressed batch, used to predict which batches are too large for the shard. */
  private inflationRatio = 1;
  /** The batches of this turn, until they are submitted. */
  private staged: Append[] | undefined = undefined;
  /**
   * When the first batch was staged. The turn's other batches reuse this time, because reading the clock is expensive.
   */
  private stagedMs: TimestampMs = 0;

  constructor(target: AppendTarget, host: ReplicaHost) {
    this.target = target;
    this.host = host;
    this.refusedProducers = new RejectedProducers(host.clock);
  }

  /** Whether no batch is offloaded, queued or staged. */
  get isIdle(): boolean {
    return !this.isOffloaded && this.searches.size === 0 && this.waiting.length === 0 && this.staged === undefined;
  }

  push(append: Append): void {
    if (this.isOffloaded) {
      this.waiting.push(append);
      this.checkAhead();
    } else this.process(append);
  }

  /** Stages a broker-generated batch immediately. If it were queued, the leader could change meanwhile. */
  pushInternal(append: Append): void {
    const refused = this.target.appendError(append);
    if (refused !== 0) append.fail(refused);
    else {
      acceptInternal(append);
      this.stage(append);
    }
  }

  /** Writes the batches staged in this turn with one vectored write. */
  submit(): void {
    inflatedBytes = 0;
    compressionCost = 0;
    const { staged } = this;
    if (staged === undefined) return;
    this.staged = undefined;
    this.target.log.write((error) => this.target.written(staged, error === null ? 0 : errorCode.KAFKA_STORAGE_ERROR));
  }

  private process(append: Append): void {
    const earlier = this.searches.size === 0 ? undefined : this.searches.get(producerOf(append));
    if (earlier !== undefined) {
      earlier.push(append);
      return;
    }
    if (this.checks?.has(append) === true) {
      this.finishCheck(append, this.checks);
      return;
    }
    const refused = append.verificationError || this.target.appendError(append);
    if (refused !== 0) {
      this.rejectWithCode(append, refused, this.target.appendErrorDetail?.(refused));
      return;
    }
    // A delay must not start before its record arrived.
    if (this.staged === undefined || this.target.validation.delays !== undefined)
      this.stagedMs = this.host.clock.wallMs();
    const nowMs = this.stagedMs;
    const status = isMarker(append) ? acceptInternal(append) : this.validate(append, nowMs);
    if (status === 'ok' && result.replacement !== null) {
      append.replace(result.replacement);
      result.batchBytes = append.length;
    }
    if (status === 'ok') this.stage(append);
    else if (status === 'rejected') this.reject(append, result);
    else {
      this.finishCheck(append, this.beginCheck(append, nowMs));
      this.checkAhead();
    }
  }

  /** Validation has no side effects, so if it throws, only this batch fails and the shard continues. */
  private validate({ bytes, from, length }: Append, nowMs: number): ValidationStatus {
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

  private updateInflationRatio(bytes: number, batchBytes: number): void {
    if (bytes > 0) this.inflationRatio = bytes / batchBytes;
  }

  private expectedBytesOf({ bytes, from, length }: Append): number {
    return length * (batchCodec(bytes, from) === compressionCodec.none ? 1 : this.inflationRatio);
  }

  private beginCheck(append: Append, nowMs: number): BackgroundChecks {
    this.checks ??= new BackgroundChecks(this.host.jobs);
    this.checks.begin(append, this.target.validation, nowMs, this.expectedBytesOf(append));
    return this.checks;
  }

  private finishCheck(append: Append, checks: BackgroundChecks): void {
    this.isOffloaded = checks.mustAwait(append, () => {
      this.finishCheck(append, checks);
      this.processWaiting();
    });
    if (this.isOffloaded) return;
    const outcome = checks.take(append)!;
    this.updateInflationRatio(outcome.inflatedBytes ?? 0, append.length);
    this.onValidated(append, outcome);
  }

  /**
   * Starts the recompression of waiting batches, or one partition could use only one thread. It skips none, because
   * that batch would get a later LogAppendTime than its successors.
   */
  private checkAhead(): void {
    const { checks, waiting, target } = this;
    while (checks !== undefined && !checks.isFull && this.checkedAheadCount < waiting.length) {
      const append = waiting.newest(waiting.length - 1 - this.checkedAheadCount)!;
      const isValidatable = append.length >= batchHeaderBytes && append.verificationError === 0 && !isMarker(append);
      if (!isValidatable || keepsCodec(target.validation, batchCodec(append.bytes, append.from))) return;
      // A schema may arrive while an earlier batch waits for it, and the result would then be outdated.
      if (target.validation.schemas !== null || target.appendError(append) !== 0) return;
      const expectedBytes = this.expectedBytesOf(append);
      const cost = this.costOf(expectedBytes);
      const usesFreeCore = this.host.jobs.inlineRate !== undefined && isWorthOffloading(cost, expectedBytes);
      // A steady stream of cheap batches would otherwise never return to the shard.
      if (cost <= batchLimits.inlineCompressionCost && !usesFreeCore) return;
      this.checkedAheadCount++;
      if (checks.has(append)) continue;
      this.stagedMs = this.host.clock.wallMs();
      this.beginCheck(append, this.stagedMs);
    }
  }

  private processWaiting(): void {
    while (!this.isOffloaded && this.waiting.length > 0) {
      this.checkedAheadCount = Math.max(0, this.checkedAheadCount - 1);
      this.process(this.waiting.shift()!);
    }
    this.checkAhead();
  }

  private onValidated(append: Append, outcome: CompletedBatch): void {
    if (outcome.status === 'rejected') {
      this.reject(append, outcome);
      return;
    }
    const refused = this.target.appendError(append);
    if (refused !== 0) {
      this.rejectWithCode(append, refused, this.target.appendErrorDetail?.(refused));
      return;
    }
    if (outcome.replacement !== null) append.replace(outcome.replacement);
    applyCompleted(outcome, result);
    this.stage(append);
  }

  /** Assigns offsets to the validated batch in place, unless the producer state check rejects it. */
  private stage(append: Append): void {
    const { log, leaderEpoch, validation } = this.target;
    const { bytes, from } = append;
    const batchBytes = result.batchBytes;
    append.recordCount = result.recordCount;
    append.logAppendTimeMs = validation.isLogAppendTime ? result.maxTimestampMs : -1;
    const verdict = log.producers.check(bytes, from, append.origin, append.transactionVersion);
    if (verdict !== 'ok') {
      const mayBeRetry = verdict === 'out-of-order-sequence-number' && log.producers.gapFor(bytes, from) !== null;
      if (mayBeRetry) this.awaitSearch(append);
      else this.respondTo(append, verdict);
      return;
    }
    if (append.origin === 'client' && this.refusedProducers.holdsBack(append, log.producers)) {
      append.fail(errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
      return;
    }
    if (append.origin === 'client' && mayOvertakeLostBatch(append, log.producers)) {
      this.rejectWithCode(append, errorCode.NOT_ENOUGH_REPLICAS);
      return;
    }
    const refused = batchIsTransactional(bytes, from) && !isMarker(append) ? this.transactionError(append) : 0;
    if (refused !== 0) {
      this.rejectWithCode(append, refused);
      return;
    }
    const message = result.heldCount === 0 ? null : (this.target.delays?.admit(result.heldCount) ?? null);
    if (message !== null) {
      this.rejectWithCode(append, errorCode.POLICY_VIOLATION, { message, recordErrors: [] });
      return;
    }
    append.baseOffset = log.nextOffset;
    append.endOffset = append.baseOffset + result.recordCount;
    assignOffsets(bytes, from, append.baseOffset, leaderEpoch, result, validation, this.host.checksum);
    log.stage(bytes, from, batchBytes);
    if (isMarker(append)) log.producers.recordTransactionEnd(bytes, from, append.verifiedAtMs);
    this.addStaged(append);
    this.target.countAppended(batchBytes, result.recordCount);
  }

  private respondTo(append: Append, verdict: Exclude<ProducerVerdict, 'ok'>): void {
    if (verdict === 'too-many-producers') this.rejectWithCode(append, verdictCode[verdict], tooManyProducers);
    else if (this.awaitsRepair(verdict)) this.rejectWithCode(append, errorCode.NOT_ENOUGH_REPLICAS, uncertainProducer);
    else if (verdict === 'duplicate') this.respondToDuplicate(append);
    else append.fail(verdictCode[verdict]);
  }

  private awaitsRepair(verdict: ProducerVerdict): boolean {
    const { log, hasOtherReplicas, leaderEpoch } = this.target;
    const { hasSkippedBatches, skippedEndOffset, duplicateBaseOffset } = log.producers;
    const hasIntactOriginal = verdict === 'duplicate' && duplicateBaseOffset >= skippedEndOffset;
    if (!hasSkippedBatches || hasIntactOriginal || !hasOtherReplicas) return false;
    this.repairWait ??= new RepairWait(this.host.clock);
    return this.repairWait.isPending(leaderEpoch);
  }

  /** Searches run one at a time, so that a partition reads no more at once however many producers retry. */
  private awaitSearch(retry: Append): void {
    this.searches.set(producerOf(retry), [retry]);
    if (this.isSearching) return;
    this.isSearching = true;
    repeat((again) => {
      const next = this.searches.entries().next().value;
      this.isSearching = next !== undefined;
      if (next === undefined) return;
      const [producerId, appends] = next;
      this.searchOriginal(appends[0], () => {
        this.searches.delete(producerId);
        // The producer's batches that waited for the search arrived before any of its batches in the queue.
        while (this.waiting.length > 0) appends.push(this.waiting.shift()!);
        for (const append of appends.slice(1)) this.waiting.push(append);
        this.checkedAheadCount = 0;
        this.processWaiting();
        again();
      });
    });
  }

  /** Checks a batch again after its producer's earlier batches were read from the log, and responds to it. */
  private searchOriginal(append: Append, done: () => void): void {
    const { target, host } = this;
    const { bytes, from } = append;
    const fields = { partition: target.validation.topicPartition };
    const searched = (error: Error | null, isAtLimit: boolean): void => {
      const refused = target.appendError(append);
      if (refused !== 0) this.rejectWithCode(append, refused, target.appendErrorDetail?.(refused));
      else if (error !== null) {
        host.clientLog.warn(
          { ...fields, err: error },
          'a log could not be searched for the original of a retried batch',
        );
        append.fail(errorCode.KAFKA_STORAGE_ERROR);
      } else {
        if (isAtLimit) host.clientLog.warn(fields, 'the search for the original of a retried batch reached its limit');
        const verdict = target.log.producers.check(bytes, from, append.origin, append.transactionVersion);
        // The producer's state was replaced meanwhile, so the client's next retry is checked from the beginning.
        if (verdict === 'ok' || (verdict !== 'duplicate' && target.log.producers.gapFor(bytes, from) !== null))
          this.rejectWithCode(append, errorCode.NOT_ENOUGH_REPLICAS);
        else this.respondTo(append, verdict);
      }
      done();
    };
    // The log may have been closed during an earlier search.
    if (target.appendError(append) !== 0) searched(null, false);
    else target.log.recallBatches(bytes, from, searched);
  }

  /**
   * The first batch of a transaction in this partition must have been verified after the previous transaction ended.
   * Markers that were replicated from another leader have no known write time, so in that case the batch must be
   * verified again.
   */
  private transactionError({ bytes, from, verifiedAtMs }: Append): number {
    const entry = this.target.log.producers.entryOf(readProducerKey(bytes, from + batchLayout.producerId));
    if (entry !== undefined && entry.currentTxnFirstOffset >= 0) return 0;
    if (verifiedAtMs <= (entry?.endedAtMs ?? 0)) return errorCode.INVALID_TXN_STATE;
    return verifiedAtMs <= this.target.markersKnownSinceMs ? errorCode.NOT_ENOUGH_REPLICAS : 0;
  }

  /**
   * Responds to a duplicate of a batch that is already in the log or staged. If the original is still being written,
   * the response waits for it.
   */
  private respondToDuplicate(append: Append): void {
    const { producers } = this.target.log;
    append.baseOffset = producers.duplicateBaseOffset;
    append.endOffset = producers.duplicateLastOffset + 1;
    append.logAppendTimeMs = producers.duplicateTimestampMs;
    this.addStaged(append);
  }

  private addStaged(append: Append): void {
    if (this.staged === undefined) {
      this.staged = [append];
      this.host.needsSubmit(this);
    } else this.staged.push(append);
  }

  private reject(append: Append, outcome: Rejection): void {
    const { errorCode: code, errorMessage: message, recordErrors, unknownSchema } = outcome;
    if (unknownSchema != null && this.awaitSchema(append, unknownSchema)) return;
    this.rejectWithCode(
      append,
      code,
      message === null && recordErrors.length === 0 ? undefined : { message, recordErrors },
    );
  }

  private awaitSchema(append: Append, unknown: string): boolean {
    const { schemas } = this.target.validation;
    if (schemas === null) return false;
    this.schemaWait ??= new SchemaWait(this.host.clock);
    this.isOffloaded = this.schemaWait.begin(append, unknown, schemas, () => {
      this.isOffloaded = false;
      this.process(append);
      this.processWaiting();
    });
    return this.isOffloaded;
  }

  private rejectWithCode(append: Append, code: number, detail?: ProduceDetail): void {
    this.refusedProducers.refused(append, code, this.target.hasLog ? this.target.log.producers : null);
    append.fail(code, detail);
  }
}

/** -1 if the batch has no producer, or is too short to name one. */
function producerOf({ bytes, from, length }: Append): ProducerKey {
  return length < batchHeaderBytes ? -1 : readProducerKey(bytes, from + batchLayout.producerId);
}

function isMarker({ origin, bytes, from }: Append): boolean {
  return origin === 'coordinator' && batchIsControl(bytes, from);
}

/** This node built the batch, so it needs no validation. */
function acceptInternal({ bytes, from }: Append): ValidationStatus {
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
