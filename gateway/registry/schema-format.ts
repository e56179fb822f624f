import { HttpError } from '../http/http-error.ts';
import { readJsonText } from '../http/json-text.ts';
import { refused } from './errors.ts';
import type { SchemaContent, SchemaType } from './types.ts';

/** One reason why a reader with one schema cannot read what was written with another. */
export interface Incompatibility {
  /** A word that programs check for. */
  readonly errorType: string;
  readonly description: string;
}

/** A schema that was read and found valid. */
export interface ParsedSchema {
  readonly schemaType: SchemaType;
  /** The text that is stored. Texts that differ only in their layout have the same canonical text. */
  readonly canonical: string;
  /** The same, but also independent of order where the order has no meaning. */
  normalized(): string;
  /**
   * Why this schema cannot read data of the other; empty if it can. Both have the same type. `isLenient`: properties of a
   * JSON schema may come and go. Throws TooManySteps.
   */
  unreadable(writer: ParsedSchema, steps?: Steps, isLenient?: boolean): Incompatibility[];
  /**
   * Encodes a value in JSON for a record; in Protobuf as the first message, or the one at `messageIndexes`. Throws HttpError
   * if the value does not fit the schema.
   */
  encode(value: unknown, messageIndexes?: readonly number[]): Uint8Array;
  /** Throws HttpError if a Protobuf schema uses a type of a reference that it does not import. */
  checkImports?(): void;
  /** Which message of a Protobuf schema the bytes are. */
  messageIndexes?(bytes: Uint8Array): number[];
  /** The reverse. Throws HttpError. */
  decode(bytes: Uint8Array): unknown;
  /** A decoded value as people write it, where that may differ: decimals and times. */
  readable?(value: unknown): unknown;
  /** The text in another form, which clients ask for by name. Unknown names get the canonical text. */
  formatted(format: string): string;
}

/** A schema that another one refers to, with its name there. */
export interface Dependency extends SchemaContent {
  readonly name: string;
}

/**
 * Reads schemas of one type. Dependencies come before the schemas that use them. Throws InvalidSchema. `isNew`: also
 * checks rules that older schemas may break.
 */
export type ParseSchema = (schema: string, dependencies: readonly Dependency[], isNew: boolean) => ParsedSchema;

export class InvalidSchema extends Error {}

/** The work of a second or two. */
const maxSteps = 2_000_000;

export class TooManySteps extends Error {}

/** The steps that a comparison may still take: each type of one schema may have to be compared with each of the other. */
export class Steps {
  #left: number;

  constructor(max = maxSteps) {
    this.#left = max;
  }

  /** Throws TooManySteps. */
  take(count: number): void {
    this.#left -= count;
    if (this.#left < 0) throw new TooManySteps('the schemas have too many alternatives to be compared');
  }
}

/** What the stack's end means for code that calls itself for each level of a schema. */
export function tooDeep(error: unknown): HttpError | undefined {
  return error instanceof RangeError ? refused.invalidSchema('its types are nested too deeply') : undefined;
}

/** The JSON in the text of a schema. Throws InvalidSchema. */
export function readSchemaJson(text: string): unknown {
  try {
    // Schemas have a max length, and long ones are read in processes with a memory limit.
    return readJsonText(text.replace(/^\uFEFF/, ''), 'the schema', { maxValues: Number.POSITIVE_INFINITY });
  } catch (error) {
    if (error instanceof HttpError) throw new InvalidSchema(error.message);
    throw error;
  }
}
