import type { Draft } from './drafts.ts';
import { isObject, isSchema, type JsonObject } from './node.ts';
import { compareNumbers, isInteger, isNumber } from './numbers.ts';
import { isPattern } from './patterns.ts';

/** A keyword's validity test, and its description for errors. */
type Rule = readonly [isRight: (value: unknown) => boolean, what: string];

const types: ReadonlySet<unknown> = new Set(['string', 'number', 'integer', 'boolean', 'null', 'array', 'object']);

const text: Rule = [(value) => typeof value === 'string', 'a text'];
const flag: Rule = [(value) => typeof value === 'boolean', 'true or false'];
const number: Rule = [isNumber, 'a number'];
const count: Rule = [(value) => isNumber(value) && isInteger(value), 'a whole number'];
const schema: Rule = [isSchema, 'a schema'];
const schemas: Rule = [listOf(isSchema), 'a list of schemas'];
const texts: Rule = [listOf(text[0]), 'a list of strings'];
const object: Rule = [isObject, 'an object'];
const named: Rule = [mapOf(isSchema), 'an object with schemas'];

const rules: Readonly<Record<string, Rule>> = {
  title: text,
  description: text,
  $ref: text,
  type: [(value) => types.has(value) || listOf((each) => types.has(each))(value), `one of ${[...types].join(', ')}`],
  enum: [Array.isArray, 'a list'],
  maxLength: count,
  minLength: count,
  pattern: [(value) => typeof value === 'string' && isPattern(value), 'a regular expression'],
  maximum: number,
  minimum: number,
  exclusiveMaximum: number,
  exclusiveMinimum: number,
  multipleOf: [(value) => isNumber(value) && compareNumbers(value, 0) !== 0, 'a number other than 0'],
  maxProperties: count,
  minProperties: count,
  properties: named,
  patternProperties: [
    (value) => named[0](value) && Object.keys(value as object).every(isPattern),
    'an object with regular expressions and their schemas',
  ],
  additionalProperties: schema,
  unevaluatedProperties: schema,
  propertyNames: schema,
  required: texts,
  dependencies: [mapOf((each) => isSchema(each) || texts[0](each)), 'an object with schemas or lists of strings'],
  dependentRequired: [mapOf(texts[0]), 'an object with lists of strings'],
  dependentSchemas: named,
  maxItems: count,
  minItems: count,
  maxContains: count,
  minContains: count,
  uniqueItems: flag,
  items: [(value) => isSchema(value) || schemas[0](value), 'a schema or a list of schemas'],
  prefixItems: schemas,
  additionalItems: schema,
  unevaluatedItems: schema,
  contains: schema,
  allOf: schemas,
  anyOf: schemas,
  oneOf: schemas,
  not: schema,
  if: schema,
  // biome-ignore lint/suspicious/noThenProperty: it is a keyword of JSON Schema.
  then: schema,
  else: schema,
  $defs: object,
};

/** In draft 4, `exclusiveMaximum` modifies `maximum`, and newer keywords are ignored. */
const draft4Rules: Readonly<Record<string, Rule | undefined>> = {
  ...rules,
  exclusiveMaximum: flag,
  exclusiveMinimum: flag,
  ...Object.fromEntries(['contains', 'propertyNames', 'if', 'then', 'else'].map((keyword) => [keyword, undefined])),
};

/** Since 2020, the schemas of the first items are in `prefixItems`. */
const since2020: typeof draft4Rules = { ...rules, items: schema };

/** The first keyword with an invalid value and what was expected, or undefined. */
export function invalidKeyword(
  node: JsonObject,
  { year }: Draft,
): readonly [keyword: string, what: string] | undefined {
  const own = year === 2013 ? draft4Rules : year === 2020 ? since2020 : rules;
  for (const [keyword, value] of Object.entries(node)) {
    const rule = Object.hasOwn(own, keyword) ? own[keyword] : undefined;
    if (rule !== undefined && !rule[0](value)) return [keyword, rule[1]];
  }
  return undefined;
}

function listOf(isRight: (value: unknown) => boolean): (value: unknown) => boolean {
  return (value) => Array.isArray(value) && value.every((each) => isRight(each));
}

function mapOf(isRight: (value: unknown) => boolean): (value: unknown) => boolean {
  return (value) => isObject(value) && Object.values(value).every((each) => isRight(each));
}
