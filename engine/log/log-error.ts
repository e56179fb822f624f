import type { DiskError } from '../base/disk.ts';
import { ReasonedError } from '../base/reasoned-error.ts';

/**
 * Why a log operation failed, apart from disk failures (DiskError).
 * - closed: the log was closed, or its topic deleted, in the meantime.
 * - gone: the segment of a read was deleted or truncated; locate the offset again.
 * - corrupt: bytes on disk are not what this process wrote.
 * - damaged: the log lacks records that it held when it was closed.
 * - other-topic: the directory belongs to a topic with another id.
 */
export type LogErrorReason = 'closed' | 'gone' | 'corrupt' | 'damaged' | 'other-topic';

export class LogError extends ReasonedError<LogErrorReason> {
  override readonly name = 'LogError';
}

export function closedError(logDirectory: string): LogError {
  return new LogError('closed', `the log ${logDirectory} is closed`);
}

export type LogFailure = DiskError | LogError;

/** `value` is meaningful only when `error` is null. Called exactly once, at once or later, on the owner's thread. */
export type LogDone<T> = (error: LogFailure | null, value: T) => void;
/** Like LogDone, without a value. */
export type Finished = (error: LogFailure | null) => void;
