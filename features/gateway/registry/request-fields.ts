import { refused } from '../../common/schemas/errors.ts';
import { withText } from '../../common/schemas/inheritance.ts';
import { type SchemaContent, schemaTypes } from '../../common/schemas/types.ts';
import { flag, int32, oneOf, text } from '../http/jackson-shapes.ts';
import { listOf, openObject, optional, type ValueOf } from '../http/shapes.ts';
import type { Registration } from './new-versions.ts';
import { metadataShape, refuseInvalidRules, ruleSetShape } from './rule-shapes.ts';
import { entityTypes, type SchemaTags, type TagEdits } from './tags/entity.ts';

const reference = openObject({ name: text, subject: text, version: int32 });

export const tagsShape = listOf(
  openObject({ schemaEntity: openObject({ entityPath: text, entityType: oneOf(...entityTypes) }), tags: listOf(text) }),
);

/** The body of requests that contain a schema. */
export const schemaShape = openObject({
  schema: optional(text),
  schemaType: optional(text),
  references: optional(listOf(reference)),
  metadata: optional(metadataShape),
  ruleSet: optional(ruleSetShape),
  id: optional(int32),
  version: optional(int32),
  schemaTagsToAdd: optional(tagsShape),
  schemaTagsToRemove: optional(tagsShape),
  propagateSchemaTags: optional(flag),
});

export type SchemaFields = ValueOf<typeof schemaShape>;

/** Parses a registration request. Throws HttpError for invalid fields. */
export function registrationOf(
  fields: SchemaFields,
  { normalize = false, force = false }: { readonly normalize?: boolean; readonly force?: boolean } = {},
): Registration {
  const tagEdits = tagEditsOf(fields.schemaTagsToAdd, fields.schemaTagsToRemove);
  // As in Confluent's registry, a version that edits tags stores its number in its metadata.
  const { id = -1, version = tagEdits === undefined ? 0 : -1 } = fields;
  if (version < -1) throw refused.invalidVersion(`${version}`);
  // Clients send 0 and -1 for no id.
  return {
    content: contentOf(fields),
    normalize,
    id: id > 0 ? id : undefined,
    version,
    isForced: force,
    tagEdits,
    propagatesTags: fields.propagateSchemaTags === true,
  };
}

/** Parses a lookup or compatibility request. Throws HttpError for invalid fields. */
export function parseLookupSchema(fields: SchemaFields): SchemaContent {
  if (tagEditsOf(fields.schemaTagsToAdd, fields.schemaTagsToRemove) !== undefined)
    throw refused.notPermitted('Tags can be edited only when a schema is registered');
  return withText(contentOf(fields), undefined);
}

function contentOf(fields: SchemaFields): SchemaContent {
  const { schema = '', schemaType = 'AVRO', references = [], metadata, ruleSet } = fields;
  refuseInvalidRules(ruleSet);
  const type = schemaTypes.find((each) => each === schemaType);
  if (type === undefined) throw refused.invalidSchema(`unknown schema type ${schemaType}`);
  // Editors may put a byte order mark at the beginning of a file.
  return { schema: schema.replace(/^\uFEFF/, ''), schemaType: type, references, metadata, ruleSet };
}

/** Undefined if there is nothing to edit. */
export function tagEditsOf(add: readonly SchemaTags[] = [], remove: readonly SchemaTags[] = []): TagEdits | undefined {
  return add.length + remove.length === 0 ? undefined : { add, remove };
}
