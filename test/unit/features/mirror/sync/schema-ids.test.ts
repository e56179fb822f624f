import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RegistryState } from '#features/common/schemas/state.ts';
import { decodeRecord, encodeRecord } from '#features/common/schemas/stored-records.ts';
import type { SchemaVersion } from '#features/common/schemas/types.ts';
import { chooseIdRange, subjectsWithReachableIds } from '#features/mirror/sync/schema-ids.ts';
import { planSchemas } from '#features/mirror/sync/schema-plan.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';
import { registryWith } from '../../gateway/registry/memory-registry.ts';

const million = 1_000_000;
const versionsOf = (state: RegistryState) => state.subjects.flatMap((subject) => state.versions(subject));
const schema = (subject: string, id: number, version = 1): SchemaVersion => {
  return { subject, version, id, schemaType: 'AVRO', schema: `"type ${id}"`, references: [], deleted: false };
};
const sourceWith = (...ids: number[]) => ({ versions: ids.map((id) => schema(`s${id}`, id)), configs: new Map() });

function stateWith(start: number | null, ...versions: SchemaVersion[]): RegistryState {
  const state = new RegistryState();
  state.apply({ kind: 'idRange', start });
  for (const value of versions) state.apply({ kind: 'schema', subject: value.subject, version: value.version, value });
  return state;
}

function copy(from: RegistryState, to: RegistryState): void {
  const content = { versions: versionsOf(from), configs: new Map(), idRangeStart: from.idRangeStart ?? undefined };
  const { records, conflicts } = planSchemas(to, content);
  assert.deepEqual([...conflicts.values()], []);
  for (const { key, value } of records.map(encodeRecord)) to.apply(decodeRecord(key, value)!);
  assert.deepEqual(planSchemas(to, content).records, [], 'a second run has nothing to write');
}

test('an ID means one schema while both sides register, in a migration and in its failback', async () => {
  const registration = fc.record({ side: fc.nat(1), subject: fc.constantFrom('a', 'b', ':.eu:a'), size: fc.nat(9) });
  const step = fc.oneof(registration, registration, fc.constantFrom('copy', 'copy back'));
  const history = fc.asyncProperty(fc.array(step, { minLength: 10, maxLength: 40 }), async (steps) => {
    const sides = [registryWith(), registryWith()];
    const [east, west] = sides.map(({ registry }) => registry.state);
    for (const state of [east, west])
      for (const subject of ['', ':.eu:'])
        state.apply({ kind: 'config', subject, value: { compatibilityLevel: 'NONE' } });
    const register = (side: number, subject: string, size: number) =>
      sides[side].register(subject, 'AVRO', JSON.stringify({ type: 'fixed', name: 'f', size }));
    const meanings = new Map<string, number>();
    copy(east, west);
    for (const each of steps) {
      if (each === 'copy') copy(east, west);
      else if (each === 'copy back') copy(west, east);
      else {
        const name = `${each.subject.includes(':') ? '.eu' : '.'} ${await register(each.side, each.subject, each.size)}`;
        assert.equal(meanings.get(name) ?? each.size, each.size, `${name} has two meanings`);
        meanings.set(name, each.size);
      }
    }
    copy(east, west);
    for (const [name, size] of meanings) {
      const [context, id] = name.split(' ');
      assert.equal(JSON.parse(west.withId(context, Number(id))[0].schema).size, size, name);
    }
  });
  await fc.assert(history, freshRuns(150));
});

test('a subject diverges without a conflict if one side registers a schema whose ID it has copied', () => {
  const shared = schema('b', 1);
  for (const isFailback of [false, true]) {
    const east = stateWith(null, shared, schema('a', 2));
    const west = stateWith(10 * million, shared, { ...shared, subject: 'a' });
    const [from, to] = isFailback ? [west, east] : [east, west];
    copy(from, to);
    assert.deepEqual(
      to.versions('a').map(({ id, deleted }) => [id, deleted]),
      [
        [isFailback ? 2 : 1, false],
        [isFailback ? 1 : 2, true],
      ],
    );
  }
});

test('the range avoids what the source uses or approaches, and stays while it is safe', () => {
  assert.equal(chooseIdRange(stateWith(null), sourceWith()), 10 * million);
  assert.equal(chooseIdRange(stateWith(null), sourceWith(100_001, 2 ** 31 - 1)), 10 * million);
  assert.equal(chooseIdRange(stateWith(10 * million), sourceWith(9 * million)), 20 * million);
  assert.equal(chooseIdRange(stateWith(null), { ...sourceWith(1), idRangeStart: 10 * million }), 20 * million);
  const copiedBack = { ...sourceWith(10 * million), idRangeStart: 20 * million };
  assert.equal(chooseIdRange(stateWith(10 * million), copiedBack), 10 * million);
  assert.throws(() => chooseIdRange(stateWith(2130 * million), sourceWith(2130 * million)), /no range of schema IDs/);
});

test('new IDs follow those of the range, and never repeat one at its end', () => {
  assert.equal(stateWith(null, schema('a', 7)).nextId('.'), 8);
  assert.equal(stateWith(10 * million, schema('a', 7), schema('b', 50 * million)).nextId('.'), 10 * million);
  assert.equal(stateWith(10 * million, schema('a', 20 * million - 1)).nextId('.'), 20 * million);
  for (const start of ['0', '5', '"x"', '1e10'])
    assert.throws(() => decodeRecord('{"keytype":"MILLRACE_ID_RANGE"}', `{"start":${start}}`), /no range of IDs/);
});

test('subjects that got low IDs before the mirror began are reported', () => {
  const state = stateWith(10 * million, schema('s1', 1), schema('early', 2), schema('late', 10 * million));
  assert.deepEqual(subjectsWithReachableIds(state, sourceWith(1)), ['early']);
});

test('a schema that refers to a displaced version is not copied, because it would get another type', () => {
  const referrer = { ...schema('b', 2), references: [{ name: 'n', subject: 'a', version: 1 }] };
  const state = stateWith(10 * million, schema('a', 10 * million));
  const { records, conflicts } = planSchemas(state, { versions: [schema('a', 1), referrer], configs: new Map() });
  assert.deepEqual(records, [
    { kind: 'schema', subject: 'a', version: 2, value: { ...schema('a', 1, 2), deleted: true } },
  ]);
  assert.deepEqual([...conflicts.keys()], [referrer]);
});
