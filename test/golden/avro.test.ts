/**
 * Schema pairs with the results from Apache Avro 1.12.1: its serialization of each schema (null if rejected), and
 * whether one can read the other's data. `java/AvroAnswers.java` printed the results, and
 * `test/unit/features/gateway/avro-schemas.ts` generated the pairs.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAvro } from '#features/gateway/registry/avro/format.ts';
import { InvalidSchema, type ParsedSchema } from '#features/gateway/registry/schema-format.ts';

interface Pair {
  readonly reader: string;
  readonly writer: string;
  readonly answer: { readonly reader: string | null; readonly writer: string | null; readonly reads?: boolean };
}

test('Avro schemas are read, written and compared as in Avro’s own library', () => {
  const lines = readFileSync(join(import.meta.dirname, 'avro/answers.jsonl'), 'utf8')
    .trim()
    .split('\n');
  for (const [index, line] of lines.entries()) {
    const { reader, writer, answer: expected } = JSON.parse(line) as Pair;
    const ours = [reader, writer].map(parsed);
    assert.deepEqual(
      ours.map((each) => each?.canonical ?? null),
      [expected.reader, expected.writer],
      `pair ${index}`,
    );
    if (expected.reads !== undefined)
      assert.equal(ours[0]!.unreadable(ours[1]!).length === 0, expected.reads, `pair ${index}: ${line}`);
  }
});

function parsed(text: string): ParsedSchema | null {
  try {
    return parseAvro(text, [], true);
  } catch (error) {
    if (error instanceof InvalidSchema) return null;
    throw error;
  }
}
