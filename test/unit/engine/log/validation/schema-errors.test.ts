import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import { validateSmallInflated } from '#engine/log/validation/inflate-batch.ts';
import { validateBatch } from '#engine/log/validation/validate-batch.ts';
import { ValidationResult } from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { builderWith, type SampleRecord } from '../../../../support/samples/record-samples.ts';
import { schemaRecord, withSchema } from '../../../../support/samples/schema-records.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';

const nowMs = 1_700_000_000_000;
const memory = SchemaIds.allocate();
const ids = new SchemaIds(memory);
ids.add('my-topic-key', 1);
ids.add('my-topic-value', 2);
ids.add('my-topic-value', 0x01020304);
ids.add('other-value', 3);
ids.markLoaded();

const configOf = (ofKeys: boolean, ofValues: boolean, ids = memory) =>
  validationConfig({ topicPartition: 'my-topic-12', schemas: { ofKeys, ofValues, ofPayloads: false, ids } });

function check(records: readonly SampleRecord[], config = configOf(true, true)): ValidationResult {
  const out = new ValidationResult();
  const batch = builderWith(records).build(checksum);
  validateBatch(batch, 0, batch.length, config, checksum, nowMs, out);
  return out;
}

test("records that use their topic's schemas are accepted, as are null keys and values", () => {
  const good = [
    schemaRecord(withSchema(1), withSchema(2)),
    schemaRecord(withSchema(1), withSchema(0x01020304, '')),
    schemaRecord(null, withSchema(2)),
    schemaRecord(withSchema(1), null),
  ];
  assert.equal(check(good).status, 'ok');
});

test('each rejected record is reported with its schema ID', () => {
  const key = withSchema(1);
  const records = [2, 3, 2, 99, 1, -1].map((id) => schemaRecord(key, withSchema(id)));
  const out = check(records);
  assert.deepEqual([out.status, out.errorCode], ['rejected', errorCode.INVALID_RECORD]);
  const messageOf = (id: number) => `subject my-topic-value has no schema with id ${id}, which its value refers to`;
  assert.deepEqual(out.recordErrors, [
    { batchIndex: 1, message: messageOf(3) },
    { batchIndex: 3, message: messageOf(99) },
    { batchIndex: 4, message: messageOf(1) },
    { batchIndex: 5, message: messageOf(-1) },
  ]);
  assert.equal(out.errorMessage, `4 of the batch's records are refused: record 1: ${messageOf(3)}`);
  assert.equal(out.unknownSchema, messageOf(3));
});

test('a value without a schema ID gets a non-retriable error', () => {
  for (const value of [Buffer.alloc(0), Buffer.alloc(4), Buffer.from('{"a": 1}'), Buffer.from([1, 0, 0, 0, 2])]) {
    const out = check([schemaRecord(null, withSchema(99)), schemaRecord(null, value)]);
    assert.deepEqual([out.errorCode, out.unknownSchema, out.recordErrors.length], [errorCode.INVALID_RECORD, null, 2]);
    assert.match(out.recordErrors[1]!.message, /^its value does not begin with the id of a schema/);
  }
});

test('a header may give the schema ID or GUID, and takes precedence over the value', () => {
  const guid = Buffer.from('00112233445566778899aabbccddeeff', 'hex');
  ids.add('my-topic-value', guid);
  const named = (...values: (Uint8Array | null)[]): SampleRecord => ({
    ...schemaRecord(withSchema(1), Buffer.from('plain')),
    headers: [
      { name: 'other', value: Buffer.of(1) },
      ...values.map((value) => ({ name: '__value_schema_id', value })),
      { name: '__value_schema_ie', value: Buffer.of(1) },
    ],
  });
  const byGuid = Buffer.concat([Buffer.of(1), guid]);
  const good = [named(byGuid), named(withSchema(2, '')), named(Buffer.of(7), Buffer.concat([byGuid, Buffer.of(0)]))];
  assert.equal(check(good).status, 'ok');
  const unknown = Buffer.concat([Buffer.of(1), guid.toReversed()]);
  const ofKeys = { ...schemaRecord(byGuid, null), headers: [{ name: '__key_schema_id', value: byGuid }] };
  const { recordErrors } = check([named(unknown), named(byGuid, Buffer.of(1, 2)), named(null), named(), ofKeys]);
  const missing = 'its value does not begin with the id of a schema of subject my-topic-value';
  const guidText = '00112233-4455-6677-8899-aabbccddeeff';
  assert.deepEqual(
    recordErrors.map(({ message }) => message),
    [
      'subject my-topic-value has no schema with GUID ffeeddcc-bbaa-9988-7766-554433221100, which its value refers to',
      'its header __value_schema_id has neither the id nor the GUID of a schema of subject my-topic-value',
      missing,
      missing,
      `subject my-topic-key has no schema with GUID ${guidText}, which its key refers to`,
    ],
  );
});

test('keys and values are checked only if the topic enables it', () => {
  const plain = Buffer.from('plain');
  assert.equal(check([schemaRecord(plain, withSchema(2))], configOf(false, true)).status, 'ok');
  assert.equal(check([schemaRecord(withSchema(1), plain)], configOf(true, false)).status, 'ok');
  assert.equal(check([schemaRecord(plain, withSchema(2))], configOf(true, false)).status, 'rejected');
});

test('producers get a retriable error while schemas are loading', () => {
  const out = check([schemaRecord(null, withSchema(2))], configOf(true, true, SchemaIds.allocate()));
  assert.deepEqual(
    [out.errorCode, out.errorMessage],
    [errorCode.NOT_ENOUGH_REPLICAS, 'the schemas of topic my-topic are not loaded yet'],
  );
});

test('compressed batches are checked on the shard and in the background', async () => {
  const out = new ValidationResult();
  for (const [id, status] of [
    [2, 'ok'],
    [3, 'rejected'],
  ] as const) {
    const records = Array.from({ length: 20 }, () => schemaRecord(null, withSchema(id)));
    const batch = await builderWith(records).buildCompressed(checksum, compression, compressionCodec.zstd);
    const config = configOf(false, true);
    assert.equal(validateBatch(batch, 0, batch.length, config, checksum, nowMs, out), 'needs-inflate');
    assert.equal(validateSmallInflated(batch, 0, config, compression, nowMs, out), status);
    const completed = await completeBatch(batch, structuredClone(config), nowMs, checksum, compression);
    assert.deepEqual([completed.status, completed.unknownSchema], [status, out.unknownSchema]);
  }
});
