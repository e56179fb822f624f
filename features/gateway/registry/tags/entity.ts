export const entityTypes = ['sr_record', 'sr_field'] as const;
export type EntityType = (typeof entityTypes)[number];

/** A record's or field's tags, in the API's format. */
export interface SchemaTags {
  readonly schemaEntity: { readonly entityPath: string; readonly entityType: EntityType };
  readonly tags: readonly string[];
}

/** A tag that is in both lists is removed. */
export interface TagEdits {
  readonly add: readonly SchemaTags[];
  readonly remove: readonly SchemaTags[];
}

/** A record or field that can have tags. */
export interface Entity {
  readonly type: EntityType;
  readonly path: string;
  /** Another path by which requests may name it. */
  readonly alias: string;
  /** Whether it shares its tags with a field, under whose path they are listed. */
  readonly isDuplicate?: boolean;
  tags(): string[];
  setTags(tags: readonly string[]): void;
}

/** A private copy of a schema, which `setTags` changes. */
export interface TaggableSchema {
  readonly entities: readonly Entity[];
  text(): string;
}

const property = 'confluent:tags';

/** Avro and JSON Schema keep tags in a property of the entity's JSON object. */
export function tagsInProperty(node: Record<string, unknown>): Pick<Entity, 'tags' | 'setTags'> {
  return {
    tags: () => {
      const tags = node[property];
      return Array.isArray(tags) ? tags.filter((tag) => typeof tag === 'string') : [];
    },
    setTags: (tags) => {
      if (tags.length === 0) delete node[property];
      else node[property] = tags;
    },
  };
}
