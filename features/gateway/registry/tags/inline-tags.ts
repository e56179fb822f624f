import { refused } from '../../../common/schemas/errors.ts';
import type { ParsedSchema } from '../schema-format.ts';
import { taggableAvro } from './avro.ts';
import type { Entity, SchemaTags, TagEdits } from './entity.ts';
import { taggableJson } from './json.ts';
import { taggableProtobuf } from './protobuf.ts';

const formats = { AVRO: taggableAvro, JSON: taggableJson, PROTOBUF: taggableProtobuf } as const;

/** The records and fields that have tags in the schema's own text. */
export function inlineTagsOf({ schemaType, canonical }: ParsedSchema): SchemaTags[] {
  return formats[schemaType](canonical)
    .entities.filter(({ isDuplicate, tags }) => isDuplicate !== true && tags().length > 0)
    .map(({ path, type, tags }) => ({ schemaEntity: { entityPath: path, entityType: type }, tags: tags() }));
}

/** The schema's text after the edits. Tags select fields to encrypt, so an unknown path throws HttpError. */
export function withInlineTags({ schemaType, canonical }: ParsedSchema, { add, remove }: TagEdits): string {
  const { entities, text } = formats[schemaType](canonical);
  // A path takes precedence over an alias, and the first entity over later ones.
  const named = new Map<string, Entity>();
  for (const name of ['alias', 'path'] as const)
    for (const each of entities.toReversed()) named.set(`${each.type} ${each[name]}`, each);
  const entityOf = ({ entityPath, entityType }: SchemaTags['schemaEntity']): Entity => {
    const found = named.get(`${entityType} ${entityPath.replace(/^\./, '')}`);
    if (found === undefined) throw refused.invalidSchema(`No matching path '${entityPath}' found in the schema`);
    return found;
  };
  const byEntity = (edits: readonly SchemaTags[]) => Map.groupBy(edits, ({ schemaEntity }) => entityOf(schemaEntity));
  for (const [entity, edits] of byEntity(add)) {
    const added = new Set(edits.flatMap(({ tags }) => tags)).difference(new Set(entity.tags()));
    if (added.size > 0) entity.setTags([...entity.tags(), ...added]);
  }
  for (const [entity, edits] of byEntity(remove)) {
    const removed = new Set(edits.flatMap(({ tags }) => tags));
    const kept = entity.tags().filter((tag) => !removed.has(tag));
    if (kept.length < entity.tags().length) entity.setTags(kept);
  }
  return text();
}
