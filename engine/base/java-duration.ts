/** Parses a java.time duration (days, hours, minutes, seconds) into seconds. Returns NaN if it is invalid. */
export function durationSeconds(text: string): number {
  const number = '([+-]?[0-9]{1,18})';
  const pattern = `^([+-]?)P(?:${number}D)?(?:(T)(?:${number}H)?(?:${number}M)?(?:([+-]?[0-9]{1,18})(?:[.,]([0-9]{0,9}))?S)?)?$`;
  const match = new RegExp(pattern, 'i').exec(text);
  if (match === null) return Number.NaN;
  const [, sign, days, time, hours, minutes, seconds, fraction] = match;
  if (days === undefined && hours === undefined && minutes === undefined && seconds === undefined) return Number.NaN;
  if (time !== undefined && hours === undefined && minutes === undefined && seconds === undefined) return Number.NaN;
  const whole = Number(days ?? 0) * 86_400 + Number(hours ?? 0) * 3_600 + Number(minutes ?? 0) * 60;
  const part = Number(`0.${fraction ?? '0'}0`) * ((seconds ?? '').startsWith('-') ? -1 : 1);
  const total = whole + Number(seconds ?? 0) + part;
  return sign === '-' ? -total : total;
}
