/** Valibot validates all JSON. This file has the schemas that it lacks, and turns its first issue into an error. */
import * as v from 'valibot';

export type Shape<T> = v.GenericSchema<unknown, T>;

/** The value at `path` does not match the format. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError';
  path = '';
}

const typeNames: Readonly<Record<string, string>> = {
  string: 'text',
  boolean: 'true or false',
  number: 'a number',
  finite: 'a number',
  array: 'a list',
};

/** Unlike the library's messages, these never quote the value, which may be a secret. */
function messageOf({ type, expected }: v.BaseIssue<unknown>): string {
  return `must be ${typeNames[type] ?? expected}`;
}

/** Stops at the first fault, so that a long list of wrong values is refused quickly. Throws ShapeError. */
export function readShape<T>(shape: Shape<T>, value: unknown): T {
  const result = v.safeParse(shape, value, { abortEarly: true, message: messageOf });
  if (result.success) return result.output;
  const [{ message, path = [] }] = result.issues;
  throw Object.assign(new ShapeError(message), { path: path.map(({ key }) => `/${key}`).join('') });
}

/** JSON can express infinity, as `1e999`. */
export const finite: Shape<number> = v.pipe(v.number(), v.finite());

export function whole(min: number, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  const message = `must be a whole number from ${min} to ${max}`;
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message));
}

export function oneOf<const T extends string>(...choices: readonly T[]): Shape<T> {
  return v.picklist(choices, `must be one of ${choices.join(', ')}`);
}

/** The library takes a list for an object. */
const anyObject = v.custom<Readonly<Record<string, unknown>>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
  'must be an object',
);

/** Fields without a shape are dropped, so the type demands one for each field of `T`, even an optional one. */
export function fields<T>(shapes: { readonly [Key in keyof T]-?: Shape<T[Key]> }): Shape<T> {
  const entries = shapes as v.ObjectEntries;
  // With its key present, the error for a missing field comes from its own schema, and says what the field must be.
  const required = Object.keys(entries).filter((key) => entries[key].type !== 'optional');
  const missing = Object.fromEntries(required.map((key) => [key, undefined]));
  return v.pipe(
    anyObject,
    v.transform((value) => ({ ...missing, ...value })),
    v.object(entries),
  ) as Shape<T>;
}

/** `v.record` would drop keys such as `constructor`, which is a valid name for a topic or a user. */
export function mapOf<T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return v.pipe(
    anyObject,
    v.transform((value) => new Map(Object.entries(value))),
    v.map(v.string(), shape),
    v.transform((entries) => Object.fromEntries(entries)),
  );
}
