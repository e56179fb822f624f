import { sortedText } from '../json/sorted-text.ts';
import { javaValue } from './java-values.ts';
import { type AvroNamed, type AvroSchema, isNamed } from './schema.ts';

/**
 * Whether two definitions are equal by Avro's rules, which ignore docs and aliases. Nested named types are compared by
 * identity, since each name has one object.
 */
export function isSameType(one: AvroNamed, other: AvroNamed): boolean {
  if (!isSameValue(one.properties, other.properties)) return false;
  if (one.kind === 'enum' && other.kind === 'enum') return one.symbols.join() === other.symbols.join();
  if (one.kind === 'fixed' && other.kind === 'fixed') return one.size === other.size;
  if (one.kind !== 'record' || other.kind !== 'record' || one.fields.length !== other.fields.length) return false;
  return one.fields.every((field, index) => {
    const again = other.fields[index]!;
    return (
      field.name === again.name &&
      field.order === again.order &&
      isSame(field.type, again.type) &&
      isSameValue(field.default, again.default) &&
      isSameValue(field.properties, again.properties)
    );
  });
}

function isSame(one: AvroSchema, other: AvroSchema): boolean {
  if (isNamed(one) || isNamed(other)) return one === other;
  if (one.kind === 'union' || other.kind === 'union') {
    if (one.kind !== 'union' || other.kind !== 'union' || one.branches.length !== other.branches.length) return false;
    return one.branches.every((branch, index) => isSame(branch, other.branches[index]!));
  }
  if (one.kind !== other.kind || !isSameValue(one.properties, other.properties)) return false;
  if (one.kind === 'array' && other.kind === 'array') return isSame(one.items, other.items);
  return one.kind !== 'map' || other.kind !== 'map' || isSame(one.values, other.values);
}

function isSameValue(one: unknown, other: unknown): boolean {
  return sortedText(javaValue(one)) === sortedText(javaValue(other));
}
