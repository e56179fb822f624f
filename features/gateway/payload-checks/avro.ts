import type { AvroField, AvroSchema } from '../registry/avro/schema.ts';
import { checkText, type PayloadValidator, reasonOf, SchemaViolation } from './schema-violation.ts';

/** Records can be recursive, so a value could otherwise overflow the stack. */
const maxLevels = 500;
/** Empty values take no bytes, so a tiny payload could make readers allocate any number of them. */
const maxEmptyItems = 100_000;

/** Validates values against an Avro schema without decoding them. */
export function avroValidator(schema: AvroSchema): PayloadValidator {
  // Serializers write top-level bytes without a length prefix.
  if (schema.kind === 'bytes') return () => null;
  return (content) => {
    const walk = new AvroWalker(content);
    return reasonOf(() => walk.all(schema));
  };
}

class AvroWalker {
  private readonly bytes: Buffer;
  private at = 0;
  /** The current field at each level, for error messages. */
  private readonly fields: (AvroField | null)[] = [];
  private depth = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  all(schema: AvroSchema): void {
    this.value(schema);
    const left = this.bytes.length - this.at;
    if (left > 0) throw new SchemaViolation(`${left} bytes are left over`);
  }

  private value(schema: AvroSchema): void {
    switch (schema.kind) {
      case 'null':
        break;
      case 'boolean':
        this.skip(1);
        if (this.bytes[this.at - 1]! > 1) throw this.violation('a boolean is neither 0 nor 1');
        break;
      case 'int': {
        const value = this.number();
        if (value !== (value | 0)) throw this.violation('an int has more than 32 bits');
        break;
      }
      case 'long':
        this.number();
        break;
      case 'float':
        this.skip(4);
        break;
      case 'double':
        this.skip(8);
        break;
      case 'bytes':
        this.skip(this.number());
        break;
      case 'string':
        this.text();
        break;
      case 'fixed':
        this.skip(schema.size);
        break;
      case 'enum':
        this.oneOf(schema.symbols, 'symbol');
        break;
      default:
        this.nested(schema);
    }
  }

  private nested(schema: Extract<AvroSchema, { kind: 'record' | 'array' | 'map' | 'union' }>): void {
    if (++this.depth > maxLevels) throw this.violation(`it has more than ${maxLevels} levels`);
    const { fields, depth } = this;
    fields[depth] = null;
    if (schema.kind === 'union') this.value(this.oneOf(schema.branches, 'branch'));
    else if (schema.kind === 'record') {
      for (const field of schema.fields) {
        fields[depth] = field;
        this.value(field.type);
      }
    } else if (schema.kind === 'array') this.blocks(schema.items, false);
    else this.blocks(schema.values, true);
    this.depth--;
  }

  private blocks(schema: AvroSchema, isMap: boolean): void {
    for (let count = this.number(); count !== 0; count = this.number()) {
      // A negative count is followed by the size of the block.
      if (count < 0) this.number();
      const items = Math.abs(count);
      for (let index = 0; index < items; index++) {
        const before = this.at;
        if (isMap) this.text();
        this.value(schema);
        if (this.at > before) continue;
        // The remaining items are empty too.
        if (items > maxEmptyItems) throw this.violation(`it has ${items} empty values`);
        break;
      }
    }
  }

  private text(): void {
    const length = this.number();
    const start = this.at;
    this.skip(length);
    checkText(this.bytes, start, this.at);
  }

  private oneOf<Item>(items: readonly Item[], what: string): Item {
    const index = this.number();
    const item = items[index];
    if (item === undefined) throw this.violation(`the schema has no ${what} ${index}`);
    return item;
  }

  private skip(length: number): void {
    if (length < 0) throw this.violation('a length is negative');
    if (length > this.bytes.length - this.at) throw this.violation('unexpected end of data');
    this.at += length;
  }

  /** Exact up to 2^53, and rounded beyond that. */
  private number(): number {
    const { bytes } = this;
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 10; count++) {
      const byte = bytes[this.at++];
      if (byte === undefined) throw this.violation('unexpected end of data');
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
      scale *= 0x80;
    }
    throw this.violation('a number is longer than 64 bits');
  }

  /** Builds an error that includes the field path. */
  private violation(reason: string): SchemaViolation {
    const names = this.fields.slice(1, this.depth + 1).flatMap((field) => field?.name ?? []);
    return new SchemaViolation(names.length === 0 ? reason : `${names.join('.')}: ${reason}`);
  }
}
