import type { CompatibilityLevel } from '../../common/schemas/types.ts';
import { type Incompatibility, type ParsedSchema, StepBudget, tooDeep } from './schema-format.ts';

export interface OlderSchema {
  readonly version: number;
  readonly parsed: ParsedSchema;
}

/**
 * The reasons why a new schema is incompatible with the older ones, which are sorted by version. `isLenient` allows
 * adding and removing JSON Schema properties. Throws TooManySteps.
 */
export function incompatibilities(
  level: CompatibilityLevel,
  schema: ParsedSchema,
  older: readonly OlderSchema[],
  steps = new StepBudget(),
  isLenient = false,
): string[] {
  if (level === 'NONE') return [];
  const compared = level.endsWith('_TRANSITIVE') ? older.toReversed() : older.slice(-1);
  for (const { version, parsed } of compared) {
    const reasons = reasonsBetween(level, schema, parsed, steps, isLenient);
    if (reasons.length === 0) continue;
    const texts = reasons.map(
      ({ errorType, description }) => `{errorType:'${errorType}', description:'${description}'}`,
    );
    return [...texts, `{oldSchemaVersion: ${version}}`, `{oldSchema: '${parsed.canonical}'}`];
  }
  return [];
}

function reasonsBetween(
  level: CompatibilityLevel,
  schema: ParsedSchema,
  older: ParsedSchema,
  steps: StepBudget,
  isLenient: boolean,
): Incompatibility[] {
  if (schema.schemaType !== older.schemaType)
    return [{ errorType: 'SCHEMA_TYPE_MISMATCH', description: `${schema.schemaType} follows ${older.schemaType}` }];
  try {
    const backward = level.startsWith('FORWARD') ? [] : schema.unreadable(older, steps, isLenient);
    const forward = level.startsWith('BACKWARD') ? [] : older.unreadable(schema, steps, isLenient);
    return [...backward, ...forward];
  } catch (error) {
    throw tooDeep(error) ?? error;
  }
}
