import { type DescMessage, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  FieldOptionsSchema,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodOptionsSchema,
  OneofOptionsSchema,
  ServiceOptionsSchema,
} from '@bufbuild/protobuf/wkt';
import { type Dependency, InvalidSchema } from '../schema-format.ts';
import { Definitions } from './definitions.ts';
import type { ProtoFile } from './model.ts';
import { OptionCodec } from './options.ts';
import { type Options, readCompiled } from './read-compiled.ts';
import { readText } from './read-text.ts';
import { writeText } from './write-text.ts';

const optionsSchemas = {
  'google.protobuf.FileOptions': FileOptionsSchema,
  'google.protobuf.MessageOptions': MessageOptionsSchema,
  'google.protobuf.FieldOptions': FieldOptionsSchema,
  'google.protobuf.OneofOptions': OneofOptionsSchema,
  'google.protobuf.EnumOptions': EnumOptionsSchema,
  'google.protobuf.EnumValueOptions': EnumValueOptionsSchema,
  'google.protobuf.ServiceOptions': ServiceOptionsSchema,
  'google.protobuf.MethodOptions': MethodOptionsSchema,
  'google.protobuf.ExtensionRangeOptions': ExtensionRangeOptionsSchema,
} as const satisfies Record<Options['$typeName'], DescMessage>;

/**
 * Parses .proto text, or a base64 descriptor as some clients send. The first of several dependencies with the same name
 * wins. Throws InvalidSchema.
 */
export function readSchema(schema: string, dependencies: readonly Dependency[]): Definitions {
  const references = new Map<string, ProtoFile>();
  for (const { name, schema: referred } of dependencies)
    if (!references.has(name)) references.set(name, readFile(referred, references));
  return new Definitions(readFile(schema, references), references);
}

/** Whether a schema is a base64 descriptor. */
export function isCompiled(schema: string): boolean {
  return /^[A-Za-z0-9+/\s]+=*\s*$/.test(schema);
}

function readFile(schema: string, references: ReadonlyMap<string, ProtoFile>): ProtoFile {
  if (!isCompiled(schema)) return readText(schema);
  try {
    const compiled = fromBinary(FileDescriptorProtoSchema, Buffer.from(schema, 'base64'));
    // The file itself may define options that it uses.
    const codec = new OptionCodec(
      new Definitions(
        readCompiled(compiled, () => []),
        references,
      ),
    );
    const file = readCompiled(compiled, (options) => {
      if (options === undefined) return [];
      const bytes = toBinary(optionsSchemas[options.$typeName] as DescMessage, options);
      return codec.decode(bytes, options.$typeName);
    });
    // Validate by reparsing, because a descriptor can contain arbitrary names.
    return readText(writeText(file));
  } catch (error) {
    throw new InvalidSchema(`neither a .proto text nor a compiled file: ${(error as Error).message}`);
  }
}
