/** The syntax of durations, sizes and rates in all `millrace` commands. The parsers throw InvalidArgumentError. */
import { InvalidArgumentError } from 'commander';
import { sizeText } from './size-text.ts';

type Parser = (text: string) => number;
type TimeUnit = keyof typeof unitMs;

export const unitMs = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1, us: 0.001 } as const;

/** Returns a duration in `unit`, which is also the unit of the limits and of a bare number. */
export function durationIn(unit: TimeUnit, min = 0, max = Number.POSITIVE_INFINITY): Parser {
  return (text) => parseDurationMs(text, unit, min * unitMs[unit], max * unitMs[unit]) / unitMs[unit];
}

/** Returns a duration in whole milliseconds. A bare number is in `bareUnit`, or is rejected if that is null. */
export function durationMs(bareUnit: TimeUnit | null, minMs: number, maxMs = Number.POSITIVE_INFINITY): Parser {
  return (text) => Math.round(parseDurationMs(text, bareUnit, minMs, maxMs));
}

function parseDurationMs(text: string, bareUnit: TimeUnit | null, minMs: number, maxMs: number): number {
  const match = /^(\d+(?:\.\d+)?|\.\d+) ?(us|ms|[smhd])?$/.exec(text.trim().replace('µ', 'u'));
  const unit = (match?.[2] as TimeUnit | undefined) ?? bareUnit;
  if (match === null) throw new InvalidArgumentError(`"${text}" is not a duration, such as 20ms, 30s, 15m, 12h or 7d.`);
  if (unit === null) throw new InvalidArgumentError(`"${text}" needs a unit, as in ${match[1]}h or ${match[1]}d.`);
  const ms = Number(match[1]) * unitMs[unit];
  return inRange(text, ms, minMs, Math.min(maxMs, Number.MAX_SAFE_INTEGER), exactDurationText);
}

/** Uses the largest exact unit up to hours, in which Kafka's `log.retention.hours` is given too. */
export function exactDurationText(ms: number): string {
  const unit = (['h', 'm', 's', 'ms'] as const).find((each) => ms >= unitMs[each] && ms % unitMs[each] === 0) ?? 's';
  return `${ms / unitMs[unit]}${unit}`;
}

/** Returns bytes. Sizes and rates have the same syntax: `50MB`, `1.5 GiB/s`, `20000000`. */
export function size(minBytes: number, maxBytes: number): Parser {
  return (text) => {
    const match = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?(?:\/s)?$/i.exec(text.trim());
    if (match === null) throw new InvalidArgumentError(`"${text}" is not a number of bytes, such as 64KiB or 50MB.`);
    const [, digits, prefix = '', binary] = match;
    const power = ['', 'k', 'm', 'g', 't'].indexOf(prefix.toLowerCase());
    const bytes = Math.round(Number(digits) * (binary === undefined ? 1000 : 1024) ** power);
    return inRange(text, bytes, minBytes, maxBytes, sizeText);
  };
}

/** Returns bytes per second. */
export const parseRate = size(1e3, 1e12);

function inRange(text: string, value: number, min: number, max: number, format: (limit: number) => string): number {
  if (value < min) throw new InvalidArgumentError(`"${text}" is less than ${format(min)}.`);
  if (value > max) throw new InvalidArgumentError(`"${text}" is more than ${format(max)}.`);
  return value;
}
