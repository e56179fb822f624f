import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJsonSchema } from '#features/gateway/registry/json/format.ts';
import { type Dependency, InvalidSchema } from '#features/gateway/registry/schema-format.ts';

const parse = (schema: unknown, dependencies: Dependency[] = []) =>
  parseJsonSchema(typeof schema === 'string' ? schema : JSON.stringify(schema), dependencies, true);
/** The error types that make `after` incompatible with `before`. */
const reasons = (before: unknown, after: unknown) =>
  parse(after)
    .unreadable(parse(before))
    .map(({ errorType }) => errorType);

const text = { type: 'string' };
const number = { type: 'number' };
const definitions = { a: text, b: number, c: { allOf: [number] } };
const refer = (...names: string[]) => ({
  oneOf: names.map((name) => ({ $ref: `#/definitions/${name}` })),
  definitions,
});
const follows: readonly [string, unknown, unknown, string[]][] = [
  ['removing an empty properties object', { properties: {} }, {}, []],
  ['changing the type', text, number, ['TYPE_CHANGED']],
  ['widening integer to number', { type: 'integer' }, number, []],
  ['narrowing number to integer', number, { type: 'integer' }, ['TYPE_NARROWED']],
  ['raising maxLength', { ...text, maxLength: 5 }, { ...text, maxLength: 6 }, []],
  ['lowering maxLength', { ...text, maxLength: 5 }, { ...text, maxLength: 4 }, ['MAX_LENGTH_DECREASED']],
  ['adding a minimum', number, { ...number, minimum: 1 }, ['MINIMUM_ADDED']],
  ['changing multipleOf to a divisor', { ...number, multipleOf: 10 }, { ...number, multipleOf: 2 }, []],
  ['widening a type to a oneOf', text, { oneOf: [number, text] }, []],
  ['narrowing a oneOf to a single type', { oneOf: [number, text] }, text, ['TYPE_CHANGED']],
  ['adding an enum value', { enum: ['a'] }, { enum: ['a', 'b'] }, []],
  ['removing an enum value', { enum: ['a', 'b'] }, { enum: ['a'] }, ['ENUM_ARRAY_NARROWED']],
  [
    'adding a property to an open content model',
    { properties: { a: text } },
    { properties: { a: text, b: text } },
    ['OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL'],
  ],
  [
    'adding a property to a closed content model',
    { properties: { a: text }, additionalProperties: false },
    { properties: { a: text, b: text }, additionalProperties: false },
    [],
  ],
  [
    'making a property required',
    { properties: { a: text } },
    { properties: { a: text }, required: ['a'] },
    ['REQUIRED_ATTRIBUTE_ADDED'],
  ],
  [
    'changing a referenced type',
    { items: { $ref: '#/$defs/x' }, $defs: { x: text } },
    { items: { $ref: '#/$defs/x' }, $defs: { x: number } },
    ['TYPE_CHANGED'],
  ],
  ['replacing the only oneOf alternative', refer('a'), refer('b'), ['COMBINED_TYPE_SUBSCHEMAS_CHANGED']],
  ['replacing the only oneOf alternative with an allOf', refer('a'), refer('c'), ['COMBINED_TYPE_SUBSCHEMAS_CHANGED']],
  ['adding a oneOf alternative', refer('a'), refer('a', 'b'), []],
  ['removing a oneOf alternative', refer('a', 'b'), refer('a'), ['SUM_TYPE_NARROWED']],
  ['replacing an enum with a type that allows its values', { enum: ['u', 'vw'] }, { ...text, maxLength: 2 }, []],
  [
    'replacing an enum with a type that excludes a value',
    { enum: ['u', 'vw'] },
    { ...text, minLength: 2 },
    ['TYPE_CHANGED'],
  ],
  ['replacing an enum with a matching pattern', { ...text, enum: ['ab', 'b'] }, { ...text, pattern: 'b$' }, []],
  [
    'replacing an enum with a pattern that excludes a value',
    { enum: ['ab', 'a'] },
    { ...text, pattern: 'b$' },
    ['TYPE_CHANGED'],
  ],
  ['replacing an enum with the types of all its values', { enum: ['a', null] }, { type: ['string', 'null'] }, []],
  [
    'replacing an enum with the types of only some values',
    { enum: ['a', null, 1] },
    { type: ['string', 'null'] },
    ['TYPE_CHANGED'],
  ],
  [
    'replacing a const with a range that includes it',
    { const: 2 },
    { type: 'integer', minimum: 2, exclusiveMinimum: 1, multipleOf: 2 },
    [],
  ],
  [
    'replacing a const with a range that excludes it',
    { const: 1 },
    { type: 'integer', exclusiveMinimum: 1 },
    ['TYPE_CHANGED'],
  ],
  [
    'replacing a const with matching properties',
    { const: { a: ['b'] } },
    { properties: { a: { items: text } }, required: ['a'] },
    [],
  ],
  [
    'replacing a const with conflicting properties',
    { const: { a: ['b'] } },
    { properties: { a: { items: number } } },
    ['TYPE_CHANGED'],
  ],
  // Confluent's registry differs in the remaining cases, as docs/features/schema-registry.md explains.
  [
    'adding patternProperties to an open content model',
    { type: 'object' },
    { type: 'object', patternProperties: { '^x': text } },
    ['PATTERN_PROPERTY_CHANGED'],
  ],
  [
    'narrowing a pattern property',
    { patternProperties: { '^x': {} } },
    { patternProperties: { '^x': text } },
    ['PATTERN_PROPERTY_CHANGED'],
  ],
  [
    'removing a pattern property',
    { patternProperties: { '^x': text }, additionalProperties: false },
    { properties: {}, additionalProperties: false },
    ['PATTERN_PROPERTY_REMOVED'],
  ],
  ['adding a contains constraint', { items: text }, { items: text, contains: { minLength: 1 } }, ['CONTAINS_CHANGED']],
  [
    'requiring an undeclared property',
    { type: 'object' },
    { type: 'object', required: ['a'] },
    ['REQUIRED_ATTRIBUTE_ADDED'],
  ],
  [
    'changing a type behind two references',
    { items: { $ref: '#/$defs/x' }, $defs: { x: { $ref: '#/$defs/y' }, y: text } },
    { items: { $ref: '#/$defs/x' }, $defs: { x: { $ref: '#/$defs/y' }, y: number } },
    ['TYPE_CHANGED'],
  ],
  [
    'making a maximum exclusive in draft 4',
    { $schema: 'http://json-schema.org/draft-04/schema#', ...number, maximum: 1 },
    { $schema: 'http://json-schema.org/draft-04/schema#', ...number, maximum: 1, exclusiveMaximum: true },
    ['EXCLUSIVE_MAXIMUM_ADDED'],
  ],
  ['adding a format to an integer', { type: 'integer' }, { type: 'integer', format: 'int64' }, []],
];

for (const [what, before, after, expected] of follows) {
  test(`JSON Schema compatibility: ${what}`, () => assert.deepEqual(reasons(before, after), expected));
}

test('a recursive schema is compared once', () => {
  const tree = (type: string) => ({
    type: 'object',
    properties: { value: { type }, left: { $ref: '#' }, right: { $ref: '#' } },
  });
  assert.deepEqual(reasons(tree('string'), tree('string')), []);
  assert.deepEqual(reasons(tree('string'), tree('number')), ['TYPE_CHANGED']);
});

test('a change that is reachable only through recursion is found', () => {
  const twice = (type: string) => ({
    properties: { a: { $ref: '#/$defs/a' }, b: { $ref: '#/$defs/b' } },
    $defs: {
      a: { type: 'object', properties: { b: { $ref: '#/$defs/b' } }, additionalProperties: false },
      b: { oneOf: [{ $ref: '#/$defs/a' }, { type }] },
    },
  });
  assert.deepEqual(reasons(twice('string'), twice('string')), []);
  assert.notDeepEqual(reasons(twice('string'), twice('number')), []);
});

test('long numbers are compared by all of their digits', () => {
  const limited = (maximum: string) => `{"type":"integer","maximum":${maximum}}`;
  assert.deepEqual(reasons(limited('9223372036854775806'), limited('9223372036854775807')), []);
  assert.deepEqual(reasons(limited('9223372036854775807'), limited('9223372036854775806')), ['MAXIMUM_DECREASED']);
});

test('a dangling reference is rejected anywhere in a schema', () => {
  const wrong = [
    { $ref: '#/definitions/none' },
    { properties: { a: { $ref: 'other.json' } } },
    { if: { $ref: '#/$defs/none' } },
    { definitions: { a: { not: { $ref: '#b' } } }, items: { $ref: '#/definitions/a' } },
  ];
  for (const schema of wrong) assert.throws(() => parse(schema), /there is no schema/, JSON.stringify(schema));
  // An older version may have a dangling reference, and can still be replaced.
  const before = parseJsonSchema(JSON.stringify(wrong[1]), [], false);
  assert.deepEqual(parse({ properties: { a: text } }).unreadable(before), []);
  assert.ok(parse({ $ref: 'https://example.com/other.json' }));
  assert.ok(parse({ $id: 'http://a/b', properties: { default: { $ref: '#/$defs/x' } }, definitions: { x: text } }));
});

test('a lenient policy allows adding and removing properties', () => {
  const [a, b] = [{ a: text }, { b: text }].map((properties) => parse({ properties, additionalProperties: false }));
  assert.notDeepEqual(b!.unreadable(a!), []);
  assert.deepEqual(b!.unreadable(a!, undefined, true), []);
  assert.notDeepEqual(parse({ properties: { a: number } }).unreadable(a!, undefined, true), []);
});

test('a schema with very many properties is read and compared like others', () => {
  const wide = (type: string) => ({
    properties: Object.fromEntries(Array.from({ length: 30_000 }, (_, index) => [`f${index}`, { type }])),
  });
  assert.deepEqual(reasons(wide('integer'), wide('number')), []);
  assert.equal(reasons(wide('number'), wide('integer')).length, 20);
});

test('schemas with many mutual references are compared in linear time', () => {
  const chain = (length: number, type: string) => ({
    $ref: '#/$defs/0',
    $defs: Object.fromEntries(
      Array.from({ length }, (_, index) => {
        const next = index + 1 < length ? { $ref: `#/$defs/${index + 1}` } : { type };
        return [index, { type: 'object', properties: { a: next, b: next, c: next } }];
      }),
    ),
  });
  assert.deepEqual(reasons(chain(60, 'string'), chain(60, 'string')), []);
  assert.notDeepEqual(reasons(chain(60, 'string'), chain(60, 'number')), []);
});

test('a referenced schema is resolved by name', () => {
  const other = (schema: object): Dependency => ({
    name: 'other.json',
    schemaType: 'JSON',
    references: [],
    schema: JSON.stringify(schema),
  });
  const schema = { $id: 'http://example.com/one.json', items: { $ref: 'other.json' } };
  const [withText, withNumber] = [text, number].map((each) => parse(schema, [other(each)]));
  assert.deepEqual(
    withNumber!.unreadable(withText!).map(({ errorType }) => errorType),
    ['TYPE_CHANGED'],
  );
});

test('a schema keeps its numbers and key order, but not its whitespace', () => {
  assert.equal(parse('{ "b" : 1.0,\r\n "a": " x " }').canonical, '{"b":1.0,"a":" x "}');
  assert.equal(parse('{ "b" : 1, "a": 2 }').normalized(), '{"a":2,"b":1}');
});

test('an invalid schema is refused with the reason', () => {
  assert.throws(() => parse('{'), InvalidSchema);
  assert.throws(() => parse('5'), InvalidSchema);
  assert.throws(() => parse({ type: 'nothing' }), /type must be/);
  const deep = `${'{"not":'.repeat(5000)}{}${'}'.repeat(5000)}`;
  assert.throws(() => parse(deep), /more than \d+ levels/);
});

test('a schema is checked by the rules of its draft', () => {
  const exclusive = { type: 'number', minimum: 1, exclusiveMinimum: true };
  const old = 'http://json-schema.org/draft-04/schema#';
  assert.ok(parse({ $schema: old, ...exclusive }));
  assert.throws(() => parse(exclusive), /data\/exclusiveMinimum must be a number/);
  assert.throws(() => parse({ $schema: old, exclusiveMinimum: 1 }), /data\/exclusiveMinimum must be true or false/);
  const drafts = [
    'http://json-schema.org/draft-07/schema#',
    'https://json-schema.org/draft/2019-09/schema',
    'https://json-schema.org/draft/2020-12/schema',
  ];
  for (const $schema of drafts) {
    const within = (inner: object) => parse({ $schema, properties: { a: { items: { not: inner } } } });
    assert.ok(within({ type: 'string', enum: [{ a: 1 }, { a: 2 }] }));
    assert.throws(() => within({ type: 'text' }), /data\/properties\/a\/items\/not\/type must be/, $schema);
    // Confluent's registry also accepts duplicate names and values.
    assert.ok(within({ required: ['a', 'a'], enum: [1, 1] }), $schema);
  }
  const lists = { items: [{ type: 'string' }] };
  assert.ok(parse({ $schema: drafts[1], ...lists }));
  assert.throws(() => parse({ $schema: drafts[2], ...lists }), /data\/items must be a schema/);
});
