import assert from 'node:assert/strict';

/** Reads a private field, for checks that observe the inside of the engine. It fails if the field was renamed. */
export function privateField<T>(object: object, name: string): T {
  assert.ok(name in object, `${object.constructor.name} has no field ${name}`);
  return Reflect.get(object, name);
}
