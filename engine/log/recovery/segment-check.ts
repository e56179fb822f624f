/** Compares the sealed segments of a log that is being opened with its manifest, and acts on each verdict. */
import { repeat } from '../../base/repeat.ts';
import { newSegment } from '../append/roll.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import type { RecordedSegment, SegmentOffsets } from '../manifest/manifest.ts';
import { type ManifestVerdict, type RequiredRecords, verdictOf } from '../manifest/verdict.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { readEndOffset } from './segment-end.ts';
import { StrayLog } from './stray-log.ts';
import { removeDurably } from './truncation.ts';

export interface SegmentCheckOptions {
  /** The segments that end at or before this offset were flushed. Recovery reads the others anyway. */
  readonly flushedOffset: number;
  /** Compaction may have replaced a segment by one of the same size, so that every end must be read. */
  readonly mayBeReplaced: boolean;
  readonly hasOtherReplicas: boolean;
  /** The log was closed cleanly, so no deletion was interrupted. */
  readonly wasClosed: boolean;
}

export class SegmentCheck {
  /** The base offset of the segment after the last range that the log lacks; 0 if there is none. */
  lackedOffset = 0;
  /** The segments that have to be verified or repaired. */
  readonly suspects: Segment[] = [];
  readonly #state: LogState;
  readonly #required: RequiredRecords;
  readonly #options: SegmentCheckOptions;
  readonly #stray: StrayLog;

  constructor(state: LogState, required: RequiredRecords, options: SegmentCheckOptions) {
    this.#state = state;
    this.#required = required;
    this.#options = options;
    this.#stray = new StrayLog(state, () => 'removed');
  }

  run(done: Finished): void {
    const { segments } = this.#state;
    /** The segment before the boundary that is checked next, which is undefined at the start of the log. */
    let previous: Segment | undefined;
    repeat((again) => {
      const at = previous === undefined ? 0 : segmentIndexFor(segments, previous.baseOffset) + 1;
      const next = segments[at];
      if (next === undefined) return done(null);
      const range = { baseOffset: next.baseOffset, endOffset: segments[at + 1]?.baseOffset ?? Infinity };
      const verdict = verdictOf(this.#required, { endOffset: previous?.endOffset ?? null, next: range });
      const proceed: Finished = (error) => (error === null ? again() : done(error));
      if (verdict.kind === 'removed') {
        if (verdict.files === 'before') previous = undefined;
        return this.#remove(verdict.files, at, proceed);
      }
      const isFlushed = next.baseOffset <= this.#options.flushedOffset;
      if (previous === undefined || isFlushed) this.#note(verdict, previous, next);
      previous = next;
      return this.#findEnd(next, range.endOffset, (error, endOffset) => {
        if (error === null) next.endAt(endOffset);
        if (error === null) this.#expectAborts(next);
        proceed(error);
      });
    });
  }

  /** Recovery, or the search for the log end, corrects the end that is assumed for a segment that it reads. */
  #findEnd(segment: Segment, nextOffset: number, done: LogDone<number>): void {
    const { flushedOffset, mayBeReplaced } = this.#options;
    const recorded = this.#recorded(segment);
    if (nextOffset === Infinity) done(null, recorded?.endOffset ?? segment.baseOffset);
    else if (mayBeReplaced || (recorded === undefined && nextOffset <= flushedOffset))
      readEndOffset(this.#state, segment, nextOffset, done);
    else done(null, recorded?.endOffset ?? nextOffset);
  }

  /** The manifest's entry for the segment, unless the file has another size. */
  #recorded({ baseOffset, sizeBytes }: Segment): RecordedSegment | undefined {
    const recorded = this.#listed(baseOffset);
    return recorded?.sizeBytes === sizeBytes ? recorded : undefined;
  }

  #listed(baseOffset: number): RecordedSegment | undefined {
    const { segments } = this.#required;
    const listed = segments[segmentIndexFor(segments, baseOffset)];
    return listed?.baseOffset === baseOffset ? listed : undefined;
  }

  /** Readers would take an aborted transaction that is missing from the index for a committed one. */
  #expectAborts(segment: Segment, recorded = this.#recorded(segment)): void {
    if (recorded?.endOffset !== segment.requiredEndOffset || recorded.abortCount <= segment.indexState.abortCount)
      return;
    segment.indexState.found(recorded.abortCount);
    segment.markAbortsIncomplete();
    this.suspects.push(segment);
  }

  #note(verdict: ManifestVerdict, previous: Segment | undefined, next: Segment): void {
    if (verdict.kind === 'whole') return;
    if (verdict.kind === 'lacks' || previous === undefined) {
      const unknownStart = { baseOffset: this.#required.logStartOffset, endOffset: next.baseOffset };
      for (const range of verdict.kind === 'lacks' ? verdict.segments : [unknownStart])
        this.#lack(range, previous, verdict.kind !== 'lacks');
      this.lackedOffset = next.baseOffset;
    } else if (this.#options.hasOtherReplicas && !this.#state.config.cleanupCompact) {
      // A compacted log may have many gaps, so each of those is checked only when a reader meets it.
      previous.noteGapReport();
      this.suspects.push(previous);
    }
  }

  /**
   * A missing segment stays in the log as an empty one without a file until it is repaired. If it were left out, consumers
   * would skip its records without an error, as they skip a gap of compaction.
   */
  #lack({ baseOffset, endOffset }: SegmentOffsets, previous: Segment | undefined, mayBeDeleted: boolean): void {
    const state = this.#state;
    const isShort = previous !== undefined && baseOffset < Math.max(previous.endOffset, previous.baseOffset + 1);
    const segment = isShort ? previous : newSegment(state, baseOffset, state.environment.clock.wallMs());
    if (!isShort) {
      segment.found(this.#listed(baseOffset)?.abortCount || null);
      segment.markFlushed();
      state.replaceSegments(segmentIndexFor(state.segments, baseOffset) + 1, 0, segment);
    }
    segment.lack(endOffset, mayBeDeleted);
    if (isShort) this.#expectAborts(segment, this.#listed(segment.baseOffset));
    this.suspects.push(segment);
  }

  /**
   * A crash may interrupt retention, and its files are deleted if the log goes on where the manifest says. Any other file
   * may be all that an operator has restored, so it is kept in a stray log.
   */
  #remove(files: 'before' | 'next', at: number, done: Finished): void {
    const state = this.#state;
    const isRetention =
      files === 'before' && !this.#options.wasClosed && state.segments[at].baseOffset <= this.#required.startOffset!;
    const removed = files === 'before' ? state.replaceSegments(0, at) : state.replaceSegments(at, 1);
    removeDurably(state, removed, done, isRetention ? null : this.#stray);
  }
}
