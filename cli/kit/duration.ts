import { CommandError } from '#features/common/command-error.ts';

const dayMs = 86_400_000;
const form = /^([+-]?)P(?:([+-]?\d+)D)?(?:T(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$/i;

/** Parses an ISO 8601 duration in Java's `PnDTnHnMnS` form into milliseconds. Throws CommandError. */
export function durationMs(text: string): number {
  const parts = form.exec(text);
  if (parts === null || !/\d/.test(text) || /T$/i.test(text)) {
    throw new CommandError('Text cannot be parsed to a Duration');
  }
  const [days, hours, minutes, seconds] = parts.slice(2).map((part) => Number((part ?? '0').replace(',', '.')));
  const total = Math.trunc(days! * dayMs + hours! * 3_600_000 + minutes! * 60_000 + seconds! * 1000);
  return parts[1] === '-' ? -total : total;
}
