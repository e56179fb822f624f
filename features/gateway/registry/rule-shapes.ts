import * as v from 'valibot';
import { refused } from '../../common/schemas/errors.ts';
import { type Metadata, type Rule, type RuleSet, ruleKinds } from '../../common/schemas/types.ts';
import { flag, oneOf, text } from '../http/jackson-shapes.ts';
import { listOf, mapOf, openObject, optional, type Shape } from '../http/shapes.ts';

const upgrades = ['UPGRADE', 'DOWNGRADE', 'UPDOWN'] as const;
const transfers = ['WRITE', 'READ', 'WRITEREAD'] as const;

const rule = withoutMissing(
  openObject({
    name: optional(text),
    doc: optional(text),
    kind: optional(oneOf('TRANSFORM', 'CONDITION')),
    mode: optional(oneOf(...upgrades, ...transfers)),
    type: optional(text),
    tags: optional(listOf(text)),
    params: optional(mapOf(text)),
    expr: optional(text),
    onSuccess: optional(text),
    onFailure: optional(text),
    disabled: optional(flag),
  }),
);

export const metadataShape: Shape<Metadata> = withoutMissing(
  openObject({
    tags: optional(mapOf(listOf(text))),
    properties: optional(mapOf(text)),
    sensitive: optional(listOf(text)),
  }),
);

export const ruleSetShape: Shape<RuleSet> = withoutMissing(
  openObject({
    migrationRules: optional(listOf(rule)),
    domainRules: optional(listOf(rule)),
    encodingRules: optional(listOf(rule)),
    enableAt: optional(oneOf('ALL', 'CLIENT', 'GATEWAY', 'SERVER', 'NONE')),
  }),
);

/** Clients cannot read a schema with an invalid rule, so it must not get into the registry. Throws HttpError. */
export function refuseInvalidRules(set: RuleSet = {}): void {
  const names = new Set<string>();
  for (const kind of ruleKinds) {
    for (const each of set[kind] ?? []) {
      const reason = validationError(each, kind === 'migrationRules' ? upgrades : transfers, names);
      if (reason !== undefined) throw refused.invalidRules(`Invalid rule in ${kind}: ${reason}`);
      names.add(each.name!);
    }
  }
}

const ruleName = /^[\p{L}_][\p{L}\p{Nd}_-]{0,255}$/u;

function validationError(
  { name, type, mode = 'WRITEREAD', onSuccess = '', onFailure = '' }: Rule,
  modes: readonly string[],
  names: ReadonlySet<string>,
): string | undefined {
  if (name === undefined) return 'it has no name';
  if (!ruleName.test(name))
    return `the name '${name}' has characters other than letters, digits, _ and -, or is too long`;
  if (names.has(name)) return `the name '${name}' appears twice`;
  if (type === undefined) return `'${name}' has no type`;
  if (!modes.includes(mode)) return `the mode of '${name}' can only be ${modes.join(', ')}`;
  // A comma separates two actions, one for each direction.
  const hasTwoActions = `${onSuccess}${onFailure}`.includes(',');
  if (hasTwoActions && mode !== 'WRITEREAD' && mode !== 'UPDOWN')
    return `'${name}' has two actions, which only the modes WRITEREAD and UPDOWN can have`;
  return undefined;
}

/** Drops undefined fields, so that they do not affect digests and responses. */
function withoutMissing<Value extends object>(shape: Shape<Value>): Shape<Present<Value>> {
  const present = (value: Value) =>
    Object.fromEntries(Object.entries(value).filter(([, each]) => each !== undefined)) as Present<Value>;
  return v.pipe(shape, v.transform(present));
}

type Present<Value> = { readonly [Name in keyof Value]?: NonNullable<Value[Name]> };
