/**
 * Rewrites a produced batch with its delayed records marked. The batch keeps its producer, sequence and record count,
 * so idempotence and transactions are unaffected.
 */
import type { DelayRules, RetryRules } from '../../base/delay-rules.ts';
import { batchLimits } from '../../base/limits.ts';
import { batchAttributes } from '../../protocol/batch-layout.ts';
import { deadLetterHeader } from '../../protocol/dead-letter-headers.ts';
import { delayHeader } from '../../protocol/delay-headers.ts';
import { errorCode } from '../../protocol/errors.ts';
import { BatchBuilder, type RecordHeader } from '../../protocol/records/batch-builder.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { asciiBytes, contentOf, headerNumber, recordMark } from '../../protocol/records/delay-marks.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { rejectRecords } from './record-errors.ts';
import type { RecordError, ValidationConfig, ValidationResult } from './validation-types.ts';

/** Delayed records are stored uncompressed, so that each can be read on its own. This caps the size of their batch. */
const maxBatchBytes = 16 * 1024 * 1024;
/** A delivered record has one more header, and must still fit into a segment. */
const roomBytes = 64;
/** The count is capped here, because the broker could not parse its own header with one more digit. */
const maxFailures = 999_999_999_999_999;
const minusSign = 0x2d;

const names = { ...delayHeader, ...deadLetterHeader };
type Name = keyof typeof names;
const nameBytes = new Map((Object.keys(names) as Name[]).map((name) => [name, asciiBytes(names[name])]));
const namesByLength = Map.groupBy(nameBytes, ([, bytes]) => bytes.length);

/** The delay and retry settings in the headers of one record. */
class DelayHeaders {
  /** -1 if the record has no delay. */
  dueMs = -1;
  /** For retry topics: how often the record has failed before. */
  earlierFailures = 0;
  isRetriedNow = false;

  /** Returns a description of an invalid header, or null. If both delay headers are set, the later time wins. */
  read(cursor: RecordCursor, { maxDelayMs, retries }: DelayRules, nowMs: number): string | null {
    let [atMs, afterMs] = [-1, -1];
    this.earlierFailures = 0;
    this.isRetriedNow = false;
    while (cursor.nextHeader()) {
      const name = nameAt(cursor.bytes, cursor.headerKeyAt, cursor.headerKeyLength);
      if (name === 'retryNow') this.isRetriedNow = true;
      const isCount = name === 'deliveryCount' && retries !== null;
      if (name !== 'deliverAt' && name !== 'deliverAfter' && !isCount) continue;
      const value = name === 'deliverAfter' ? delayIn(cursor) : headerNumber(cursor);
      if (Number.isNaN(value)) {
        return `the header ${names[name]} must be ${isCount ? 'a count' : 'milliseconds'} as text, in up to 15 digits`;
      }
      if (isCount) this.earlierFailures = Math.min(value, maxFailures - 1);
      else if (name === 'deliverAt') atMs = value;
      else afterMs = value;
    }
    if (atMs >= 1e9 && atMs <= nowMs && atMs < 1e10 && atMs * 1000 > nowMs) {
      return `the header ${names.deliverAt} must be milliseconds, but ${atMs} is a time in seconds`;
    }
    this.dueMs = Math.max(atMs, afterMs < 0 ? -1 : nowMs + afterMs);
    const delayMs = this.dueMs - nowMs;
    return delayMs > maxDelayMs ? `a delay of ${delayMs} ms is more than millrace.delayed.max.ms, ${maxDelayMs}` : null;
  }
}

/** Applications subtract the present time from a due time, so a negative delay means that the record is due. */
function delayIn(cursor: RecordCursor): number {
  const { bytes, headerValueAt: at, headerValueLength: length } = cursor;
  if (length < 2 || bytes[at] !== minusSign) return headerNumber(cursor);
  return Math.min(0, headerNumber({ bytes, headerValueAt: at + 1, headerValueLength: length - 1 }));
}

/**
 * `records` must be well-formed and decompressed, with their batch header at `at` in `bytes`. Sets `out.replacement` and
 * `out.heldCount` if any record is delayed. Returns false if the batch is rejected.
 */
export function holdRecords(
  bytes: Uint8Array,
  at: number,
  records: Uint8Array,
  config: ValidationConfig,
  nowMs: number,
  out: ValidationResult,
): boolean {
  const rules = config.delays!;
  const cursor = new RecordCursor();
  const delayHeaders = new DelayHeaders();
  const errors: RecordError[] = [];
  let heldCount = 0;
  cursor.openInflated(bytes, at, records);
  while (errors.length < batchLimits.recordErrors && cursor.next()) {
    const message = delayHeaders.read(cursor, rules, nowMs);
    if (message !== null) errors.push({ batchIndex: cursor.index, message });
    else if (delayHeaders.dueMs > nowMs || rules.retries !== null) heldCount++;
  }
  if (errors.length > 0) rejectRecords(errors, errorCode.INVALID_RECORD, out);
  if (errors.length > 0 || heldCount === 0) return errors.length === 0;

  const builder = builderFromHeader(bytes, at);
  const limitBytes = Math.min(maxBatchBytes, config.segmentBytes - roomBytes);
  const baseTimestamp = view.batchBaseTimestamp(bytes, at);
  cursor.openInflated(bytes, at, records);
  while (cursor.next()) {
    delayHeaders.read(cursor, rules, nowMs);
    const timestampMs = config.isLogAppendTime ? nowMs : baseTimestamp + cursor.timestampDelta;
    appendRecord(builder, cursor, timestampMs, delayHeaders, rules.retries, nowMs);
    if (builder.sizeBytes <= limitBytes) continue;
    const message = `A batch with delayed records is stored uncompressed, and must not exceed ${limitBytes} bytes in that form.`;
    out.reject(errorCode.MESSAGE_TOO_LARGE, 'size with delayed records', message);
    return false;
  }
  out.replacement = builder.build(laterChecksum);
  out.heldCount = heldCount;
  out.needsSeal = true;
  return true;
}

/** A stub, because `assignOffsets` computes the checksum later. */
const laterChecksum = { crc32c: () => 0, crc32: () => 0 };

function builderFromHeader(bytes: Uint8Array, at: number): BatchBuilder {
  return new BatchBuilder({
    producerId: view.batchProducerId(bytes, at),
    producerEpoch: view.batchProducerEpoch(bytes, at),
    baseSequence: view.batchBaseSequence(bytes, at),
    isTransactional: view.batchIsTransactional(bytes, at),
    marks: batchAttributes.hides,
  });
}

function appendRecord(
  builder: BatchBuilder,
  cursor: RecordCursor,
  timestampMs: number,
  delayHeaders: DelayHeaders,
  retries: RetryRules | null,
  nowMs: number,
): void {
  const { key, value, headers: given } = contentOf(cursor);
  if (retries === null && delayHeaders.dueMs <= nowMs) {
    builder.append(timestampMs, key, value, given);
    return;
  }
  const headers = keptHeaders(given, retries !== null);
  let pauseMs: number | null = 0;
  if (retries !== null && !delayHeaders.isRetriedNow) {
    headers.push(numberHeader('deliveryCount', delayHeaders.earlierFailures + 1));
    pauseMs = retryDelayAfter(delayHeaders.earlierFailures + 1, retries);
  }
  if (pauseMs !== null) {
    const dueMs = Math.ceil(Math.max(delayHeaders.dueMs, nowMs + pauseMs));
    headers.push(numberHeader('sentTimestamp', timestampMs), numberHeader('deliverAt', dueMs));
  }
  builder.append(timestampMs, key, value, headers).markLast(pauseMs === null ? recordMark.dead : recordMark.waiting);
}

/** Null if the record has used up its retries and is a dead letter. */
function retryDelayAfter(failures: number, { pausesMs, deadLetterTopic }: RetryRules): number | null {
  if (failures > pausesMs.length && deadLetterTopic !== '') return null;
  return pausesMs[Math.min(failures, pausesMs.length) - 1];
}

/**
 * Applications forward a failed record with all its headers and append those that describe the failure. Headers added
 * by an earlier delivery are dropped. Of the failure headers, the first origin and the last group and message are kept.
 */
function keptHeaders(headers: readonly RecordHeader[], isRetry: boolean): RecordHeader[] {
  const kept: RecordHeader[] = [];
  const ofFailure = new Map<Name, RecordHeader>();
  for (const header of headers) {
    const name = nameAt(header.key, 0, header.key.length);
    if (name === undefined || (!isRetry && name in deadLetterHeader)) kept.push(header);
    else if (name === 'group' || name === 'message') ofFailure.set(name, header);
    else if ((name === 'topic' || name === 'partition' || name === 'offset') && !ofFailure.has(name)) {
      ofFailure.set(name, header);
    }
  }
  return [...kept, ...ofFailure.values()];
}

function numberHeader(name: Name, value: number): RecordHeader {
  return { key: nameBytes.get(name)!, value: asciiBytes(String(value)) };
}

function nameAt(bytes: Uint8Array, at: number, length: number): Name | undefined {
  for (const [name, wanted] of namesByLength.get(length) ?? []) {
    let index = 0;
    while (index < length && bytes[at + index] === wanted[index]) index++;
    if (index === length) return name;
  }
  return undefined;
}
