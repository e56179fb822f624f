import { create, type DescMessage, fromBinary, type MessageInitShape, type MessageShape } from '@bufbuild/protobuf';
import {
  type DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProtoSchema,
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  type FieldDescriptorProtoSchema,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  FieldDescriptorProto_Label as Labels,
  MessageOptionsSchema,
  MethodOptionsSchema,
  OneofOptionsSchema,
  type ServiceDescriptorProtoSchema,
  ServiceOptionsSchema,
  FieldDescriptorProto_Type as Types,
} from '@bufbuild/protobuf/wkt';
import type { Definitions } from './definitions.ts';
import {
  type Enum,
  type Extension,
  type Field,
  type Group,
  jsonName,
  type Label,
  type Message,
  newMessage,
  type Option,
  type ProtoFile,
  plainOption,
  type Reserved,
  type Service,
} from './model.ts';
import { type Definition, nameIn } from './name-table.ts';
import { escapedOctets } from './octets.ts';
import { OptionCodec } from './options.ts';
import { isScalar, parseInteger, parseReal, scalars } from './scalars.ts';

type CompiledField = MessageInitShape<typeof FieldDescriptorProtoSchema>;
type CompiledMessage = MessageInitShape<typeof DescriptorProtoSchema>;

const labels: Readonly<Record<Label, Labels>> = {
  optional: Labels.OPTIONAL,
  required: Labels.REQUIRED,
  repeated: Labels.REPEATED,
};

/** Codecs need the JSON name of every field. A descriptor for clients has only those that the schema states. */
type JsonNames = 'all' | 'stated';

/** Compiles a file to its descriptor. `name` is its import path. */
export function compile(
  file: ProtoFile,
  name: string,
  definitions: Definitions,
  jsonNames: JsonNames = 'all',
): FileDescriptorProto {
  return new Compiler(file, name, definitions, jsonNames).file();
}

class Compiler {
  private readonly source: ProtoFile;
  private readonly name: string;
  private readonly definitions: Definitions;
  private readonly options: OptionCodec;
  private readonly jsonNames: JsonNames;
  /** The files that contain the types in use, with all that they import publicly. */
  private readonly visible = new Set<string>();
  private readonly imports: string[] = [];

  constructor(source: ProtoFile, name: string, definitions: Definitions, jsonNames: JsonNames) {
    this.jsonNames = jsonNames;
    this.source = source;
    this.name = name;
    this.definitions = definitions;
    this.options = new OptionCodec(definitions);
  }

  file(): FileDescriptorProto {
    const { source } = this;
    // Drop imports of unknown files, which could only have supplied options.
    const imports = source.imports.filter((each) => this.definitions.fileNamed(each.name) !== undefined);
    for (const each of imports) this.import(each.name);
    const positions = (wanted: string): number[] =>
      imports.flatMap(({ kind }, index) => (kind === wanted ? [index] : []));
    const edition = Edition[`EDITION_${source.edition}` as keyof typeof Edition];
    const messageType = source.messages.map((each) => this.message(each, nameIn(source.package, each.name)));
    const extension = this.extensions(source.extensions, source.package);
    const service = source.services.map((each) => this.service(each));
    return create(FileDescriptorProtoSchema, {
      name: this.name,
      ...(source.package !== '' && { package: source.package }),
      dependency: this.imports,
      publicDependency: positions('public'),
      weakDependency: positions('weak'),
      messageType,
      enumType: source.enums.map((each) => this.enum(each, source.package)),
      service,
      extension,
      ...this.optionsOf(FileOptionsSchema, source.options, source.package),
      ...(source.syntax === 'proto3' && { syntax: 'proto3' }),
      ...(source.edition !== null && { syntax: 'editions', edition: edition ?? Edition.EDITION_UNKNOWN }),
    });
  }

  private import(name: string): void {
    this.imports.push(name);
    const waiting = [name];
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      if (this.visible.has(next)) continue;
      this.visible.add(next);
      for (const each of this.definitions.fileNamed(next)?.imports ?? [])
        if (each.kind === 'public') waiting.push(each.name);
    }
  }

  /** Confluent's registry allows types from files that were not imported, but a descriptor must import them. */
  private type(name: string, scope: string): Definition {
    const found = this.definitions.type(name, scope);
    if (found.file !== '' && found.file !== this.name && !this.visible.has(found.file)) this.import(found.file);
    return found;
  }

  private optionsOf<Schema extends DescMessage>(
    schema: Schema,
    options: readonly Option[],
    scope: string,
  ): { options?: MessageShape<Schema> } {
    const bytes = this.options.encode(options, schema.typeName, scope);
    return bytes.length === 0 ? {} : { options: fromBinary(schema, bytes) };
  }

  private message(message: Message, fullName: string): CompiledMessage {
    const nestedType = message.messages.map((each) => this.message(each, nameIn(fullName, each.name)));
    const oneofs = message.oneofs.map(({ name, options }) => ({
      name,
      ...this.optionsOf(OneofOptionsSchema, options, fullName),
    }));
    const members = (from: Pick<Message, 'fields' | 'groups'>, oneofIndex?: number): CompiledField[] => {
      const place = oneofIndex === undefined ? {} : { oneofIndex };
      return [
        ...from.fields.map((field) => ({ ...this.member(field, fullName, nestedType), ...place })),
        ...from.groups.map((group) => ({ ...this.group(group, fullName, nestedType), ...place })),
      ];
    };
    const field = [...members(message), ...message.oneofs.flatMap((oneof, index) => members(oneof, index))];
    return {
      name: message.name,
      field,
      nestedType,
      enumType: message.enums.map((each) => this.enum(each, fullName)),
      extension: this.extensions(message.extensions, fullName),
      extensionRange: message.extensionRanges.flatMap(({ ranges, options }) =>
        ranges.map((range) => ({
          ...rangeOf(range, 1),
          ...this.optionsOf(ExtensionRangeOptionsSchema, options, fullName),
        })),
      ),
      oneofDecl: [...oneofs, ...syntheticOneofs(message, field)],
      ...reservedOf(message.reserved, 1),
      ...this.optionsOf(MessageOptionsSchema, message.options, fullName),
    };
  }

  /** Compiles a field. For a map, also adds its entry message. */
  private member(field: Field, scope: string, nested: CompiledMessage[]): CompiledField {
    if (field.keyType === null) return this.field(field, scope);
    const entry = newMessage(entryName(field.name));
    entry.options.push({ name: [{ name: 'map_entry', isExtension: false }], value: { kind: 'word', word: 'true' } });
    const part = { label: null, keyType: null, options: [] };
    entry.fields.push({ ...part, name: 'key', number: 1, type: field.keyType });
    entry.fields.push({ ...part, name: 'value', number: 2, type: field.type });
    const fullName = nameIn(scope, entry.name);
    nested.push(this.message(entry, fullName));
    const plain = this.field({ ...field, keyType: null, type: 'bytes', label: 'repeated' }, scope);
    return { ...plain, type: Types.MESSAGE, typeName: `.${fullName}` };
  }

  private group({ number, label, options, message }: Group, scope: string, nested: CompiledMessage[]): CompiledField {
    const fullName = nameIn(scope, message.name);
    nested.push(this.message(message, fullName));
    const name = message.name.toLowerCase();
    const plain = this.field({ name, number, label, options, type: 'bytes', keyType: null }, scope);
    return { ...plain, type: Types.GROUP, typeName: `.${fullName}` };
  }

  private field({ name, number, label, type, options }: Field, scope: string): CompiledField {
    const found = isScalar(type) ? undefined : this.type(type, scope);
    const defaultValue = defaultOf(type, options);
    const inJson = plainOption(options, 'json_name') ?? (this.jsonNames === 'all' ? jsonName(name) : undefined);
    return {
      name,
      number,
      label: labels[label ?? 'optional'],
      type: isScalar(type) ? (scalars[type] as Types) : found?.enum == null ? Types.MESSAGE : Types.ENUM,
      ...(found !== undefined && { typeName: `.${found.fullName}` }),
      ...(defaultValue !== undefined && { defaultValue }),
      ...(inJson !== undefined && { jsonName: inJson }),
      ...(label === 'optional' && this.source.syntax === 'proto3' && { proto3Optional: true }),
      ...this.optionsOf(FieldOptionsSchema, options, scope),
    };
  }

  private extensions(extensions: readonly Extension[], scope: string): CompiledField[] {
    return extensions.flatMap(({ extended, fields }) => {
      const extendee = `.${this.type(extended, scope).fullName}`;
      return fields.map((field) => ({ ...this.field(field, scope), extendee }));
    });
  }

  private enum(
    { name, values, reserved, options }: Enum,
    scope: string,
  ): MessageInitShape<typeof EnumDescriptorProtoSchema> {
    return {
      name,
      value: values.map((each) => ({
        name: each.name,
        number: each.number,
        ...this.optionsOf(EnumValueOptionsSchema, each.options, scope),
      })),
      ...reservedOf(reserved, 0),
      ...this.optionsOf(EnumOptionsSchema, options, scope),
    };
  }

  private service({ name, methods, options }: Service): MessageInitShape<typeof ServiceDescriptorProtoSchema> {
    const scope = nameIn(this.source.package, name);
    return {
      name,
      method: methods.map((each) => ({
        name: each.name,
        inputType: `.${this.type(each.input, scope).fullName}`,
        outputType: `.${this.type(each.output, scope).fullName}`,
        ...(each.isInputStream && { clientStreaming: true }),
        ...(each.isOutputStream && { serverStreaming: true }),
        ...this.optionsOf(MethodOptionsSchema, each.options, scope),
      })),
      ...this.optionsOf(ServiceOptionsSchema, options, scope),
    };
  }
}

/** A proto3 optional field gets a synthetic oneof. These follow all declared oneofs. */
function syntheticOneofs({ oneofs }: Message, compiled: CompiledField[]): { name: string }[] {
  const added: { name: string }[] = [];
  const taken = new Set([...oneofs, ...compiled].map(({ name }) => name!));
  for (const field of compiled) {
    if (!field.proto3Optional) continue;
    let name = field.name!.replace(/^(?!_)/, '_');
    while (taken.has(name)) name = `X${name}`;
    taken.add(name);
    field.oneofIndex = oneofs.length + added.length;
    added.push({ name });
  }
  return added;
}

function reservedOf(reserved: readonly (readonly Reserved[])[], beyond: number) {
  const all = reserved.flat();
  return {
    reservedRange: all.flatMap((each) => (typeof each === 'string' ? [] : rangeOf(each, beyond))),
    reservedName: all.filter((each) => typeof each === 'string'),
  };
}

/** Field ranges have an exclusive end, and enum ranges an inclusive one. */
function rangeOf(range: Exclude<Reserved, string>, beyond: number): { start: number; end: number } {
  const { first, last } = typeof range === 'number' ? { first: range, last: range } : range;
  return { start: first, end: last + beyond };
}

function defaultOf(type: string, options: readonly Option[]): string | undefined {
  const written = plainOption(options, 'default');
  if (written === undefined || !isScalar(type) || type === 'string' || type === 'bool') return written;
  if (type === 'bytes') return escapedOctets(written);
  const number = type === 'float' || type === 'double' ? parseReal(written) : parseInteger(written);
  if (typeof number === 'number' && !Number.isFinite(number))
    return Number.isNaN(number) ? 'nan' : number < 0 ? '-inf' : 'inf';
  return `${number ?? written}`;
}

/** The message for a map's entries. */
function entryName(field: string): string {
  const camel = jsonName(field);
  return `${camel.charAt(0).toUpperCase()}${camel.slice(1)}Entry`;
}
