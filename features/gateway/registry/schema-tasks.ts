import { refused } from '../../common/schemas/errors.ts';
import type { CompatibilityLevel } from '../../common/schemas/types.ts';
import { incompatibilities } from './compatibility.ts';
import type { ParsedSchema, StepBudget } from './schema-format.ts';
import { parseCost, type ResolvedSchema, type SchemaReader } from './schema-reader.ts';
import type { TagEdits } from './tags/entity.ts';
import { inlineTagsOf, withInlineTags } from './tags/inline-tags.ts';
import { topFieldsOf } from './top-fields.ts';

/** The rules that a subject's settings impose on a new schema. */
export interface SchemaRules {
  readonly level: CompatibilityLevel;
  /** Whether JSON Schema properties may be added and removed. */
  readonly isLenient: boolean;
  /** Whether to enforce rules that stored schemas may violate. */
  readonly isStrict: boolean;
  /** The forbidden field names, or null if fields are not validated. */
  readonly reserved: readonly string[] | null;
}

/** A potentially slow schema task. It is plain data, so that it can be sent to a child process. */
export type SchemaTask =
  /** Returns each schema's canonical text. */
  | {
      readonly kind: 'canonical';
      readonly schemas: readonly ResolvedSchema[];
      readonly isNew: boolean;
      readonly isNormalized: boolean;
    }
  /** Returns each schema in another format. */
  | { readonly kind: 'format'; readonly schemas: readonly ResolvedSchema[]; readonly format: string }
  /** Lists the inline tags, as one JSON text. */
  | { readonly kind: 'listTags'; readonly schema: ResolvedSchema }
  /** Returns the schema with edited inline tags. */
  | { readonly kind: 'editTags'; readonly schema: ResolvedSchema; readonly edits: TagEdits }
  /** Returns the new schema's incompatibilities with the older ones. */
  | {
      readonly kind: 'compare';
      readonly rules: SchemaRules;
      readonly schema: ResolvedSchema;
      readonly older: readonly { readonly version: number; readonly schema: ResolvedSchema }[];
    };

/** The result of a task: texts or reasons. Throws HttpError for invalid schemas, and TooManySteps. */
export function execute(task: SchemaTask, reader: SchemaReader, steps: StepBudget): readonly string[] {
  if (task.kind === 'canonical') {
    const { schemas, isNew, isNormalized } = task;
    return schemas.map((each) => {
      const parsed = reader.read(each, isNew);
      return isNormalized ? parsed.normalized() : parsed.canonical;
    });
  }
  if (task.kind === 'format') return task.schemas.map((each) => reader.read(each, false).formatted(task.format));
  if (task.kind === 'listTags') return [JSON.stringify(inlineTagsOf(reader.read(task.schema, false)))];
  if (task.kind === 'editTags') return [withInlineTags(reader.read(task.schema, false), task.edits)];
  const { level, isLenient, isStrict, reserved } = task.rules;
  const parsed = reader.read(task.schema, isStrict);
  if (reserved !== null) parsed.checkImports?.();
  const wrongFields = reserved === null ? [] : reservedFields(parsed, reserved);
  const older = task.older.map(({ version, schema }) => ({ version, parsed: reader.read(schema, false) }));
  return [...wrongFields, ...incompatibilities(level, parsed, older, steps, isLenient)];
}

function reservedFields(schema: ParsedSchema, reserved: readonly string[]): string[] {
  const fields = new Set(topFieldsOf(schema));
  // Confluent's clients reserve these names.
  const own = schema.schemaType === 'JSON' ? [...fields].find((name) => name.startsWith('$$')) : undefined;
  if (own !== undefined) throw refused.invalidSchema(`Field names cannot start with $$ prefix: ${own}`);
  return reserved
    .filter((name) => fields.has(name))
    .map((name) => `The new schema has field that conflicts with the reserved field ${name}.`);
}

/** A task's parsing cost, as an equivalent length of Avro text. */
export function parseCostOfTask(task: SchemaTask, reader: SchemaReader): number {
  // Tag tasks parse their own copy of the schema, even if it is cached.
  const copy = task.kind === 'listTags' || task.kind === 'editTags' ? parseCost(task.schema) : 0;
  return schemasOf(task).reduce((sum, [schema, isNew]) => sum + reader.remainingCost(schema, isNew), copy);
}

/** The schemas of a task, each with whether it is new. */
function schemasOf(task: SchemaTask): (readonly [schema: ResolvedSchema, isNew: boolean])[] {
  if (task.kind === 'canonical') return task.schemas.map((each) => [each, task.isNew]);
  if (task.kind === 'format') return task.schemas.map((each) => [each, false]);
  if (task.kind !== 'compare') return [[task.schema, false]];
  return [[task.schema, task.rules.isStrict], ...task.older.map(({ schema }) => [schema, false] as const)];
}

/** Tasks with the same key have the same result. */
export function keyOf(task: SchemaTask): string {
  const keys = schemasOf(task).map(([{ key }]) => key);
  if (task.kind === 'canonical') return JSON.stringify([task.kind, task.isNew, task.isNormalized, ...keys]);
  if (task.kind === 'format') return JSON.stringify([task.kind, task.format, ...keys]);
  if (task.kind === 'listTags') return JSON.stringify([task.kind, ...keys]);
  if (task.kind === 'editTags') return JSON.stringify([task.kind, task.edits, ...keys]);
  return JSON.stringify([task.kind, task.rules, ...task.older.map(({ version }) => version), ...keys]);
}
