import { RawNumber } from '../../http/json-text.ts';
import { isObject } from '../json/node.ts';
import { isNumber } from '../json/numbers.ts';
import { type AvroField, type AvroNamed, type AvroSchema, isNamed, type Properties } from './schema.ts';

/**
 * Normalizes a schema as Confluent's registry does, removing differences in attribute and alias order, empty docs, and
 * the notation of defaults.
 */
export function normalizedAvro(schema: AvroSchema, done = new Map<AvroNamed, AvroNamed>()): AvroSchema {
  if (schema.kind === 'union')
    return { kind: 'union', branches: schema.branches.map((branch) => normalizedAvro(branch, done)) };
  const properties = sortedAttributes(schema.properties);
  if (schema.kind === 'array') return { ...schema, items: normalizedAvro(schema.items, done), properties };
  if (schema.kind === 'map') return { ...schema, values: normalizedAvro(schema.values, done), properties };
  if (!isNamed(schema)) return { ...schema, properties };
  const known = done.get(schema);
  if (known !== undefined) return known;
  const common = { properties, aliases: schema.aliases.toSorted(), doc: schema.doc === '' ? undefined : schema.doc };
  if (schema.kind !== 'record') return memoize(schema, { ...schema, ...common }, done);
  const record = { ...schema, ...common, isError: false, fields: [] as AvroField[] };
  done.set(schema, record);
  for (const field of schema.fields) {
    record.fields.push({
      ...field,
      type: normalizedAvro(field.type, done),
      aliases: field.aliases.toSorted(),
      default: field.default && { value: typedDefault(field.type, field.default.value) },
      properties: sortedAttributes(field.properties),
    });
  }
  return record;
}

function memoize(schema: AvroNamed, normalized: AvroNamed, done: Map<AvroNamed, AvroNamed>): AvroNamed {
  done.set(schema, normalized);
  return normalized;
}

const logicalTypeAttributes = ['logicalType', 'precision', 'scale'];

/** Logical type attributes come first. */
function sortedAttributes(properties: Properties): Properties {
  const own = logicalTypeAttributes.filter((name) => 'logicalType' in properties && name in properties);
  const names = Object.keys(properties).toSorted();
  return Object.fromEntries([...own, ...names].map((name) => [name, sorted(properties[name])]));
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isObject(value)) return value;
  const names = Object.keys(value).toSorted();
  return Object.fromEntries(names.map((name) => [name, sorted(value[name])]));
}

/** A default of 1 becomes 1.0 in a floating-point field. */
function typedDefault(type: AvroSchema, value: unknown): unknown {
  if (type.kind === 'union') return typedDefault(type.branches[0] ?? type, value);
  if ((type.kind === 'float' || type.kind === 'double') && isNumber(value)) {
    const number = type.kind === 'float' ? nearestFloat(Number(value)) : Number(value);
    return Number.isFinite(number) ? new RawNumber(String(number)) : number;
  }
  if (type.kind === 'array') return Array.isArray(value) ? value.map((each) => typedDefault(type.items, each)) : value;
  if (!isObject(value)) return value;
  const fields = type.kind === 'record' ? new Map(type.fields.map((field) => [field.name, field.type])) : undefined;
  const names = Object.keys(value).toSorted();
  return Object.fromEntries(
    names.map((name) => {
      const own = type.kind === 'map' ? type.values : fields?.get(name);
      return [name, own === undefined ? sorted(value[name]) : typedDefault(own, value[name])];
    }),
  );
}

/** The shortest decimal that rounds to the same float. */
function nearestFloat(value: number): number {
  const float = Math.fround(value);
  const texts = Array.from({ length: 9 }, (_, digits) => Number(float.toPrecision(digits + 1)));
  return texts.find((each) => Math.fround(each) === float) ?? float;
}
