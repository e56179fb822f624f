/** Enumerates every input of the table over a few offsets, and compares it with a model that uses sets of offsets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecordedSegment } from '#engine/log/manifest/manifest.ts';
import { type RequiredRecords, verdictOf } from '#engine/log/manifest/verdict.ts';

const maxOffset = 5;
const between = (from: number, to: number) => Array.from({ length: Math.max(0, to - from) }, (_, at) => from + at);
const offsets = between(0, maxOffset + 1);

/** Every list of segments from `baseOffset` on, including empty segments and gaps between them. */
function* lists(baseOffset: number): Generator<{ segments: RecordedSegment[]; nextOffset: number }> {
  yield { segments: [], nextOffset: baseOffset };
  for (const nextOffset of between(baseOffset + 1, maxOffset + 1))
    for (const endOffset of between(baseOffset, nextOffset + 1))
      for (const rest of lists(nextOffset))
        yield { ...rest, segments: [{ baseOffset, endOffset, sizeBytes: 1, abortCount: 0 }, ...rest.segments] };
}

function* requirements(): Generator<RequiredRecords> {
  for (const start of offsets)
    for (const { segments, nextOffset } of lists(start))
      for (const startOffset of [start, null])
        for (const contiguousOffset of [nextOffset, nextOffset + 1, Number.MAX_SAFE_INTEGER])
          for (const logStartOffset of offsets)
            for (const cleanedOffset of [0, 3])
              yield {
                startOffset,
                segments,
                contiguousOffset,
                logStartOffset,
                cleanedOffset,
                endOffset: 0,
                isEndExact: false,
              };
}

const isRequired = ({ segments, contiguousOffset, logStartOffset }: RequiredRecords, offset: number): boolean =>
  offset >= logStartOffset &&
  (offset >= contiguousOffset ||
    segments.some(({ baseOffset, endOffset }) => baseOffset <= offset && offset < endOffset));

function modelOf(required: RequiredRecords, endOffset: number | null, baseOffset: number, nextEnd: number): string {
  const { startOffset, logStartOffset, cleanedOffset } = required;
  if (endOffset !== null && endOffset > baseOffset) return nextEnd <= endOffset ? 'removed next' : 'unknown';
  const absent = between(endOffset ?? 0, baseOffset);
  if (absent.every((offset) => offset < logStartOffset)) return 'whole';
  if (endOffset === null && startOffset === null) return 'unknown';
  if (endOffset !== null && absent.some((offset) => offset < (startOffset ?? 0))) return 'removed before';
  const lacked = absent.filter((offset) => isRequired(required, offset));
  if (lacked.length > 0) return `lacks ${lacked}`;
  return endOffset === null || absent.every((offset) => offset < cleanedOffset) ? 'whole' : 'unknown';
}

function describe(required: RequiredRecords, endOffset: number | null, baseOffset: number, nextEnd: number): string {
  const verdict = verdictOf(required, { endOffset, next: { baseOffset, endOffset: nextEnd } });
  if (verdict.kind === 'removed') return `removed ${verdict.files}`;
  if (verdict.kind !== 'lacks') return verdict.kind;
  // A segment that begins before the place is named whole, but only its rest is missing.
  const firstOffset = Math.max(endOffset ?? 0, required.logStartOffset);
  const lacked = verdict.segments.map((each) => between(Math.max(each.baseOffset, firstOffset), each.endOffset));
  return lacked.some(({ length }) => length === 0) ? 'names a segment that lacks nothing' : `lacks ${lacked.flat()}`;
}

test('before and between segments, a log lacks exactly the required offsets that no file has', () => {
  const counts = new Map<string, number>();
  for (const required of requirements())
    for (const endOffset of [null, ...offsets])
      for (const baseOffset of offsets)
        for (const nextEnd of (endOffset ?? 0) > baseOffset
          ? [...between(baseOffset + 1, maxOffset + 1), Infinity]
          : [Infinity]) {
          const found = describe(required, endOffset, baseOffset, nextEnd);
          const expected = modelOf(required, endOffset, baseOffset, nextEnd);
          if (found !== expected)
            assert.equal(found, expected, JSON.stringify({ required, endOffset, baseOffset, nextEnd }));
          const kind = found.startsWith('lacks') ? 'lacks' : found;
          counts.set(kind, (counts.get(kind) ?? 0) + 1);
        }
  assert.deepEqual([...counts.keys()].sort(), ['lacks', 'removed before', 'removed next', 'unknown', 'whole']);
});

test('at its end, a log lacks what is recorded, and may go on beyond that unless it was closed there', () => {
  const [first] = requirements();
  for (const requiredEnd of offsets)
    for (const logStartOffset of offsets)
      for (const isEndExact of [false, true])
        for (const endOffset of [null, ...offsets]) {
          const required = { ...first, endOffset: requiredEnd, logStartOffset, isEndExact };
          const [lacked] = between(Math.max(endOffset ?? 0, logStartOffset), requiredEnd);
          const isAsRecorded = endOffset === null || (requiredEnd > 0 && endOffset <= requiredEnd);
          const expected =
            lacked === undefined
              ? { kind: isEndExact && !isAsRecorded ? 'unknown' : 'whole' }
              : { kind: 'lacks', segments: [{ baseOffset: lacked, endOffset: requiredEnd }] };
          assert.deepEqual(verdictOf(required, { endOffset, next: null }), expected);
        }
});
