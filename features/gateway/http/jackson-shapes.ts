/**
 * Shapes with the default coercions of Jackson, which reads the requests of Confluent's proxy and registry. Scripts that
 * were written for those quote numbers, for example. The console's API uses the strict shapes.
 */
import * as v from 'valibot';
import { RawNumber } from './json-text.ts';
import * as strict from './shapes.ts';

/** Numbers and booleans are read as their text. */
export const text: strict.Shape<string> = v.pipe(strict.scalar, v.metadata({ type: 'string' }));

/** Also accepts the words in quotes, and any integer, which is true unless it is 0. */
export const flag = coerced(strict.flag, (value) => {
  if (typeof value === 'bigint' || Number.isInteger(value)) return Number(value) !== 0;
  const word = trimmed(value);
  return /^(true|True|TRUE|false|False|FALSE)$/.test(word) ? word.toLowerCase() === 'true' : value;
});

export function integer(min?: number, max?: number): strict.Shape<number> {
  return coerced(strict.integer(min, max), toInteger);
}

export const int32 = coerced(strict.int32, toInteger);

/** Also accepts a word's index, so the words must be in the order of Confluent's enum. */
export function oneOf<const Word extends string>(...words: readonly Word[]): strict.Shape<Word> {
  const toWord = (value: unknown): unknown => {
    const word = typeof value === 'number' ? String(value) : trimmed(value);
    return words.find((each, index) => word === each || word === String(index)) ?? value;
  };
  // An empty text is an error in an enum, so that it cannot select a default such as the operation SET.
  return strict.converted(toWord, strict.oneOf(...words));
}

const maxSeconds = 8.64e12;

/** A number, with or without quotes, counts seconds since the epoch, as it does for Java's Instant. */
export const time = coerced(strict.time, (value) => {
  const isNumber = typeof value === 'number' || value instanceof RawNumber || /^-?\d+(\.\d+)?$/.test(trimmed(value));
  const seconds = isNumber ? Number(value) : Number.NaN;
  // Rounding to microseconds first keeps 1.001 from becoming 1,000 ms. Negative timestamps have special meanings.
  if (seconds >= 0 && seconds <= maxSeconds) return new Date(Math.floor(Math.round(seconds * 1e6) / 1000));
  return trimmed(value) || value;
});

/** Parses an integer in quotes, and truncates a fraction that has none. Other values are returned as they are. */
function toInteger(value: unknown): unknown {
  const isNumber = typeof value === 'number' || value instanceof RawNumber || /^[+-]?\d+$/.test(trimmed(value));
  // Adding 0 turns -0 into 0.
  const number = isNumber ? Math.trunc(Number(value)) + 0 : Number.NaN;
  return Number.isSafeInteger(number) ? number : value;
}

/** `coerce` returns a value that it cannot convert unchanged, so that the strict shape reports it. */
function coerced<Value>(shape: strict.Shape<Value>, coerce: (value: unknown) => unknown): strict.Shape<Value> {
  return { ...strict.converted(coerce, shape), readsBlankAsNull: true };
}

/** Empty for values other than strings. */
function trimmed(value: unknown): string {
  return typeof value === 'string' ? value.trim() : '';
}
