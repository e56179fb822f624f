/**
 * Validates produced batches in place, as Apache Kafka's broker does. It adds some checks: offsets within the batch
 * have no gaps, the client has not set a delete horizon, and every length is correct. Producer sequences and epochs are
 * checked by the partition, which holds that state.
 */
import { type Checksum, compressionCodec } from '../../base/codec.ts';
import type { RecordWalk } from '../../base/record-walk.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { isSafeInt64, readInt64 } from '../../protocol/records/big-endian.ts';
import { holdRecords } from './hold-records.ts';
import { findRecordErrors } from './record-errors.ts';
import { findSchemaErrors } from './schema-errors.ts';
import type { ValidationConfig, ValidationResult, ValidationStatus } from './validation-types.ts';
import { plainRecordWalk } from './walk-records.ts';

const { CORRUPT_MESSAGE, INVALID_RECORD, INVALID_TIMESTAMP, MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE } = errorCode;

/** The smallest size of the oldest message format after the log overhead: anything smaller is not a batch. */
const minBatchLength = 14;

/** Up to this many records, the JavaScript loop is faster than a native call (0.05 us). */
const fewRecords = 8;

const refusedAttributes =
  batchAttributes.control | batchAttributes.deleteHorizon | batchAttributes.hides | batchAttributes.settles;

/**
 * Checks one partition's records of a Produce request (version 3 and later: one batch of magic 2), `length` bytes at
 * `at`. Allocates nothing unless the batch is rejected.
 */
export function validateBatch(
  bytes: Uint8Array,
  at: number,
  length: number,
  config: ValidationConfig,
  checksum: Checksum,
  nowMs: number,
  out: ValidationResult,
  records: RecordWalk = plainRecordWalk,
): ValidationStatus {
  out.begin();
  if (checkFrame(bytes, at, length, out) || checkHeader(bytes, at, config, checksum, out)) return 'rejected';
  if (out.codec !== compressionCodec.none) return (out.status = 'needs-inflate');
  const start = at + batchHeaderBytes;
  return validateRecords(bytes, at, bytes, start, at + out.batchBytes, config, nowMs, out, records);
}

/**
 * Validates the decompressed records of a batch for which `validateBatch` returned `needs-inflate`. `out` is the result
 * of that call, or a new one with the batch's codec and size.
 */
export function validateInflated(
  bytes: Uint8Array,
  at: number,
  inflated: Uint8Array,
  config: ValidationConfig,
  nowMs: number,
  out: ValidationResult,
  records: RecordWalk = plainRecordWalk,
): ValidationStatus {
  const status = validateRecords(bytes, at, inflated, 0, inflated.length, config, nowMs, out, records);
  if (status === 'rejected' || inflated.length <= config.maxInflatedRecordBytes) return status;
  const isTooLarge = largestRecordBytes(inflated, out.recordCount) > config.maxInflatedRecordBytes;
  return isTooLarge ? out.reject(INVALID_RECORD, 'max.decompressed.message.bytes') : status;
}

/** For well-formed records: the size of the largest one, without its length field. */
function largestRecordBytes(records: Uint8Array, count: number): number {
  let largest = 0;
  let at = 0;
  for (let index = 0; index < count; index++) {
    let zigzag = 0;
    let shift = 0;
    let byte: number;
    do {
      byte = records[at++];
      zigzag |= (byte & 0x7f) << shift;
      shift += 7;
    } while (byte >= 0x80);
    const size = zigzag >>> 1;
    if (size > largest) largest = size;
    at += size;
  }
  return largest;
}

/** Checks the framing of a partition's records, and sets `batchBytes`. Returns true if it rejected the batch. */
function checkFrame(bytes: Uint8Array, at: number, length: number, out: ValidationResult): boolean {
  if (length < logOverheadBytes) return reject(out, INVALID_RECORD, 'no batch');
  const claimed = view.batchLength(bytes, at);
  if (claimed < minBatchLength) {
    return reject(out, CORRUPT_MESSAGE, 'batch length', `a batch of ${claimed} bytes is below the minimum batch size`);
  }
  if (length <= batchLayout.magic) return reject(out, INVALID_RECORD, 'no batch');
  const magic = view.batchMagic(bytes, at);
  if (magic < 0 || magic > view.magicV2) {
    return reject(out, CORRUPT_MESSAGE, 'magic', `unknown record format with magic ${magic}`);
  }
  const size = claimed + logOverheadBytes;
  if (size > length) return reject(out, INVALID_RECORD, 'truncated batch');
  if (magic !== view.magicV2) return reject(out, INVALID_RECORD, 'magic');
  if (size < batchHeaderBytes) return reject(out, CORRUPT_MESSAGE, 'batch smaller than its header');
  out.batchBytes = size;
  return size < length && checkTail(bytes, at + size, length - size, out);
}

/** Checks bytes after the batch: an incomplete batch is dropped; a whole one, or anything else, is rejected. */
function checkTail(bytes: Uint8Array, at: number, length: number, out: ValidationResult): boolean {
  if (length < logOverheadBytes) return false;
  const claimed = view.batchLength(bytes, at);
  if (claimed < minBatchLength) return reject(out, CORRUPT_MESSAGE, 'length of a second batch');
  if (length <= batchLayout.magic) return false;
  const magic = view.batchMagic(bytes, at);
  if (magic < 0 || magic > view.magicV2) return reject(out, CORRUPT_MESSAGE, 'magic of a second batch');
  return claimed + logOverheadBytes <= length && reject(out, INVALID_RECORD, 'more than one batch');
}

/** Checks header and checksum of a complete batch. Returns true if it rejected the batch. */
function checkHeader(
  bytes: Uint8Array,
  at: number,
  config: ValidationConfig,
  checksum: Checksum,
  out: ValidationResult,
): boolean {
  if (view.batchBaseOffset(bytes, at) !== 0) return reject(out, INVALID_RECORD, 'base offset');
  if (out.batchBytes > config.maxMessageBytes) return reject(out, MESSAGE_TOO_LARGE, 'max.message.bytes');
  if (view.computeBatchCrc(bytes, at, checksum) !== view.batchCrc(bytes, at))
    return reject(out, CORRUPT_MESSAGE, 'crc');
  const count = view.batchRecordCount(bytes, at);
  const lastOffsetDelta = view.batchLastOffsetDelta(bytes, at);
  if (count <= 0) return reject(out, INVALID_RECORD, 'record count');
  if (lastOffsetDelta !== count - 1) return reject(out, INVALID_RECORD, 'last offset delta');
  out.recordCount = count;
  const attributes = view.batchAttributesOf(bytes, at);
  if ((attributes & refusedAttributes) !== 0) return reject(out, INVALID_RECORD, 'an attribute that only brokers set');
  out.codec = attributes & batchAttributes.codecMask;
  if (out.codec > compressionCodec.zstd) return reject(out, INVALID_RECORD, 'codec');
  if (view.batchHasProducerId(bytes, at) && view.batchBaseSequence(bytes, at) < 0) {
    return reject(out, INVALID_RECORD, 'producer id without sequence');
  }
  if (!isSafeInt64(bytes, at + batchLayout.baseTimestamp)) return reject(out, INVALID_TIMESTAMP, 'base timestamp');
  return (
    keepsCodec(config, out.codec) &&
    out.batchBytes > config.segmentBytes &&
    reject(out, RECORD_LIST_TOO_LARGE, 'segment.bytes')
  );
}

/** Checks the uncompressed records from `start` to `end` in `area`; the header is at `at` in `bytes`. */
function validateRecords(
  bytes: Uint8Array,
  at: number,
  area: Uint8Array,
  start: number,
  end: number,
  config: ValidationConfig,
  nowMs: number,
  out: ValidationResult,
  records: RecordWalk,
): ValidationStatus {
  const walk = out.recordCount < fewRecords ? plainRecordWalk : records;
  const fault = walk.walk(area, start, end, out.recordCount);
  if (fault !== null) return out.reject(INVALID_RECORD, fault);
  const { walked } = walk;
  const baseTimestamp = view.batchBaseTimestamp(bytes, at);
  const latest = baseTimestamp + walked.maxTimestampDelta;
  const claimsAppendTime = view.batchIsLogAppendTime(bytes, at);
  const offends =
    (config.isCompacted && walked.nullKeys > 0) ||
    (config.isLogAppendTime
      ? claimsAppendTime
      : latest > nowMs + config.timestampAfterMaxMs ||
        baseTimestamp + walked.minTimestampDelta < nowMs - config.timestampBeforeMaxMs ||
        !isSafeRange(baseTimestamp, walked.minTimestampDelta, walked.maxTimestampDelta));
  if (offends && findRecordErrors(bytes, at, area, start, end, baseTimestamp, config, nowMs, out)) return 'rejected';
  const { schemas } = config;
  if (schemas !== null && findSchemaErrors(bytes, at, area, start, end, config, schemas, out)) return 'rejected';
  out.maxTimestampMs = config.isLogAppendTime ? nowMs : latest;
  out.needsSeal =
    config.isLogAppendTime || claimsAppendTime || readInt64(bytes, at + batchLayout.maxTimestamp) !== latest;
  if (config.delays !== undefined && !holdRecords(bytes, at, area.subarray(start, end), config, nowMs, out)) {
    return 'rejected';
  }
  if (schemas?.ofPayloads === true) return (out.status = 'needs-payload-check');
  return (out.status = validBatchStatus(config, out));
}

/** The next step for a batch with valid records. Delayed records are never compressed. */
export function validBatchStatus(config: ValidationConfig, out: ValidationResult): ValidationStatus {
  return out.replacement !== null || keepsCodec(config, out.codec) ? 'ok' : 'needs-recompress';
}

/** Whether the topic stores batches of this codec as they are. */
export function keepsCodec({ targetCodec }: ValidationConfig, codec: number): boolean {
  return targetCodec === null || targetCodec === codec;
}

/** Timestamps beyond ±2^53 milliseconds (the year 287,396) are not exact as numbers, and are rejected. */
function isSafeRange(base: number, minDelta: number, maxDelta: number): boolean {
  return Number.isSafeInteger(base + minDelta) && Number.isSafeInteger(base + maxDelta);
}

function reject(out: ValidationResult, errorCode: number, reason: string, errorMessage: string | null = null): true {
  out.reject(errorCode, reason, errorMessage);
  return true;
}
