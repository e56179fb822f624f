import { refused } from '../../common/schemas/errors.ts';
import { mergedRules } from '../../common/schemas/inheritance.ts';
import { type RuleSet, ruleKinds } from '../../common/schemas/types.ts';
import { integer, text } from '../http/jackson-shapes.ts';
import { type Route, withBody } from '../http/route.ts';
import { listOf, openObject, optional, type ValueOf } from '../http/shapes.ts';
import type { Registry } from './registry.ts';
import { tagEditsOf, tagsShape } from './request-fields.ts';
import { described, readableSubjectOf, versionOf } from './responses.ts';
import { metadataShape, refuseInvalidRules, ruleSetShape } from './rule-shapes.ts';
import { withVersionProperty } from './version-property.ts';

const tagRequest = openObject({
  newVersion: optional(integer(-1, 2 ** 31 - 1)),
  tagsToAdd: optional(tagsShape),
  tagsToRemove: optional(tagsShape),
  metadata: optional(metadataShape),
  ruleSet: optional(ruleSetShape),
  rulesToMerge: optional(ruleSetShape),
  rulesToRemove: optional(listOf(text)),
});

type TagRequest = ValueOf<typeof tagRequest>;

export function tagRoute(registry: () => Promise<Registry>): Route {
  return withBody(tagRequest, {
    method: 'POST',
    path: '/subjects/:subject/versions/:version/tags',
    summary: 'Registers the schema of a version again, with other tags, metadata or rules',
    handle: async (call) => {
      const body = await call.body();
      const known = await registry();
      const base = known.version(await readableSubjectOf(call, known), versionOf(call));
      const { subject, schemaType, schema, references } = base;
      const { newVersion: version = 0, metadata = base.metadata } = body;
      const ruleSet = rulesAfter(body, known.version(subject, 'latest').ruleSet);
      const stored = await known.register(subject, {
        content: withVersionProperty({ schemaType, schema, references, metadata, ruleSet }, version, true),
        normalize: false,
        version,
        tagEdits: tagEditsOf(body.tagsToAdd, body.tagsToRemove),
      });
      const { subject: _, ...response } = await described(known, stored, call);
      return response;
    },
  });
}

/** Undefined if the new version inherits its rules. Throws HttpError for invalid ones. */
function rulesAfter({ ruleSet, rulesToMerge, rulesToRemove }: TagRequest, newest: RuleSet | undefined) {
  const isIncremental = rulesToMerge !== undefined || rulesToRemove !== undefined;
  if (isIncremental && ruleSet !== undefined)
    throw refused.invalidRules('ruleSet cannot be combined with rulesToMerge or rulesToRemove');
  const merged = isIncremental ? mergedRules(newest, rulesToMerge) : ruleSet;
  const rules = merged && withoutRules(merged, new Set(rulesToRemove));
  refuseInvalidRules(rules);
  return rules;
}

function withoutRules(set: RuleSet, names: ReadonlySet<string | undefined>): RuleSet {
  const kept = ruleKinds.flatMap((kind) =>
    set[kind] === undefined ? [] : [[kind, set[kind].filter(({ name }) => !names.has(name))]],
  );
  return { ...set, ...Object.fromEntries(kept) };
}
