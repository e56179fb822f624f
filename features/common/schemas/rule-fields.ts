import { HttpError } from '../http-error.ts';
import { type Metadata, type Rule, type RuleSet, ruleKinds } from './types.ts';

type Check = (value: unknown) => boolean;

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isString: Check = (value) => typeof value === 'string';
const isBoolean: Check = (value) => typeof value === 'boolean';
const isStringArray: Check = (value) => Array.isArray(value) && value.every(isString);
const isStringMap: Check = (value) => isObject(value) && Object.values(value).every(isString);
const isTags: Check = (value) => isObject(value) && Object.values(value).every(isStringArray);

const metadataFields = { tags: isTags, properties: isStringMap, sensitive: isStringArray };
const ruleSetFields = { ...Object.fromEntries(ruleKinds.map((kind) => [kind, Array.isArray])), enableAt: isString };
const texts = ['name', 'doc', 'kind', 'mode', 'type', 'expr', 'onSuccess', 'onFailure'];
const ruleFields = {
  ...Object.fromEntries(texts.map((name) => [name, isString])),
  tags: isStringArray,
  params: isStringMap,
  disabled: isBoolean,
};

/** Validates the field types, because the schema's digest is computed from them. Throws HttpError. */
export function metadataOf(value: unknown, name = 'metadata'): Metadata | undefined {
  return checked<Metadata>(value, name, metadataFields);
}

/** Throws HttpError. */
export function ruleSetOf(value: unknown, name = 'ruleSet'): RuleSet | undefined {
  const set = checked<RuleSet>(value, name, ruleSetFields);
  if (set === undefined) return undefined;
  const rules = ruleKinds.flatMap((kind) =>
    set[kind] === undefined ? [] : [[kind, set[kind].map((rule) => checked<Rule>(rule, 'a rule', ruleFields) ?? {})]],
  );
  return { ...set, ...Object.fromEntries(rules) };
}

/** Drops null fields, which some clients send instead of omitting them. */
function checked<Type>(value: unknown, name: string, checks: Readonly<Record<string, Check>>): Type | undefined {
  if (value === undefined || value === null) return undefined;
  if (!isObject(value)) throw new HttpError(422, `${name} is not an object`);
  const given = Object.entries(value).filter(([, each]) => each !== null);
  for (const [key, each] of given) {
    if (checks[key]?.(each) === false) throw new HttpError(422, `${name} has an invalid value for ${key}`);
  }
  return Object.fromEntries(given) as Type;
}
