/**
 * The BACKWARD compatibility verdicts of Confluent's registry for 5,000 pairs of Protobuf schemas. They come from its
 * `SchemaDiff` class as of August 2026. protobuf-verdicts.txt has one character per pair, and a dot means compatible.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseProtobuf } from '#features/gateway/registry/protobuf/format.ts';
import type { Dependency } from '#features/gateway/registry/schema-format.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { isInSlice } from '../../../../support/samples/seeds.ts';
import { ProtobufPairs, type Sample } from './protobuf-pairs.ts';

const verdicts = readFileSync(join(import.meta.dirname, 'protobuf-verdicts.txt'), 'utf8').replaceAll('\n', '');

const parse = ({ schema, references }: Sample) => {
  const dependencies = Object.entries(references).map(
    ([name, text]): Dependency => ({ name, schema: text, schemaType: 'PROTOBUF', references: [] }),
  );
  return parseProtobuf(schema, dependencies, true);
};

test('Protobuf compatibility verdicts match Confluent’s registry', () => {
  const pairs = new ProtobufPairs(new SeededRandom(1));
  assert.equal(verdicts.length, 5000);
  for (const [index, verdict] of [...verdicts].entries()) {
    const { before, after } = pairs.next();
    if (!isInSlice(index)) continue;
    const reasons = parse(after).unreadable(parse(before));
    const place = `pair ${index}: ${JSON.stringify({ before, after, reasons })}`;
    assert.equal(reasons.length === 0 ? '.' : 'x', verdict, place);
  }
});
