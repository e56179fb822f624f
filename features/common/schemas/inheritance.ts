import { refused } from './errors.ts';
import { metadataOf, ruleSetOf } from './rule-fields.ts';
import { type Config, type Metadata, type Rule, type RuleSet, ruleKinds, type SchemaContent } from './types.ts';

/** Parsers for the settings that add metadata and rules to each new version of a subject. */
const additions = {
  defaultMetadata: metadataOf,
  overrideMetadata: metadataOf,
  defaultRuleSet: ruleSetOf,
  overrideRuleSet: ruleSetOf,
} as const;

/** The parsed settings. */
interface Additions {
  readonly defaultMetadata?: Metadata;
  readonly overrideMetadata?: Metadata;
  readonly defaultRuleSet?: RuleSet;
  readonly overrideRuleSet?: RuleSet;
}

const isAddition = (name: string): name is keyof typeof additions => Object.hasOwn(additions, name);

/** Whether new versions differ from what clients send. */
export function addsToSchemas(config: Config): boolean {
  return Object.entries(config).some(([name, value]) => isAddition(name) && (value ?? null) !== null);
}

export function withoutAdditions(config: Config): Config {
  return Object.fromEntries(Object.entries(config).filter(([name]) => !isAddition(name)));
}

/** Null, which removes a setting, becomes undefined. Throws HttpError for mistyped metadata or rules. */
function withCheckedAdditions(config: Config): Config & Additions {
  const read = ([name, value]: [string, unknown]) => [name, isAddition(name) ? additions[name](value, name) : value];
  return Object.fromEntries(Object.entries(config).map(read));
}

/** Fills in the latest version's text for a request that changes only metadata or rules. */
export function withText(content: SchemaContent, newest: SchemaContent | undefined): SchemaContent {
  if (content.schema.trim() !== '') return content;
  if (newest === undefined) throw refused.invalidSchema('Empty schema');
  const { schemaType, schema, references } = newest;
  return { ...content, schemaType, schema, references };
}

/**
 * Serializers send only the schema text, so a new version inherits the latest version's metadata and rules unless it
 * has its own. The configured ones are merged in. Throws HttpError if they are invalid.
 */
export function withInheritance(
  content: SchemaContent,
  newest: SchemaContent | undefined,
  config: Config,
): SchemaContent {
  const { defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet } = withCheckedAdditions(config);
  const metadata = [defaultMetadata, content.metadata ?? newest?.metadata, overrideMetadata].reduce(mergedMetadata);
  const ruleSet = [defaultRuleSet, content.ruleSet ?? newest?.ruleSet, overrideRuleSet].reduce(mergedRules);
  const isUnchanged = metadata === content.metadata && ruleSet === content.ruleSet;
  return isUnchanged ? content : { ...content, metadata, ruleSet };
}

/** The later metadata wins for tags and properties with the same name. */
function mergedMetadata(first: Metadata | undefined, later: Metadata | undefined): Metadata | undefined {
  if (first === undefined || later === undefined) return first ?? later;
  const merged = {
    tags: { ...first.tags, ...later.tags },
    properties: { ...first.properties, ...later.properties },
    sensitive: [...new Set([...(first.sensitive ?? []), ...(later.sensitive ?? [])])],
  };
  return Object.fromEntries(Object.entries(merged).filter(([, each]) => Object.keys(each).length > 0));
}

/** A later rule replaces one with the same name. */
export function mergedRules(first: RuleSet | undefined, later: RuleSet | undefined): RuleSet | undefined {
  if (first === undefined || later === undefined) return first ?? later;
  const rules = ruleKinds.map((kind) => [kind, mergedRuleLists(first[kind], later[kind])] as const);
  return { ...first, ...later, ...Object.fromEntries(rules.filter(([, list]) => list.length > 0)) };
}

function mergedRuleLists(first: readonly Rule[] = [], later: readonly Rule[] = []): readonly Rule[] {
  const names = new Set(later.map(({ name }) => name));
  return [...first.filter(({ name }) => !names.has(name)), ...later];
}
