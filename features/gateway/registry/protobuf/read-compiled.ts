import { isFieldSet } from '@bufbuild/protobuf';
import {
  type DescriptorProto,
  Edition,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  type ServiceDescriptorProto,
} from '@bufbuild/protobuf/wkt';
import type {
  Enum,
  Extension,
  Field,
  Group,
  Label,
  Message,
  Option,
  OptionValue,
  ProtoFile,
  Range,
  Service,
} from './model.ts';
import { newMessage } from './model.ts';
import { unquoted } from './octets.ts';
import { scalars } from './scalars.ts';

/** The options message of any descriptor element. */
export type Options = NonNullable<
  | FileDescriptorProto['options']
  | DescriptorProto['options']
  | FieldDescriptorProto['options']
  | EnumDescriptorProto['options']
  | ServiceDescriptorProto['options']
  | DescriptorProto['oneofDecl'][number]['options']
  | DescriptorProto['extensionRange'][number]['options']
  | EnumDescriptorProto['value'][number]['options']
  | ServiceDescriptorProto['method'][number]['options']
>;
export type ReadOptions = (options: Options | undefined) => Option[];

const typeNames: ReadonlyMap<number, string> = new Map(Object.entries(scalars).map(([name, number]) => [number, name]));
const labels: Readonly<Record<FieldDescriptorProto_Label, Label>> = {
  [FieldDescriptorProto_Label.OPTIONAL]: 'optional',
  [FieldDescriptorProto_Label.REQUIRED]: 'required',
  [FieldDescriptorProto_Label.REPEATED]: 'repeated',
};

/**
 * Reads a descriptor as Confluent's registry and Java clients do, so that it prints identically: types are fully
 * qualified, and maps stay repeated entry messages.
 */
export function readCompiled(file: FileDescriptorProto, readOptions: ReadOptions): ProtoFile {
  return new CompiledReader(file, readOptions).file();
}

class CompiledReader {
  private readonly compiled: FileDescriptorProto;
  private readonly options: ReadOptions;
  /** Whether `optional` is written explicitly. Otherwise it is implied by a missing label. */
  private readonly hasOptionalLabels: boolean;

  constructor(compiled: FileDescriptorProto, options: ReadOptions) {
    this.compiled = compiled;
    this.options = options;
    this.hasOptionalLabels = compiled.syntax !== 'proto3' && compiled.syntax !== 'editions';
  }

  file(): ProtoFile {
    const { compiled } = this;
    const { syntax, edition, dependency, publicDependency, weakDependency } = compiled;
    const isPublic = new Set(publicDependency);
    const isWeak = new Set(weakDependency);
    return {
      syntax: syntax === 'proto2' || syntax === 'proto3' ? syntax : null,
      edition: syntax === 'editions' ? (Edition[edition] ?? '').replace('EDITION_', '') : null,
      package: compiled.package,
      imports: dependency.map((name, index) => ({
        name,
        kind: isPublic.has(index) ? 'public' : isWeak.has(index) ? 'weak' : 'plain',
      })),
      options: this.options(compiled.options),
      messages: compiled.messageType.map((each) => this.message(each)),
      enums: compiled.enumType.map((each) => this.enum(each)),
      extensions: this.extensions(compiled.extension),
      services: compiled.service.map((each) => this.service(each)),
    };
  }

  private message(compiled: DescriptorProto): Message {
    const { name, field, oneofDecl, nestedType, enumType, extension, extensionRange } = compiled;
    const isWithin = (each: FieldDescriptorProto): boolean =>
      isFieldSet(each, FieldDescriptorProtoSchema.field.oneofIndex) && !each.proto3Optional;
    const oneofs = oneofDecl.map((oneof) => ({
      name: oneof.name,
      options: this.options(oneof.options),
      fields: [] as Field[],
      groups: [] as Group[],
    }));
    const outside = { fields: [] as Field[], groups: [] as Group[] };
    const grouped = new Set<DescriptorProto>();
    for (const each of field) {
      const to = isWithin(each) ? oneofs[each.oneofIndex] : outside;
      const read = this.field(each);
      const member = to === outside ? read : { ...read, label: null };
      const type = nestedType.find((inner) => isGroupOf(each, inner));
      if (type === undefined) to?.fields.push(member);
      else {
        grouped.add(type);
        const { number, label: own, options } = member;
        to?.groups.push({
          number,
          label: own,
          options: options.filter((option) => !isJsonName(option)),
          message: this.message(type),
        });
      }
    }
    return {
      ...newMessage(name),
      reserved: [
        ...compiled.reservedRange.map(({ start, end }) => [rangeOf(start, end - 1)]),
        ...compiled.reservedName.map((each) => [each]),
      ],
      options: this.options(compiled.options),
      ...outside,
      oneofs: oneofs.filter((oneof) => oneof.fields.length + oneof.groups.length > 0),
      extensionRanges: extensionRange.map(({ start, end, options }) => ({
        ranges: [rangeOf(start, end - 1)],
        options: this.options(options),
      })),
      extensions: this.extensions(extension),
      messages: nestedType.filter((each) => !grouped.has(each)).map((each) => this.message(each)),
      enums: enumType.map((each) => this.enum(each)),
    };
  }

  private field(compiled: FieldDescriptorProto): Field {
    const { name, number, label, type, typeName, proto3Optional, defaultValue, jsonName } = compiled;
    const options = this.options(compiled.options);
    const { field } = FieldDescriptorProtoSchema;
    if (isFieldSet(compiled, field.defaultValue) && this.compiled.syntax !== 'proto3')
      options.push({ name: [{ name: 'default', isExtension: false }], value: defaultOf(type, defaultValue) });
    if (isFieldSet(compiled, field.jsonName))
      options.push({ name: [{ name: 'json_name', isExtension: false }], value: { kind: 'text', text: jsonName } });
    const isWritten = label !== FieldDescriptorProto_Label.OPTIONAL || this.hasOptionalLabels || proto3Optional;
    return {
      name,
      number,
      label: isWritten ? labels[label] : null,
      type: typeName === '' ? (typeNames.get(type) ?? '') : typeName,
      keyType: null,
      options,
    };
  }

  private extensions(compiled: readonly FieldDescriptorProto[]): Extension[] {
    const byExtended = new Map<string, Field[]>();
    for (const each of compiled) {
      const fields = byExtended.get(each.extendee) ?? [];
      fields.push(this.field(each));
      byExtended.set(each.extendee, fields);
    }
    return Array.from(byExtended, ([extended, fields]) => ({ extended, fields }));
  }

  private enum({ name, value, options, reservedRange, reservedName }: EnumDescriptorProto): Enum {
    return {
      name,
      reserved: [
        ...reservedRange.map(({ start, end }) => [rangeOf(start, end)]),
        ...reservedName.map((each) => [each]),
      ],
      options: this.options(options),
      values: value.map((each) => ({ name: each.name, number: each.number, options: this.options(each.options) })),
    };
  }

  private service({ name, method, options }: ServiceDescriptorProto): Service {
    return {
      name,
      options: this.options(options),
      methods: method.map((each) => ({
        name: each.name,
        input: each.inputType,
        output: each.outputType,
        isInputStream: each.clientStreaming,
        isOutputStream: each.serverStreaming,
        options: this.options(each.options),
      })),
    };
  }
}

function isJsonName({ name }: Option): boolean {
  return name[0]!.name === 'json_name' && !name[0]!.isExtension;
}

function isGroupOf({ type, name, typeName }: FieldDescriptorProto, message: DescriptorProto): boolean {
  if (type !== FieldDescriptorProto_Type.GROUP || message.name.toLowerCase() !== name) return false;
  return typeName.endsWith(`.${message.name}`);
}

function rangeOf(first: number, last: number): number | Range {
  return first === last ? first : { first, last };
}

function defaultOf(type: FieldDescriptorProto_Type, text: string): OptionValue {
  if (type === FieldDescriptorProto_Type.BYTES) return { kind: 'text', text: unquoted(text) };
  return type === FieldDescriptorProto_Type.STRING ? { kind: 'text', text } : { kind: 'word', word: text };
}
