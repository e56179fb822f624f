import { type DescMessage, toBinary } from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { HttpError } from '../../../common/http-error.ts';
import type { Dependency, Incompatibility, ParsedSchema } from '../schema-format.ts';
import { check, checkImports } from './check.ts';
import { compile } from './compile.ts';
import type { Definitions } from './definitions.ts';
import { decodeToJson, encodeJson } from './json-values.ts';
import { LinkedMessages } from './linked-messages.ts';
import { normalForm } from './normal-form.ts';
import { readSchema } from './read-schema.ts';
import { protobufIncompatibilities } from './unreadable.ts';
import { withoutExtensions } from './without-extensions.ts';
import { writeText } from './write-text.ts';

const maxNestedTypes = 100;
/** The file name that Confluent's registry uses in every descriptor. */
const ownName = 'default';

/** Parses .proto text or a base64 descriptor. `isNew` also rejects unusable schemas. */
export function parseProtobuf(schema: string, dependencies: readonly Dependency[], isNew = false): ParsedProtobuf {
  const definitions = readSchema(schema, dependencies);
  check(definitions, isNew);
  return new ParsedProtobuf(definitions);
}

class ParsedProtobuf implements ParsedSchema {
  readonly schemaType = 'PROTOBUF';
  readonly canonical: string;
  private readonly definitions: Definitions;
  private linked: LinkedMessages | undefined;

  constructor(definitions: Definitions) {
    this.definitions = definitions;
    this.canonical = writeText(definitions.file);
  }

  normalized(): string {
    return writeText(normalForm(this.definitions));
  }

  unreadable(writer: ParsedSchema): Incompatibility[] {
    return protobufIncompatibilities(this.definitions, (writer as ParsedProtobuf).definitions);
  }

  checkImports(): void {
    checkImports(this.definitions);
  }

  /** The value is prefixed with the message indexes. A single zero means the first message. */
  encode(value: unknown, messageIndexes: readonly number[] = [0]): Uint8Array {
    const type = this.message(messageIndexes);
    const place = new BinaryWriter();
    const isFirst = messageIndexes.length === 1 && messageIndexes[0] === 0;
    for (const each of isFirst ? [0] : [messageIndexes.length, ...messageIndexes]) place.sint32(each);
    try {
      return Buffer.concat([place.finish(), encodeJson(type, value)]);
    } catch (error) {
      throw new HttpError(42203, `Conversion of JSON to Protobuf failed: ${(error as Error).message}`);
    }
  }

  decode(bytes: Uint8Array): unknown {
    try {
      const reader = new BinaryReader(bytes);
      const type = this.message(readIndexes(reader));
      return decodeToJson(type, bytes.subarray(reader.pos), this.messages().registry);
    } catch (error) {
      throw error instanceof HttpError
        ? error
        : new HttpError(42203, `no ${this.schemaType}: ${(error as Error).message}`);
    }
  }

  messageIndexes(bytes: Uint8Array): number[] {
    return readIndexes(new BinaryReader(bytes));
  }

  /** Finds a message by its indexes, outermost first. */
  messageAt(path: readonly number[]): DescMessage | undefined {
    return this.messages().at(path);
  }

  private message(path: readonly number[]): DescMessage {
    const found = this.messageAt(path);
    if (found === undefined) throw new HttpError(42203, `the schema has no message ${path.join('.')}`);
    return found;
  }

  private messages(): LinkedMessages {
    this.linked ??= new LinkedMessages(this.definitions, ownName);
    return this.linked;
  }

  /** `serialized` is the base64 descriptor, and `ignore_extensions` omits custom options. */
  formatted(format: string): string {
    switch (format.toLowerCase()) {
      case 'serialized': {
        const file = compile(this.definitions.file, ownName, this.definitions, 'stated');
        return Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString('base64');
      }
      case 'ignore_extensions':
        return writeText(withoutExtensions(this.definitions.file));
      default:
        return this.canonical;
    }
  }
}

function readIndexes(reader: BinaryReader): number[] {
  const path = Array.from({ length: Math.min(reader.sint32(), maxNestedTypes) }, () => reader.sint32());
  return path.length === 0 ? [0] : path;
}
