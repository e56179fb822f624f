import { writeJson } from '../../http/json-text.ts';
import { javaValue } from './java-values.ts';
import {
  type AvroField,
  type AvroNamed,
  type AvroSchema,
  isNamed,
  namespaceOf,
  type Properties,
  shortName,
} from './schema.ts';

/**
 * Writes a schema in the same form as Avro's own libraries: without white space, with fields in a fixed order, and each
 * named type only once. Types in `known` are defined elsewhere.
 */
export function writeAvroSchema(schema: AvroSchema, known: ReadonlySet<AvroNamed> = new Set()): string {
  return writeJson(jsonOf(schema, '', new Set(known)));
}

function jsonOf(schema: AvroSchema, namespace: string, written: Set<AvroNamed>): unknown {
  if (isNamed(schema)) return namedJson(schema, namespace, written);
  if (schema.kind === 'union') return schema.branches.map((branch) => jsonOf(branch, namespace, written));
  const { kind } = schema;
  const properties = attributesOf(schema.properties);
  if (kind === 'array') return { type: kind, items: jsonOf(schema.items, namespace, written), ...properties };
  if (kind === 'map') return { type: kind, values: jsonOf(schema.values, namespace, written), ...properties };
  return Object.keys(properties).length === 0 ? kind : { type: kind, ...properties };
}

function namedJson(schema: AvroNamed, outer: string, written: Set<AvroNamed>): unknown {
  const namespace = namespaceOf(schema.name);
  if (written.has(schema)) return nameWithin(schema.name, outer);
  written.add(schema);
  const head = {
    type: schema.kind === 'record' && schema.isError ? 'error' : schema.kind,
    name: shortName(schema.name),
    // JSON leaves out `undefined`.
    namespace: namespace === outer ? undefined : namespace,
    doc: schema.doc,
  };
  const properties = attributesOf(schema.properties);
  const aliases = schema.aliases.map((alias) => nameWithin(alias, namespace));
  const tail = { ...properties, ...(aliases.length === 0 ? {} : { aliases }) };
  if (schema.kind === 'fixed') return { ...head, size: schema.size, ...tail };
  if (schema.kind === 'enum') return { ...head, symbols: schema.symbols, default: schema.default, ...tail };
  return { ...head, fields: schema.fields.map((field) => fieldJson(field, namespace, written)), ...tail };
}

function fieldJson(field: AvroField, namespace: string, written: Set<AvroNamed>): unknown {
  return {
    name: field.name,
    type: jsonOf(field.type, namespace, written),
    doc: field.doc,
    default: javaValue(field.default?.value),
    order: field.order === 'ascending' ? undefined : field.order,
    aliases: field.aliases.length === 0 ? undefined : field.aliases,
    ...attributesOf(field.properties),
  };
}

function attributesOf(properties: Properties): Properties {
  return javaValue(properties) as Properties;
}

/** Names that would be mistaken for Avro's built-in types. */
const builtInTypeName = /^(?:record|enum|array|map|union|fixed|string|bytes|int|long|float|double|boolean|null)$/;

/** Uses the short name within the same namespace. */
function nameWithin(name: string, namespace: string): string {
  const short = shortName(name);
  return namespaceOf(name) === namespace && !builtInTypeName.test(short) ? short : name;
}
