/**
 * Called by generated code for the `extension` lines of the schemas. On the wire an extension is an ordinary tagged
 * field (KIP-482), which other brokers and clients skip. In a message it is an optional property.
 */
import { readShape, type Shape, ShapeError } from '../base/json-shapes.ts';
import { nullIfMalformed } from './null-if-malformed.ts';
import { ProtocolError } from './protocol-error.ts';
import { Reader } from './reader.ts';
import { emptyBytes, type UnknownTaggedField } from './types.ts';
import { decodeUtf8 } from './utf8.ts';
import { utf8 } from './utf8-bytes.ts';
import { type TaggedFieldInParts, Writer } from './writer.ts';

interface ExtensionCodec {
  readonly name: string;
  readonly tag: number;
  /** Bytes after the known ones are ignored, so that a later release can add fields. */
  readonly isExtensible: boolean;
  /** Malformed data is decoded as null, so that the handler can return an error code for that one item. */
  readonly isLenient: boolean;
  read(reader: Reader): unknown;
  write(writer: Writer, value: unknown): void;
}

interface Carrier {
  [name: string]: unknown;
  unknownTaggedFields?: readonly UnknownTaggedField[];
}

/** Turns the tagged fields of a decoded struct that are extensions into its properties. Throws ProtocolError. */
export function readExtensions(outer: Reader, struct: Required<Carrier>, codecs: readonly ExtensionCodec[]): void {
  const unknown: UnknownTaggedField[] = [];
  for (const field of struct.unknownTaggedFields) {
    const codec = codecs.find(({ tag }) => tag === field.tag);
    if (codec === undefined) {
      unknown.push(field);
      continue;
    }
    const reader = new Reader(field.data);
    const read = (): unknown => {
      const value = codec.read(reader);
      if (!codec.isExtensible) reader.expectEnd();
      return value;
    };
    struct[codec.name] = codec.isLenient ? nullIfMalformed(read) : read();
    // The limit on elements applies to the whole message.
    outer.spend(reader.elementCount);
  }
  struct.unknownTaggedFields = unknown;
}

/** Returns a copy of the struct that has its extensions among its tagged fields. */
export function withExtensions(struct: Carrier, codecs: readonly ExtensionCodec[]): object {
  const fields: TaggedFieldInParts[] = [...(struct.unknownTaggedFields ?? [])];
  for (const { name, tag, write } of codecs) {
    const value = struct[name];
    if (value === undefined) continue;
    if (value === null) throw new ProtocolError('unexpected-null', `the extension ${name} is null`);
    const writer = new Writer();
    write(writer, value);
    const [data = emptyBytes, ...spliced] = writer.segments();
    fields.push({ tag, data, spliced });
  }
  return { ...struct, unknownTaggedFields: fields.sort((a, b) => a.tag - b.tag) };
}

/** Reads an array that has no count and fills the rest of the field. */
export function readToEnd<Element>(reader: Reader, read: (reader: Reader) => Element): Element[] {
  const elements: Element[] = [];
  while (reader.remaining > 0) {
    reader.spend(1);
    elements.push(read(reader));
  }
  return elements;
}

export function readJson<Value>(reader: Reader, shape: Shape<Value>, name: string): Value {
  const bytes = reader.rest();
  try {
    return readShape(shape, JSON.parse(decodeUtf8(bytes, 0, bytes.length)));
  } catch (error) {
    if (error instanceof ShapeError) throw new ProtocolError('bad-json', `${name}${error.path} ${error.message}`);
    if (error instanceof SyntaxError) throw new ProtocolError('bad-json', `${name} is not JSON: ${error.message}`);
    throw error;
  }
}

export function writeJson(writer: Writer, value: unknown): void {
  writer.raw(utf8(JSON.stringify(value)));
}
