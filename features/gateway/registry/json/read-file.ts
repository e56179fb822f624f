import { InvalidSchema, readSchemaJson } from '../schema-format.ts';
import { isSchema, type JsonSchema } from './node.ts';

/** Deeper schemas are rejected, because schema processing is recursive. */
const maxLevels = 200;

/** Reads a schema's text. Numbers keep their digits. Throws InvalidSchema. */
export function readJsonFile(text: string): JsonSchema {
  const value = readSchemaJson(text);
  if (!isSchema(value)) throw new InvalidSchema('a JSON Schema is an object, true or false');
  checkDepth(value, 0);
  return value;
}

function checkDepth(value: unknown, level: number): void {
  if (level > maxLevels) throw new InvalidSchema(`the schema has more than ${maxLevels} levels`);
  if (typeof value !== 'object' || value === null) return;
  for (const each of Object.values(value)) checkDepth(each, level + 1);
}
