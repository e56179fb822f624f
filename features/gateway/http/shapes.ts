/**
 * Valibot schemas for the bodies of requests. The same schema validates a body and documents it in `/openapi.json`, so
 * the two cannot diverge. A schema's message says what the value must be. Status codes match Confluent's: 422 for
 * unknown or missing fields, 400 for wrong types.
 */
import * as v from 'valibot';
import * as json from '#engine/base/json-shapes.ts';
import { HttpError } from '../../common/http-error.ts';
import { RawNumber, writeJson } from './json-text.ts';

export type Shape<Value> = json.Shape<Value> & {
  /** In an optional field, an empty text and the text `null` count as null. */
  readonly readsBlankAsNull?: boolean;
};

export type ValueOf<Kind extends Shape<unknown>> = v.InferOutput<Kind>;

type Fields = Readonly<Record<string, Shape<unknown>>>;
type ValuesOf<Known extends Fields> = { readonly [Name in keyof Known]: v.InferOutput<Known[Name]> };

/** A separate class, because some APIs use a different error code for a missing field. */
export class MissingField extends HttpError {}

/** `whole` names the value in an error that concerns no field. Throws HttpError for the first fault. */
export function readValue<Value>(shape: Shape<Value>, value: unknown, whole: string): Value {
  const result = v.safeParse(shape, value, { abortEarly: true });
  if (result.success) return result.output;
  const [{ type, input, message, path }] = result.issues;
  const name = path?.findLast((step) => step.type !== 'array')?.key ?? whole;
  if (type === 'raw_check') throw new HttpError(422, message);
  if (['check', 'non_empty', 'min_length', 'max_length'].includes(type)) throw new HttpError(422, `${name} ${message}`);
  if (input === undefined || input === null) throw new MissingField(422, `${name} is missing: it must be ${message}`);
  throw new HttpError(400, `${name} must be ${message}, not ${writeJson(input).slice(0, 100)}`);
}

const anyObject = v.custom<unknown>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof RawNumber),
  'an object',
);

/** An object with these fields. Others are ignored, as by Confluent's registry, whose newer clients add fields. */
export function openObject<Known extends Fields>(fields: Known): Shape<ValuesOf<Known>> {
  // With all keys present, the error for a missing field comes from its own schema, and says what the field must be.
  const missing = Object.fromEntries(Object.keys(fields).map((name) => [name, undefined]));
  const withAllKeys = v.transform((value: unknown) => ({ ...missing, ...(value as object) }));
  return v.pipe(anyObject, withAllKeys, v.object<Fields>(fields)) as Shape<ValuesOf<Known>>;
}

/** An object with these fields and no others. `v.strictObject` would report a misspelt field as a missing one. */
export function object<Known extends Fields>(fields: Known): Shape<ValuesOf<Known>> {
  const onlyKnownKeys = v.rawCheck<unknown>(({ dataset, addIssue }) => {
    const unknown = Object.keys(dataset.value as object).find((name) => !Object.hasOwn(fields, name));
    if (unknown !== undefined) addIssue({ message: `Unrecognized field: ${unknown.slice(0, 100)}` });
  });
  return v.pipe(anyObject, onlyKnownKeys, openObject(fields), v.metadata({ additionalProperties: false }));
}

/** An object with arbitrary keys. */
export function mapOf<Value>(values: Shape<Value>): Shape<Readonly<Record<string, Value>>> {
  return v.pipe(anyObject, json.mapOf(values));
}

export function listOf<Item>(items: Shape<Item>, min = 0, max = Number.MAX_SAFE_INTEGER): Shape<readonly Item[]> {
  const message = ({ received }: v.BaseIssue<unknown>): string => `must have ${min} to ${max} items, not ${received}`;
  // The length comes first, so that the items of a list that is too long are not looked at.
  const anyList = v.pipe(
    v.custom<unknown[]>(Array.isArray, 'a list'),
    v.minLength(min, message),
    v.maxLength(max, message),
  );
  const limits = { ...(min > 0 && { minItems: min }), ...(max < Number.MAX_SAFE_INTEGER && { maxItems: max }) };
  return v.pipe(anyList, v.array(items), v.metadata(limits));
}

/** An optional field where null is distinct: omitting it keeps a setting, and null removes it. */
export function settable<Value>(shape: Shape<Value>): Shape<Value | null | undefined> {
  if (shape.readsBlankAsNull !== true) return v.nullish(shape);
  const blankToNull = (value: unknown) =>
    typeof value === 'string' && ['', 'null'].includes(value.trim()) ? null : value;
  return v.pipe(v.nullish(v.unknown()), v.transform(blankToNull), v.nullish(shape));
}

/** The field may be missing. Null means the same, because Java's clients write null for fields that are not set. */
export function optional<Value>(shape: Shape<Value>): Shape<Value | undefined> {
  return v.pipe(
    settable(shape),
    v.transform((value) => value ?? undefined),
  );
}

export function isOptional(shape: Shape<unknown>): boolean {
  return shape.type === 'nullish';
}

/** Converts a value before `shape` checks it. A value that cannot be converted must be returned as it is. */
export function converted<Value>(convert: (value: unknown) => unknown, shape: Shape<Value>): Shape<Value> {
  return v.pipe(v.unknown(), v.transform(convert), shape);
}

export const text = v.string('a text');
export const filledText = v.pipe(text, v.nonEmpty('is required'));
export const flag = v.boolean('true or false');

/** Any JSON value, including null. */
export const anything = v.custom<unknown>((value) => value !== undefined, 'a value');

/** A string. Numbers and booleans are converted, to allow configs such as `"value": 5000`. */
export const scalar = v.pipe(
  converted(
    (value) =>
      ['number', 'bigint', 'boolean'].includes(typeof value) || value instanceof RawNumber ? String(value) : value,
    text,
  ),
  v.metadata({ type: ['string', 'number', 'boolean'] }),
);

/** An integer, by default within the safe 53-bit range. 5.0 counts as an integer. */
export function integer(min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  const [hasMin, hasMax] = [min > Number.MIN_SAFE_INTEGER, max < Number.MAX_SAFE_INTEGER];
  const range = !hasMin ? '' : hasMax ? ` from ${min} to ${max}` : ` from ${min} on`;
  const isInRange = (number: number): boolean => Number.isInteger(number) && number >= min && number <= max;
  return v.pipe(
    v.custom(
      (value) => (typeof value === 'number' || value instanceof RawNumber) && isInRange(Number(value)),
      `a whole number${range}`,
    ),
    v.transform(Number),
    v.metadata({ type: 'integer', ...(hasMin && { minimum: min }), ...(hasMax && { maximum: max }) }),
  );
}

/** Partition numbers, broker IDs and schema IDs. */
export const int32 = integer(-(2 ** 31), 2 ** 31 - 1);

export function oneOf<const Word extends string>(...words: readonly Word[]): Shape<Word> {
  return v.picklist(words, `one of ${words.join(', ')}`);
}

const timeText = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d))?$/;

/** A date-time with a zone, a UTC date, or a Date from an earlier conversion, converted to milliseconds. */
export const time: Shape<number> = v.pipe(
  v.custom<string | Date>(
    (value) =>
      value instanceof Date || (typeof value === 'string' && timeText.test(value) && !Number.isNaN(Date.parse(value))),
    'a time such as 2026-12-24T03:30:00Z',
  ),
  v.transform((value) => new Date(value).getTime()),
  v.metadata({ type: 'string', format: 'date-time' }),
);
