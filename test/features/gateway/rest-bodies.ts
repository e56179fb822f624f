/** REST proxy tests for request bodies. They use the broker of `rest-proxy.test.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Broker } from '#features/embed/index.ts';

/** Loosely typed, because responses vary and the tests only compare individual values. */
export interface Body {
  readonly [field: string]: Body;
}

export interface Response {
  readonly status: number;
  readonly type: string | null;
  readonly body: Body;
}

const dayMs = 86_400_000;

/** The broker and proxy that the test file has started. */
export interface StartedProxy {
  readonly broker: () => Broker;
  readonly root: () => string;
  readonly ask: (method: string, path: string, body?: unknown, format?: string) => Promise<Response>;
  readonly clusterId: () => Promise<string>;
  readonly committed: (consumer: string, topic: string, partition: number) => Promise<unknown>;
}

export function testBodies({ broker, root, ask, clusterId, committed }: StartedProxy): void {
  test('a consumer can seek to an offset or a time before its first read, and commits metadata with its offsets', async () => {
    const records = `/v3/clusters/${await clusterId()}/topics/moved/records`;
    // Retention would delete records with fixed dates.
    const startMs = Date.now() - 4 * dayMs;
    const timeOf = (day: number): string => new Date(startMs + day * dayMs).toISOString();
    for (const day of [1, 2, 3]) {
      const timestamp = timeOf(day);
      assert.equal(
        (await ask('POST', records, { timestamp, value: { type: 'STRING', data: `${day}` } })).body.offset,
        day - 1,
      );
    }
    // Java clients write unset fields as null, and some put a slash at the end.
    const made = await ask('POST', '/consumers/moved/', {
      id: null,
      name: 'm',
      format: null,
      'auto.offset.reset': null,
    });
    assert.equal(made.body.base_uri, `${root()}/consumers/moved/instances/m`);
    const path = '/consumers/moved/instances/m';
    const place = { topic: 'moved', partition: 0 };
    const read = async () => {
      const { body } = await ask('GET', `${path}/records?timeout=20000`);
      return (body as unknown as { value: string }[])
        .map(({ value }) => Buffer.from(value, 'base64').toString())
        .join('');
    };
    assert.equal((await ask('POST', `${path}/assignments`, { partitions: [place] })).status, 204);
    assert.equal((await ask('POST', `${path}/positions/beginning`, { partitions: [place] })).status, 204);
    assert.equal(await read(), '123');
    const timestamps = [{ ...place, timestamp: timeOf(1.5).replace(/\.\d+Z/, '+00:00') }];
    assert.equal((await ask('POST', `${path}/positions`, { timestamps })).status, 204);
    assert.equal(await read(), '23');
    const elsewhere = { partitions: [{ topic: 'moved', partition: 7 }] };
    assert.equal((await ask('POST', `${path}/positions/end`, elsewhere)).body.error_code, 40903);
    await ask('POST', `${path}/offsets`, { offsets: [{ ...place, offset: 1, metadata: 'half' }] });
    assert.deepEqual(await committed(path, 'moved', 0), [{ ...place, offset: 2, metadata: 'half' }]);
  });
  testValues({ broker, root, ask, clusterId });
  testConfigs({ root, ask, clusterId });
}

function testValues({ broker, root, ask, clusterId }: Omit<StartedProxy, 'committed'>): void {
  test('JSON values are written verbatim, and other values only if that is lossless', async () => {
    const value = '{"id":9223372036854775807,"price":1.0,"much":1e400,"name":"Größe"}';
    const body = Buffer.from(`{"records": [{"value": ${value}}]}`, 'latin1');
    const headers = { 'Content-Type': 'application/vnd.kafka.JSON.v2+json; charset=ISO-8859-1' };
    assert.equal((await fetch(`${root()}/topics/exact`, { method: 'POST', headers, body })).status, 200);
    const refused = await ask('POST', '/topics/exact', { records: [{ value: 'hello' }] }, 'binary');
    assert.deepEqual([refused.status, refused.body.error_code], [400, 400]);
    assert.equal((await ask('POST', '/topics/exact', { records: [{ value: 'aGVsbG8=' }] }, 'binary')).status, 200);
    const stored = await broker().read('exact', { as: 'bytes' });
    assert.deepEqual(
      stored.map((each) => Buffer.from(each.value!).toString()),
      [value, 'hello'],
    );
  });

  test('data without a type is encoded by the newest schema of its subject', async () => {
    const records = `/v3/clusters/${await clusterId()}/topics/users/records`;
    const { body } = await ask('POST', records, { value: { data: { name: 'Bob' } } });
    assert.deepEqual([body.error_code, body.value!.type, body.value!.subject], [200, 'AVRO', 'users-value']);
    const wrong = [
      { data: 'aGk=' },
      { type: 'BINARY', schema_id: 1, data: 'aGk=' },
      { type: 'PROTOBUF', schema_id: 1, data: { name: 'Bob' } },
      { schema_id: 1, schema_version: 1, data: { name: 'Bob' } },
    ];
    for (const value of wrong) {
      const refused = await ask('POST', records, { value });
      assert.match(String(refused.body.error_code), /^4/, JSON.stringify(value));
    }
    const schema = JSON.stringify({ type: 'record', name: 'Cat', namespace: 'pets', fields: [] });
    const named = { type: 'AVRO', subject_name_strategy: 'RECORD_NAME', schema, data: {} };
    assert.equal((await ask('POST', records, { value: named })).body.value!.subject, 'pets.Cat');
  });
}

function testConfigs({ root, ask, clusterId }: Pick<StartedProxy, 'root' | 'ask' | 'clusterId'>): void {
  test('the v3 API assigns replicas, and shows and changes the configs of all topics and brokers', async () => {
    const cluster = `/v3/clusters/${await clusterId()}`;
    const [{ broker_id: id }] = (await ask('GET', `${cluster}/brokers`)).body.data as unknown as [
      { broker_id: number },
    ];
    const place = (broker: number) => ({ topic_name: 'placed', replicas_assignments: { 0: [broker], 1: [broker] } });
    assert.equal((await ask('POST', `${cluster}/topics`, place(id + 99))).status, 400);
    assert.equal((await ask('POST', `${cluster}/topics`, place(id))).body.partitions_count, 2);
    const value = { name: 'retention.ms', value: '7000' };
    const data = [{ topic_name: 'placed', configs: [value] }];
    assert.equal((await ask('POST', `${cluster}/topics/-/configs:alter`, { data })).status, 204);
    const invalid = [{ topic_name: 'placed', configs: [{ ...value, value: 'long' }] }];
    const failed = await ask('POST', `${cluster}/topics/-/configs:alter`, { data: invalid });
    assert.deepEqual([failed.status, failed.body.failures![0]!.topic_name], [207, 'placed']);
    type Config = { readonly topic_name: string; readonly name: string; readonly value: string };
    const all = (await ask('GET', `${cluster}/topics/-/configs`)).body;
    assert.equal(all.metadata!.self, `${root()}${cluster}/topics/-/configs`);
    const found = (all.data as unknown as Config[]).filter((each) => each.name === 'retention.ms');
    assert.equal(found.find((each) => each.topic_name === 'placed')?.value, '7000');
    assert.ok(found.length > 1);
    const ofBrokers = (await ask('GET', `${cluster}/brokers/-/configs`)).body.data as unknown as {
      broker_id: number;
    }[];
    assert.deepEqual([...new Set(ofBrokers.map((each) => each.broker_id))], [id]);
    assert.equal((await ask('PUT', `${cluster}/brokers/${id}/configs/nope`, { value: '1' })).status, 404);
  });

  test("the v3 API reports a partition's end offset and a topic's authorized operations", async () => {
    const topics = `/v3/clusters/${await clusterId()}/topics`;
    const offsets = (await ask('GET', `${topics}/placed/partitions/1/offset`)).body;
    assert.deepEqual(
      [offsets.kind, offsets.topic_name, offsets.partition_id],
      ['KafkaPartitionWithOffsets', 'placed', 1],
    );
    assert.equal((await ask('GET', `${topics}/placed/partitions/1/offset?offset_type=latest`)).status, 400);
    assert.deepEqual((await ask('GET', `${topics}/placed`)).body.authorized_operations, []);
    const { body } = await ask('GET', `${topics}/placed?include_authorized_operations=true`);
    assert.ok((body.authorized_operations as unknown as string[]).includes('WRITE'));
    const removed = await ask('GET', `/v3/clusters/${await clusterId()}/acls?resource_type=teapot`);
    assert.equal(removed.status, 404);
  });
}
