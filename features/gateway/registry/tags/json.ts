import { writeJson } from '../../http/json-text.ts';
import { entriesOf, isObject, type JsonObject } from '../json/node.ts';
import { readSchemaJson } from '../schema-format.ts';
import { type Entity, type TaggableSchema, tagsInProperty } from './entity.ts';

/**
 * Paths name each step from the root, such as `object.lines.array.object.price` or `oneof.1.object.id`. Confluent's
 * registry also writes steps for a list of types and for a condition, which requests may omit.
 */
export function taggableJson(canonical: string): TaggableSchema {
  const schema = readSchemaJson(canonical);
  return { entities: [...entitiesIn(schema, { path: '', alias: '' })], text: () => writeJson(schema) };
}

type EntityPath = Pick<Entity, 'path' | 'alias'>;

function childPath({ path, alias }: EntityPath, step: string, implied = ''): EntityPath {
  return { path: path + implied + step, alias: alias + step };
}

const combinations = ['allOf', 'anyOf', 'oneOf'];

function* entitiesIn(node: unknown, outer: EntityPath, isProperty = false): Generator<Entity, void, void> {
  if (!isObject(node)) return;
  const hasCondition = node.if !== undefined;
  for (const keyword of hasCondition ? ['if', 'then', 'else'] : [])
    yield* entitiesIn(node[keyword], childPath(outer, `conditional.${keyword}.`, 'allof.0.'));
  const place = childPath(outer, '', hasCondition ? 'allof.1.' : '');
  const types = [node.type].flat().toSorted((a, b) => compare([kindOfType(a)], [kindOfType(b)]));
  const ofType = (type: string): EntityPath =>
    childPath(place, type, Array.isArray(node.type) ? `anyof.${types.indexOf(type)}.` : '');
  const object = ofType('object');
  if (types.includes('object') || node.properties !== undefined)
    yield { type: 'sr_record', ...object, isDuplicate: isProperty, ...tagsInProperty(node) };
  for (const [name, property] of entriesOf(node.properties)) {
    if (isObject(property)) yield { type: 'sr_field', ...childPath(object, `.${name}`), ...tagsInProperty(property) };
    yield* entitiesIn(property, childPath(object, `.${name}.`), true);
  }
  for (const keyword of ['definitions', '$defs']) {
    for (const [name, definition] of entriesOf(node[keyword]))
      yield* entitiesIn(definition, childPath(object, `.${keyword}.${name}.`));
  }
  yield* entitiesIn(node.items, childPath(ofType('array'), '.'));
  yield* entitiesIn(node.not, childPath(place, 'not.'));
  for (const keyword of combinations) {
    for (const [index, branch] of sortedBranches(node[keyword]).entries())
      yield* entitiesIn(branch, childPath(place, `${keyword.toLowerCase()}.${index}.`));
  }
}

/** Branches are numbered in a sorted order, so that normalization does not change their paths. */
function sortedBranches(branches: unknown): unknown[] {
  if (!Array.isArray(branches)) return [];
  const keyed = branches.map((branch) => ({ branch, key: isObject(branch) ? sortKeyOf(branch) : [`${branch}`] }));
  return keyed.sort((a, b) => compare(a.key, b.key)).map(({ branch }) => branch);
}

type SortKey = readonly (string | number)[];

function sortKeyOf(node: JsonObject): SortKey {
  const texts = [node.title, node.description, node.default].map((each) =>
    typeof each === 'string' ? each : (writeJson(each) ?? ''),
  );
  const names = [entriesOf(node.properties).map(([name]) => name), [node.required ?? []].flat().map(String)];
  const items = isObject(node.items) ? sortKeyOf(node.items) : [];
  return [kindOf(node), ...texts, ...names.flatMap((each) => [each.length, ...each.sort()]), ...items];
}

function kindOf(node: JsonObject): string {
  if (node.$ref !== undefined) return 'reference';
  if (Array.isArray(node.type) || combinations.some((keyword) => keyword in node)) return 'combined';
  if (node.type !== undefined) return kindOfType(node.type);
  if (node.properties !== undefined) return 'object';
  return ['const', 'enum', 'not'].find((keyword) => keyword in node) ?? 'empty';
}

function kindOfType(type: unknown): string {
  return type === 'integer' ? 'number' : String(type);
}

function compare(a: SortKey, b: SortKey): number {
  const at = a.findIndex((each, index) => each !== b[index]);
  if (at === -1 || at >= b.length) return a.length - b.length;
  return a[at]! < b[at]! ? -1 : 1;
}
