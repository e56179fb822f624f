import type { TimestampMs } from '../../base/brands.ts';
import { Fifo } from '../../base/fifo.ts';
import { repeat } from '../../base/repeat.ts';
import type { ProducerKey } from '../../log/producers/producer-key.ts';
import { applyCompleted, type CompletedBatch } from '../../log/validation/complete-batch.ts';
import { keepsCodec } from '../../log/validation/validate-batch.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchCodec } from '../../protocol/records/batch-view.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Append } from './append.ts';
import { isMarker, producerOf } from './append.ts';
import type { AppendTarget } from './append-target.ts';
import { BackgroundChecks } from './background-checks.ts';
import { acceptInternal, InlineValidation, result } from './inline-validation.ts';
import { SchemaWait } from './schema-wait.ts';
import { Staging } from './staging.ts';

type Rejection = Pick<CompletedBatch, 'errorCode' | 'errorMessage' | 'recordErrors' | 'unknownSchema'>;

/**
 * A partition's pending appends, in arrival order. While the first batch is being decompressed, recompressed or
 * schema-validated in the background, the rest wait, and those that need the pool too are recompressed meanwhile. Other
 * partitions are unaffected. While the log is searched for the original of a retried batch, only the later batches of
 * that producer wait.
 */
export class AppendQueue {
  private readonly target: AppendTarget;
  private readonly host: ReplicaHost;
  private readonly inline: InlineValidation;
  private readonly staging: Staging;
  private readonly waiting = new Fifo<Append>();
  private schemaWait: SchemaWait | undefined;
  private isOffloaded = false;
  private checks: BackgroundChecks | undefined = undefined;
  /** How many batches at the front of `waiting` have been given to the background pool. */
  private checkedAheadCount = 0;
  /** By producer, a retry that needs a search of the log, followed by that producer's later batches. */
  private readonly searches = new Map<ProducerKey, Append[]>();
  private isSearching = false;
  /**
   * When the first batch was staged. The turn's other batches reuse this time, because reading the clock is expensive.
   */
  private stagedMs: TimestampMs = 0;

  constructor(target: AppendTarget, host: ReplicaHost) {
    this.target = target;
    this.host = host;
    this.inline = new InlineValidation(target, host);
    this.staging = new Staging(target, host, (retry) => this.awaitSearch(retry));
  }

  get hasRejectedProducers(): boolean {
    return this.staging.refusedProducers.hasAny;
  }

  /** Whether no batch is offloaded, queued or staged. */
  get isIdle(): boolean {
    return !this.isOffloaded && this.searches.size === 0 && this.waiting.length === 0 && this.staging.isEmpty;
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
      this.staging.stage(append);
    }
  }

  submit(): void {
    this.staging.submit();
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
      this.staging.rejectWithCode(append, refused, this.target.appendErrorDetail?.(refused));
      return;
    }
    // A delay must not start before its record arrived.
    if (this.staging.isEmpty || this.target.validation.delays !== undefined) this.stagedMs = this.host.clock.wallMs();
    const nowMs = this.stagedMs;
    const status = isMarker(append) ? acceptInternal(append) : this.inline.validate(append, nowMs);
    if (status === 'ok' && result.replacement !== null) {
      append.replace(result.replacement);
      result.batchBytes = append.length;
    }
    if (status === 'ok') this.staging.stage(append);
    else if (status === 'rejected') this.reject(append, result);
    else {
      this.finishCheck(append, this.beginCheck(append, nowMs));
      this.checkAhead();
    }
  }

  private beginCheck(append: Append, nowMs: number): BackgroundChecks {
    this.checks ??= new BackgroundChecks(this.host.jobs);
    this.checks.begin(append, this.target.validation, nowMs, this.inline.expectedBytesOf(append));
    return this.checks;
  }

  private finishCheck(append: Append, checks: BackgroundChecks): void {
    this.isOffloaded = checks.mustAwait(append, () => {
      this.finishCheck(append, checks);
      this.processWaiting();
    });
    if (this.isOffloaded) return;
    const outcome = checks.take(append)!;
    this.inline.updateInflationRatio(outcome.inflatedBytes ?? 0, append.length);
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
      // A steady stream of cheap batches would otherwise never return to the shard.
      if (this.inline.isCheap(append)) return;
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
      this.staging.rejectWithCode(append, refused, this.target.appendErrorDetail?.(refused));
      return;
    }
    if (outcome.replacement !== null) append.replace(outcome.replacement);
    applyCompleted(outcome, result);
    this.staging.stage(append);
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
      this.staging.searchOriginal(appends[0], () => {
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

  private reject(append: Append, outcome: Rejection): void {
    const { errorCode: code, errorMessage: message, recordErrors, unknownSchema } = outcome;
    if (unknownSchema != null && this.awaitSchema(append, unknownSchema)) return;
    this.staging.rejectWithCode(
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
}
