import { CommandError } from '#features/common/command-error.ts';

const form = /^(\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)\.(\d+)(Z|[+-]\d{2}(?::?\d{2})?)/;
const zone = /(Z|[+-]\d{2}(:?\d{2})?)$/;

/**
 * Parses `YYYY-MM-DDThh:mm:ss.sss` into epoch milliseconds, as Apache Kafka's commands do. The time is UTC unless it
 * has a zone suffix (`Z`, `+hh`, `+hhmm` or `+hh:mm`). Throws CommandError.
 */
export function dateTimeMs(text: string): number {
  const [, time] = text.split('T');
  if (time === undefined) {
    throw new CommandError(
      "java.text.ParseException: Error parsing timestamp. It does not contain a 'T' according to ISO8601 format",
    );
  }
  const zoned = zone.test(time) ? text : `${text}Z`;
  const parts = form.exec(zoned);
  if (parts === null) throw new CommandError(`java.text.ParseException: Unparseable date: "${zoned}"`);
  const [year, month, day, hour, minute, second, ms] = parts.slice(1, 8).map(Number);
  // Out-of-range fields roll over, as in Java.
  const utcMs = Date.UTC(year!, month! - 1, day!, hour!, minute!, second!, ms!);
  const [, sign, hours, minutes = '0'] = /^([+-])(\d{2}):?(\d{2})?$/.exec(parts[8]!) ?? [];
  if (sign === undefined) return utcMs;
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * 60_000;
  return sign === '+' ? utcMs - offsetMs : utcMs + offsetMs;
}
