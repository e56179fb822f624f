import { ReasonedError } from '../../base/reasoned-error.ts';

/**
 * Why a cleaning ends early.
 * - stopped: it was told to stop, or its files are gone.
 * - corrupt: a batch does not match its checksum.
 * - too-large: a batch, as stored or inflated, or the segment to be written, is larger than supported.
 */
export type CleaningErrorReason = 'stopped' | 'corrupt' | 'too-large';

export class CleaningError extends ReasonedError<CleaningErrorReason> {
  override readonly name = 'CleaningError';
}
