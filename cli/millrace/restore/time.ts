import { CommandError } from '../../kit/command-error.ts';

const form =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i;

/** Milliseconds since 1970, as Kafka's tools print them. A number of ten digits is rather one of seconds. */
const millisecondsForm = /^\d{12,13}$/;
const dayMs = 86_400_000;

export interface ReadTime {
  readonly timeMs: number;
  /** Tells the user how the text was understood. */
  readonly explanation: string;
}

/** A date, or a date and a time, of ISO 8601, or milliseconds. Without a zone it is local time. Throws CommandError. */
export function readTime(text: string, flag = '--at'): ReadTime {
  if (millisecondsForm.test(text.trim())) return withZone(flag, text, Number(text));
  const match = form.exec(text.trim());
  if (match === null) {
    throw new CommandError(`${flag} ${text} is not a time such as 2026-12-24T10:15 (local) or 2026-12-24T09:15:00Z`);
  }
  const [, year, month, day, hour = '00', minute = '00', second = '00', fraction = '', zone = ''] = match;
  const plain = `${year}-${month}-${day}T${hour}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const numeric = `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}`;
  const offset = /^[+-]/.test(zone) ? numeric : zone && 'Z';
  const date = new Date(plain + offset);
  // Date takes February 30 for a day in March.
  if (Number.isNaN(date.getTime()) || new Date(`${plain}Z`).toISOString() !== `${plain}Z`) {
    throw new CommandError(`${flag} ${text}: the calendar has no such time`);
  }
  const timeMs = date.getTime();
  if (zone !== '') return withZone(flag, text, timeMs);
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  if (timeMs - date.getTimezoneOffset() * 60_000 !== Date.parse(`${plain}Z`)) {
    throw new CommandError(`${flag} ${text}: clocks in ${timeZone} skipped that time; add a zone`);
  }
  const explanation = `${flag} ${text} is read as local time (${timeZone}): ${timeText(timeMs)}`;
  const againMs = timeMs + (new Date(timeMs + dayMs).getTimezoneOffset() - date.getTimezoneOffset()) * 60_000;
  const isDoubled = againMs > timeMs && new Date(againMs).getTimezoneOffset() !== date.getTimezoneOffset();
  if (!isDoubled) return { timeMs, explanation };
  return {
    timeMs,
    explanation: `${explanation}. That local time occurred twice; the second is ${flag} ${timeText(againMs)}`,
  };
}

function withZone(flag: string, text: string, timeMs: number): ReadTime {
  return { timeMs, explanation: `${flag} ${text} is ${timeText(timeMs)}` };
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
