import { assert } from '../../base/assert.ts';
import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { eachConcurrently, inOrder } from '../common/continuation.ts';
import { closedError, type Finished, type LogFailure } from '../common/log-error.ts';
import { backgroundDiskOf } from '../files/background-disk.ts';
import { ClosingDisk } from '../files/closing-disk.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { countActiveIndexes, writeActiveIndexes } from './active-indexes.ts';
import { persistIndexes } from './index-files.ts';
import { flushFailed, syncRecords } from './record-syncs.ts';
import { captureEndState, writeEpochs, writeIndexTails, writeSnapshots } from './state-files.ts';

/**
 * What a flush covers, and how urgent it is. Requests that share a flush get the highest of their kinds.
 * - sealed: only the sealed segments, in the background.
 * - background: the whole log.
 * - awaited: the whole log, while a request or a close waits.
 */
const flushKind = { sealed: 0, background: 1, awaited: 2 } as const;
type FlushKind = (typeof flushKind)[keyof typeof flushKind];

/**
 * Makes the log durable and moves the recovery point. Requests that come while a flush runs share the next one (group
 * commit); writes continue meanwhile.
 */
export class Flusher {
  readonly #state: LogState;
  /** Callbacks for the next flush. */
  #waiting: Finished[] = [];
  /** The flush that is queued, if any. */
  #next: FlushKind | null = null;
  /** Whether this is the last flush before a close. It then also writes the state that the close would. */
  #isLast = false;

  constructor(state: LogState) {
    this.#state = state;
  }

  /** Everything written before this call is durable when `done` is called. */
  flush(done: Finished, inBackground = false): void {
    this.#waiting.push(done);
    this.#enqueue(inBackground ? flushKind.background : flushKind.awaited);
  }

  /** Like `flush`, but leaves nothing for the following close to write. */
  flushForClose(done: Finished): void {
    this.#isLast = true;
    this.flush(done);
  }

  /** Moves the recovery point to the start of the active segment, in the background. */
  flushSealed(): void {
    this.#enqueue(flushKind.sealed);
  }

  /** The active segment's offset index has begun a new page. */
  indexesGrew(): void {
    const state = this.#state;
    if (!countActiveIndexes(state)) return;
    state.flushes.runUntilDone(
      (finished) => writeActiveIndexes(state, finished),
      (error) => {
        if (error !== null) flushFailed(state, error);
      },
    );
  }

  #enqueue(kind: FlushKind): void {
    const queued = this.#next;
    if (queued === null || kind > queued) this.#next = kind;
    if (queued === null) this.#state.flushes.run(() => this.#begin(this.#next!));
  }

  #begin(kind: FlushKind): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#next = null;
    const { clock, flushed } = this.#state.environment;
    const beganMs = clock.monotonicMs();
    this.#run(kind, (error, isPartial) => {
      flushed?.(clock.monotonicMs() - beganMs);
      if (error !== null) flushFailed(this.#state, error);
      if (error === null && isPartial) {
        // Retention may run in between: segments that it deletes need no flush.
        this.#waiting = [...waiting, ...this.#waiting];
        this.#enqueue(kind);
        this.#state.flushes.release();
        return;
      }
      this.#state.flushes.release();
      for (const done of waiting) done(error);
    });
  }

  /** `isPartial` reports that more segments remain than one flush covers. */
  #run(kind: FlushKind, done: (error: LogFailure | null, isPartial: boolean) => void) {
    const state = this.#state;
    // The log was closed, or its topic deleted, before this flush could run.
    if (state.isClosed) return done(closedError(state.directory), false);
    const active = state.activeSegment;
    if (state.check() !== null || active === null || !state.files.isMade) return done(state.failure, false);
    const wholeLog = kind !== flushKind.sealed;
    const end = wholeLog ? state.offsets.logEndOffset : Math.min(state.offsets.logEndOffset, active.baseOffset);
    const dirty = state.segments.filter((segment) => !segment.isFlushed && segment.baseOffset < end);
    const rest = dirty.splice(wholeLog ? logLimits.segmentsPerFlush : countInBackground(dirty));
    const target = rest[0]?.baseOffset ?? end;
    const sealed: Segment[] = [];
    // An awaited flush uses the log's own disk, which the last one replaces below.
    const background = kind === flushKind.awaited ? undefined : backgroundDiskOf(state);
    const steps: ((next: Finished) => void)[] = [];
    // Producers may fill segments faster than these could be flushed one by one.
    steps.push((next) =>
      eachConcurrently(
        dirty,
        logLimits.segmentsAtOnce,
        (segment, eachNext) => flushSegment(state, background ?? state.disk, segment, sealed, eachNext),
        next,
      ),
    );
    const { disk } = state;
    const isLast = this.#isLast && wholeLog && rest.length === 0;
    const closing = isLast ? ClosingDisk.over(disk, state.directory) : null;
    if (isLast) {
      state.files.useDisk(closing ?? disk);
      captureEndState(state);
      steps.push((next) => writeIndexTails(state, next));
    }
    steps.push((next) => writeSnapshots(state, next, target, background));
    steps.push((next) => writeEpochs(state, next, background));
    if (isLast) steps.push((next) => state.manifest.storeForClose(target, next));
    // The directory sync comes last, so that it also covers the files created by sealing a segment.
    steps.push((next) => state.files.syncNames(next, background));
    if (closing !== null) steps.push((next) => closing.finish(next));
    inOrder(steps, (error) => {
      state.files.useDisk(disk);
      if (error === null) {
        // Set only once the index files' directory entries are durable, because the recovery point may be published at
        // any time.
        assert(target <= state.offsets.logEndOffset, 'only written records can be durable');
        for (const segment of sealed) segment.markFlushed();
        if (sealed.length > 0) state.manifest.storeLater();
        state.offsets.flush(target);
        state.activity.noteFlush(state.environment.clock.wallMs());
      }
      done(error ?? state.violation(), rest.length > 0);
    });
  }
}

/**
 * How many of these segments one background flush covers. Retention waits for the flush, and producers may be faster
 * than the disk. After a long flush the log would be far above its size limit, and the disk would have written data
 * that is about to be deleted.
 */
function countInBackground(dirty: readonly Segment[]): number {
  const max = Math.min(dirty.length, logLimits.segmentsPerFlush);
  let count = 0;
  for (let bytes = 0; count < max; count++) {
    bytes += dirty[count].sizeBytes;
    if (count > 0 && bytes > logLimits.bytesPerBackgroundFlush) break;
  }
  return count;
}

/**
 * A growing segment is recovered batch by batch after a crash, so its indexes need not be durable. Other segments are
 * added to `sealed`.
 */
function flushSegment(state: LogState, disk: Disk, segment: Segment, sealed: Segment[], done: Finished) {
  if (segment === state.activeSegment && state.end.isAsClosed) return done(null);
  if (segment === state.activeSegment || !segment.size.isWritten()) return syncRecords(state, disk, segment, done);
  inOrder(
    [
      (next) => syncRecords(state, disk, segment, next),
      (next) => persistIndexes(state, segment, true, next, disk),
      (next) => {
        sealed.push(segment);
        state.loadedIndexes.note(segment, state.environment.checksum);
        state.files.noteNames(true);
        next(null);
      },
    ],
    done,
  );
}
