import type { Disk, DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { eachConcurrently } from '../common/continuation.ts';
import { closedError, type Finished, type LogFailure, violationOf } from '../common/log-error.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Makes a log's records durable in their segments, in the time of one fsync. Unlike a flush, it leaves out what recovery
 * rebuilds, and takes no lock, so it never waits for a segment to be sealed. Requests that come meanwhile share the next one.
 */
export class RecordSyncs {
  readonly #state: LogState;
  readonly #disk: Disk;
  #waiting: Finished[] = [];
  #isRunning = false;
  /** The newest segment whose name is known to be durable. */
  #named: Segment | null = null;

  /** `disk` is the log's own. Through the view that a closing log uses, a sync would issue the last flush's writes early. */
  constructor(state: LogState, disk: Disk) {
    this.#state = state;
    this.#disk = disk;
  }

  /** Whether the last request still waits for its sync to begin. */
  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** The records from the flushed offset to the present end are durable when `done` is called. */
  sync(done: Finished): void {
    this.#waiting.push(done);
    if (!this.#isRunning) this.#begin();
  }

  #begin(): void {
    const state = this.#state;
    const { clock, flushed } = state.environment;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#isRunning = true;
    const beganMs = clock.monotonicMs();
    this.#run((error) => {
      flushed?.(clock.monotonicMs() - beganMs);
      if (error !== null) flushFailed(state, error);
      this.#isRunning = false;
      for (const done of waiting) done(error);
      if (!this.#isRunning && this.#waiting.length > 0) this.#begin();
    });
  }

  #run(done: Finished) {
    const state = this.#state;
    if (state.check() !== null) return done(state.failure);
    const { flushedOffset } = state.offsets;
    const dirty = state.segments.filter(({ endOffset, sizeBytes }) => endOffset > flushedOffset && sizeBytes > 0);
    const newest = dirty.at(-1);
    const syncs = dirty.map((segment) => (next: Finished) => {
      if (state.isClosed) next(closedError(state.directory));
      // Its records were deleted, or are durable in the segment that has replaced it.
      else if (segment.isGone) next(null);
      else syncRecords(state, this.#disk, segment, next);
    });
    // A journal that has the segment's first entry would create the file again, but without these records.
    if (newest !== undefined && newest !== this.#named && !state.isClosed)
      syncs.unshift((next) => this.#disk.syncDirectory(state.directory, unlessVanished(state, newest, next)));
    return eachConcurrently(
      syncs,
      logLimits.segmentsAtOnce,
      (sync, next) => sync(next),
      (error) => {
        if (error === null && newest !== undefined) this.#named = newest;
        // Retention has taken away unflushed records. Until it has ended, a crash would bring their segment back with a
        // hole, and recovery would end the log there.
        if (error === null && flushedOffset < state.segments[0]?.baseOffset)
          state.flushes.runUntilDone((finish) => finish(null), done);
        else done(error);
      },
    );
  }
}

export function syncRecords(state: LogState, disk: Disk, segment: Segment, done: Finished): void {
  disk.sync(segment.file, unlessVanished(state, segment, done));
}

/** A file that has vanished damages this replica, not its directory. */
function unlessVanished(state: LogState, segment: Segment, done: Finished): (error: DiskError | null) => void {
  return (error) => {
    const hasVanished = error?.code === 'ENOENT' && !state.isClosed && state.environment.suspectLog !== undefined;
    if (hasVanished) state.reportDamage(segment.baseOffset, error);
    done(hasVanished ? null : error);
  };
}

export function flushFailed(state: LogState, error: LogFailure): void {
  if ((state.isClosed && state.disk.isOnline()) || violationOf(error) !== null) return;
  state.fail(error);
  state.disk.fail(`flush of ${state.directory} failed: ${error.message}`);
}
