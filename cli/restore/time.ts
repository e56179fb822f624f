import { CommandError } from '../kit/command-error.ts';

const form = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,3}))?)?)? ?(Z|[+-]\d\d(?::?\d\d)?)?$/i;

export interface ReadTime {
  readonly timeMs: number;
  /** Tells the user how the text was understood. */
  readonly explanation: string;
}

/** A date, or a date and a time, of ISO 8601. Without a zone it is local time. Throws CommandError. */
export function readTime(text: string): ReadTime {
  const match = form.exec(text.trim());
  if (match === null) {
    throw new CommandError(`--at ${text} is not a time such as 2026-12-24T10:15 (local) or 2026-12-24T09:15:00Z`);
  }
  const [, year, month, day, hour = '00', minute = '00', second = '00', fraction = '', zone = ''] = match;
  const plain = `${year}-${month}-${day}T${hour}:${minute}:${second}.${fraction.padEnd(3, '0')}`;
  const offset =
    zone.length <= 1 ? zone.toUpperCase() : `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}`;
  const date = new Date(plain + offset);
  // Date takes February 30 for a day in March.
  if (Number.isNaN(date.getTime()) || new Date(`${plain}Z`).toISOString() !== `${plain}Z`) {
    throw new CommandError(`--at ${text}: the calendar has no such time`);
  }
  const timeMs = date.getTime();
  if (zone !== '') return { timeMs, explanation: `--at ${text} is ${timeText(timeMs)}` };
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  if (timeMs - date.getTimezoneOffset() * 60_000 !== Date.parse(`${plain}Z`)) {
    throw new CommandError(`--at ${text}: clocks in ${timeZone} skipped that time; add a zone`);
  }
  return { timeMs, explanation: `--at ${text} is read as local time (${timeZone}): ${timeText(timeMs)}` };
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
