import type { ArrayPart, Shape } from './shape.ts';
import { compareAdditional, type Reasons, type ShapeComparer } from './shape-comparer.ts';

/** The reasons why the reader may reject arrays that the writer accepts, excluding length limits. */
export function compareArrays(all: ShapeComparer, reader: ArrayPart, writer: ArrayPart, path: string): Reasons {
  return [
    ...compareItems(all, reader, writer, `${path}/items`),
    ...comparePrefixItems(all, reader, writer, `${path}/items`),
    ...compareAdditional(all, 'ADDITIONAL_ITEMS', [reader.rest, writer.rest], `${path}/additionalItems`),
    ...compareAdditional(
      all,
      'UNEVALUATED_ITEMS',
      [reader.unevaluated, writer.unevaluated],
      `${path}/unevaluatedItems`,
    ),
    ...contains(all, reader, writer, `${path}/contains`),
  ];
}

function compareItems(all: ShapeComparer, reader: ArrayPart, writer: ArrayPart, path: string): Reasons {
  if (reader.each === undefined) return [];
  if (writer.each !== undefined) return all.compare(reader.each, writer.each, path);
  return all.wrong('SCHEMA_ADDED', path, 'is new, and the old schema accepts any items');
}

function comparePrefixItems(all: ShapeComparer, reader: ArrayPart, writer: ArrayPart, path: string): Reasons {
  const count = Math.max(reader.first.length, writer.first.length);
  return Array.from({ length: count }, (_, index) => {
    const [now, then] = [reader.first[index], writer.first[index]];
    const at = `${path}/${index}`;
    if (now === undefined) return removal(all, reader, then!, at);
    return then === undefined ? addition(all, writer, now, at) : all.compare(now, then, at);
  }).flat();
}

function removal(all: ShapeComparer, reader: ArrayPart, then: Shape, path: string): Reasons {
  if (isOpen(reader) || then.kind === 'none') return [];
  const other = additionalItemShape(reader);
  if (other === undefined)
    return all.wrong(
      'ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL',
      path,
      'was removed, and no additional items are accepted',
    );
  const reasons = all.compare(other, then, path);
  if (reasons.length === 0) return [];
  const errorType = 'ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL';
  return [
    ...reasons,
    ...all.wrong(errorType, path, 'was removed, and the schema for additional items does not accept it'),
  ];
}

function addition(all: ShapeComparer, writer: ArrayPart, now: Shape, path: string): Reasons {
  if (isOpen(writer)) {
    if (now.kind === 'any') return [];
    return all.wrong('ITEM_ADDED_TO_OPEN_CONTENT_MODEL', path, 'is new, and the old schema accepts any item there');
  }
  const other = additionalItemShape(writer);
  const reasons = other === undefined ? [] : all.compare(now, other, path);
  if (reasons.length === 0) return [];
  const errorType = 'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL';
  return [...reasons, ...all.wrong(errorType, path, 'is new, and the old schema accepts other items there')];
}

/** Confluent's registry ignores `contains`, but a reader would reject old data. */
function contains(
  all: ShapeComparer,
  { contains: now }: ArrayPart,
  { contains: then }: ArrayPart,
  path: string,
): Reasons {
  if (now === undefined) return [];
  if (then !== undefined && all.compare(now, then, path).length === 0) return [];
  return all.wrong('CONTAINS_CHANGED', path, 'needs an item that the old schema did not need');
}

function isOpen({ rest: others, unevaluated }: ArrayPart): boolean {
  return others === undefined && unevaluated === undefined;
}

/** The schema for items after the prefix, or undefined if none are allowed. */
function additionalItemShape({ rest: others, unevaluated }: ArrayPart): Shape | undefined {
  const schema = others ?? unevaluated;
  return schema?.kind === 'none' ? undefined : schema;
}
