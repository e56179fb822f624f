import { RawNumber } from '../../http/json-text.ts';

/**
 * Formats a default or attribute as Avro's Java library does: integers keep their digits, and other numbers use Java's
 * notation (0.0, 1.0E10, "NaN").
 */
export function javaValue(value: unknown): unknown {
  if (typeof value === 'bigint') return new RawNumber(String(value));
  if (typeof value === 'number') return Number.isInteger(value) ? value : javaDouble(value);
  if (value instanceof RawNumber) return javaDouble(Number(value));
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(javaValue);
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, javaValue(each)]));
}

/** Parses a number, including Java's NaN and Infinity. Returns undefined for other text. */
export function javaNumber(text: string): number | undefined {
  const number = text.trim();
  if (/^[+-]?(?:NaN|Infinity)$/.test(number)) return Number(number.replace(/[+-]NaN/, 'NaN'));
  return /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[fFdD]?$/.test(number) ? Number.parseFloat(number) : undefined;
}

/** Java uses scientific notation outside this range. */
const [large, small] = [1e7, 1e-3];

function javaDouble(value: number): RawNumber | string {
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  if (size === 0) return new RawNumber(`${sign}0.0`);
  if (size >= small && size < large) return new RawNumber(`${sign}${size}${Number.isInteger(size) ? '.0' : ''}`);
  const [digits = '', exponent = ''] = size.toExponential().split('e');
  return new RawNumber(`${sign}${digits}${digits.includes('.') ? '' : '.0'}E${Number(exponent)}`);
}
