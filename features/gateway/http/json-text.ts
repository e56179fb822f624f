import { randomUUID } from 'node:crypto';
import { HttpError } from '../../common/http-error.ts';

/** Bounds the recursion of code that walks values. */
const maxLevels = 1000;
/** A two-byte value can use fifty times as much memory, so limiting the text length is not enough. */
const usualMaxValues = 1_000_000;

/** JavaScript has this function, but TypeScript's types lack it. */
const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };

/**
 * A number that JavaScript would not round-trip, such as 1.0, 1e400 or 0.12345678901234567890. It serializes as its
 * original text, and evaluates to the nearest double.
 */
export class RawNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  valueOf(): number {
    return Number(this.text);
  }

  toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return rawJSON(this.text);
  }
}

/**
 * Matches numbers that may not round-trip: 16 or more characters, a trailing fractional zero, or an exponent. False
 * matches in strings only cost time.
 */
const careful = /(?:^|[\s:,[])-?(?:[\d.]{16}|\d+\.\d*0(?!\d)|\d[\d.]*[eE])/;

export interface ValueLimit {
  readonly maxValues?: number;
  /** Receives the value count of a long text before it is parsed, and may throw. */
  readonly counted?: (valueCount: number) => void;
}

/**
 * Parses JSON with lossless numbers. Integers beyond 2^53 become bigints, and other numbers that would not round-trip
 * become `RawNumber`s. See `withPlainNumbers` for code that needs plain numbers. Throws HttpError.
 */
export function readJsonText(
  text: string,
  what = 'the body',
  { maxValues = usualMaxValues, counted }: ValueLimit = {},
): unknown {
  if (text.length > maxLevels) {
    const valueCount = countValues(text, what, maxValues);
    counted?.(valueCount);
  }
  try {
    return careful.test(text) ? parseWithRawNumbers(text) : JSON.parse(text);
  } catch (error) {
    throw new HttpError(400, `${what} is not JSON: ${(error as Error).message}`);
  }
}

/** The prefix of the placeholder strings for numbers during parsing. It is random, so callers cannot forge it. */
const numberMark = randomUUID().slice(-12);
const quoteOrNumber = /"|-?\d[\d.eE+-]*/g;

/** A reviver would see each number's source too, but it takes microseconds for every value, and more for nested ones. */
function parseWithRawNumbers(text: string): unknown {
  // This also refuses invalid numbers, and numbers in place of names.
  const plain: unknown = JSON.parse(text);
  const parts: string[] = [];
  let from = 0;
  quoteOrNumber.lastIndex = 0;
  for (let found = quoteOrNumber.exec(text); found !== null; found = quoteOrNumber.exec(text)) {
    const [source] = found;
    if (source === '"') quoteOrNumber.lastIndex = endOfString(text, found.index) + 1;
    else if (source !== '-0' && String(Number(source)) !== source) {
      parts.push(text.slice(from, found.index), `"${numberMark}${source}"`);
      from = quoteOrNumber.lastIndex;
    }
  }
  return from === 0 ? plain : withRawNumbers(JSON.parse(parts.join('') + text.slice(from)));
}

/** Parsing a bigint with millions of digits takes seconds, and no schema type needs more digits than this. */
const wholeNumber = /^-?\d{1,40}$/;

/** Replaces the marked strings in place. */
function withRawNumbers(value: unknown): unknown {
  if (typeof value === 'string' && value.startsWith(numberMark)) {
    const source = value.slice(numberMark.length);
    return wholeNumber.test(source) ? BigInt(source) : new RawNumber(source);
  }
  if (typeof value !== 'object' || value === null) return value;
  const parts = value as Record<string | number, unknown>;
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) parts[key] = withRawNumbers(parts[key]);
  return value;
}

/** `indent` is the number of spaces for each level; without it, everything is on one line. */
export function writeJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent);
  } catch (error) {
    // Values that contain a bigint take the slow path.
    if (!(error instanceof TypeError)) throw error;
    return JSON.stringify(value, (_, each) => (typeof each === 'bigint' ? rawJSON(String(each)) : each), indent);
  }
}

/**
 * The value with numbers and bigints in place of each `RawNumber`. Throws HttpError for numbers that are too large for
 * JavaScript, such as 1e400.
 */
export function withPlainNumbers(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof RawNumber) {
    const number = Number(value);
    if (!Number.isFinite(number)) throw new HttpError(400, `the number ${value.text.slice(0, 100)} is too large`);
    return number;
  }
  if (Array.isArray(value)) return value.map(withPlainNumbers);
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withPlainNumbers(each)]));
}

/** Counts without parsing; an empty list or object counts twice. Throws HttpError beyond the limits. */
function countValues(text: string, what: string, maxValues: number): number {
  let level = 0;
  let count = 1;
  for (let at = 0; at < text.length && count <= maxValues; at++) {
    const sign = text[at]!;
    if (sign === '"') at = endOfString(text, at);
    else if (sign === ',') count++;
    else if (sign === ']' || sign === '}') level--;
    else if (sign === '[' || sign === '{') {
      count++;
      if (++level > maxLevels) throw new HttpError(400, `${what} has more than ${maxLevels} levels`);
    }
  }
  if (count > maxValues) throw new HttpError(413, `${what} has more than ${maxValues} values`);
  return count;
}

/** The index of the closing quote of the string that starts at `start`. */
function endOfString(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); end >= 0; end = json.indexOf('"', end + 1)) {
    let before = end;
    while (json[before - 1] === '\\') before--;
    if ((end - before) % 2 === 0) return end;
  }
  return json.length;
}
