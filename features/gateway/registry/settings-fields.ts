import { refused } from '../../common/schemas/errors.ts';
import type { ConfigChanges } from '../../common/schemas/settings.ts';
import { type CompatibilityLevel, compatibilityLevels } from '../../common/schemas/types.ts';
import { flag, text } from '../http/jackson-shapes.ts';
import { openObject, settable, type ValueOf } from '../http/shapes.ts';
import { metadataShape, refuseInvalidRules, ruleSetShape } from './rule-shapes.ts';

/** Null removes a setting. */
export const configShape = openObject({
  compatibility: settable(text),
  /** The name used in responses. */
  compatibilityLevel: settable(text),
  compatibilityPolicy: settable(text),
  compatibilityGroup: settable(text),
  normalize: settable(flag),
  validateFields: settable(flag),
  validateNewSchemas: settable(flag),
  validateRules: settable(flag),
  alias: settable(text),
  aliasForDeks: settable(text),
  defaultMetadata: settable(metadataShape),
  overrideMetadata: settable(metadataShape),
  defaultRuleSet: settable(ruleSetShape),
  overrideRuleSet: settable(ruleSetShape),
});

/** Parses a request's settings. Throws HttpError for unsupported ones. */
export function configOf(fields: ValueOf<typeof configShape>): ConfigChanges {
  const { compatibility, compatibilityLevel, compatibilityPolicy, validateRules, aliasForDeks, ...others } = fields;
  for (const each of [others.defaultRuleSet, others.overrideRuleSet]) refuseInvalidRules(each ?? undefined);
  if (validateRules === true)
    throw refused.notPermitted('validateRules: this registry does not check the expressions of rules');
  if ((aliasForDeks ?? '') !== '')
    throw refused.notPermitted('aliasForDeks: this registry does not store encryption keys');
  return {
    ...others,
    compatibilityLevel: levelOf(compatibility === undefined ? compatibilityLevel : compatibility),
    compatibilityPolicy: policyOf(compatibilityPolicy),
  };
}

type OptionalText = string | null | undefined;

function levelOf(value: OptionalText): CompatibilityLevel | null | undefined {
  const level = compatibilityLevels.find((each) => each === value?.toUpperCase());
  if (level === undefined && typeof value === 'string') throw refused.invalidLevel(compatibilityLevels);
  return level ?? (value as null | undefined);
}

const policies = ['STRICT', 'LENIENT'] as const;

function policyOf(value: OptionalText): (typeof policies)[number] | null | undefined {
  const policy = policies.find((each) => each === value?.toUpperCase());
  if (policy === undefined && typeof value === 'string') throw refused.invalidPolicy(policies);
  return policy ?? (value as null | undefined);
}
