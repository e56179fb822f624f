import { readJsonText, writeJson } from '../../http/json-text.ts';
import type { Dependency, Incompatibility, ParsedSchema, StepBudget } from '../schema-format.ts';
import { compact } from './compact.ts';
import type { JsonSchema } from './node.ts';
import { readJsonFile } from './read-file.ts';
import { JsonReferences } from './references.ts';
import { type Shape, ShapeReader } from './shape.ts';
import { sortedText } from './sorted-text.ts';
import { jsonIncompatibilities } from './unreadable.ts';
import { TimedValueCheck } from './value-misfits.ts';

export function parseJsonSchema(text: string, dependencies: readonly Dependency[], isNew: boolean): ParsedSchema {
  const schema = readJsonFile(text);
  const others = dependencies.map(({ name, schema: other }) => ({ name, schema: readJsonFile(other) }));
  const shape = new ShapeReader(new JsonReferences(schema, others), isNew).read(schema);
  return new ParsedJson(compact(text), schema, shape, new TimedValueCheck(text, dependencies));
}

class ParsedJson implements ParsedSchema {
  readonly schemaType = 'JSON';
  readonly canonical: string;
  private readonly schema: JsonSchema;
  private readonly shape: Shape;
  private readonly values: TimedValueCheck;

  constructor(canonical: string, schema: JsonSchema, shape: Shape, values: TimedValueCheck) {
    this.canonical = canonical;
    this.schema = schema;
    this.shape = shape;
    this.values = values;
  }

  /** Serializes the schema with sorted keys. */
  normalized(): string {
    return sortedText(this.schema);
  }

  unreadable(writer: ParsedSchema, steps?: StepBudget, isLenient = false): Incompatibility[] {
    return jsonIncompatibilities(this.shape, (writer as ParsedJson).shape, steps, isLenient);
  }

  encode(value: unknown): Uint8Array {
    const text = writeJson(value);
    this.values.requireValid(value, text.length);
    return Buffer.from(text);
  }

  decode(bytes: Uint8Array): unknown {
    return readJsonText(new TextDecoder().decode(bytes));
  }

  formatted(): string {
    return this.canonical;
  }
}
