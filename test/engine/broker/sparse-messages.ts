/** Requests whose nested arrays are empty from some depth on. */
import { readSchema } from '#tools/generate/output.ts';
import type { Field, Message } from '#tools/generate/schema.ts';
import { contains } from '#tools/generate/version-range.ts';

let requests: ReadonlyMap<number | null, Message> | undefined;

/**
 * One request for each depth at which arrays can be empty: no topics, then a topic without partitions, and so on.
 * Fields take their values from `known`, to get past the handler's checks, or else their defaults.
 */
export function sparseRequests(key: number, version: number, known: Readonly<Record<string, unknown>>): object[] {
  requests ??= new Map(
    readSchema()
      .messages.filter(({ kind }) => kind === 'request')
      .map((one) => [one.key, one]),
  );
  const message = requests.get(key)!;
  const depths = Array.from({ length: 1 + deepestArray(message, message.fields, version) }, (_, depth) => depth);
  return depths.map((depth) => structOf(message, message.fields, version, depth, known));
}

function fieldsIn(fields: readonly Field[], version: number): Field[] {
  return fields.filter((field) => contains(field.versions, version));
}

function deepestArray(message: Message, fields: readonly Field[], version: number): number {
  const depths = fieldsIn(fields, version).map((field) => {
    if (!field.struct) return 0;
    return Number(field.array) + deepestArray(message, message.structs.get(field.type)!.fields, version);
  });
  return Math.max(0, ...depths);
}

/** Arrays of structs down to `depth` have one element, all others have none. */
function structOf(
  message: Message,
  fields: readonly Field[],
  version: number,
  depth: number,
  known: Readonly<Record<string, unknown>>,
): object {
  const values: Record<string, unknown> = {};
  for (const field of fieldsIn(fields, version)) {
    const inside = (at: number) => structOf(message, message.structs.get(field.type)!.fields, version, at, known);
    if (field.array) values[field.name] = depth > 0 && field.struct ? [inside(depth - 1)] : [];
    else if (field.struct) values[field.name] = inside(depth);
    else if (field.name in known) values[field.name] = known[field.name];
  }
  return values;
}
