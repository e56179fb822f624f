/** Checks a rejected batch a second time, to find which records are wrong and why. This is off the hot path. */
import { batchLimits } from '../../base/limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchIsLogAppendTime } from '../../protocol/records/batch-view.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import type { RecordError, ValidationConfig, ValidationResult } from './validation-types.ts';

/** Kafka's NO_TIMESTAMP, which is never out of range. */
const noTimestamp = -1;

/**
 * Adds the errors of single records to `out`, and returns whether there are any. The records from `start` to `end` are
 * well-formed; `baseTimestamp` is that of the batch.
 */
export function findRecordErrors(
  header: Uint8Array,
  headerAt: number,
  records: Uint8Array,
  start: number,
  end: number,
  baseTimestamp: number,
  config: ValidationConfig,
  nowMs: number,
  out: ValidationResult,
): boolean {
  const errors: RecordError[] = [];
  let offendsTime = false;
  const earliest = nowMs - config.timestampBeforeMaxMs;
  const latest = nowMs + config.timestampAfterMaxMs;
  const claimsAppendTime = config.isLogAppendTime && batchIsLogAppendTime(header, headerAt);
  const cursor = new RecordCursor();
  cursor.openRecords(header, headerAt, records, start, end);
  while (errors.length < batchLimits.recordErrors && cursor.next()) {
    const batchIndex = cursor.index;
    if (config.isCompacted && cursor.keyLength < 0) {
      const message = `${config.topicPartition} is compacted and does not accept records without a key`;
      errors.push({ batchIndex, message });
      continue;
    }
    if (claimsAppendTime) {
      offendsTime = true;
      errors.push({ batchIndex, message: 'a producer must not set the timestamp type to LogAppendTime' });
    }
    if (config.isLogAppendTime) continue;
    const timestampMs = baseTimestamp + cursor.timestampDelta;
    if (timestampMs === noTimestamp) continue;
    if (timestampMs < earliest || timestampMs > latest || !Number.isSafeInteger(timestampMs)) {
      offendsTime = true;
      const range = `${wholeMs(earliest)} to ${wholeMs(latest)}`;
      const message = `timestamp ${wholeMs(timestampMs)} of record ${batchIndex} is outside of ${range}`;
      errors.push({ batchIndex, message });
    }
  }
  if (errors.length === 0) return false;
  rejectRecords(errors, offendsTime ? errorCode.INVALID_TIMESTAMP : errorCode.INVALID_RECORD, out);
  return true;
}

/** Formats a limit with all its digits. An unset limit is Infinity here, but is shown as its configured int64. */
function wholeMs(ms: number): string {
  if (Number.isFinite(ms)) return String(BigInt(Math.round(ms)));
  return ms < 0 ? '-9223372036854775808' : '9223372036854775807';
}

export function rejectRecords(errors: readonly RecordError[], code: number, out: ValidationResult): void {
  const { length } = errors;
  const summary = `${length} of the batch's records ${length === 1 ? 'is' : 'are'} refused: record ${errors[0].batchIndex}: ${errors[0].message}`;
  out.reject(code, 'record errors', summary);
  out.recordErrors = errors;
}
