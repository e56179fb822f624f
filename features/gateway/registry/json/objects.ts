import type { ObjectPart, Shape } from './shape.ts';
import { compareAdditional, type Reasons, type ShapeComparer } from './shape-comparer.ts';

type Objects = readonly [reader: ObjectPart, writer: ObjectPart];

/** The reasons why the reader may reject objects that the writer accepts, excluding size limits. */
export function compareObjects(all: ShapeComparer, reader: ObjectPart, writer: ObjectPart, path: string): Reasons {
  const objects = [reader, writer] as const;
  return [
    ...properties(all, objects, `${path}/properties`),
    ...required(all, objects, `${path}/required`),
    ...dependencies(all, objects, `${path}/dependencies`),
    ...patterns(all, objects, `${path}/patternProperties`),
    ...compareAdditional(all, 'ADDITIONAL_PROPERTIES', [reader.rest, writer.rest], `${path}/additionalProperties`),
    ...compareAdditional(
      all,
      'UNEVALUATED_PROPERTIES',
      [reader.unevaluated, writer.unevaluated],
      `${path}/unevaluatedProperties`,
    ),
  ];
}

function properties(all: ShapeComparer, [reader, writer]: Objects, path: string): Reasons {
  const removed = [...writer.properties].filter(([name]) => !reader.properties.has(name));
  return [
    ...removed.flatMap(([name, then]) => removal(all, reader, name, then, `${path}/${name}`)),
    ...[...reader.properties].flatMap(([name, now]) => {
      const then = writer.properties.get(name);
      const at = `${path}/${name}`;
      return then === undefined ? addition(all, [reader, writer], name, now, at) : all.compare(now, then, at);
    }),
  ];
}

/** A removed property's values must now be valid as additional properties. */
function removal(all: ShapeComparer, reader: ObjectPart, name: string, then: Shape, path: string): Reasons {
  if (isOpen(reader) || then.kind === 'none') return [];
  const other = additionalPropertyShape(all, reader, name);
  if (other === undefined)
    return all.wrong(
      'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL',
      path,
      'was removed, and no rule for its name is left',
    );
  const reasons = all.compare(other, then, path);
  if (reasons.length === 0) return [];
  const errorType = 'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL';
  return [
    ...reasons,
    ...all.wrong(errorType, path, 'was removed, and the schema for additional properties does not accept it'),
  ];
}

/** An added property may hold any value that the old schema allowed for additional properties. */
function addition(all: ShapeComparer, [reader, writer]: Objects, name: string, now: Shape, path: string): Reasons {
  const isRequired = reader.required.has(name);
  const isDuty = isRequired && !now.hasDefault;
  if (isOpen(writer)) {
    if (now.kind === 'any') return [];
    const kind = isDuty ? 'REQUIRED_PROPERTY' : isRequired ? 'REQUIRED_PROPERTY_WITH_DEFAULT' : 'OPTIONAL_PROPERTY';
    const errorType = `${kind}_ADDED_TO_OPEN_CONTENT_MODEL`;
    return all.wrong(errorType, path, 'is new, and the old schema accepts any value for it');
  }
  const errorType = 'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL';
  const other = additionalPropertyShape(all, writer, name);
  const reasons = other === undefined ? [] : all.compare(now, other, path);
  return [
    ...reasons,
    ...(reasons.length > 0 ? all.wrong(errorType, path, 'is new, and the old schema accepts other values for it') : []),
    ...(isDuty ? all.wrong('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL', path, 'is new and required') : []),
  ];
}

/** Required properties that are also new are reported by `addition`. */
function required(all: ShapeComparer, [reader, writer]: Objects, path: string): Reasons {
  const added = [...reader.required].filter((name) => !writer.required.has(name));
  return added.flatMap((name) => {
    const now = reader.properties.get(name);
    if (now?.hasDefault || (now !== undefined && !writer.properties.has(name))) return [];
    return all.wrong('REQUIRED_ATTRIBUTE_ADDED', `${path}/${name}`, 'is required now');
  });
}

function dependencies(all: ShapeComparer, [reader, writer]: Objects, path: string): Reasons {
  const names = [...reader.neededNames].flatMap(([name, now]) => {
    const then = writer.neededNames.get(name);
    if (then === undefined) return all.wrong('DEPENDENCY_ARRAY_ADDED', `${path}/${name}`, 'is new');
    if ([...now].every((each) => then.has(each))) return [];
    const errorType = [...then].every((each) => now.has(each)) ? 'EXTENDED' : 'CHANGED';
    return all.wrong(`DEPENDENCY_ARRAY_${errorType}`, `${path}/${name}`, 'requires more than the old schema');
  });
  const schemas = [...reader.neededSchemas].flatMap(([name, now]) => {
    const then = writer.neededSchemas.get(name);
    if (then === undefined) return all.wrong('DEPENDENCY_SCHEMA_ADDED', `${path}/${name}`, 'is new');
    return all.compare(now, then, `${path}/${name}`);
  });
  return [...names, ...schemas];
}

/** Confluent's registry ignores `patternProperties`, but a reader would reject old data. */
function patterns(all: ShapeComparer, [reader, writer]: Objects, path: string): Reasons {
  const changed = [...reader.patterns].flatMap(([pattern, { schema: now }]) => {
    const then = writer.patterns.get(pattern)?.schema ?? writer.rest;
    const isWider = then === undefined ? now.kind === 'any' : all.compare(now, then, path).length === 0;
    if (isWider) return [];
    return all.wrong('PATTERN_PROPERTY_CHANGED', `${path}/${pattern}`, 'does not accept all that the old schema did');
  });
  const removed = [...writer.patterns].flatMap(([pattern, { schema: then }]) => {
    if (reader.patterns.has(pattern) || reader.rest === undefined) return [];
    if (all.compare(reader.rest, then, path).length === 0) return [];
    return all.wrong(
      'PATTERN_PROPERTY_REMOVED',
      `${path}/${pattern}`,
      'was removed, and additional properties are not accepted',
    );
  });
  return [...changed, ...removed];
}

function isOpen({ rest: others, unevaluated, patterns: special }: ObjectPart): boolean {
  return others === undefined && unevaluated === undefined && special.size === 0;
}

/** The schema for a property that is not listed; undefined if there is none. */
function additionalPropertyShape(all: ShapeComparer, object: ObjectPart, name: string): Shape | undefined {
  for (const { matches, schema } of object.patterns.values()) if (all.isMatch(matches, name)) return schema;
  const schema = object.rest ?? object.unevaluated;
  return schema?.kind === 'none' ? undefined : schema;
}
