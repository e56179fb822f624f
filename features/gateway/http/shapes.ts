import { HttpError } from '../../common/http-error.ts';
import { RawNumber, writeJson } from './json-text.ts';

/**
 * The expected shape of a JSON value in a request. The same shape validates a body and documents it in `/openapi.json`,
 * so the two cannot diverge. Status codes match Confluent's: 422 for unknown or missing fields, 400 for wrong types.
 */
export interface Shape<Value> {
  /** The equivalent JSON Schema. */
  readonly schema: Readonly<Record<string, unknown>>;
  /** The field may be missing. */
  readonly isOptional?: true;
  /** Whether another value, such as an empty text, counts as null in an optional field. */
  readonly meansNull?: (value: unknown) => boolean;
  /** `value` is undefined if the field `name` is missing. Throws HttpError. */
  read(value: unknown, name: string): Value;
}

export type ValueOf<Kind> = Kind extends Shape<infer Value> ? Value : never;

type Fields = Readonly<Record<string, Shape<unknown>>>;

/** An object with these fields and no others. */
export function object<Known extends Fields>(
  fields: Known,
): Shape<{ readonly [Name in keyof Known]: ValueOf<Known[Name]> }> {
  const known = Object.entries(fields);
  const required = known.filter(([, { isOptional }]) => isOptional !== true).map(([name]) => name);
  const properties = Object.fromEntries(known.map(([name, { schema }]) => [name, schema]));
  return {
    schema: {
      type: 'object',
      properties,
      ...(required.length > 0 && { required }),
      additionalProperties: false,
    },
    read: (value, name) => {
      if (!isObject(value)) return throwInvalidField(value, name, 'an object');
      for (const given of Object.keys(value)) {
        if (!Object.hasOwn(fields, given)) throw new HttpError(422, `Unrecognized field: ${given.slice(0, 100)}`);
      }
      const result: Record<string, unknown> = {};
      for (const [field, shape] of known) result[field] = shape.read(value[field], field);
      return result as { [Name in keyof Known]: ValueOf<Known[Name]> };
    },
  };
}

/** An object with these fields. Others are ignored, as by Confluent's registry, whose newer clients add fields. */
export function openObject<Known extends Fields>(fields: Known): ReturnType<typeof object<Known>> {
  const strict = object(fields);
  const { additionalProperties: _, ...schema } = strict.schema;
  const known = (value: object): object =>
    Object.fromEntries(Object.entries(value).filter(([name]) => Object.hasOwn(fields, name)));
  return { schema, read: (value, name) => strict.read(isObject(value) ? known(value) : value, name) };
}

/** An object with arbitrary keys. */
export function mapOf<Value>(values: Shape<Value>): Shape<Readonly<Record<string, Value>>> {
  return {
    schema: { type: 'object', additionalProperties: values.schema },
    read: (value, name) => {
      if (!isObject(value)) return throwInvalidField(value, name, 'an object');
      return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, values.read(each, key)]));
    },
  };
}

export function listOf<Item>(items: Shape<Item>, min = 0, max = Number.MAX_SAFE_INTEGER): Shape<readonly Item[]> {
  const limits = { ...(min > 0 && { minItems: min }), ...(max < Number.MAX_SAFE_INTEGER && { maxItems: max }) };
  return {
    schema: { type: 'array', items: items.schema, ...limits },
    read: (value, name) => {
      if (!Array.isArray(value)) return throwInvalidField(value, name, 'a list');
      if (value.length < min || value.length > max)
        throw new HttpError(422, `${name} must have ${min} to ${max} items, not ${value.length}`);
      return value.map((each) => items.read(each, name));
    },
  };
}

/** The field may be missing. Null means the same, because Java's clients write null for fields that are not set. */
export function optional<Value>(shape: Shape<Value>): Shape<Value | undefined> {
  return {
    schema: orNull(shape.schema),
    isOptional: true,
    read: (value, name) => (value === undefined || isNull(shape, value) ? undefined : shape.read(value, name)),
  };
}

/** An optional field where null is distinct: omitting it keeps a setting, and null removes it. */
export function settable<Value>(shape: Shape<Value>): Shape<Value | null | undefined> {
  return {
    ...optional(shape),
    read: (value, name) => (value === undefined ? value : isNull(shape, value) ? null : shape.read(value, name)),
  };
}

export function nullable<Value>(shape: Shape<Value>): Shape<Value | null> {
  return {
    schema: orNull(shape.schema),
    read: (value, name) => (value === null ? null : shape.read(value, name)),
  };
}

function isNull(shape: Shape<unknown>, value: unknown): boolean {
  return value === null || shape.meansNull?.(value) === true;
}

export const text = primitive({ type: 'string' }, 'a text', (value): value is string => typeof value === 'string');
export const flag = primitive(
  { type: 'boolean' },
  'true or false',
  (value): value is boolean => typeof value === 'boolean',
);

export const filledText: Shape<string> = {
  schema: { type: 'string', minLength: 1 },
  read: (value, name) => {
    const found = text.read(value, name);
    if (found === '') throw new HttpError(422, `${name} is required`);
    return found;
  },
};

/** Any JSON value, including null. */
export const anything: Shape<unknown> = {
  schema: {},
  read: (value, name) => (value === undefined ? throwInvalidField(value, name, 'a value') : value),
};

/** A string. Numbers and booleans are converted, to allow configs such as `"value": 5000`. */
export const scalar: Shape<string> = {
  schema: { type: ['string', 'number', 'boolean'] },
  read: (value, name) => {
    const isText = ['string', 'number', 'bigint', 'boolean'].includes(typeof value) || value instanceof RawNumber;
    return isText ? String(value) : throwInvalidField(value, name, 'a text');
  },
};

/** An integer, by default within the safe 53-bit range. */
export function integer(min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  const limits = {
    ...(min > Number.MIN_SAFE_INTEGER && { minimum: min }),
    ...(max < Number.MAX_SAFE_INTEGER && { maximum: max }),
  };
  const expected = `a whole number${rangeText(min, max)}`;
  return {
    schema: { type: 'integer', ...limits },
    read: (value, name) => {
      // 5.0 counts as an integer.
      const number = value instanceof RawNumber ? Number(value) : value;
      const isWhole = Number.isSafeInteger(number) && (number as number) >= min && (number as number) <= max;
      return isWhole ? (number as number) : throwInvalidField(value, name, expected);
    },
  };
}

/** Partition numbers, broker IDs and schema IDs. */
export const int32 = integer(-(2 ** 31), 2 ** 31 - 1);

/** One of these words. */
export function oneOf<const Word extends string>(...words: readonly Word[]): Shape<Word> {
  const isWord = (value: unknown): value is Word => words.includes(value as Word);
  return primitive({ type: 'string', enum: words }, `one of ${words.join(', ')}`, isWord);
}

/** A date-time with a zone, or a UTC date, converted to milliseconds. */
export const time: Shape<number> = {
  schema: { type: 'string', format: 'date-time' },
  read: (value, name) => {
    const isTime = typeof value === 'string' && timeText.test(value);
    const milliseconds = isTime ? Date.parse(value) : Number.NaN;
    return Number.isNaN(milliseconds)
      ? throwInvalidField(value, name, 'a time such as 2026-12-24T03:30:00Z')
      : milliseconds;
  },
};

const timeText = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d))?$/;

function primitive<Value>(
  schema: Shape<Value>['schema'],
  expected: string,
  isValue: (value: unknown) => value is Value,
): Shape<Value> {
  return { schema, read: (value, name) => (isValue(value) ? value : throwInvalidField(value, name, expected)) };
}

/** A separate class, because some APIs use a different error code for a missing field. */
export class MissingField extends HttpError {}

function throwInvalidField(value: unknown, name: string, expected: string): never {
  if (value === undefined || value === null) throw new MissingField(422, `${name} is missing: it must be ${expected}`);
  throw new HttpError(400, `${name} must be ${expected}, not ${writeJson(value).slice(0, 100)}`);
}

function orNull(schema: Shape<unknown>['schema']): Shape<unknown>['schema'] {
  if (schema.type === undefined) return schema.anyOf === undefined ? schema : { anyOf: [schema, { type: 'null' }] };
  const { enum: words } = schema;
  return {
    ...schema,
    type: [schema.type, 'null'].flat(),
    ...(Array.isArray(words) && { enum: [...words, null] }),
  };
}

function rangeText(min: number, max: number): string {
  if (min === Number.MIN_SAFE_INTEGER) return '';
  return max === Number.MAX_SAFE_INTEGER ? ` from ${min} on` : ` from ${min} to ${max}`;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof RawNumber);
}
