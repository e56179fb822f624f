/** Metadata and rules of a schema stay with its subject when clients register the schema without them. */

import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import type { Config } from '#features/common/schemas/types.ts';
import { readValue } from '#features/gateway/http/shapes.ts';
import type { Registry } from '#features/gateway/registry/registry.ts';
import { registrationOf, schemaShape } from '#features/gateway/registry/request-fields.ts';
import { Payloads } from '#features/gateway/shared/payloads.ts';
import { registryWith } from './memory-registry.ts';

const person = (...fields: string[]) =>
  JSON.stringify({
    type: 'record',
    name: 'Person',
    fields: fields.map((name) => ({ name, type: 'string', default: '' })),
  });
const encrypt = { name: 'encrypt', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD', tags: ['PII'] };
const metadata = { tags: { 'Person.ssn': ['PII'] }, properties: { owner: 'hr' } };
const ruleSet = { domainRules: [encrypt] };

let registry: Registry;
beforeEach(() => {
  ({ registry } = registryWith());
});

const fieldsOf = (body: object) => registrationOf(readValue(schemaShape, body, 'the body'));
const register = (body: object, subject = 'people') => registry.register(subject, fieldsOf(body));
const configure = (config: Record<string, unknown>, subject = 'people') =>
  registry.setConfig(subject, config as Config);

test('registering only the schema text returns the existing version that has rules', async () => {
  const first = await register({ schema: person('ssn'), metadata, ruleSet });
  assert.equal(await register({ schema: person('ssn') }), first);
  assert.equal(await register({ schema: ` ${person('ssn')}\n`, metadata: null, ruleSet: null }), first);
  const { content } = fieldsOf({ schema: person('ssn') });
  assert.equal(await registry.find('people', content, false, 'without'), first);
});

test('a new version inherits metadata and rules unless it specifies its own', async () => {
  await register({ schema: person('ssn'), metadata, ruleSet });
  const second = await register({ schema: person('ssn', 'name') });
  assert.deepEqual([second.version, second.metadata, second.ruleSet], [2, metadata, ruleSet]);
  const third = await register({ schema: person('ssn', 'name'), ruleSet: {} });
  assert.deepEqual([third.version, third.metadata, third.ruleSet], [3, metadata, {}]);
});

test('registering a schema without rules returns its original version, even if a newer one has rules', async () => {
  const plain = await register({ schema: person('ssn') });
  const { version } = await register({ schema: person('ssn'), ruleSet });
  assert.equal(version, 2);
  assert.equal(await register({ schema: person('ssn') }), plain);
});

test('a request with only rules or metadata takes the schema of the newest version', async () => {
  await assert.rejects(register({ ruleSet }), { status: 422, code: 42201, message: /Empty schema/ });
  const first = await register({ schemaType: 'JSON', schema: '{"type":"string"}' });
  const second = await register({ ruleSet });
  assert.deepEqual({ ...second, ruleSet: undefined }, { ...first, version: 2, id: 2 });
  assert.deepEqual((await register({ schema: ' ', metadata })).ruleSet, ruleSet);
});

test('settings of a subject add metadata and rules to new versions', async () => {
  const audit = { name: 'audit', type: 'CEL', expr: 'true' };
  await register({ schema: person('ssn'), ruleSet: { domainRules: [audit] } });
  await configure({
    defaultMetadata: { properties: { owner: 'nobody', team: 'a' } },
    overrideMetadata: { sensitive: ['owner'] },
    defaultRuleSet: { domainRules: [{ ...audit, expr: 'false' }], encodingRules: [{ name: 'pack' }] },
    overrideRuleSet: { domainRules: [encrypt] },
  });
  const second = await register({ schema: person('ssn'), metadata });
  assert.deepEqual(second.metadata, { ...metadata, properties: { owner: 'hr', team: 'a' }, sensitive: ['owner'] });
  assert.deepEqual(second.ruleSet, { domainRules: [audit, encrypt], encodingRules: [{ name: 'pack' }] });
  assert.equal(await register({ schema: person('ssn') }), second);
});

test('a subject with its own settings does not inherit the global metadata and rules', async () => {
  await configure({ defaultRuleSet: ruleSet, normalize: true }, '');
  assert.deepEqual((await register({ schema: person('ssn') }, 'a')).ruleSet, ruleSet);
  await configure({ compatibilityLevel: 'NONE' }, 'b');
  assert.equal((await register({ schema: person('ssn') }, 'b')).ruleSet, undefined);
  assert.deepEqual(registry.settings.configFor('b'), { compatibilityLevel: 'NONE', normalize: true });
});

test('confluent:version in the metadata follows the version, and does not create a new schema', async () => {
  const noted = (version: string) => ({ properties: { 'confluent:version': version } });
  const first = await register({ schema: person('ssn'), metadata: noted('1'), ruleSet });
  assert.equal(await register({ schema: person('ssn') }), first);
  const second = await register({ schema: person('ssn', 'name') });
  assert.deepEqual(second.metadata, noted('2'));
  assert.equal(await register({ schema: person('ssn', 'name') }), second);
  assert.equal(await register({ schema: person('ssn'), ruleSet }), first);
  assert.equal((await register({ schema: person('ssn'), metadata: noted('2'), ruleSet })).version, 3);
});

test('clients that alternate between two schemas get the existing versions despite confluent:version', async () => {
  const owned = (version: string) => ({ properties: { owner: 'ada', 'confluent:version': version } });
  await register({ schema: person('ssn'), metadata: owned('1') });
  await register({ schema: person('ssn', 'name'), metadata: owned('2') });
  for (const [index, fields] of [['ssn'], ['ssn', 'name'], ['ssn']].entries()) {
    assert.equal((await register({ schema: person(...fields) })).version, (index % 2) + 1);
  }
});

test('an import stores schemas as they are sent', async () => {
  await register({ schema: person('ssn'), metadata, ruleSet });
  await registry.setMode('people', 'IMPORT', true);
  const imported = await register({ schema: person('ssn'), id: 7, version: 5 });
  assert.deepEqual([imported.version, imported.id, imported.metadata, imported.ruleSet], [5, 7, undefined, undefined]);
});

test('wrongly typed settings from an older release are reported when they are used', async () => {
  await configure({ overrideRuleSet: 5 });
  await assert.rejects(register({ schema: person('ssn') }), {
    status: 422,
    message: 'overrideRuleSet is not an object',
  });
});

test('a value that must be encrypted is not written in plaintext', async () => {
  const payloads = new Payloads(async () => registry);
  const value = { ssn: '123' };
  const stored = await register({ schema: person('ssn'), ruleSet });
  await assert.rejects(payloads.encode(stored, value), { status: 422, message: /"encrypt".*people encrypts values/ });
  const disabled = await register({
    schema: person('ssn'),
    ruleSet: { domainRules: [{ ...encrypt, disabled: true }] },
  });
  assert.equal((await payloads.encode(disabled, value)).length, 9);
});

test('schemas in different compatibility groups are not compared', async () => {
  const ofGroup = (major: string, type: string) => ({ schema: `"${type}"`, metadata: { properties: { major } } });
  await configure({ compatibilityGroup: 'major' });
  await register(ofGroup('1', 'string'));
  await register(ofGroup('2', 'int'));
  await assert.rejects(register(ofGroup('1', 'int')), { code: 409 });
  assert.equal((await register(ofGroup('1', 'bytes'))).version, 3);
});
