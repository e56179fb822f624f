import { anything, flag, int32, listOf, openObject, optional, text, type ValueOf } from '../http/shapes.ts';
import { refused } from './errors.ts';
import { withText } from './inheritance.ts';
import type { Registration } from './new-versions.ts';
import { metadataShape, refuseInvalidRules, ruleSetShape } from './rule-shapes.ts';
import { type SchemaContent, schemaTypes } from './types.ts';

const reference = openObject({ name: text, subject: text, version: int32 });

/** The body of requests that bring a schema. */
export const schemaShape = openObject({
  schema: optional(text),
  schemaType: optional(text),
  references: optional(listOf(reference)),
  metadata: optional(metadataShape),
  ruleSet: optional(ruleSetShape),
  id: optional(int32),
  version: optional(int32),
  schemaTagsToAdd: optional(listOf(anything)),
  schemaTagsToRemove: optional(listOf(anything)),
  propagateSchemaTags: optional(flag),
});

export type SchemaFields = ValueOf<typeof schemaShape>;

/** The schema in a request to register it. Throws HttpError for invalid fields. */
export function registrationOf(
  fields: SchemaFields,
  { normalize = false, force = false }: { readonly normalize?: boolean; readonly force?: boolean } = {},
): Registration {
  const { id = -1, version = 0 } = fields;
  if (version < -1) throw refused.invalidVersion(`${version}`);
  // Clients send 0 and -1 for no id.
  return {
    content: contentOf(fields),
    normalize,
    id: id > 0 ? id : undefined,
    version,
    isForced: force,
    needsOldTags: fields.propagateSchemaTags === true,
  };
}

/** The schema in a request to look it up or to compare it. Throws HttpError for invalid fields. */
export function soughtSchema(fields: SchemaFields): SchemaContent {
  return withText(contentOf(fields), undefined);
}

function contentOf(fields: SchemaFields): SchemaContent {
  const { schema = '', schemaType = 'AVRO', references = [], metadata, ruleSet } = fields;
  refuseTagChanges(fields);
  refuseInvalidRules(ruleSet);
  const type = schemaTypes.find((each) => each === schemaType);
  if (type === undefined) throw refused.invalidSchema(`unknown schema type ${schemaType}`);
  // Editors may put a byte order mark at the beginning of a file.
  return { schema: schema.replace(/^\uFEFF/, ''), schemaType: type, references, metadata, ruleSet };
}

/** Tags say which fields to encrypt, so a request to change them must not be half done. */
function refuseTagChanges({ schemaTagsToAdd = [], schemaTagsToRemove = [] }: SchemaFields): void {
  if (schemaTagsToAdd.length + schemaTagsToRemove.length > 0)
    throw refused.notPermitted('This registry does not write tags into schemas: send the schema with its tags');
}
