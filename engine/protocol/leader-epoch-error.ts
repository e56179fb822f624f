import { errorCode } from './errors.ts';

/** Validates a request's leader epoch, and returns 0 or an error code. An `expected` of -1 skips the check. */
export function leaderEpochError(expected: number, known: number): number {
  if (expected === -1 || expected === known) return 0;
  return expected < known ? errorCode.FENCED_LEADER_EPOCH : errorCode.UNKNOWN_LEADER_EPOCH;
}
