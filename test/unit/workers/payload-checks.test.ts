import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { type CompletedBatch, completeBatch } from '#engine/log/validation/complete-batch.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { digestOf } from '#features/common/schemas/guid.ts';
import { RegistryState } from '#features/common/schemas/state.ts';
import type { SchemaVersion } from '#features/common/schemas/types.ts';
import { serveSchemas } from '#features/gateway/payload-checks/schema-responses.ts';
import { SchemaPublisher } from '#features/gateway/schema-publisher.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { PayloadChecks } from '#workers/payload-checks.ts';
import { builderWith, type SampleRecord } from '../../support/samples/record-samples.ts';
import { schemaRecord, withSchema } from '../../support/samples/schema-records.ts';
import { validationConfig } from '../../support/samples/validation-config.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const memory = SchemaIds.allocate();
const publisher = new SchemaPublisher(memory, new MemoryLogger());
const state = new RegistryState(publisher.changed.bind(publisher));
const ids = new SchemaIds(memory);
ids.markLoaded();
const responses = serveSchemas(ids.address, state);
after(() => responses[Symbol.dispose]());

function register(id: number, schema: unknown, more: Partial<SchemaVersion> = {}): SchemaVersion {
  const version = {
    subject: 'orders-value',
    version: id,
    id,
    schemaType: 'JSON',
    references: [],
    deleted: false,
  } as const;
  const value: SchemaVersion = { ...version, schema: JSON.stringify(schema), ...more };
  state.apply({ kind: 'schema', subject: value.subject, version: value.version, value });
  return value;
}

const config = validationConfig({
  topicPartition: 'orders-3',
  schemas: { ofKeys: false, ofValues: true, ofPayloads: true, ids: memory },
});

function check(records: readonly SampleRecord[], checks = new PayloadChecks()): Promise<CompletedBatch> {
  const batch = builderWith(records).build(checksum);
  return completeBatch(batch, config, 1_700_000_000_000, checksum, compression, checks);
}

const json = (id: number, value: unknown): SampleRecord => schemaRecord(null, withSchema(id, JSON.stringify(value)));

test('each record that does not match its schema is reported with its subject, schema ID and reason', async () => {
  register(1, { type: 'number' });
  register(2, { type: 'string' });
  const good = [json(1, 5), json(2, 'a'), schemaRecord(null, null), json(1, 6)];
  assert.equal((await check(good)).status, 'ok');
  const { errorCode: code, recordErrors, errorMessage } = await check([...good, json(1, 'a'), json(2, 5)]);
  assert.equal(code, errorCode.INVALID_RECORD);
  const messageOf = (id: number) =>
    `its value does not match the schema with id ${id} of subject orders-value: it must be`;
  assert.deepEqual(recordErrors, [
    { batchIndex: 4, message: `${messageOf(1)} number` },
    { batchIndex: 5, message: `${messageOf(2)} string` },
  ]);
  assert.equal(errorMessage, `2 of the batch's records are refused: record 4: ${messageOf(1)} number`);
});

test('if a header gives the schema GUID, the whole value is validated against that schema', async () => {
  const guid = Buffer.concat([Buffer.of(1), digestOf(register(3, { type: 'boolean' }))]);
  const record = (value: string): SampleRecord => ({
    ...schemaRecord(null, Buffer.from(value)),
    headers: [{ name: '__value_schema_id', value: guid }],
  });
  assert.equal((await check([record('true')])).status, 'ok');
  assert.match(
    (await check([record('5')])).errorMessage!,
    /the schema with GUID [0-9a-f-]{36} of .*: it must be boolean/,
  );
});

test('compiled schemas and their references are refreshed when the registry changes', async () => {
  const checks = new PayloadChecks();
  const part = { subject: 'part', version: 1, id: 50 };
  register(50, { type: 'number' }, part);
  register(4, { $ref: 'part.json' }, { references: [{ name: 'part.json', subject: 'part', version: -1 }] });
  assert.equal((await check([json(4, 5)], checks)).status, 'ok');
  register(51, { type: 'string' }, { ...part, version: 2, id: 51 });
  assert.equal((await check([json(4, 5)], checks)).status, 'rejected');
  assert.equal((await check([json(4, 'a')], checks)).status, 'ok');
  register(4, true, { deleted: true });
  assert.match((await check([json(4, 'a')], checks)).errorMessage!, /subject orders-value has no schema with id 4/);
});

test('records with an unusable schema are rejected with the reason', async () => {
  register(5, { $ref: 'lost.json' }, { references: [{ name: 'lost.json', subject: 'lost', version: 1 }] });
  assert.match(
    (await check([json(5, 5)])).errorMessage!,
    /cannot be used: no schema reference found for subject "lost"/,
  );
  register(6, { type: 'string', pattern: '(' });
  assert.match(
    (await check([json(6, '5')])).errorMessage!,
    /cannot be used: the pattern \( is invalid: unclosed group/,
  );
});

test('a slow validation is interrupted, and others continue', async () => {
  const checks = new PayloadChecks(100);
  register(7, { type: 'string', pattern: '^(a+)+$' });
  const slow = await check([json(7, `${'a'.repeat(50)}b`)], checks);
  assert.deepEqual(
    [slow.errorCode, slow.errorMessage],
    [errorCode.INVALID_RECORD, "validating the batch's records against their schemas takes more than 100 ms"],
  );
  assert.equal((await check([json(7, 'aaa')], new PayloadChecks())).status, 'ok');
});

test('a deeply nested value is rejected', async () => {
  register(8, { type: 'array', items: { $ref: '#' } });
  const value = withSchema(8, `${'['.repeat(100_000)}${']'.repeat(100_000)}`);
  assert.match((await check([schemaRecord(null, value)])).errorMessage!, /it has more than 1000 levels/);
});
