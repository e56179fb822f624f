/** Reads the commands' JSON input files, and rejects missing or mistyped fields with Apache Kafka's messages. */
import { readFileSync } from 'node:fs';
import { CommandError } from '#features/common/command-error.ts';

export class JsonFields {
  private readonly fields: Readonly<Record<string, unknown>>;

  /** Throws CommandError. */
  constructor(value: unknown) {
    this.fields = expect(value, 'JSON object', isObject);
  }

  has(name: string): boolean {
    return Object.hasOwn(this.fields, name);
  }

  /** Like all accessors here, throws CommandError. */
  integer(name: string): number {
    return expect(this.value(name), '`Integer` value', Number.isSafeInteger) as number;
  }

  long(name: string): number {
    return expect(this.value(name), '`Long` value', Number.isSafeInteger) as number;
  }

  string(name: string): string {
    return expect(this.value(name), '`String` value', isString) as string;
  }

  list(name: string): readonly unknown[] {
    return expect(this.value(name), 'JSON array', Array.isArray) as unknown[];
  }

  integers(name: string): number[] {
    return this.list(name).map((each) => expect(each, '`Integer` value', Number.isSafeInteger) as number);
  }

  strings(name: string): string[] {
    return this.list(name).map((each) => expect(each, '`String` value', isString) as string);
  }

  objects(name: string): JsonFields[] {
    return this.list(name).map((each) => new JsonFields(each));
  }

  private value(name: string): unknown {
    if (!this.has(name)) throw new CommandError(`No such field exists: \`${name}\``);
    return this.fields[name];
  }
}

/** Throws CommandError for invalid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new CommandError('The input string is not a valid JSON');
  }
}

/** Throws CommandError. */
export function readTextFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new CommandError(`Unable to read file ${path}: ${(error as Error).message}`);
  }
}

function isString(value: unknown): boolean {
  return typeof value === 'string';
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function expect<Value>(value: Value, what: string, isExpected: (value: unknown) => boolean): NonNullable<Value> & {} {
  if (isExpected(value)) return value as NonNullable<Value>;
  throw new CommandError(`Expected ${what}, received ${JSON.stringify(value) ?? ''}`);
}
