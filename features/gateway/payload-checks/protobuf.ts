import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt';
import { checkText, type PayloadValidator, reasonOf, SchemaViolation } from './schema-violation.ts';

/** The Protobuf wire types, stored in the low bits of each tag. */
const wire = { varint: 0, eightBytes: 1, sized: 2, groupStart: 3, groupEnd: 4, fourBytes: 5 } as const;
const maxLevels = 100;

const wireOf: Readonly<Partial<Record<ScalarType, number>>> = {
  [ScalarType.DOUBLE]: wire.eightBytes,
  [ScalarType.FIXED64]: wire.eightBytes,
  [ScalarType.SFIXED64]: wire.eightBytes,
  [ScalarType.FLOAT]: wire.fourBytes,
  [ScalarType.FIXED32]: wire.fourBytes,
  [ScalarType.SFIXED32]: wire.fourBytes,
  [ScalarType.STRING]: wire.sized,
  [ScalarType.BYTES]: wire.sized,
};

/** The field information needed for validation, by field number. */
interface Layout {
  readonly fields: Map<number, FieldLayout>;
  readonly required: readonly string[];
}

interface FieldLayout {
  readonly name: string;
  /** The wire type of one value. Repeated numbers may also be packed. */
  readonly wire: number;
  readonly isRepeated: boolean;
  readonly isRequired: boolean;
  readonly isText: boolean;
  readonly message: Layout | null;
}

/**
 * Validates values against a Protobuf schema. Unknown fields are accepted, because newer schema versions may add them.
 * `messageAt` resolves message indexes, and throws for invalid ones.
 */
export function protobufValidator(messageAt: (path: readonly number[]) => DescMessage | undefined): PayloadValidator {
  const layouts = new Map<DescMessage, Layout>();
  return (content, indexes) =>
    reasonOf(() => {
      const place = new ProtobufWalker(indexes ?? content);
      const path = indexes?.length === 0 ? [0] : place.path();
      const type = messageAt(path);
      if (type === undefined) throw new SchemaViolation(`the schema has no message ${path.join('.')}`);
      const walk = indexes === null ? place : new ProtobufWalker(content);
      walk.message(layoutOf(type, layouts), content.length, 0);
    });
}

function layoutOf(type: DescMessage, layouts: Map<DescMessage, Layout>): Layout {
  const known = layouts.get(type);
  if (known !== undefined) return known;
  const fields = new Map<number, FieldLayout>();
  const required = type.fields.filter(isRequired).map(({ name }) => name);
  const layout: Layout = { fields, required };
  // Register the layout first, because messages can be recursive.
  layouts.set(type, layout);
  for (const field of type.fields) fields.set(field.number, fieldLayout(field, layouts));
  return layout;
}

function isRequired({ presence }: DescField): boolean {
  return presence === FeatureSet_FieldPresence.LEGACY_REQUIRED;
}

function fieldLayout(field: DescField, layouts: Map<DescMessage, Layout>): FieldLayout {
  const { name, fieldKind } = field;
  const value = valueLayout(field, layouts);
  if (fieldKind !== 'map') return { ...value, name, isRepeated: fieldKind === 'list', isRequired: isRequired(field) };
  const key = scalarLayout(field.mapKey);
  const entry = new Map([
    [1, { ...key, name: `${name}.key` }],
    [2, { ...value, name: `${name}.value` }],
  ]);
  const message: Layout = { fields: entry, required: [] };
  return { name, wire: wire.sized, isRepeated: true, isRequired: false, isText: false, message };
}

function valueLayout(field: DescField, layouts: Map<DescMessage, Layout>): FieldLayout {
  if (field.message === undefined) return scalarLayout(field.scalar ?? ScalarType.INT32);
  const sort = field.delimitedEncoding ? wire.groupStart : wire.sized;
  return { ...scalarLayout(ScalarType.BYTES), wire: sort, message: layoutOf(field.message, layouts) };
}

/** Values of enums are encoded as numbers. */
function scalarLayout(type: ScalarType): FieldLayout {
  const isText = type === ScalarType.STRING;
  return { name: '', wire: wireOf[type] ?? wire.varint, isRepeated: false, isRequired: false, isText, message: null };
}

class ProtobufWalker {
  private readonly bytes: Buffer;
  private at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  /** Reads the message indexes, outermost first. A single zero means the first message. */
  path(): number[] {
    const count = this.index();
    if (count > maxLevels) throw new SchemaViolation(`it refers to a message nested ${count} levels deep`);
    return count === 0 ? [0] : Array.from({ length: count }, () => this.index());
  }

  /** Walks a message that ends at `end`, or with the end of its group. */
  message({ fields, required }: Layout, end: number, level: number, group = 0): void {
    if (level > maxLevels) throw new SchemaViolation(`it has more than ${maxLevels} levels`);
    const found = required.length === 0 ? null : new Set<string>();
    while (true) {
      if (this.at >= end && group === 0) break;
      const tag = this.varint(end);
      const [number, sort] = [Math.floor(tag / 8), tag % 8];
      if (number === 0) throw new SchemaViolation('it has a field with number 0');
      if (sort === wire.groupEnd && number === group) break;
      const field = fields.get(number);
      if (field === undefined) this.unknown(number, sort, end, level);
      else {
        this.field(field, number, sort, end, level);
        if (field.isRequired) found?.add(field.name);
      }
    }
    const missing = found && required.find((name) => !found.has(name));
    if (missing != null) throw new SchemaViolation(`the required field ${missing} is missing`);
  }

  private field(field: FieldLayout, number: number, sort: number, end: number, level: number): void {
    const { name, wire: expected, isRepeated, isText, message } = field;
    if (sort !== expected) {
      const isPacked = sort === wire.sized && isRepeated && message === null;
      if (!isPacked) throw new SchemaViolation(`field ${name} is encoded as another type`);
      this.packed(name, expected, this.delimitedEnd(end));
    } else if (expected === wire.groupStart) this.message(message!, end, level + 1, number);
    else if (expected === wire.sized) {
      const valueEnd = this.delimitedEnd(end);
      if (message !== null) this.message(message, valueEnd, level + 1);
      else if (isText) checkText(this.bytes, this.at, valueEnd);
      this.at = valueEnd;
    } else this.skipScalar(expected, end);
  }

  /** Walks a packed repeated field. */
  private packed(name: string, sort: number, end: number): void {
    while (this.at < end) this.skipScalar(sort, end);
    if (this.at !== end) throw new SchemaViolation(`field ${name} ends too early`);
  }

  private unknown(number: number, sort: number, end: number, level: number): void {
    if (sort === wire.groupStart) this.message(emptyLayout, end, level + 1, number);
    else if (sort === wire.sized) this.at = this.delimitedEnd(end);
    else if (sort === wire.varint || sort === wire.eightBytes || sort === wire.fourBytes) this.skipScalar(sort, end);
    else throw new SchemaViolation(`field ${number} has no valid encoding`);
  }

  private skipScalar(sort: number, end: number): void {
    if (sort === wire.varint) this.varint(end);
    else {
      this.at += sort === wire.eightBytes ? 8 : 4;
      if (this.at > end) throw new SchemaViolation('unexpected end of data');
    }
  }

  /** The end of a length-delimited field. */
  private delimitedEnd(end: number): number {
    const size = this.varint(end);
    if (size > end - this.at) throw new SchemaViolation('unexpected end of data');
    return this.at + size;
  }

  private index(): number {
    const zigzag = this.varint(this.bytes.length);
    if (zigzag % 2 !== 0) throw new SchemaViolation('its message index is negative');
    return zigzag / 2;
  }

  /** Exact up to 2^53, and rounded beyond that. */
  private varint(end: number): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 10; count++) {
      if (this.at >= end) throw new SchemaViolation('unexpected end of data');
      const byte = this.bytes[this.at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 0x80;
    }
    throw new SchemaViolation('a number is longer than 64 bits');
  }
}

const emptyLayout: Layout = { fields: new Map(), required: [] };
