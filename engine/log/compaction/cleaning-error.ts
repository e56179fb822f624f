import { ReasonedError } from '../../base/reasoned-error.ts';

/**
 * Why a cleaning ends early.
 * - stopped: it was aborted, or its files were deleted.
 * - corrupt: a batch does not match its checksum.
 * - too-large: a batch, compressed or not, or the output segment exceeds the supported size.
 */
export type CleaningErrorReason = 'stopped' | 'corrupt' | 'too-large';

export class CleaningError extends ReasonedError<CleaningErrorReason> {
  override readonly name = 'CleaningError';
}
