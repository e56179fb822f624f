import { ReasonedError } from '../../base/reasoned-error.ts';

/**
 * Why a cleaning ends early.
 * - stopped: it was told to stop, or its files are gone.
 * - corrupt: a batch does not match its checksum.
 * - too-large: a batch, as stored or inflated, or the segment to be written, is larger than supported.
 */
export type CleaningFaultReason = 'stopped' | 'corrupt' | 'too-large';

export class CleaningFault extends ReasonedError<CleaningFaultReason> {
  override readonly name = 'CleaningError';
}
