/** Third-party clients register schemas, and use them to read each other's records. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SchemaRegistry, SchemaType } from '@kafkajs/confluent-schema-registry';
import { ConfluentSchemaRegistry, Consumer, MessagesStreamModes } from '@platformatic/kafka';
import { connect } from '#client/client.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { requireConfluentKafka } from '../../support/clients/confluent-kafka.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { runCommand } from '../../support/nodes/run-command.ts';

let broker: Broker;
let url: string;

before(async () => {
  url = `http://127.0.0.1:${await freePort()}`;
  broker = await startBroker({ topics: ['users'], properties: { 'millrace.http.listeners': url } });
  await untilResponds(url);
});
after(() => broker?.stop());

const user = JSON.stringify({
  type: 'record',
  name: 'User',
  namespace: 'shop',
  fields: [{ name: 'name', type: 'string' }],
});

test('@kafkajs/confluent-schema-registry registers schemas of each type and reads what it wrote', async () => {
  const registry = new SchemaRegistry({ host: url });
  const avro = await registry.register({ type: SchemaType.AVRO, schema: user }, { subject: 'users-value' });
  assert.equal(await registry.getLatestSchemaId('users-value'), avro.id);
  const bytes = await registry.encode(avro.id, { name: 'Ada' });
  assert.equal((await registry.decode(bytes)).name, 'Ada');
  await broker.produce('users', [{ value: bytes }]);
  const json = await registry.register(
    { type: SchemaType.JSON, schema: '{"type":"object","properties":{"n":{"type":"number"}}}' },
    { subject: 'numbers-value' },
  );
  assert.deepEqual(await registry.decode(await registry.encode(json.id, { n: 1 })), { n: 1 });
  const proto = await registry.register(
    { type: SchemaType.PROTOBUF, schema: 'syntax = "proto3"; package shop; message Item { string id = 1; }' },
    { subject: 'items-value' },
  );
  assert.equal((await registry.decode(await registry.encode(proto.id, { id: 'x' }))).id, 'x');
});

test('@platformatic/kafka reads a record by its schema', async () => {
  const registry = new ConfluentSchemaRegistry<string, { name: string }, string, string>({ url });
  const consumer = new Consumer({
    clientId: 'reader',
    groupId: 'readers',
    bootstrapBrokers: [broker.address],
    registry,
  });
  try {
    const stream = await consumer.consume({ topics: ['users'], mode: MessagesStreamModes.EARLIEST });
    for await (const { value } of stream) {
      assert.equal(value.name, 'Ada');
      break;
    }
  } finally {
    await consumer.close(true);
  }
});

const python = `
import sys
from confluent_kafka.schema_registry import SchemaRegistryClient, Schema, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroSerializer, AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer, ProtobufDeserializer
from confluent_kafka.serialization import SerializationContext, MessageField
from google.rpc.status_pb2 import Status

client = SchemaRegistryClient({'url': sys.argv[1]})
value = lambda topic: SerializationContext(topic, MessageField.VALUE)
latest = client.get_latest_version('users-value')
written = AvroSerializer(client, latest.schema.schema_str)({'name': 'Bob'}, value('users'))
print(AvroDeserializer(client)(written, value('users'))['name'])
JSONSerializer('{"title": "N", "type": "object", "properties": {"n": {"type": "number"}}}', client)({'n': 1}, value('python-json'))
status = ProtobufSerializer(Status, client)(Status(code=5, message='gone'), value('python-protobuf'))
print(ProtobufDeserializer(Status, schema_registry_client=client)(status, value('python-protobuf')).message)
print(client.test_compatibility('users-value', Schema('"string"', 'AVRO')))
print(' '.join(sorted(client.get_subjects())))

def in_header(topic, serializer, content):
    headers = []
    written = serializer(content, SerializationContext(topic, MessageField.VALUE, headers))
    print(topic, headers[0][1].hex(), written.hex())

conf = {'schema.id.serializer': header_schema_id_serializer}
in_header('header-avro', AvroSerializer(client, latest.schema.schema_str, conf=conf), {'name': 'Eve'})
in_header('header-protobuf', ProtobufSerializer(Status, client, conf), Status(code=7, message='no'))
`;

import { untilResponds } from '../../support/nodes/until.ts';

test('Confluent’s Python client writes and reads Avro, JSON and Protobuf', async (t) => {
  const env = requireConfluentKafka(t);
  if (env === null) return;
  const { stdout, stderr } = await runCommand('python3', ['-c', python, url], { env });
  const subjects = 'items-value numbers-value python-json-value python-protobuf-value users-value';
  const lines = stdout.trim().split('\n');
  assert.deepEqual(lines.slice(0, 4), ['Bob', 'gone', 'False', subjects], stderr);
  const values = await Promise.all(lines.slice(4).map(throughCheckedTopic));
  assert.deepEqual(values, [{ name: 'Eve' }, { code: 7, message: 'no', details: [] }], stderr);
});

/** Sends a record with its schema ID in a header to a validating topic, and reads it in the console. */
async function throughCheckedTopic(line: string): Promise<unknown> {
  const [name = '', header = '', value = ''] = line.split(' ');
  await using client = await connect({ bootstrap: broker.address });
  const configs = { 'confluent.value.schema.validation': 'true', 'millrace.schema.payload.validation': 'true' };
  await client.admin.createTopic({ name, partitions: 1, configs });
  await using producer = client.producer({});
  const headers = [{ key: '__value_schema_id', value: Buffer.from(header, 'hex') }];
  await producer.send({ topic: name, value: Buffer.from(value, 'hex'), headers });
  const response = await fetch(`${url}/console/api/topics/${name}/messages?from=earliest`);
  const { records } = (await response.json()) as { records: { value: unknown }[] };
  return records[0]?.value;
}

test('a client registers a schema that is too large to parse on the gateway thread', async () => {
  const registry = new SchemaRegistry({ host: url });
  const fields = Array.from({ length: 3000 }, (_, index) => ({ name: `field_${index}`, type: 'string', default: '' }));
  const schema = JSON.stringify({ type: 'record', name: 'Wide', namespace: 'shop', fields });
  const { id } = await registry.register({ type: SchemaType.AVRO, schema }, { subject: 'wide-value' });
  assert.equal((await registry.decode(await registry.encode(id, { field_7: 'x' }))).field_7, 'x');
});
