import type { Flusher } from '../append/flusher.ts';
import type { LogDone } from '../common/log-error.ts';
import type { CleaningJobs, CleaningReport, CleaningSettings } from '../compaction/cleaning-request.ts';
import { type CleaningPlan, planCleaning } from '../compaction/plan-cleaning.ts';
import { runCleaning } from '../compaction/run-cleaning.ts';
import type { LogState } from '../state/log-state.ts';

/** The compaction of a log. */
export class LogCleaning {
  private readonly state: LogState;
  private readonly flusher: Flusher;

  constructor(state: LogState, flusher: Flusher) {
    this.state = state;
    this.flusher = flusher;
  }

  get isRunning(): boolean {
    return this.state.maintenance.cleaning !== null;
  }

  /** No offset of the log's `CompactionState` is higher. */
  get compactedOffset(): number {
    return Math.max(this.state.compaction.value.compactedOffset, this.state.offsets.cleanedOffset);
  }

  /** False if the log was never compacted, and its topic's policy keeps it so. */
  get mayBeCompacted(): boolean {
    return this.state.config.cleanupCompact || this.compactedOffset > 0;
  }

  /** How dirty the log is, and how far it may be cleaned. */
  plan(nowMs: number, done: LogDone<CleaningPlan>): void {
    const state = this.state;
    // Only durable segments can be cleaned, and after a recovery there may be no other reason for a flush.
    if (state.recoveryPoint < (state.activeSegment?.baseOffset ?? 0)) this.flusher.flushSealed();
    state.flushes.run(() =>
      planCleaning(state, nowMs, (error, plan) => {
        state.flushes.release();
        done(error, plan);
      }),
    );
  }

  /** Compacts the log as planned, while it is read and appended to. Closing or truncating the log ends the cleaning. */
  clean(plan: CleaningPlan, settings: CleaningSettings, jobs: CleaningJobs, done: (report: CleaningReport) => void) {
    runCleaning(this.state, plan, settings, jobs, done);
  }

  /** Pauses cleaning until `resume`, and stops a cleaning in progress. */
  pause(): void {
    this.state.maintenance.pauseCleaning();
  }

  resume(): void {
    this.state.maintenance.resumeCleaning();
  }
}
