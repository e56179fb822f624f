import { DiskError } from '../../base/disk.ts';
import { ReasonedError } from '../../base/reasoned-error.ts';

/**
 * Why a log operation failed, apart from disk failures (DiskError).
 * - closed: the log was closed, or its topic deleted, in the meantime.
 * - gone: the segment of a read was deleted or truncated; locate the offset again.
 * - corrupt: bytes on disk are not what this process wrote.
 * - damaged: the log lacks records that it held when it was closed.
 * - invariant: the log's state in memory is inconsistent, which is a bug. Nothing more is written.
 * - other-topic: the directory belongs to a topic with another id.
 */
export type LogErrorReason = 'closed' | 'gone' | 'corrupt' | 'damaged' | 'invariant' | 'other-topic';

export class LogError extends ReasonedError<LogErrorReason> {
  override readonly name = 'LogError';
}

/** A transaction index cannot be used. A verification of the whole log rebuilds it, so readers should try again. */
export class TransactionIndexError extends LogError {
  /** The offset of the segment to verify, or -1 for the whole log. */
  readonly suspectOffset: number;

  constructor(message: string, suspectOffset = -1) {
    super('corrupt', message);
    this.suspectOffset = suspectOffset;
  }
}

export function closedError(logDirectory: string): LogError {
  return new LogError('closed', `the log ${logDirectory} is closed`);
}

/** The failure if it is a violated invariant, which concerns one log and not its disk. */
export function violationOf(failure: LogFailure | null): LogError | null {
  return failure instanceof LogError && failure.reason === 'invariant' ? failure : null;
}

/** Whether the contents of one file could not be read. That says nothing about the rest of its directory. */
export function isBadSector(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'EIO' && ['read', 'readFile'].includes(error.operation);
}

/** For a file that may be treated as corrupt if it cannot be read. */
export function nullIfBadSector<T>(reading: Promise<T>): Promise<T | null> {
  return reading.catch((error: unknown) => {
    if (isBadSector(error)) return null;
    throw error;
  });
}

/** Whether `readFile` failed because the file is missing, too large or on a bad sector, so that a retry cannot help. */
export function isUnusableFile({ code }: DiskError): boolean {
  return code === 'ENOENT' || code === 'EFBIG' || code === 'EIO';
}

export type LogFailure = DiskError | LogError;

/** `value` is meaningful only when `error` is null. Called exactly once, at once or later, on the owner's thread. */
export type LogDone<T> = (error: LogFailure | null, value: T) => void;
/** Like LogDone, without a value. */
export type Finished = (error: LogFailure | null) => void;
