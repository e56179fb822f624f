import { readProducerKey } from '../../log/producers/producer-key.ts';
import type { ProducerState, ProducerVerdict } from '../../log/producers/producer-state.ts';
import { assignOffsets } from '../../log/validation/assign-offsets.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import { batchIsTransactional } from '../../protocol/records/batch-view.ts';
import type { ReplicaHost } from '../common/host.ts';
import { type Append, isMarker, producerOf } from './append.ts';
import type { AppendTarget } from './append-target.ts';
import { resetInlineBudget, result } from './inline-validation.ts';
import { tooManyProducers, uncertainProducer, verdictCode } from './producer-errors.ts';
import { mayOvertakeLostBatch, RejectedProducers } from './rejected-producers.ts';

/** Checks validated batches against the state of their producers, and gathers the accepted ones for the turn's write. */
export class Staging {
  private readonly target: AppendTarget;
  private readonly host: ReplicaHost;
  /** Holds back the batch and the later ones of its producer, and calls `searchOriginal` for it. */
  private readonly awaitSearch: (retry: Append) => void;
  readonly refusedProducers: RejectedProducers;
  /** The batches of this turn, until they are submitted. */
  private staged: Append[] | undefined = undefined;

  constructor(target: AppendTarget, host: ReplicaHost, awaitSearch: (retry: Append) => void) {
    this.target = target;
    this.host = host;
    this.awaitSearch = awaitSearch;
    this.refusedProducers = new RejectedProducers(host.clock);
  }

  get isEmpty(): boolean {
    return this.staged === undefined;
  }

  /** Writes the batches staged in this turn with one vectored write. */
  submit(): void {
    resetInlineBudget();
    const { staged } = this;
    if (staged === undefined) return;
    this.staged = undefined;
    this.target.log.write((error) => this.target.written(staged, error === null ? 0 : errorCode.KAFKA_STORAGE_ERROR));
  }

  /** Assigns offsets to the validated batch in place, unless the producer state check rejects it. */
  stage(append: Append): void {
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
    if (log.producers.hasSkippedBatches && isUncertain(log.producers, append, verdict)) {
      this.refuseUntilRepaired(append);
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
    else if (isUncertain(this.target.log.producers, append, verdict)) this.refuseUntilRepaired(append);
    else if (verdict === 'duplicate') this.respondToDuplicate(append);
    else append.fail(verdictCode[verdict]);
  }

  /** The last repair may have ended without restoring the producers, so every refusal asks for another one. */
  private refuseUntilRepaired(append: Append): void {
    this.target.readFailures.suspect(this.target.log.producers.skippedEndOffset - 1);
    this.rejectWithCode(append, errorCode.NOT_ENOUGH_REPLICAS, uncertainProducer);
  }

  /** Checks a batch again after its producer's earlier batches were read from the log, and responds to it. */
  searchOriginal(append: Append, done: () => void): void {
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

  rejectWithCode(append: Append, code: number, detail?: ProduceDetail): void {
    this.refusedProducers.refused(append, code, this.target.hasLog ? this.target.log.producers : null);
    append.fail(code, detail);
  }
}

/**
 * Whether corrupt batches, which the replay has skipped, may have changed the verdict. A batch that seems new may be the
 * retry of one of them, and one that seems out of order or fenced may follow one.
 */
function isUncertain(producers: Readonly<ProducerState>, append: Append, verdict: ProducerVerdict): boolean {
  const { hasSkippedBatches, skippedEndOffset } = producers;
  // Only a client's batches have sequence numbers, and only those of an idempotent producer.
  if (!hasSkippedBatches || producerOf(append) < 0 || (verdict === 'ok' && append.origin !== 'client')) return false;
  if (verdict === 'duplicate') return producers.duplicateBaseOffset < skippedEndOffset;
  const lastOffset = producers.entryOf(producerOf(append))?.lastOffset ?? -1;
  return verdict === 'out-of-order-sequence-number' || lastOffset < skippedEndOffset;
}
