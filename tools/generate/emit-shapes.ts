import { banner } from './emit-code.ts';
import { loaderTables } from './emit-tables.ts';
import { defaultOf } from './model.ts';
import type { Field, Message, Schema } from './schema.ts';
import { intersect } from './version-range.ts';

/** Returns the messages that can appear in log files: all except requests, responses and headers. */
function messagesWithShapes(schema: Schema): Message[] {
  const kinds = new Set(['request', 'response', 'header']);
  return schema.messages.filter(({ kind }) => !kinds.has(kind)).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Tables that map record types to shapes, named like the loader tables. */
function shapeTables(schema: Schema): [string, Message[]][] {
  const known = new Set(messagesWithShapes(schema));
  return [...loaderTables(schema)].flatMap(([table, messages]) =>
    messages.every((message) => known.has(message)) ? [[table.replace('Loaders', 'Names'), messages]] : [],
  );
}

/** Names, types and versions of the fields of records, from which `cli/kit/message-json.ts` writes JSON. */
export function emitShapes(schema: Schema): string {
  const rows = messagesWithShapes(schema).map((message) => {
    const structs = [...message.structs.values()].map(({ name, fields }) => `${name}: [${fieldRows(message, fields)}]`);
    const inner = structs.length === 0 ? '' : `, structs: { ${structs.join(', ')} }`;
    return `  ${message.name}: { fields: [${fieldRows(message, message.fields)}]${inner} },\n`;
  });
  const tables = shapeTables(schema).map(([table, messages]) => {
    const names = messages.map(({ key, name }) => `  ${key}: '${name}',\n`);
    return `\nexport const ${table} = {\n${names.join('')}};\n`;
  });
  return `${banner}export const recordShapes = {\n${rows.join('')}};\n\n${tables.join('').slice(1)}`;
}

export function emitShapesDeclarations(schema: Schema): string {
  const names = messagesWithShapes(schema).map(({ name }) => `  readonly ${name}: MessageShape;\n`);
  const tables = shapeTables(schema).map(
    ([table]) => `export declare const ${table}: Readonly<Record<number, keyof typeof recordShapes | undefined>>;\n`,
  );
  return `${banner}import type { MessageShape } from '../types.ts';\n\nexport declare const recordShapes: {\n${names.join('')}};\n${tables.join('')}`;
}

function fieldRows(message: Message, fields: readonly Field[]): string {
  return fields.flatMap((field) => fieldRow(message, field) ?? []).join(', ');
}

/** Emits a field's name, type and version range, and for a tagged field the default at which it is omitted. */
function fieldRow(message: Message, field: Field): string | null {
  const versions = intersect(field.versions, message.versions);
  if (versions === null) return null;
  const type = `${field.array ? '[]' : ''}${field.type}`;
  const tagged = field.tag === null ? '' : `, ${emptyOf(message, field)}`;
  return `['${field.name}', '${type}', ${versions.lowest}, ${versions.highest}${tagged}]`;
}

/** The table can only express a struct's default if all its fields default to zero or empty. */
function emptyOf(message: Message, field: Field): string {
  const { kind, js } = defaultOf(field);
  if (kind === 'null' || kind === 'value') return js;
  const fields = kind === 'struct' ? message.structs.get(field.type)!.fields : [];
  if (fields.some((each) => each.default !== undefined)) throw new Error(`${message.name}: default of ${field.name}`);
  return kind === 'struct' ? '{}' : '[]';
}
