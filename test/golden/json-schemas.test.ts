/**
 * Random JSON Schemas with compatibility verdicts from Confluent Schema Registry 8.5. `json/verdicts.txt` has one
 * letter for each pair that `test/unit/features/gateway/json-schemas.ts` generates from the seed.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseJsonSchema } from '#features/gateway/registry/json/format.ts';
import { InvalidSchema } from '#features/gateway/registry/schema-format.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { JsonSchemas } from '../unit/features/gateway/json-schemas.ts';

const verdicts = {
  c: 'compatible',
  i: 'incompatible',
  r: 'invalid',
  // An enum is replaced by a schema that accepts all its values. See docs/features/schema-registry.md.
  l: 'compatible',
} as const;

test('JSON Schema compatibility verdicts match Confluent Schema Registry', () => {
  const letters = readFileSync(join(import.meta.dirname, 'json/verdicts.txt'), 'utf8').replaceAll('\n', '');
  const schemas = new JsonSchemas(new SeededRandom(27));
  for (const [index, letter] of [...letters].entries()) {
    const pair = schemas.pair();
    assert.equal(verdictOn(pair), verdicts[letter as keyof typeof verdicts], `pair ${index}: ${JSON.stringify(pair)}`);
  }
});

function verdictOn({ reader, writer }: { readonly reader: string; readonly writer: string }): string {
  try {
    const reasons = parseJsonSchema(reader, [], true).unreadable(parseJsonSchema(writer, [], false));
    return reasons.length === 0 ? 'compatible' : 'incompatible';
  } catch (error) {
    if (error instanceof InvalidSchema) return 'invalid';
    throw error;
  }
}
