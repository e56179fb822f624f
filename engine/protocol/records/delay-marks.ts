/**
 * Delayed records are marked in the log by two batch attribute bits and by the record attributes (docs/decisions/0037).
 * Apache Kafka uses neither, and preserves both.
 */
import { batchAttributes } from '../batch-layout.ts';
import { deadLetterHeader } from '../dead-letter-headers.ts';
import { delayHeader } from '../delay-headers.ts';
import type { RecordHeader } from './batch-builder.ts';
import { batchAttributesOf, batchCodec } from './batch-view.ts';
import { isLegacyBatch } from './old-batches.ts';
import { RecordCursor } from './record-cursor.ts';

/** The attributes of a record in a batch that `hides`. Consumers get only plain records. */
export const recordMark = {
  plain: 0,
  /** The record's last header has the time at which its copy will be appended. */
  waiting: 1,
  /** The record must be written to the dead-letter topic. */
  dead: 2,
  /** The record confirms that a dead letter was written. */
  receipt: 3,
} as const;

export const delayMarks = batchAttributes.hides | batchAttributes.settles;

export interface RecordContent {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** The name of a marked record's last header, indexed by its mark. A delivered copy has the `plain` mark. */
const lastHeaders = [
  delayHeader.sentOffset,
  delayHeader.deliverAt,
  deadLetterHeader.deliveryCount,
  delayHeader.sentOffset,
].map(asciiBytes);
const probe = new RecordCursor();

export function hasDelayBits(bytes: Uint8Array, at: number): boolean {
  return (batchAttributesOf(bytes, at) & delayMarks) !== 0 && !isLegacyBatch(bytes, at);
}

/**
 * Whether a broker has marked this whole batch. The bits alone do not prove that: Apache Kafka and earlier releases
 * store them as a producer has set them. So the first marked record must end with the broker's header.
 */
export function hasDelayMark(bytes: Uint8Array, at: number): boolean {
  if (!hasDelayBits(bytes, at) || batchCodec(bytes, at) !== 0) return false;
  const isOfCopies = (batchAttributesOf(bytes, at) & batchAttributes.hides) === 0;
  probe.openBatch(bytes, at);
  while (probe.next()) {
    if (!isOfCopies && probe.attributes === recordMark.plain) continue;
    const name = lastHeaders.at(probe.attributes);
    if (name === undefined || Number.isNaN(lastHeaderNumber(probe))) return false;
    return (
      name.length === probe.headerKeyLength && name.every((byte, index) => bytes[probe.headerKeyAt + index] === byte)
    );
  }
  return false;
}

/** Integers with up to this many digits are exact. */
const maxDigits = 15;

/**
 * Parses the current header's value as a whole number, ignoring surrounding whitespace. Returns NaN if it is invalid.
 */
export function headerNumber({
  bytes,
  headerValueAt,
  headerValueLength,
}: Pick<RecordCursor, 'bytes' | 'headerValueAt' | 'headerValueLength'>): number {
  let [at, end] = [headerValueAt, headerValueAt + headerValueLength];
  while (at < end && isBlank(bytes[at])) at++;
  while (at < end && isBlank(bytes[end - 1])) end--;
  if (at >= end || end - at > maxDigits) return Number.NaN;
  let value = 0;
  for (; at < end; at++) {
    const digit = bytes[at] - 0x30;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return value;
}

const isBlank = (byte: number): boolean => byte === 0x20 || byte === 0x09 || byte === 0x0a || byte === 0x0d;

/** Reads the number in the broker's last header: a waiting record's due time, or the offset that a record settles. */
export function lastHeaderNumber(cursor: RecordCursor): number {
  let hasHeader = false;
  while (cursor.nextHeader()) hasHeader = true;
  return hasHeader ? headerNumber(cursor) : Number.NaN;
}

/** For names and numbers, which are ASCII. */
export function asciiBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
  return bytes;
}

/** The cursor's header, as views of its bytes. */
function headerOf(cursor: RecordCursor): RecordHeader {
  const key = viewOf(cursor, cursor.headerKeyAt, cursor.headerKeyLength)!;
  return { key, value: viewOf(cursor, cursor.headerValueAt, cursor.headerValueLength) };
}

/** The cursor's record, as views of its bytes. */
export function contentOf(cursor: RecordCursor): RecordContent {
  const headers: RecordHeader[] = [];
  cursor.rewindHeaders();
  while (cursor.nextHeader()) headers.push(headerOf(cursor));
  const key = viewOf(cursor, cursor.keyAt, cursor.keyLength);
  return { key, value: viewOf(cursor, cursor.valueAt, cursor.valueLength), headers };
}

function viewOf({ bytes }: RecordCursor, at: number, length: number): Uint8Array | null {
  return length < 0 ? null : bytes.subarray(at, at + length);
}
