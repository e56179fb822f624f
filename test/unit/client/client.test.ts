import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { connect } from '#client/client.ts';
import { type KafkaError, NoResponse } from '#client/errors.ts';
import { partitionOfKey } from '#client/partitioner.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type Script, ScriptedBroker } from '../../support/clients/scripted-broker.ts';
import { freePort } from '../../support/nodes/free-port.ts';

const topicId = 'abcdefghijklmnopqrstuA';

/** Two nodes and one partition, whose leader is node `leader()`. */
async function startPair(leader: () => number, script: (node: number, ...args: Parameters<Script>) => object | null) {
  const ports: number[] = [];
  const metadata = () => ({
    brokers: ports.map((port, nodeId) => ({ nodeId, host: '127.0.0.1', port })),
    controllerId: 0,
    topics: [
      {
        name: 't',
        topicId,
        partitions: [{ partitionIndex: 0, leaderId: leader(), replicaNodes: [0, 1], isrNodes: [0, 1] }],
      },
    ],
  });
  const nodes = await Promise.all(
    [0, 1].map((node) =>
      ScriptedBroker.listen((request) => {
        return request.key === apiKey.Metadata ? metadata() : script(node, request);
      }),
    ),
  );
  ports.push(...nodes.map(({ port }) => port));
  return nodes as [ScriptedBroker, ScriptedBroker];
}

const produced = (code: number, baseOffset = 0n) => ({
  responses: [{ name: 't', topicId, partitionResponses: [{ index: 0, errorCode: code, baseOffset }] }],
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('the client', () => {
  it('lists groups when their coordinator has loaded them', async () => {
    const codes = [errorCode.COORDINATOR_LOAD_IN_PROGRESS];
    const [first, second] = await startPair(
      () => 0,
      (node, { key }) =>
        key === apiKey.ListGroups ? { errorCode: codes.pop() ?? 0, groups: [{ groupId: `of ${node}` }] } : null,
    );
    await using _first = first;
    await using _second = second;
    await using client = await connect({ bootstrap: first.bootstrap });
    assert.deepEqual((await client.admin.groups()).map(({ groupId }) => groupId).sort(), ['of 0', 'of 1']);
  });

  it('finds the leader again when it has moved', async () => {
    let leader = 0;
    const [first, second] = await startPair(
      () => leader,
      (node, { key }) => {
        if (key === apiKey.InitProducerId) return { producerId: 5n, producerEpoch: 0 };
        if (key !== apiKey.Produce) return null;
        if (node === 1) return produced(errorCode.NONE, 42n);
        leader = 1;
        return produced(errorCode.NOT_LEADER_OR_FOLLOWER);
      },
    );
    await using _first = first;
    await using _second = second;
    await using client = await connect({ bootstrap: first.bootstrap, retryBackoffMs: 1 });
    await using producer = client.producer();
    assert.deepEqual(await producer.send({ topic: 't', value: 'v' }), { topic: 't', partition: 0, offset: 42 });
  });

  it('retries a batch with the same sequence when the response is lost', async () => {
    const batches: Buffer[] = [];
    const [first, second] = await startPair(
      () => 0,
      (_, { key, message, socket }) => {
        if (key === apiKey.InitProducerId) return { producerId: 5n, producerEpoch: 0 };
        if (key !== apiKey.Produce) return null;
        const { topicData } = message as { topicData: { partitionData: { records: Uint8Array }[] }[] };
        batches.push(Buffer.from(topicData[0]!.partitionData[0]!.records));
        if (batches.length > 1) return produced(errorCode.NONE, 7n);
        socket.destroy();
        return null;
      },
    );
    await using _first = first;
    await using _second = second;
    await using client = await connect({ bootstrap: first.bootstrap, retryBackoffMs: 1 });
    await using producer = client.producer();
    assert.equal((await producer.send({ topic: 't', value: 'v' })).offset, 7);
    assert.equal(batches.length, 2);
    assert.deepEqual(batches[0], batches[1]);
  });

  it('does not retry a mutating request by default', async () => {
    let count = 0;
    const script = (_: number, { key, socket }: Parameters<Script>[0]): object | null => {
      if (key !== apiKey.CreateTopics) return null;
      count++;
      socket.destroy();
      return null;
    };
    const [first, second] = await startPair(() => 0, script);
    await using _first = first;
    await using _second = second;
    await using client = await connect({ bootstrap: first.bootstrap, retryBackoffMs: 1 });
    await assert.rejects(client.admin.createTopic({ name: 'x' }), NoResponse);
    assert.equal(count, 1);
  });

  it('reports the API and both version ranges when a broker is too old', async () => {
    const script: Script = ({ key }) => {
      if (key === apiKey.ApiVersions) return { apiKeys: [{ apiKey: apiKey.Metadata, minVersion: 0, maxVersion: 12 }] };
      return key === apiKey.Metadata ? { brokers: [] } : null;
    };
    await using broker = await ScriptedBroker.listen(script);
    await using client = await connect({ bootstrap: broker.bootstrap });
    await assert.rejects(client.call(apiKey.ListTransactions, {}), (error: KafkaError) => {
      assert.equal(error.code, errorCode.UNSUPPORTED_VERSION);
      assert.match(error.message, /ListTransactions.*does not support it/);
      return true;
    });
  });

  it('connects to the first bootstrap server that responds, and reports the last one if none does', async () => {
    const [first, second] = await startPair(
      () => 0,
      () => null,
    );
    await using _first = first;
    await using _second = second;
    const dead = `127.0.0.1:${await freePort()}`;
    await using client = await connect({ bootstrap: `${dead},${first.bootstrap}` });
    assert.deepEqual(await client.admin.topics(), ['t']);
    await assert.rejects(connect({ bootstrap: dead }), new RegExp(dead));
    await assert.rejects(connect({ bootstrap: 'no-port' }), /host:port is expected/);
  });
});

describe('partitionOfKey', () => {
  it('agrees with Apache Kafka (its own test values for murmur2)', () => {
    const hashes = { '21': -973932308, foobar: -790332482, 'a-little-bit-long-string': -985981536 };
    for (const [key, hash] of Object.entries(hashes)) {
      assert.equal(partitionOfKey(Buffer.from(key), 2 ** 31 - 1), (hash & 0x7fff_ffff) % (2 ** 31 - 1), key);
    }
  });
});
