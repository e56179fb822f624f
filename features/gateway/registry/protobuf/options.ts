import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Definitions } from './definitions.ts';
import {
  type Field,
  fieldsOf,
  itemsOf,
  type Message,
  type Option,
  type OptionPart,
  type OptionValue,
  plainOption,
} from './model.ts';
import { textOfBytes } from './octets.ts';
import { isScalar, type Scalar, type ScalarValue, scalarValue } from './scalars.ts';

/** A message field, whose type names are resolved in `scope`. */
interface Member {
  readonly field: Field;
  readonly scope: string;
}

/** A resolved field or extension of a message. */
interface KnownMember extends Member {
  /** The full name of an extension. */
  readonly extension: string | null;
  /** The full name of the type, if it is a message. */
  readonly message: string | null;
  /** Whether a repeated field uses packed encoding. */
  readonly isPacked: boolean;
}

/** A field with a value, as it was found in a message. */
interface FoundMember {
  readonly number: number;
  readonly name: string;
  readonly isExtension: boolean;
  readonly isList: boolean;
  readonly values: OptionValue[];
}

const wireOf: Readonly<Partial<Record<Scalar, WireType>>> = {
  double: WireType.Bit64,
  fixed64: WireType.Bit64,
  sfixed64: WireType.Bit64,
  float: WireType.Bit32,
  fixed32: WireType.Bit32,
  sfixed32: WireType.Bit32,
  string: WireType.LengthDelimited,
  bytes: WireType.LengthDelimited,
};

/**
 * Descriptors store options as messages, and custom options as extensions of those. As in Confluent's registry, options
 * that no known file defines are dropped.
 */
export class OptionCodec {
  private readonly definitions: Definitions;
  private readonly members = new Map<string, ReadonlyMap<number, KnownMember>>();

  constructor(definitions: Definitions) {
    this.definitions = definitions;
  }

  encode(options: readonly Option[], type: string, scope: string): Uint8Array {
    const parts = options.flatMap(({ name, value }) => this.option(name, value, type, scope) ?? []);
    return parts.length === 0 ? Buffer.of() : this.canonicalize(Buffer.concat(parts), type);
  }

  /**
   * Re-encodes a message as compilers do: sorted by field number, with split values merged and repeated numbers packed.
   */
  private canonicalize(bytes: Uint8Array, message: string): Uint8Array {
    const reader = new BinaryReader(bytes);
    const found = new Map<number, { wire: WireType; contents: Uint8Array[] }>();
    while (reader.pos < reader.len) {
      const [number, wire] = reader.tag();
      const content = wire === WireType.LengthDelimited ? reader.bytes() : reader.skip(wire, number);
      const before = found.get(number);
      if (before === undefined) found.set(number, { wire, contents: [content] });
      else before.contents.push(content);
    }
    const writer = new BinaryWriter();
    for (const [number, { wire, contents }] of [...found].sort(([a], [b]) => a - b)) {
      const { field, message: type, isPacked } = this.membersOf(message).get(number)!;
      const isList = field.label === 'repeated' || field.keyType !== null;
      if (wire !== WireType.LengthDelimited) {
        if (isPacked) writer.tag(number, WireType.LengthDelimited).bytes(Buffer.concat(contents));
        else for (const each of isList ? contents : contents.slice(-1)) writer.tag(number, wire).raw(each);
        continue;
      }
      const whole = isList ? contents : type === null ? contents.slice(-1) : [Buffer.concat(contents)];
      for (const each of whole) writer.tag(number, wire).bytes(type === null ? each : this.canonicalize(each, type));
    }
    return writer.finish();
  }

  /** Returns undefined for an unknown option or an invalid value. */
  private option(
    [part, ...more]: readonly OptionPart[],
    value: OptionValue,
    message: string,
    scope: string,
  ): Uint8Array | undefined {
    const member = this.member(message, part!, scope);
    if (member === undefined) return undefined;
    if (more.length === 0) return this.field(member, value);
    const type = this.definitions.find(member.field.type, member.scope);
    const inner = type && this.option(more, value, type.fullName, scope);
    return inner && new BinaryWriter().tag(member.field.number, WireType.LengthDelimited).bytes(inner).finish();
  }

  private member(message: string, { name, isExtension }: OptionPart, scope: string): Member | undefined {
    if (!isExtension) return fieldIn(this.definitions.find(`.${message}`, '')?.message, name, message);
    const extension = this.definitions.extension(name, scope);
    const extended = extension && this.definitions.find(extension.extended, extension.scope);
    return extended?.fullName === message ? extension : undefined;
  }

  private field(member: Member, value: OptionValue): Uint8Array | undefined {
    const { field } = member;
    const isList = field.label === 'repeated' || field.keyType !== null;
    const items = itemsOf(value);
    if (!isList && items.length !== 1) return undefined;
    const parts = items.map((item) => this.single(member, item));
    return parts.every((part) => part !== undefined) ? Buffer.concat(parts) : undefined;
  }

  private single({ field, scope }: Member, value: OptionValue): Uint8Array | undefined {
    const { number, type, keyType } = field;
    const writer = new BinaryWriter();
    if (keyType === null && isScalar(type)) {
      const scalar = scalarValue(type, value);
      if (scalar === undefined) return undefined;
      writer.tag(number, wireOf[type] ?? WireType.Varint);
      return writeScalar(writer, type, scalar).finish();
    }
    const found = keyType === null ? this.definitions.find(type, scope) : undefined;
    if (found?.enum != null) {
      const constant = found.enum.values.find(({ name }) => value.kind === 'word' && name === value.word);
      return constant && writer.tag(number, WireType.Varint).int32(constant.number).finish();
    }
    if (value.kind !== 'map') return undefined;
    // The key of a map comes before its value.
    const entries = keyType === null ? [...value.entries] : [...value.entries].sort();
    const parts = entries.map(([key, each]) => {
      const inner = keyType === null ? this.keyed(found?.fullName ?? '', key, scope) : entryField(field, key, scope);
      return inner && this.field(inner, each);
    });
    if (!parts.every((part) => part !== undefined)) return undefined;
    return writer.tag(number, WireType.LengthDelimited).bytes(Buffer.concat(parts)).finish();
  }

  private keyed(message: string, key: string, scope: string): Member | undefined {
    const isExtension = key.startsWith('[');
    return this.member(message, { name: isExtension ? key.slice(1, -1) : key, isExtension }, scope);
  }

  /** Decodes an options message. Custom options come last. */
  decode(bytes: Uint8Array, type: string): Option[] {
    const order = orderOf[type] ?? [];
    const place = ({ name, isExtension, number }: FoundMember): number => {
      if (isExtension) return name.startsWith('confluent.') ? 1e9 : 2e9 + number;
      return order.includes(name) ? order.indexOf(name) : order.length + number;
    };
    return this.readMembers(bytes, type)
      .sort((a, b) => place(a) - place(b))
      .flatMap(({ name, isExtension, values }) => values.map((value) => ({ name: [{ name, isExtension }], value })));
  }

  private readMembers(bytes: Uint8Array, message: string): FoundMember[] {
    const reader = new BinaryReader(bytes);
    const found = new Map<number, FoundMember>();
    /** A nested message may be split across several occurrences. */
    const parts = new Map<number, Uint8Array[]>();
    const known = this.membersOf(message);
    while (reader.pos < reader.len) {
      const [number, wire] = reader.tag();
      const member = known.get(number);
      if (member === undefined) {
        reader.skip(wire, number);
        continue;
      }
      const { field, extension, message: type } = member;
      const isList = field.label === 'repeated' || field.keyType !== null;
      const name = extension ?? field.name;
      const entry = found.get(number) ?? { number, name, isExtension: extension !== null, isList, values: [] };
      found.set(number, entry);
      if (isList) entry.values.push(...this.values(reader, wire, member));
      else if (type === null) entry.values.splice(0, 1, ...this.values(reader, wire, member).slice(-1));
      else {
        const pieces = parts.get(number) ?? [];
        pieces.push(reader.bytes());
        parts.set(number, pieces);
      }
    }
    for (const [number, each] of parts)
      found.get(number)!.values.push(this.message(Buffer.concat(each), known.get(number)!.message!));
    return [...found.values()].sort((a, b) => a.number - b.number);
  }

  private membersOf(message: string): ReadonlyMap<number, KnownMember> {
    const known = this.members.get(message);
    if (known !== undefined) return known;
    const type = this.definitions.find(`.${message}`, '');
    const members = new Map<number, KnownMember>();
    const add = (field: Field, scope: string, file: string, extension: string | null): void => {
      const found =
        field.keyType !== null || isScalar(field.type) ? undefined : this.definitions.find(field.type, scope);
      const { syntax, edition } = this.definitions.fileNamed(file)!;
      const packed = plainOption(field.options, 'packed') ?? `${syntax === 'proto3' || edition !== null}`;
      members.set(field.number, {
        field,
        scope,
        extension,
        message: found?.message == null ? null : found.fullName,
        isPacked: field.label === 'repeated' && packed === 'true',
      });
    };
    if (type?.message != null) for (const field of fieldsOf(type.message)) add(field, message, type.file, null);
    for (const { field, scope, file, fullName } of this.definitions.extensionsOf(message))
      add(field, scope, file, fullName);
    this.members.set(message, members);
    return members;
  }

  private values(reader: BinaryReader, wire: WireType, { field, scope }: Member): OptionValue[] {
    const { type, keyType } = field;
    if (keyType !== null) return [this.entry(reader.bytes(), field, scope)];
    const found = isScalar(type) ? undefined : this.definitions.find(type, scope);
    if (found?.message != null) return [this.message(reader.bytes(), found.fullName)];
    const one = (): OptionValue => {
      if (isScalar(type)) return readScalar(type, reader);
      const number = reader.int32();
      return { kind: 'word', word: found?.enum?.values.find((each) => each.number === number)?.name ?? `${number}` };
    };
    const isPacked = wire === WireType.LengthDelimited && type !== 'string' && type !== 'bytes';
    if (!isPacked) return [one()];
    const values: OptionValue[] = [];
    for (const end = reader.uint32() + reader.pos; reader.pos < end; ) values.push(one());
    return values;
  }

  private message(bytes: Uint8Array, type: string): OptionValue {
    const entries = this.readMembers(bytes, type).map(({ name, isExtension, isList, values }) => {
      const value: OptionValue = isList ? { kind: 'list', items: values } : values[0]!;
      return [isExtension ? `[${name}]` : name, value] as const;
    });
    return { kind: 'map', entries: new Map(entries) };
  }

  /** Decodes a map entry. */
  private entry(bytes: Uint8Array, field: Field, scope: string): OptionValue {
    const reader = new BinaryReader(bytes);
    const entries = new Map<string, OptionValue>();
    while (reader.pos < reader.len) {
      const [number, wire] = reader.tag();
      const name = number === 1 ? 'key' : 'value';
      entries.set(name, this.values(reader, wire, entryField(field, name, scope)!)[0]!);
    }
    const [key, value] = [entries.get('key'), entries.get('value')];
    // For backward compatibility, Confluent's registry writes the value before the key in `precision` and `scale`
    // entries.
    const isReversed = key?.kind === 'text' && (key.text === 'precision' || key.text === 'scale');
    if (!isReversed || value === undefined) return { kind: 'map', entries };
    return {
      kind: 'map',
      entries: new Map([
        ['value', value],
        ['key', key],
      ]),
    };
  }
}

/** The order in which Confluent's registry writes options, where it differs from field number order. */
const orderOf: Readonly<Partial<Record<string, readonly string[]>>> = {
  'google.protobuf.FileOptions': [
    'java_package',
    'java_outer_classname',
    'java_multiple_files',
    'java_generate_equals_and_hash',
    'java_string_check_utf8',
    'optimize_for',
    'go_package',
    'cc_generic_services',
    'java_generic_services',
    'py_generic_services',
  ],
  'google.protobuf.FieldOptions': ['ctype', 'packed', 'jstype'],
  'google.protobuf.ExtensionRangeOptions': ['declaration', 'features', 'verification'],
};

function fieldIn(message: Message | null | undefined, name: string, scope: string): Member | undefined {
  const field = message == null ? undefined : fieldsOf(message).find((each) => each.name === name);
  return field && { field, scope };
}

/** The key or the value of a map as a field of its entries. */
function entryField(map: Field, name: string, scope: string): Member | undefined {
  if (name !== 'key' && name !== 'value') return undefined;
  const [number, type] = name === 'key' ? [1, map.keyType!] : [2, map.type];
  return { field: { name, number, type, keyType: null, label: null, options: [] }, scope };
}

function writeScalar(writer: BinaryWriter, type: Scalar, value: ScalarValue): BinaryWriter {
  if (value instanceof Uint8Array) return writer.bytes(value);
  return (writer[type] as (value: ScalarValue) => BinaryWriter).call(writer, value);
}

function readScalar(type: Scalar, reader: BinaryReader): OptionValue {
  if (type === 'string' || type === 'bytes') return { kind: 'text', text: textOfBytes(reader.bytes()) };
  const value = reader[type]();
  const word = value === Infinity ? 'inf' : value === -Infinity ? '-inf' : `${value}`.toLowerCase();
  return { kind: 'word', word };
}
