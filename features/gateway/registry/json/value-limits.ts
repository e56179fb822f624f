import type { JsonCheck } from './check-run.ts';
import { isObject, type JsonObject } from './node.ts';
import { compareNumbers, isMultiple, isNumber, type JsonNumber } from './numbers.ts';

/** Tests a value or size against a numeric keyword. */
type Limit = (size: JsonNumber, limit: JsonNumber) => boolean;

const atMost: Limit = (size, limit) => compareNumbers(size, limit) <= 0;
const atLeast: Limit = (size, limit) => compareNumbers(size, limit) >= 0;

const limits: Readonly<Record<string, readonly [of: 'number' | 'text' | 'list' | 'object', Limit, string]>> = {
  maximum: ['number', atMost, 'must be <= %'],
  minimum: ['number', atLeast, 'must be >= %'],
  exclusiveMaximum: ['number', (value, limit) => compareNumbers(value, limit) < 0, 'must be < %'],
  exclusiveMinimum: ['number', (value, limit) => compareNumbers(value, limit) > 0, 'must be > %'],
  multipleOf: ['number', isMultiple, 'must be a multiple of %'],
  maxLength: ['text', atMost, 'must have at most % characters'],
  minLength: ['text', atLeast, 'must have at least % characters'],
  maxItems: ['list', atMost, 'must have at most % items'],
  minItems: ['list', atLeast, 'must have at least % items'],
  maxProperties: ['object', atMost, 'must have at most % properties'],
  minProperties: ['object', atLeast, 'must have at least % properties'],
};

/** The checks of the keywords that limit numbers and sizes. */
export function limitChecks(schema: JsonObject): JsonCheck[] {
  return Object.entries(limits).flatMap(([keyword, [type, isWithin, text]]) => {
    const limit = limitIn(schema, keyword);
    if (limit === undefined) return [];
    const misfit = text.replace('%', String(limit));
    return (value: unknown) => {
      const size = sizeOf(value, type);
      return size === undefined || isWithin(size, limit) ? null : misfit;
    };
  });
}

/** In draft 4, `exclusiveMaximum` is a boolean that modifies `maximum`. */
function limitIn(schema: JsonObject, keyword: string): JsonNumber | undefined {
  const limit = schema[keyword];
  if (isNumber(limit)) return limit;
  const other = schema[keyword.replace('exclusiveM', 'm')];
  return limit === true && isNumber(other) ? other : undefined;
}

/** Undefined for values of other types. */
function sizeOf(value: unknown, type: 'number' | 'text' | 'list' | 'object'): JsonNumber | undefined {
  if (type === 'number') return isNumber(value) ? value : undefined;
  if (type === 'text') return typeof value === 'string' ? codePointCount(value) : undefined;
  if (type === 'list') return Array.isArray(value) ? value.length : undefined;
  return isObject(value) ? Object.keys(value).length : undefined;
}

/** Counts code points, so a surrogate pair is one character. */
function codePointCount(text: string): number {
  let count = text.length;
  for (let index = 0; index < text.length - 1; index++) {
    if ((text.charCodeAt(index) & 0xfc00) !== 0xd800 || (text.charCodeAt(index + 1) & 0xfc00) !== 0xdc00) continue;
    count--;
    index++;
  }
  return count;
}
