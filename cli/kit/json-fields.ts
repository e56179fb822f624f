/** Reads the commands' JSON input files, and rejects missing or mistyped fields with Apache Kafka's messages. */
import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { readShape, type Shape, ShapeError } from '#engine/base/json-shapes.ts';
import { isUndecodable, notUtf8 } from '#engine/base/undecodable.ts';
import { CommandError } from '#features/common/command-error.ts';

const expected =
  (what: string) =>
  ({ input }: v.BaseIssue<unknown>) =>
    `Expected ${what}, received ${JSON.stringify(input)}`;

export const integer = v.custom<number>(Number.isSafeInteger, expected('`Integer` value'));
export const long = v.custom<number>(Number.isSafeInteger, expected('`Long` value'));
export const string = v.string(expected('`String` value'));

/** The files have only had one version, which is also the default. */
export const version = v.optional(
  v.pipe(
    integer,
    v.value(1, ({ input }) => `Not supported version field value ${input}`),
  ),
);

export function list<Item>(item: Shape<Item>) {
  return v.array(item, expected('JSON array'));
}

export function object<Entries extends v.ObjectEntries>(entries: Entries) {
  return v.pipe(
    v.custom<v.InferInput<v.ObjectSchema<Entries, undefined>>>(
      (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
      expected('JSON object'),
    ),
    v.object(entries, ({ path }) => `No such field exists: \`${path?.[0].key}\``),
  );
}

/** Throws CommandError. */
export function parseJson<Value>(shape: Shape<Value>, text: string): Value {
  try {
    return readShape(shape, JSON.parse(text));
  } catch (error) {
    if (error instanceof SyntaxError) throw new CommandError('The input string is not a valid JSON');
    throw error instanceof ShapeError ? new CommandError(error.message) : error;
  }
}

/** Throws CommandError. */
export function readTextFile(path: string): string {
  try {
    const text = new TextDecoder().decode(readFileSync(path));
    if (isUndecodable(text)) throw new Error(`it ${notUtf8}`);
    return text;
  } catch (error) {
    throw new CommandError(`Unable to read file ${path}: ${(error as Error).message}`);
  }
}
