import { writeJson } from '../../http/json-text.ts';
import { definitionsIn } from '../avro/definitions.ts';
import { shortName } from '../avro/schema.ts';
import { isObject } from '../json/node.ts';
import { readSchemaJson } from '../schema-format.ts';
import { type Entity, type TaggableSchema, tagsInProperty } from './entity.ts';

/** Paths are `namespace.Record` and `namespace.Record.field`. Requests may omit the namespace. */
export function taggableAvro(canonical: string): TaggableSchema {
  const schema = readSchemaJson(canonical);
  const entities = [...definitionsIn(schema)].flatMap(([path, { node }]): Entity[] => {
    if (!Array.isArray(node.fields)) return [];
    const alias = shortName(path);
    const fields = node.fields.filter(isObject).map((field): Entity => {
      const name = `.${field.name}`;
      return { type: 'sr_field', path: path + name, alias: alias + name, ...tagsInProperty(field) };
    });
    return [{ type: 'sr_record', path, alias, ...tagsInProperty(node) }, ...fields];
  });
  return { entities, text: () => writeJson(schema) };
}
