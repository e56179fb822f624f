/** Tests Confluent's JavaScript schema registry client, whose 280 packages are locked in ./confluent-javascript. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBroker } from '#features/embed/index.ts';
import { lockedPackages } from '../../support/clients/npm-packages.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { untilResponds } from '../../support/nodes/until.ts';

const program = `
const { AvroDeserializer, AvroSerializer, JsonDeserializer, JsonSerializer, SchemaRegistryClient, SerdeType } = require('@confluentinc/schemaregistry');
(async () => {
  const client = new SchemaRegistryClient({ baseURLs: [process.argv[1]] });
  const user = { type: 'record', name: 'User', fields: [{ name: 'name', type: 'string' }] };
  await client.register('users-value', { schemaType: 'AVRO', schema: JSON.stringify(user) });
  const latest = { useLatestVersion: true };
  const avro = await new AvroSerializer(client, SerdeType.VALUE, latest).serialize('users', { name: 'Eve' });
  console.log((await new AvroDeserializer(client, SerdeType.VALUE, {}).deserialize('users', avro)).name);
  const number = { type: 'object', properties: { n: { type: 'number' } } };
  await client.register('numbers-value', { schemaType: 'JSON', schema: JSON.stringify(number) });
  const json = await new JsonSerializer(client, SerdeType.VALUE, latest).serialize('numbers', { n: 1 });
  console.log((await new JsonDeserializer(client, SerdeType.VALUE, {}).deserialize('numbers', json)).n);
  console.log(await client.testSubjectCompatibility('users-value', { schemaType: 'AVRO', schema: '"string"' }));
  console.log((await client.getAllSubjects()).join(' '));
  process.exit();
})();
`;

test('@confluentinc/schemaregistry registers schemas, and serializes and deserializes with them', async () => {
  const cwd = await lockedPackages(join(import.meta.dirname, 'confluent-javascript'));
  const url = `http://127.0.0.1:${await freePort()}`;
  await using _ = await startBroker({ properties: { 'millrace.http.listeners': url } });
  await untilResponds(url);
  const { stdout, stderr } = await runCommand(process.execPath, ['-e', program, url], { cwd });
  assert.deepEqual(stdout.trim().split('\n'), ['Eve', '1', 'false', 'numbers-value users-value'], stderr);
});
