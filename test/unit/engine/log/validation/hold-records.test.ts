import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import type { DelayRules } from '#engine/base/delay-rules.ts';
import { assignOffsets } from '#engine/log/validation/assign-offsets.ts';
import { applyCompleted, completeBatch } from '#engine/log/validation/complete-batch.ts';
import { type ValidationConfig, ValidationResult } from '#engine/log/validation/validation-types.ts';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { hasDelayMark, recordMark } from '#engine/protocol/records/delay-marks.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { builderOf, delayedBatch, type SampleRecord, seenIn } from '../../../../support/samples/delayed-batches.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';

const nowMs = 1_700_000_000_000;
const delays: DelayRules = { maxDelayMs: 60_000, maxRecords: 100, retries: null };
const at = (ms: number | string) => ['millrace.deliver-at', String(ms)] as const;

/** The batch to append, or the rejection. */
async function accept(batch: Uint8Array, given: Partial<ValidationConfig> = {}) {
  const config = validationConfig({ delays, ...given });
  const outcome = await completeBatch(batch, config, nowMs, checksum, compression);
  if (outcome.status === 'rejected') return { ...outcome, stored: batch, marks: [], records: [] };
  const stored = outcome.replacement ?? batch;
  const result = new ValidationResult();
  applyCompleted(outcome, result);
  assignOffsets(stored, 0, 0, 0, result, config, checksum);
  const cursor = new RecordCursor();
  const marks: number[] = [];
  cursor.openBatch(stored, 0);
  while (view.batchCodec(stored, 0) === 0 && cursor.next()) marks.push(cursor.attributes);
  return { ...outcome, stored, marks, records: seenIn(stored, 0).records };
}

test('a batch without delayed records is stored unchanged', async () => {
  const records = [{ value: 'a' }, { value: 'b', afterMs: 0 }, { value: 'c', headers: [at(nowMs)] }];
  const { status, replacement, heldCount } = await accept(delayedBatch(records, nowMs));
  assert.deepEqual([status, replacement, heldCount], ['ok', null, 0]);
});

for (const [name, codec] of Object.entries(compressionCodec)) {
  test(`delayed records get a mark and a due time, and keep their producer ID and sequence: ${name}`, async () => {
    const producer = { producerId: 7n, producerEpoch: 3, baseSequence: 40, isTransactional: true };
    const records: SampleRecord[] = [
      { value: 'plain', headers: [['x', null]] },
      { value: 'after', afterMs: 500, headers: [['millrace.sent-offset', '9'], at(nowMs + 100), ['x', '1']] },
      { value: 'at', headers: [at(` ${nowMs + 900}\r\n`)] },
    ];
    const batch = await builderOf(records, nowMs - 5, producer).buildCompressed(checksum, compression, codec);
    const { stored, marks, heldCount, records: found } = await accept(batch, { targetCodec: compressionCodec.gzip });
    assert.deepEqual([marks, heldCount], [[recordMark.plain, recordMark.waiting, recordMark.waiting], 2]);
    const sent = `millrace.sent-timestamp=${nowMs - 5}`;
    assert.deepEqual(
      found.map(({ headers }) => headers),
      [['x='], ['x=1', sent, `millrace.deliver-at=${nowMs + 500}`], [sent, `millrace.deliver-at=${nowMs + 900}`]],
    );
    assert.equal(view.batchAttributesOf(stored, 0), batchAttributes.hides | batchAttributes.transactional);
    const fields = [
      view.batchProducerId(stored, 0),
      view.batchProducerEpoch(stored, 0),
      view.batchLastSequence(stored, 0),
    ];
    assert.deepEqual(fields, [7n, 3, 42]);
  });
}

test('invalid time headers and delays beyond the limit are rejected with record errors', async () => {
  const wrong = ['', '5s', '--1', '1.5', '1e3', '1 2', '9'.repeat(16), '\0\0\0\0\0\0\0\x05', null];
  const records: SampleRecord[] = [
    { value: 'good', afterMs: 60_000 },
    ...wrong.map((text) => ({ value: 'bad', headers: [['millrace.deliver-after', text] as const] })),
    { value: 'late', afterMs: 60_001 },
  ];
  const { errorCode: code, recordErrors } = await accept(delayedBatch(records, nowMs));
  assert.equal(code, errorCode.INVALID_RECORD);
  assert.deepEqual(
    recordErrors.map(({ batchIndex }) => batchIndex),
    [1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
  );
  assert.match(recordErrors[0]!.message, /millrace.deliver-after must be milliseconds/);
  assert.match(recordErrors[9]!.message, /60001 ms is more than millrace.delayed.max.ms/);
  assert.equal((await accept(delayedBatch(records, nowMs), { delays: undefined })).replacement, null);
});

test('forged delay marks and batches that decompress to more than a segment are rejected', async () => {
  for (const marks of [batchAttributes.hides, batchAttributes.settles]) {
    const forged = delayedBatch([{ value: 'a' }], nowMs, { marks });
    assert.equal((await accept(forged, { delays: undefined })).errorCode, errorCode.INVALID_RECORD);
  }
  const mixed = builderOf([{ value: 'a', afterMs: 5 }, { value: 'b' }], nowMs).markLast(recordMark.dead);
  assert.deepEqual((await accept(mixed.build(checksum))).marks, [recordMark.waiting, recordMark.plain]);
  const large = builderOf([{ value: 'x'.repeat(5000), afterMs: 5 }], nowMs);
  const small = await large.buildCompressed(checksum, compression, compressionCodec.gzip);
  assert.equal((await accept(small, { segmentBytes: 5000 })).errorCode, errorCode.MESSAGE_TOO_LARGE);
});

test('a retry topic backs off by delivery count, and dead-letters the record after the last retry', async () => {
  const retry = async (headers: NonNullable<SampleRecord['headers']>, deadLetterTopic = 'dlq.a') => {
    const rules = { ...delays, retries: { pausesMs: [100, 2000], deadLetterTopic } };
    const { marks, records } = await accept(delayedBatch([{ value: 'v', headers }], nowMs), { delays: rules });
    const shown = records[0]!.headers.filter((header) => !header.startsWith('millrace.sent-timestamp'));
    return [marks[0], shown.join(' ').replaceAll('__dlq.errors.', '')];
  };
  const failure = (offset: string, message: string) =>
    [['__dlq.errors.offset', offset] as const, ['__dlq.errors.message', message] as const] as const;
  const count = (text: string) => ['__dlq.errors.delivery.count', text] as const;
  const waits = (ms: number, headers: string) => [recordMark.waiting, `${headers}millrace.deliver-at=${nowMs + ms}`];
  assert.deepEqual(await retry(failure('17', 'a')), waits(100, 'offset=17 message=a delivery.count=1 '));
  assert.deepEqual(
    await retry([...failure('17', 'a'), count('1'), at(nowMs - 3), ...failure('2', 'b')]),
    waits(2000, 'offset=17 message=b delivery.count=2 '),
  );
  assert.deepEqual(await retry([count('2')]), [recordMark.dead, 'delivery.count=3']);
  assert.deepEqual(await retry([count('2')], ''), waits(2000, 'delivery.count=3 '));
  assert.deepEqual(await retry([['millrace.deliver-after', '700']]), waits(700, 'delivery.count=1 '));
  assert.deepEqual(await retry([count('9'), ['millrace.retry.now', 'true']]), waits(0, ''));
});

test('a batch keeps its delay mark if a record has the largest possible delivery count', async () => {
  const rules = { ...delays, retries: { pausesMs: [100], deadLetterTopic: 'dlq.a' } };
  const headers = [['__dlq.errors.delivery.count', '9'.repeat(15)] as const];
  const batch = delayedBatch([{ value: 'dead', headers }, { value: 'waits' }], nowMs);
  const { stored, marks } = await accept(batch, { delays: rules });
  assert.deepEqual([marks, hasDelayMark(stored, 0)], [[recordMark.dead, recordMark.waiting], true]);
});

test('a negative delay is due immediately, and a future delivery time given in seconds is rejected', async () => {
  const overdue = await accept(delayedBatch([{ value: 'a', afterMs: -250 }], nowMs));
  assert.deepEqual([overdue.status, overdue.heldCount], ['ok', 0]);
  const { recordErrors } = await accept(delayedBatch([{ value: 'a', headers: [at(nowMs / 1000 + 30)] }], nowMs));
  assert.match(recordErrors[0]!.message, /must be milliseconds, but 1700000030 is a time in seconds/);
  assert.equal((await accept(delayedBatch([{ value: 'a', headers: [at(0)] }], nowMs))).status, 'ok');
});
