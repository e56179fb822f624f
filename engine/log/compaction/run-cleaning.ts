import { type CleaningEffect, purgeLimit } from '../../protocol/compaction-state.ts';
import { isBadSector, type LogDone, LogError, type LogFailure, TransactionIndexError } from '../common/log-error.ts';
import { collectAborted } from '../lookup/aborted-transactions.ts';
import { requiredEndOffset } from '../lookup/gaps.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import type { ProducerKey } from '../producers/producer-key.ts';
import { compactionOf } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import type { ActiveCleaning } from '../state/maintenance.ts';
import type {
  CleaningJob,
  CleaningJobs,
  CleaningReport,
  CleaningRequest,
  CleaningSettings,
  CompactedSegment,
  LastRecord,
  ReplaceVerdict,
} from './cleaning-request.ts';
import type { CleaningPlan } from './plan-cleaning.ts';
import { replaceSegments } from './replace-segments.ts';

/**
 * Runs a planned cleaning: `jobs` does the work, and the segments are replaced here. At most one cleaning of a log runs
 * at a time; `done` is called when it has completely finished.
 */
export function runCleaning(
  state: LogState,
  plan: CleaningPlan,
  settings: CleaningSettings,
  jobs: CleaningJobs,
  done: (report: CleaningReport) => void,
) {
  if (state.maintenance.cleaning !== null || !state.mayBeCleaned)
    return done(emptyReport('stopped', 'the log cannot be cleaned now'));
  return new RunningCleaning(state, plan, settings, jobs, done).start();
}

function statusOf(error: LogFailure): CleaningReport['status'] {
  if (!(error instanceof LogError)) return isBadSector(error) ? 'unreadable' : 'failed';
  // A verification may confirm the index without a repair, and the log would then stay uncleanable.
  if (error instanceof TransactionIndexError) return 'unreadable';
  return error.reason === 'corrupt' ? 'corrupt' : 'stopped';
}

function emptyReport(status: CleaningReport['status'], detail: string): CleaningReport {
  return { status, detail, cleanedOffset: -1, bytesRead: 0, bytesWritten: 0 };
}

class RunningCleaning implements ActiveCleaning {
  readonly whenEnded: (() => void)[] = [];
  readonly #state: LogState;
  readonly #plan: CleaningPlan;
  readonly #settings: CleaningSettings;
  readonly #jobs: CleaningJobs;
  readonly #done: (report: CleaningReport) => void;
  #job: CleaningJob | null = null;
  #isStopped = false;
  #earlierPurgeOffset = 0;
  /** Why a cleaned segment could not be swapped in. */
  #failure = '';

  constructor(
    state: LogState,
    plan: CleaningPlan,
    settings: CleaningSettings,
    jobs: CleaningJobs,
    done: (report: CleaningReport) => void,
  ) {
    this.#state = state;
    this.#plan = plan;
    this.#settings = settings;
    this.#jobs = jobs;
    this.#done = done;
  }

  start(): void {
    const state = this.#state;
    state.maintenance.beginCleaning(this);
    const from = state.segments[0].baseOffset;
    const { firstUncleanableOffset } = this.#plan;
    const begin: LogDone<readonly AbortedTransaction[]> = (error, aborted) => {
      if (error !== null) this.#end(emptyReport(statusOf(error), error.message));
      else if (this.#isStopped || state.isClosed) this.#end(emptyReport('stopped', 'it was cancelled'));
      else this.#begin({ ...requestOf(state, this.#plan, this.#settings), aborted });
    };
    collectAborted(state, from, firstUncleanableOffset, begin);
  }

  stop(): void {
    this.#isStopped = true;
    this.#job?.stop();
  }

  #begin(request: CleaningRequest): void {
    this.#earlierPurgeOffset = compactionOf(this.#state).purgedTombstoneOffset;
    this.#job = this.#jobs.clean(
      this.#state.disk.root,
      request,
      (cleaned, respond) => this.#replace(cleaned, respond),
      (report) => this.#end(report),
    );
  }

  #replace(cleaned: CompactedSegment, respond: (verdict: ReplaceVerdict) => void): void {
    const { flushes, environment } = this.#state;
    flushes.run(() =>
      replaceSegments(this.#state, cleaned, this.#effectOf(cleaned), (error, verdict) => {
        flushes.release();
        if (error !== null) {
          this.#failure = error.message;
          environment.logger.error({ err: error, log: this.#state.directory }, 'a cleaned segment could not be used');
        }
        respond(error !== null || this.#isStopped ? 'stop' : verdict);
      }),
    );
  }

  #effectOf(cleaned: CompactedSegment): CleaningEffect {
    const { offsets, epochs } = this.#state;
    const { purgedTombstoneOffset: purged, purgedMarkerOffset, mappedOffset, hasOpenTransaction } = cleaned;
    const cleanOffset = this.#plan.firstDirtyOffset;
    // The outcome of such a transaction has decided which records stay. Its marker lies below the high watermark.
    const compactedOffset = Math.max(hasOpenTransaction ? offsets.highWatermark : mappedOffset, cleanOffset);
    return {
      // `withoutHistoryFrom` may have set the offset above tombstones that remain, and their purge must still show.
      purgedTombstoneOffset: purged === 0 ? 0 : Math.max(purged, this.#earlierPurgeOffset + 1),
      purgedMarkerOffset,
      cleanOffset,
      compactedOffset,
      compactedEpoch: epochs.epochForOffset(compactedOffset - 1),
    };
  }

  #end(report: CleaningReport): void {
    const state = this.#state;
    if (report.status === 'cleaned') state.offsets.clean(report.cleanedOffset);
    state.check();
    state.maintenance.endCleaning();
    const hasFailed = report.status === 'stopped' && this.#failure !== '';
    this.#done(hasFailed ? { ...report, status: 'failed', detail: this.#failure } : report);
  }
}

function requestOf(state: LogState, plan: CleaningPlan, settings: CleaningSettings): Omit<CleaningRequest, 'aborted'> {
  const { firstDirtyOffset, firstUncleanableOffset } = plan;
  const segments = [];
  for (let i = 0; i + 1 < state.segments.length; i++) {
    const { baseOffset, sizeBytes } = state.segments[i];
    if (baseOffset >= firstUncleanableOffset) break;
    const endOffset = state.segments[i + 1].baseOffset;
    segments.push({ baseOffset, endOffset, sizeBytes, requiredEndOffset: requiredEndOffset(state, state.segments[i]) });
  }
  const lastRecords = new Map<ProducerKey, LastRecord>();
  for (const [producerId, { lastOffset, epoch }] of state.producers.entries()) {
    // Only last batches within the cleanable range matter. Those of expired producers need not be retained.
    if (lastOffset < firstUncleanableOffset) lastRecords.set(producerId, { lastOffset, epoch });
  }
  const { deleteRetentionMs, segmentBytes, segmentIndexBytes, indexIntervalBytes } = state.config;
  const limit = purgeLimit(compactionOf(state), firstDirtyOffset, settings.retainedOffset ?? Number.POSITIVE_INFINITY);
  const epochStarts = state.epochs.entries().map(({ startOffset }) => startOffset);
  return {
    ...settings,
    directory: state.directory,
    segments,
    firstDirtyOffset,
    nowMs: state.environment.clock.wallMs(),
    deleteRetentionMs,
    // Older records may be in tiered storage, which is never compacted.
    purgeLimitOffset: state.config.isTiered ? 0 : limit,
    epochStartOffsets: new Set(epochStarts.filter((offset) => offset > state.offsets.logStartOffset)),
    segmentBytes,
    segmentIndexBytes,
    indexIntervalBytes,
    lastRecords,
  };
}
