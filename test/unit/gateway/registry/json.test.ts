import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJsonSchema } from '../../../../gateway/registry/json/format.ts';
import { type Dependency, InvalidSchema } from '../../../../gateway/registry/schema-format.ts';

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
  ['anything may follow nothing special', { properties: {} }, {}, []],
  ['another type', text, number, ['TYPE_CHANGED']],
  ['whole numbers are numbers', { type: 'integer' }, number, []],
  ['numbers are not all whole', number, { type: 'integer' }, ['TYPE_NARROWED']],
  ['a longer text', { ...text, maxLength: 5 }, { ...text, maxLength: 6 }, []],
  ['a shorter text', { ...text, maxLength: 5 }, { ...text, maxLength: 4 }, ['MAX_LENGTH_DECREASED']],
  ['a new limit', number, { ...number, minimum: 1 }, ['MINIMUM_ADDED']],
  ['a divisor', { ...number, multipleOf: 10 }, { ...number, multipleOf: 2 }, []],
  ['one more alternative', text, { oneOf: [number, text] }, []],
  ['one alternative less', { oneOf: [number, text] }, text, ['TYPE_CHANGED']],
  ['more values', { enum: ['a'] }, { enum: ['a', 'b'] }, []],
  ['fewer values', { enum: ['a', 'b'] }, { enum: ['a'] }, ['ENUM_ARRAY_NARROWED']],
  [
    'a new field where any could be',
    { properties: { a: text } },
    { properties: { a: text, b: text } },
    ['OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL'],
  ],
  [
    'a new field where none could be',
    { properties: { a: text }, additionalProperties: false },
    { properties: { a: text, b: text }, additionalProperties: false },
    [],
  ],
  [
    'a new duty',
    { properties: { a: text } },
    { properties: { a: text }, required: ['a'] },
    ['REQUIRED_ATTRIBUTE_ADDED'],
  ],
  [
    'a type behind a reference',
    { items: { $ref: '#/$defs/x' }, $defs: { x: text } },
    { items: { $ref: '#/$defs/x' }, $defs: { x: number } },
    ['TYPE_CHANGED'],
  ],
  ['another single alternative', refer('a'), refer('b'), ['COMBINED_TYPE_SUBSCHEMAS_CHANGED']],
  ['another single alternative with parts', refer('a'), refer('c'), ['COMBINED_TYPE_SUBSCHEMAS_CHANGED']],
  ['a second alternative', refer('a'), refer('a', 'b'), []],
  ['the first alternative alone', refer('a', 'b'), refer('a'), ['SUM_TYPE_NARROWED']],
  ['a type with room for listed values', { enum: ['u', 'vw'] }, { ...text, maxLength: 2 }, []],
  ['a type without room for listed values', { enum: ['u', 'vw'] }, { ...text, minLength: 2 }, ['TYPE_CHANGED']],
  ['a pattern that listed values match', { ...text, enum: ['ab', 'b'] }, { ...text, pattern: 'b$' }, []],
  ['a pattern that a listed value does not match', { enum: ['ab', 'a'] }, { ...text, pattern: 'b$' }, ['TYPE_CHANGED']],
  ['types for all listed values', { enum: ['a', null] }, { type: ['string', 'null'] }, []],
  ['types for some listed values', { enum: ['a', null, 1] }, { type: ['string', 'null'] }, ['TYPE_CHANGED']],
  ['a limit below a constant', { const: 2 }, { type: 'integer', minimum: 2, exclusiveMinimum: 1, multipleOf: 2 }, []],
  ['a limit above a constant', { const: 1 }, { type: 'integer', exclusiveMinimum: 1 }, ['TYPE_CHANGED']],
  ['a field for a constant', { const: { a: ['b'] } }, { properties: { a: { items: text } }, required: ['a'] }, []],
  ['a field against a constant', { const: { a: ['b'] } }, { properties: { a: { items: number } } }, ['TYPE_CHANGED']],
  // Confluent's registry differs in the remaining cases, as docs/features/schema-registry.md explains.
  [
    'a pattern for names that were free',
    { type: 'object' },
    { type: 'object', patternProperties: { '^x': text } },
    ['PATTERN_PROPERTY_CHANGED'],
  ],
  [
    'a narrower pattern',
    { patternProperties: { '^x': {} } },
    { patternProperties: { '^x': text } },
    ['PATTERN_PROPERTY_CHANGED'],
  ],
  [
    'a pattern less',
    { patternProperties: { '^x': text }, additionalProperties: false },
    { properties: {}, additionalProperties: false },
    ['PATTERN_PROPERTY_REMOVED'],
  ],
  ['an item that was not needed', { items: text }, { items: text, contains: { minLength: 1 } }, ['CONTAINS_CHANGED']],
  ['a duty without a property', { type: 'object' }, { type: 'object', required: ['a'] }, ['REQUIRED_ATTRIBUTE_ADDED']],
  [
    'a change behind two references',
    { items: { $ref: '#/$defs/x' }, $defs: { x: { $ref: '#/$defs/y' }, y: text } },
    { items: { $ref: '#/$defs/x' }, $defs: { x: { $ref: '#/$defs/y' }, y: number } },
    ['TYPE_CHANGED'],
  ],
  [
    'a limit that excludes itself, in draft 4',
    { $schema: 'http://json-schema.org/draft-04/schema#', ...number, maximum: 1 },
    { $schema: 'http://json-schema.org/draft-04/schema#', ...number, maximum: 1, exclusiveMaximum: true },
    ['EXCLUSIVE_MAXIMUM_ADDED'],
  ],
  ['a note on a number', { type: 'integer' }, { type: 'integer', format: 'int64' }, []],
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
