import { HttpError } from '../../../common/http-error.ts';
import { withPlainNumbers } from '../../http/json-text.ts';
import { type AvroRecord, type AvroSchema, type AvroUnion, isNamed, type Primitive } from './schema.ts';

/**
 * Encodes a value given in Avro's JSON encoding. A non-null union value is an object keyed by its branch name. Bytes
 * are strings with one character per byte. Integers beyond 2^53 are bigints.
 */
export function encodeAvro(schema: AvroSchema, value: unknown): Uint8Array {
  const writer = new Writer();
  writer.write(schema, value, '');
  return Buffer.concat(writer.parts);
}

/** Throws HttpError if the bytes do not fit the schema. */
export function decodeAvro(schema: AvroSchema, bytes: Uint8Array): unknown {
  const reader = new Reader(bytes);
  const value = reader.read(schema, 0);
  if (reader.at !== bytes.length) throw invalid(`${bytes.length - reader.at} bytes are left over`);
  return value;
}

/** Records can be recursive, so a value could otherwise overflow the stack. */
const maxLevels = 500;
/** Empty values take no bytes, so a few bytes could claim any number of them. */
const maxEmptyItems = 100_000;
/** Defaults can be nested, and each may be tried against every branch of a union. */
const maxAttempts = 100_000;

function invalid(reason: string): HttpError {
  return new HttpError(42203, `Conversion of JSON to Avro failed: ${reason}`);
}

class Writer {
  readonly parts: Uint8Array[] = [];
  /** The step count shared by a writer that tries a union branch and its nested writers. */
  readonly #attempts: { steps: number } | undefined;

  constructor(attempts?: { steps: number }) {
    this.#attempts = attempts;
  }

  write(schema: AvroSchema, value: unknown, path: string): void {
    if (schema.kind === 'record') this.#record(schema, value, path);
    else if (schema.kind === 'union') this.#union(schema, value, path);
    else if (schema.kind === 'array') {
      ensure(Array.isArray(value), path, 'a list');
      this.#blocks(value as unknown[], (item, index) => this.write(schema.items, item, `${path}/${index}`));
    } else if (schema.kind === 'map') {
      ensure(isObject(value), path, 'an object');
      this.#blocks(Object.entries(value as object), ([key, item]) => {
        this.#bytes(Buffer.from(key));
        this.write(schema.values, item, `${path}/${key}`);
      });
    } else if (schema.kind === 'enum') {
      const index = schema.symbols.indexOf(value as string);
      ensure(index >= 0, path, `one of ${schema.symbols.join(', ')}`);
      this.#long(BigInt(index));
    } else if (schema.kind === 'fixed') {
      ensure(typeof value === 'string' && value.length === schema.size, path, `a string of ${schema.size} bytes`);
      this.parts.push(Buffer.from(value as string, 'latin1'));
    } else this.#primitive(schema.kind, value, path);
  }

  #primitive(kind: Primitive, value: unknown, path: string): void {
    if (kind === 'null') ensure(value === null, path, 'null');
    else if (kind === 'int' || kind === 'long') this.#long(integerOf(value, kind, path));
    else if (kind === 'float' || kind === 'double') this.#floatingPoint(value, kind, path);
    else if (kind === 'boolean') {
      ensure(typeof value === 'boolean', path, 'true or false');
      this.parts.push(Buffer.of(value === true ? 1 : 0));
    } else {
      ensure(typeof value === 'string', path, kind === 'string' ? 'a text' : 'a string with a character for each byte');
      this.#bytes(Buffer.from(value as string, kind === 'string' ? 'utf8' : 'latin1'));
    }
  }

  #record(schema: AvroRecord, value: unknown, path: string): void {
    ensure(isObject(value), path, 'an object');
    const fields = value as Record<string, unknown>;
    for (const field of schema.fields) {
      const at = `${path}/${field.name}`;
      if (Object.hasOwn(fields, field.name)) this.write(field.type, fields[field.name], at);
      else if (field.default === undefined) throw invalid(`${at} is missing`);
      else if (this.#attempts !== undefined && ++this.#attempts.steps > maxAttempts)
        throw invalid(`${at} has defaults that are nested too deeply`);
      else this.#writeDefault(field.type, withPlainNumbers(field.default.value), at);
    }
  }

  /** The default of a union is a value of one of its branches, written without the branch's name. */
  #writeDefault(schema: AvroSchema, value: unknown, path: string): void {
    if (schema.kind !== 'union') {
      this.write(schema, value, path);
      return;
    }
    const attempts = this.#attempts ?? { steps: 0 };
    for (const [index, branch] of schema.branches.entries()) {
      const attempt = new Writer(attempts);
      try {
        attempt.write(branch, value, path);
      } catch (error) {
        if (!(error instanceof HttpError) || attempts.steps > maxAttempts) throw error;
        continue;
      }
      this.#long(BigInt(index));
      for (const part of attempt.parts) this.parts.push(part);
      return;
    }
    throw invalid(`the default of ${path} matches none of its types`);
  }

  #union(schema: AvroUnion, value: unknown, path: string): void {
    const names = schema.branches.map(branchName);
    const [name, ...others] = value === null ? ['null'] : isObject(value) ? Object.keys(value) : [];
    const index = others.length > 0 || name === undefined ? -1 : names.indexOf(name);
    ensure(index >= 0, path, `{"TYPE": value} with one of the types ${names.join(', ')}`);
    this.#long(BigInt(index));
    this.write(schema.branches[index]!, value === null ? null : (value as Record<string, unknown>)[name!], path);
  }

  #blocks<Item>(items: readonly Item[], write: (item: Item, index: number) => void): void {
    if (items.length > 0) {
      this.#long(BigInt(items.length));
      items.forEach(write);
    }
    this.#long(0n);
  }

  #bytes(bytes: Uint8Array): void {
    this.#long(BigInt(bytes.length));
    this.parts.push(bytes);
  }

  #floatingPoint(value: unknown, kind: 'float' | 'double', path: string): void {
    ensure(
      typeof value === 'number' || value === 'NaN' || value === 'Infinity' || value === '-Infinity',
      path,
      'a number',
    );
    const bytes = Buffer.alloc(kind === 'float' ? 4 : 8);
    if (kind === 'float') bytes.writeFloatLE(Number(value));
    else bytes.writeDoubleLE(Number(value));
    this.parts.push(bytes);
  }

  /** Writes a zigzag varint. */
  #long(value: bigint): void {
    const bytes: number[] = [];
    let rest = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    while (rest > 0x7fn) {
      bytes.push(Number(rest & 0x7fn) | 0x80);
      rest >>= 7n;
    }
    this.parts.push(Buffer.of(...bytes, Number(rest)));
  }
}

class Reader {
  at = 0;
  readonly #bytes: Buffer;
  #emptyItems = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  read(schema: AvroSchema, level: number): unknown {
    if (level > maxLevels) throw invalid(`more than ${maxLevels} levels`);
    switch (schema.kind) {
      case 'null':
        return null;
      case 'boolean':
        return this.#take(1)[0] !== 0;
      case 'int':
      case 'long':
        return numberOf(this.#long());
      case 'float':
        return this.#take(4).readFloatLE();
      case 'double':
        return this.#take(8).readDoubleLE();
      case 'string':
        return this.#take(this.#length()).toString();
      case 'bytes':
        return this.#take(this.#length()).toString('latin1');
      case 'fixed':
        return this.#take(schema.size).toString('latin1');
      case 'enum':
        return this.#readChoice(schema.symbols);
      case 'array': {
        const items: unknown[] = [];
        this.#blocks(() => items.push(this.read(schema.items, level + 1)));
        return items;
      }
      case 'map': {
        const entries: [string, unknown][] = [];
        this.#blocks(() => entries.push([this.#take(this.#length()).toString(), this.read(schema.values, level + 1)]));
        return Object.fromEntries(entries);
      }
      case 'union': {
        const branch = this.#readChoice(schema.branches);
        const value = this.read(branch, level + 1);
        return branch.kind === 'null' ? null : { [branchName(branch)]: value };
      }
      case 'record':
        return Object.fromEntries(schema.fields.map(({ name, type }) => [name, this.read(type, level + 1)]));
    }
  }

  #readChoice<Item>(items: readonly Item[]): Item {
    const item = items[Number(this.#long())];
    if (item === undefined) throw invalid('a branch or symbol that the schema lacks');
    return item;
  }

  #blocks(read: () => void): void {
    for (let count = this.#long(); count !== 0n; count = this.#long()) {
      // A negative count is followed by the size of the block.
      if (count < 0n) this.#long();
      const items = count < 0n ? -count : count;
      for (let index = 0n; index < items; index++) {
        const before = this.at;
        read();
        if (this.at === before && ++this.#emptyItems > maxEmptyItems) throw invalid('too many empty values');
      }
    }
  }

  #length(): number {
    const length = this.#long();
    if (length < 0n) throw invalid('a negative length');
    return Number(length);
  }

  #take(length: number): Buffer {
    const end = this.at + length;
    if (end > this.#bytes.length) throw invalid('the value ends too early');
    const taken = this.#bytes.subarray(this.at, end);
    this.at = end;
    return taken;
  }

  #long(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#take(1)[0]!;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
    }
    throw invalid('a number is longer than 64 bits');
  }
}

function branchName(schema: AvroSchema): string {
  return isNamed(schema) ? schema.name : schema.kind;
}

function numberOf(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function integerOf(value: unknown, kind: 'int' | 'long', path: string): bigint {
  ensure((typeof value === 'number' && Number.isInteger(value)) || typeof value === 'bigint', path, 'a whole number');
  const whole = BigInt(value as number | bigint);
  ensure(BigInt.asIntN(kind === 'int' ? 32 : 64, whole) === whole, path, `a number of type ${kind}`);
  return whole;
}

function ensure(isSo: boolean, path: string, what: string): void {
  if (!isSo) throw invalid(`${path === '' ? 'the value' : path} is not ${what}`);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
