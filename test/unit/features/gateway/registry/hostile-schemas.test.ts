/** Small schemas that could cause unbounded work or an internal server error. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import type { SchemaType } from '#features/common/schemas/types.ts';
import { readValue } from '#features/gateway/http/shapes.ts';
import { incompatibilities } from '#features/gateway/registry/compatibility.ts';
import { registrationOf, schemaShape } from '#features/gateway/registry/request-fields.ts';
import { type ParsedSchema, StepBudget, TooManySteps } from '#features/gateway/registry/schema-format.ts';
import { SchemaReader } from '#features/gateway/registry/schema-reader.ts';

const reader = new SchemaReader();
/** A tenth of the registry's limit. */
const maxSteps = 200_000;

function parse(schemaType: SchemaType, schema: object): ParsedSchema {
  const text = JSON.stringify(schema);
  return reader.read({ schemaType, schema: text, dependencies: [], key: text }, true);
}

function isRefused(error: unknown): boolean {
  return (error instanceof HttpError && error.status === 422) || error instanceof TooManySteps;
}

function compared(now: object, then: object): string[] {
  const older = [{ version: 1, parsed: parse('JSON', then) }];
  return incompatibilities('BACKWARD', parse('JSON', now), older, new StepBudget(maxSteps));
}

/** Each definition has two alternatives, both of which refer to the next definition. */
function doubling(levels: number, type: string): object {
  const next = (index: number) => ({ $ref: `#/definitions/d${index + 1}` });
  const definitions = Array.from({ length: levels }, (_, index) => [
    `d${index}`,
    index === levels - 1 ? { type } : { anyOf: [next(index), next(index)] },
  ]);
  return { $ref: '#/definitions/d0', definitions: Object.fromEntries(definitions) };
}

test('JSON Schemas whose alternatives double at each level are compared', () => {
  assert.deepEqual(compared(doubling(60, 'string'), doubling(60, 'string')), []);
  assert.notDeepEqual(compared(doubling(60, 'string'), doubling(60, 'integer')), []);
});

test('alternatives that are all new or all identical are compared in linear time', () => {
  const wide = (name: string, count: number) => ({
    oneOf: Array.from({ length: count }, (_, index) => ({
      properties: { [name]: { const: index } },
      required: [name],
    })),
  });
  assert.deepEqual(compared(wide('a', 2001), wide('a', 2000)), []);
  assert.notDeepEqual(compared(wide('b', 2000), wide('a', 2000)), []);
});

test('the compatibility check terminates for a schema whose anyOf references itself', () => {
  const own = { anyOf: [{ $ref: '#' }, { type: 'string' }] };
  assert.deepEqual(compared(own, { ...own, title: 'before' }), []);
});

test('schemas with very many alternatives, or very many levels, are refused', () => {
  const texts = Array.from({ length: 501 }, (_, index) => ({ type: 'string', maxLength: index }));
  const numbers = Array.from({ length: 500 }, (_, index) => ({ type: 'number', maximum: index }));
  // The shortest string has lost its match, so the matcher must try to reassign each of the others.
  assert.throws(() => compared({ anyOf: [...texts.slice(1), ...numbers] }, { anyOf: texts }), isRefused);
  const ring = (length: number) => {
    const definitions = Array.from({ length }, (_, index) => [
      `d${index}`,
      { properties: { next: { $ref: `#/definitions/d${(index + 1) % length}` } }, additionalProperties: false },
    ]);
    return { $ref: '#/definitions/d0', definitions: Object.fromEntries(definitions) };
  };
  assert.throws(() => compared(ring(201), ring(203)), isRefused);
});

test('the compatibility check of two huge Avro unions stops at the step limit', () => {
  const union = (name: string) =>
    Array.from({ length: 3000 }, (_, index) => ({ type: 'record', name: `${name}${index}`, fields: [] }));
  assert.throws(
    () => parse('AVRO', union('a')).unreadable(parse('AVRO', union('b')), new StepBudget(maxSteps)),
    TooManySteps,
  );
});

test('the compatibility check handles an enum of 20,000 objects', () => {
  const values = (count: number) => Array.from({ length: count }, (_, index) => ({ a: index, b: [index] }));
  const turned = values(20_000).map(({ a, b }) => ({ b, a }));
  assert.deepEqual(compared({ enum: turned }, { enum: values(19_999) }), []);
  assert.notDeepEqual(compared({ enum: values(19_999) }, { enum: turned }), []);
});

test('the compatibility check handles long enums, even with duplicate values', () => {
  const values = Array.from({ length: 20_000 }, (_, index) => `v${index}`);
  assert.deepEqual(compared({ enum: [...values, 'new'] }, { enum: values }), []);
  assert.notDeepEqual(compared({ enum: values.slice(1) }, { enum: values }), []);
  assert.deepEqual(compared({ enum: values }, { enum: [...values, 'v7'] }), []);
});

test('nested Avro defaults are encoded, and infinitely recursive defaults are rejected', () => {
  let record: object = { type: 'record', name: 'r40', fields: [] };
  for (let level = 39; level >= 0; level--)
    record = { type: 'record', name: `r${level}`, fields: [{ name: 'f', type: [record], default: {} }] };
  assert.deepEqual([...parse('AVRO', record).encode({})], Array(40).fill(0));
  const endless = { type: 'record', name: 'R', fields: [{ name: 'f', type: 'R', default: {} }] };
  assert.throws(() => parse('AVRO', endless), isRefused);
});

test('fields that accompany a schema must have the right types', () => {
  const read = (fields: object) => registrationOf(readValue(schemaShape, { schema: '"int"', ...fields }, 'the body'));
  const wrong: object[] = [
    { metadata: { properties: { a: [5] } } },
    { metadata: { tags: { a: 'b' } } },
    { ruleSet: { domainRules: [{ name: {} }] } },
    { ruleSet: { domainRules: {} } },
    { references: [{ name: 'a', subject: 'a', version: 2 ** 40 }] },
    { id: 2 ** 31 },
  ];
  for (const fields of wrong) assert.throws(() => read(fields), HttpError, JSON.stringify(fields));
  const ruleSet = {
    migrationRules: null,
    domainRules: [{ name: 'r', type: 'CEL', doc: null, tags: ['t'] }],
    enableAt: null,
  };
  const { content } = read({ metadata: { tags: null }, ruleSet });
  assert.deepEqual(
    [content.metadata, content.ruleSet],
    [{}, { domainRules: [{ name: 'r', type: 'CEL', tags: ['t'] }] }],
  );
});
