import { RawNumber, writeJson } from '../../http/json-text.ts';
import { isObject } from '../json/node.ts';
import { InvalidSchema } from '../schema-format.ts';
import type { AvroRecord, AvroSchema } from './schema.ts';

/** Throws InvalidSchema if a field's default has the wrong type, because readers that need it would fail later. */
export function checkDefaults(schema: AvroSchema, seen = new Set<AvroRecord>(), spent = { steps: 0 }): void {
  if (schema.kind === 'array') checkDefaults(schema.items, seen, spent);
  else if (schema.kind === 'map') checkDefaults(schema.values, seen, spent);
  else if (schema.kind === 'union') for (const branch of schema.branches) checkDefaults(branch, seen, spent);
  else if (schema.kind === 'record' && !seen.has(schema)) {
    seen.add(schema);
    for (const { name, type, default: fallback } of schema.fields) {
      if (fallback !== undefined && !conformsTo(type, fallback.value, spent))
        throw new InvalidSchema(
          `the default of field ${schema.name}.${name} has the wrong type: ${writeJson(fallback.value)}`,
        );
      checkDefaults(type, seen, spent);
    }
  }
}

/** Defaults can be nested, and each may be tried against every branch of a union. */
const maxSteps = 1_000_000;

function conformsTo(schema: AvroSchema, value: unknown, spent: { steps: number }): boolean {
  if (++spent.steps > maxSteps) throw new InvalidSchema('defaults are nested too deeply');
  switch (schema.kind) {
    case 'null':
      return value === null;
    case 'boolean':
      return typeof value === 'boolean';
    case 'int':
      return isInteger(value, 32);
    case 'long':
      return isInteger(value, 64);
    case 'float':
    case 'double':
      return typeof value === 'number' || typeof value === 'bigint' || value instanceof RawNumber;
    case 'array':
      return Array.isArray(value) && value.every((each) => conformsTo(schema.items, each, spent));
    case 'map':
      return isObject(value) && Object.values(value).every((each) => conformsTo(schema.values, each, spent));
    case 'union':
      return schema.branches.some((branch) => conformsTo(branch, value, spent));
    case 'record':
      return (
        isObject(value) &&
        schema.fields.every(({ name, type, default: own }) =>
          conformsTo(type, Object.hasOwn(value, name) ? value[name] : own?.value, spent),
        )
      );
    default:
      // Strings, bytes, enums and fixed values are all written as JSON strings.
      return typeof value === 'string';
  }
}

/** In Avro, 1.0 is not an integer. */
function isInteger(value: unknown, bits: number): boolean {
  if (typeof value !== 'bigint' && !Number.isInteger(value)) return false;
  const whole = BigInt(value as number | bigint);
  return BigInt.asIntN(bits, whole) === whole;
}
