import { CommandError } from '../command-error.ts';

const form =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i;

/** Epoch milliseconds, as Kafka's tools print them. Ten digits would more likely be seconds. */
const millisecondsForm = /^\d{12,13}$/;
const dayMs = 86_400_000;

export interface ParsedTime {
  readonly timeMs: number;
  /** Shows the user how the text was interpreted. */
  readonly explanation: string;
}

/** Parses an ISO 8601 date or date-time, or epoch milliseconds. The default zone is local. Throws CommandError. */
export function readTime(text: string, flag = '--at'): ParsedTime {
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
  // Date rolls February 30 over into March.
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

function withZone(flag: string, text: string, timeMs: number): ParsedTime {
  return { timeMs, explanation: `${flag} ${text} is ${timeText(timeMs)}` };
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
