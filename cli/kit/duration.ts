import { durationSeconds } from '#engine/base/java-duration.ts';
import { CommandError } from '#features/common/command-error.ts';

/** Parses an ISO 8601 duration in Java's `PnDTnHnMnS` form into milliseconds. Throws CommandError. */
export function durationMs(text: string): number {
  const seconds = durationSeconds(text);
  if (Number.isNaN(seconds)) throw new CommandError('Text cannot be parsed to a Duration');
  // Rounding to microseconds first keeps 1.001 s from becoming 1,000 ms.
  return Math.trunc(Math.round(seconds * 1e6) / 1000);
}
