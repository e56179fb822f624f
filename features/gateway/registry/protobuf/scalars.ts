import type { OptionValue } from './model.ts';
import { bytesOfText } from './octets.ts';

/** The scalar types and their descriptor type numbers. */
export const scalars = {
  double: 1,
  float: 2,
  int64: 3,
  uint64: 4,
  int32: 5,
  fixed64: 6,
  fixed32: 7,
  bool: 8,
  string: 9,
  bytes: 12,
  uint32: 13,
  sfixed32: 15,
  sfixed64: 16,
  sint32: 17,
  sint64: 18,
} as const;
export type Scalar = keyof typeof scalars;

export function isScalar(type: string): type is Scalar {
  return Object.hasOwn(scalars, type);
}

const bitsOf: Readonly<Partial<Record<Scalar, number>>> = {
  int32: 32,
  sint32: 32,
  sfixed32: 32,
  uint32: 32,
  fixed32: 32,
  int64: 64,
  sint64: 64,
  sfixed64: 64,
  uint64: 64,
  fixed64: 64,
};

export type ScalarValue = string | number | bigint | boolean | Uint8Array;

/** Converts a literal to a scalar value, or returns undefined on a type mismatch. */
export function scalarValue(type: Scalar, value: OptionValue): ScalarValue | undefined {
  if (type === 'string' || type === 'bytes') return value.kind === 'text' ? bytesOfText(value.text) : undefined;
  if (value.kind !== 'word') return undefined;
  if (type === 'bool') return value.word === 'true' ? true : value.word === 'false' ? false : undefined;
  const bits = bitsOf[type];
  if (bits === undefined) {
    const real = parseReal(value.word);
    const isTooLarge = type === 'float' && Number.isFinite(real) && !Number.isFinite(Math.fround(real!));
    return isTooLarge ? undefined : real;
  }
  const whole = parseInteger(value.word);
  const isUnsigned = type.startsWith('u') || type.startsWith('f');
  if (whole === undefined || (isUnsigned ? BigInt.asUintN(bits, whole) : BigInt.asIntN(bits, whole)) !== whole)
    return undefined;
  return bits === 32 ? Number(whole) : whole;
}

/** Parses a decimal, octal or hexadecimal integer. */
export function parseInteger(word: string): bigint | undefined {
  const [, sign, digits = ''] = /^(-?)(0[xX][\da-fA-F]+|\d+)$/.exec(word) ?? [];
  if (digits === '') return undefined;
  const value = BigInt(digits.replace(/^0(?=[0-7]+$)/, '0o'));
  return sign === '-' ? -value : value;
}

export function parseReal(word: string): number | undefined {
  const named = /^(-?)(?:(inf(?:inity)?)|nan)$/i.exec(word);
  if (named !== null) return named[2] === undefined ? Number.NaN : named[1] === '-' ? -Infinity : Infinity;
  const whole = parseInteger(word);
  const value = whole === undefined ? Number(word.replace(/[fF]$/, '')) : Number(whole);
  return Number.isNaN(value) ? undefined : value;
}
