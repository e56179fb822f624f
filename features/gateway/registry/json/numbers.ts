import { RawNumber } from '../../http/json-text.ts';

/** A number as `readJsonText` gives it. */
export type JsonNumber = number | bigint | RawNumber;

export function isNumber(value: unknown): value is JsonNumber {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof RawNumber;
}

/** In JSON Schema, 1.0 is an integer. */
export function isInteger(value: JsonNumber): boolean {
  if (typeof value === 'number') return Number.isInteger(value);
  return typeof value === 'bigint' || decimalOf(value).exponent >= 0;
}

/** Negative if `a` is less than `b`, and zero if they are equal. Exact, whatever their digits. */
export function compareNumbers(a: JsonNumber, b: JsonNumber): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const [one, other] = [decimalOf(a), decimalOf(b)];
  if (one.sign !== other.sign || one.sign === 0) return one.sign - other.sign;
  const [size, otherSize] = [one, other].map(({ digits, exponent }) => digits.length + exponent);
  if (size !== otherSize) return one.sign * (size! - otherSize!);
  // Both have the same magnitude, so pad the digits to the same length.
  const places = Math.max(one.digits.length, other.digits.length);
  const [digits, otherDigits] = [one.digits.padEnd(places, '0'), other.digits.padEnd(places, '0')];
  if (digits === otherDigits) return 0;
  return digits < otherDigits ? -one.sign : one.sign;
}

/** Uses exact decimal arithmetic, so 19.99 is a multiple of 0.01. */
export function isMultiple(value: JsonNumber, unit: JsonNumber): boolean {
  if (Number.isSafeInteger(value) && Number.isSafeInteger(unit)) return Number(value) % Number(unit) === 0;
  const [whole, part] = [decimalOf(value), decimalOf(unit)];
  if (part.sign === 0) return false;
  if (whole.sign === 0) return true;
  // The last digit is not zero, so a value with more places than the unit cannot be a multiple.
  const places = whole.exponent - part.exponent;
  if (places < 0 || Math.max(whole.digits.length, part.digits.length) > maxDigits) return false;
  const divisor = BigInt(part.digits);
  return (BigInt(whole.digits) * powerOfTen(places, divisor)) % divisor === 0n;
}

/** A canonical string for a number. */
export function numberText(value: JsonNumber): string {
  const nearest = Number(value);
  if (typeof value === 'number' || (Number.isFinite(nearest) && compareNumbers(value, nearest) === 0))
    return String(nearest === 0 ? 0 : nearest);
  const { sign, digits, exponent } = decimalOf(value);
  return `${sign < 0 ? '-' : ''}${digits}e${exponent}`;
}

/** sign × digits × 10^exponent. The digits neither begin nor end with a zero. */
interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly exponent: number;
}

/** Longer numbers fail `multipleOf`. Jackson, which most Java programs use, does not even parse them. */
const maxDigits = 1000;
/** Exponents beyond this are clamped, which changes no comparison with a number that has fewer digits. */
const maxExponent = 1e15;

function decimalOf(value: JsonNumber): Decimal {
  const [number = '', power = '0'] = String(value).split(/[eE]/);
  const [whole = '', fraction = ''] = number.replace('-', '').split('.');
  const all = whole + fraction;
  let start = 0;
  let end = all.length;
  while (start < end && all[start] === '0') start++;
  while (end > start && all[end - 1] === '0') end--;
  if (start === end) return { sign: 0, digits: '', exponent: 0 };
  const exponent = Math.max(-maxExponent, Math.min(maxExponent, Number(power)));
  return {
    sign: number.startsWith('-') ? -1 : 1,
    digits: all.slice(start, end),
    exponent: exponent - fraction.length + all.length - end,
  };
}

/** Computes 10^exponent modulo `divisor`. */
function powerOfTen(exponent: number, divisor: bigint): bigint {
  let [result, base] = [1n, 10n % divisor];
  for (let rest = BigInt(exponent); rest > 0n; rest >>= 1n) {
    if ((rest & 1n) === 1n) result = (result * base) % divisor;
    base = (base * base) % divisor;
  }
  return result;
}
