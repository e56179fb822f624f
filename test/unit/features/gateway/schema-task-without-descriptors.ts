/** Runs a schema task while file descriptors are exhausted and again afterwards, and prints both outcomes. */
import assert from 'node:assert/strict';
import { closeSync, openSync } from 'node:fs';
import { SchemaProcesses } from '#features/gateway/schema-processes.ts';

const schemas = [{ schemaType: 'JSON', schema: '{}', dependencies: [], key: '{}' }] as const;
using processes = new SchemaProcesses();
const outcome = () =>
  processes.run({ kind: 'canonical', schemas, isNew: true, isNormalized: false }).then(
    (texts) => texts.join(),
    (error: { code: string }) => error.code,
  );

const held: number[] = [];
assert.throws(() => {
  for (;;) held.push(openSync(import.meta.filename, 'r'));
}, /EMFILE/);
const first = await outcome();
for (const descriptor of held) closeSync(descriptor);
console.log(first, await outcome());
