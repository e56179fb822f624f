import type { SchemaContent } from '../../common/schemas/types.ts';

/** The metadata property that reserves field names for later versions. It is enforced only if configured. */
const property = 'confluent:reserved';

export function reservedIn({ metadata }: SchemaContent): string[] {
  const names = metadata?.properties?.[property] ?? '';
  return names
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Reports reserved names that the previous schema had and this one drops. */
export function lostReservations(before: SchemaContent | undefined, reserved: readonly string[]): string[] {
  const lost = before === undefined ? [] : reservedIn(before).filter((name) => !reserved.includes(name));
  return lost.map(
    (name) =>
      `The new schema has reserved field ${name} removed from its metadata which is present in the old schema's metadata.`,
  );
}
