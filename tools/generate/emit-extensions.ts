/** The codecs of extensions. engine/protocol/extension-codec.ts connects them to the tagged fields of their structs. */
import { type Extension, type ExtensionField, primitiveBytes, structsOf } from './extension.ts';
import type { Imports } from './imports.ts';
import { zeroUuidText } from './model.ts';
import type { Message } from './schema.ts';

export const extensionRuntime = '../extension-codec.ts';

export function extensionsOf(message: Message, struct: string): Extension[] {
  return message.extensions.filter(({ owner }) => owner === struct);
}

/** Emits `extensionsOfX` for each struct with extensions, and the readers and writers of the extensions' structs. */
export function emitExtensions(message: Message, imports: Imports): string {
  const tables = [...Map.groupBy(message.extensions, ({ owner }) => owner)].map(([owner, extensions]) => {
    return `\nconst extensionsOf${owner} = [\n${extensions.map((each) => emitRow(each, imports)).join('')}];\n`;
  });
  const structs = message.extensions.flatMap(({ field }) => structsOf(field)).map((each) => emitStruct(each, imports));
  return [...tables, ...structs].join('');
}

function emitRow(extension: Extension, imports: Imports): string {
  const { field, tag, isExtensible, isLenient } = extension;
  const [read, write] = outermost(extension, imports);
  const flags = `isExtensible: ${isExtensible || field.type === 'flag'}, isLenient: ${isLenient}`;
  return `  { name: '${field.name}', tag: ${tag}, ${flags}, read: (r) => ${read}, write: (w, m) => { ${write} } },\n`;
}

/** The outermost value has no length prefix, because the size of the tagged field already gives its length. */
function outermost({ field, json }: Extension, imports: Imports): [read: string, write: string] {
  const use = (name: string): string => imports.use(extensionRuntime, name);
  if (json !== null) {
    const shape = imports.use(`../${json.file}`, `${json.type[0]!.toLowerCase()}${json.type.slice(1)}Shape`);
    return [`${use('readJson')}(r, ${shape}, '${field.name}')`, `${use('writeJson')}(w, m);`];
  }
  if (field.array) {
    return [`${use('readToEnd')}(r, (r) => ${readOne(field)})`, `for (const e of m) ${writeOne(field, 'e')};`];
  }
  if (field.type === 'flag') return ['true', ''];
  if (field.type === 'bytes') return [`new Uint8Array(r.rest())`, 'w.raw(m);'];
  return [readOne(field), `${writeOne(field, 'm')};`];
}

function emitStruct({ type, fields }: ExtensionField, imports: Imports): string {
  const reads = fields.map((field) => `    ${field.name}: ${readField(field)},\n`);
  const writes = fields.map((field) => `  ${writeField(field, imports)};\n`);
  return `\nfunction read${type}(r) {\n  return {\n${reads.join('')}  };\n}\n\nfunction write${type}(w, m) {\n${writes.join('')}}\n`;
}

function readField(field: ExtensionField): string {
  if (field.array) return `r.list((r) => ${readOne(field)}, 0, true, ${minBytes(field)})`;
  if (!field.nullable) return readOne(field);
  return field.type === 'string' ? 'r.nullableString(true)' : `r.bool() ? ${readOne(field)} : null`;
}

function readOne({ type, fields }: ExtensionField): string {
  if (fields.length > 0) return `read${type}(r)`;
  if (type === 'records') return 'r.bytes(true)';
  if (type === 'bytes') return 'new Uint8Array(r.bytes(true))';
  return type === 'string' ? 'r.string(true)' : `r.${type}()`;
}

const zeroValues: Readonly<Record<string, string>> = {
  bool: 'false',
  int64: '0n',
  string: "''",
  uuid: `'${zeroUuidText}'`,
};

const isBytes = (type: string): boolean => type === 'bytes' || type === 'records';

function writeField(field: ExtensionField, imports: Imports): string {
  const { name, type, fields } = field;
  const value = `m.${name}`;
  if (field.array) return `w.list(${value} ?? [], (w, e) => ${writeOne(field, 'e')}, 0, true)`;
  if (field.nullable && type === 'string') return `w.nullableString(${value} ?? null, true)`;
  if (field.nullable) return `if (w.taggedPresent(${value})) ${writeOne(field, value)}`;
  const zero = isBytes(type) ? imports.use('../types.ts', 'emptyBytes') : (zeroValues[type] ?? '0');
  return writeOne(field, `${value} ?? ${fields.length > 0 ? '{}' : zero}`);
}

function writeOne({ type, fields }: ExtensionField, value: string): string {
  if (fields.length > 0) return `write${type}(w, ${value})`;
  return type === 'string' || isBytes(type) ? `w.${type}(${value}, true)` : `w.${type}(${value})`;
}

/** The minimum size of one value or element. */
function minBytes({ type, fields }: ExtensionField): number {
  if (fields.length === 0) return primitiveBytes[type]!;
  return fields.reduce((sum, field) => sum + (field.array || field.nullable ? 1 : minBytes(field)), 0);
}
