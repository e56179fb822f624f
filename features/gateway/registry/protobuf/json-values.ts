import {
  create,
  createFileRegistry,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  type Registry,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';

/** Encodes a message from its JSON form. Throws with the reason if the value is invalid. */
export function encodeJson(type: DescMessage, value: unknown): Uint8Array {
  if (typeof value !== 'object' || value === null) throw new Error('not an object');
  return toBinary(type, fromJson(type, toProtoJson(value, type)));
}

/** Decodes a message to JSON, using the schema's original field names. */
export function decodeToJson(type: DescMessage, bytes: Uint8Array, registry: Registry): JsonValue {
  const known: Registry = { ...registry, getMessage: (name) => registry.getMessage(name) ?? unknownMessage(name) };
  return toJson(type, fromBinary(type, bytes), { alwaysEmitImplicit: true, useProtoFieldName: true, registry: known });
}

/** A google.protobuf.Any can hold any type. For types outside the schema, only the name is shown. */
function unknownMessage(name: string): DescMessage | undefined {
  const dot = name.lastIndexOf('.');
  const messageType = [{ name: name.slice(dot + 1) }];
  const file = { name: 'unknown', package: name.slice(0, Math.max(0, dot)), messageType };
  return createFileRegistry(create(FileDescriptorSetSchema, { file: [file] })).getMessage(name);
}

/** The message types that represent arbitrary JSON. */
const anyJson: ReadonlySet<string> = new Set(['Struct', 'Value', 'ListValue'].map((name) => `google.protobuf.${name}`));

/** Converts bigints to strings. */
function toProtoJson(value: unknown, type: DescMessage | undefined): JsonValue {
  if (typeof value === 'bigint') return type !== undefined && anyJson.has(type.typeName) ? Number(value) : `${value}`;
  if (typeof value !== 'object' || value === null) return value as JsonValue;
  if (Array.isArray(value)) return value.map((each) => toProtoJson(each, type));
  const fields = new Map(
    type?.fields.flatMap((field) => [[field.name, field] as const, [field.jsonName, field] as const]),
  );
  const entries = Object.entries(value).map(([key, each]) => {
    const field = fields.get(key);
    const inner = type !== undefined && anyJson.has(type.typeName) ? type : field?.message;
    if (field?.fieldKind !== 'map' || typeof each !== 'object' || each === null) return [key, toProtoJson(each, inner)];
    return [key, Object.fromEntries(Object.entries(each).map(([name, one]) => [name, toProtoJson(one, inner)]))];
  });
  return Object.fromEntries(entries);
}
