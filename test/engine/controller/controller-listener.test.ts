import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect } from 'node:util';
import { apiKey, apiRow, apiTable } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import type { BrokerRegistrationResponse } from '#engine/protocol/generated/broker-registration-response.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import { metadataTopicId } from '#engine/protocol/uuid.ts';
import { TestConnection, wasClosed } from '../../support/clients/test-connection.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import {
  type Millrace,
  plainProperties,
  propertiesText,
  runRefusedMillrace,
  startMillrace,
} from '../../support/nodes/millrace.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { supportedFeatures } from '../../support/worlds/controller-fixture.ts';
import { sparseRequests } from '../broker/sparse-messages.ts';

let node: Millrace;

before(async () => {
  node = await startMillrace({ properties: { 'socket.request.max.bytes': '1000000' } });
});

after(() => node[Symbol.asyncDispose]());

const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };

async function sendRequest<Res>(key: number, version: number, message: object): Promise<Res> {
  const client = await TestConnection.connect(node.controllerPort);
  try {
    return (await client.call(key, version, message)) as Res;
  } finally {
    client.close();
  }
}

/** An Apache Kafka controller advertises the stable versions of every API of its listener. */
const named = apiTable
  .filter(({ listeners }) => listeners.includes('controller'))
  .map(({ key, stableMinVersion, stableMaxVersion }) => [key, stableMinVersion, stableMaxVersion]);

test("the controller listener advertises the same APIs and versions as Kafka's", async () => {
  const { apiKeys, errorCode: code } = await sendRequest<ApiVersionsResponse>(apiKey.ApiVersions, 4, software);
  assert.equal(code, errorCode.NONE);
  assert.deepEqual(
    apiKeys.map(({ apiKey: key, minVersion, maxVersion }) => [key, minVersion, maxVersion]),
    named,
  );
});

test('a version of ApiVersions that is too new gets a response in version 0', async () => {
  const client = await TestConnection.connect(node.controllerPort);
  const response = await client.exchange(apiKey.ApiVersions, 77, Buffer.alloc(0));
  client.close();
  assert.equal(response.readInt16BE(0), errorCode.UNSUPPORTED_VERSION);
  assert.equal(response.readInt32BE(2), 1);
  assert.deepEqual([response.readInt16BE(6), response.readInt16BE(8), response.readInt16BE(10)], [18, 0, 5]);
});

test('controllers are listed only when controller endpoints are requested', async () => {
  const told = await sendRequest<DescribeClusterResponse>(apiKey.DescribeCluster, 2, { endpointType: 2 });
  assert.equal(told.errorCode, errorCode.NONE);
  assert.equal(told.controllerId, 1);
  assert.deepEqual(
    told.brokers.map(({ brokerId, port }) => [brokerId, port]),
    [[1, node.controllerPort]],
  );
  const brokers = await sendRequest<DescribeClusterResponse>(apiKey.DescribeCluster, 2, { endpointType: 1 });
  assert.equal(brokers.errorCode, errorCode.MISMATCHED_ENDPOINT_TYPE);
  const old = await sendRequest<DescribeClusterResponse>(apiKey.DescribeCluster, 0, {});
  assert.equal(old.errorCode, errorCode.INVALID_REQUEST);
  const other = await sendRequest<DescribeClusterResponse>(apiKey.DescribeCluster, 1, { endpointType: 9 });
  assert.equal(other.errorCode, errorCode.UNSUPPORTED_ENDPOINT_TYPE);
});

test('a topic created through the controller listener is served by the broker listener', async () => {
  const topics = [{ name: 'by-the-controller', numPartitions: 3, replicationFactor: 1 }];
  const created = await sendRequest<CreateTopicsResponse>(apiKey.CreateTopics, 7, { topics, timeoutMs: 10_000 });
  assert.deepEqual(
    created.topics.map(({ name, errorCode: code, numPartitions }) => [name, code, numPartitions]),
    [['by-the-controller', errorCode.NONE, 3]],
  );
  const client = await TestConnection.connect(node.port);
  const metadata = (await client.call(apiKey.Metadata, 12, { topics: [{ name: 'by-the-controller' }] })) as {
    topics: { errorCode: number; partitions: unknown[] }[];
  };
  client.close();
  assert.equal(metadata.topics[0].errorCode, errorCode.NONE);
  assert.equal(metadata.topics[0].partitions.length, 3);
});

test('the controller listener closes the connection on an unknown API, an unknown version or garbage', async () => {
  const hostile: readonly (readonly [string, number, number, Buffer])[] = [
    ['an API of the broker', apiKey.Produce, 9, Buffer.alloc(0)],
    ['a vote of noise', apiKey.Vote, 1, Buffer.from([0, 0xff, 0xff])],
    ['a fetch of noise', apiKey.Fetch, 17, Buffer.from([0, 0xff, 0xff, 0xff, 0xff, 0x07])],
    ['a version of another age', apiKey.CreateTopics, 99, Buffer.alloc(0)],
    ['a body cut short', apiKey.CreateTopics, 7, Buffer.from([0])],
    ['an array of two billion', apiKey.CreateTopics, 7, Buffer.from([0, 0xff, 0xff, 0xff, 0xff, 0x07])],
    ['a heartbeat of noise', apiKey.BrokerHeartbeat, 1, Buffer.from([0, 0xff, 0xff])],
    ['a quorum of noise', apiKey.DescribeQuorum, 1, Buffer.from([0, 0xff, 0xff, 0xff, 0xff, 0x07])],
  ];
  for (const [what, key, version, body] of hostile) {
    const client = await TestConnection.connect(node.controllerPort);
    await assert.rejects(client.exchange(key, version, body), wasClosed, what);
  }
  assert.equal((await sendRequest<ApiVersionsResponse>(apiKey.ApiVersions, 4, software)).errorCode, errorCode.NONE);
});

/** Registers a broker that the test simulates, and returns its epoch. */
async function registerBroker(brokerId: number, clusterId: string): Promise<bigint> {
  const directoryId = 'c3RyYW5nZXItZGlyLTAwMQ';
  const response = await sendRequest<BrokerRegistrationResponse>(apiKey.BrokerRegistration, 4, {
    brokerId,
    clusterId,
    incarnationId: directoryId,
    logDirs: [directoryId],
    features: supportedFeatures,
    listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 1 }],
  });
  assert.equal(response.errorCode, errorCode.NONE);
  return response.brokerEpoch;
}

test('every controller API responds to requests with empty arrays at any nesting level', async () => {
  const topics = [{ name: 'sparse', numPartitions: 1, replicationFactor: 1 }];
  const created = await sendRequest<CreateTopicsResponse>(apiKey.CreateTopics, 7, { topics, timeoutMs: 10_000 });
  const { clusterId } = await sendRequest<DescribeClusterResponse>(apiKey.DescribeCluster, 2, { endpointType: 2 });
  // Handlers validate these fields before they read the arrays.
  const usual = {
    clusterId,
    leaderEpoch: 1,
    currentLeaderEpoch: 1,
    endpointType: 2,
    resourceType: 2,
    timeoutMs: 10_000,
  };
  const client = await TestConnection.connect(node.controllerPort);
  for (const [name, topicId] of [
    ['__cluster_metadata', metadataTopicId],
    ['sparse', created.topics[0].topicId],
  ]) {
    const broker = { brokerId: 9, brokerEpoch: await registerBroker(9, clusterId) };
    const known = { ...usual, ...broker, name, topic: name, topicName: name, resourceName: name, topicId };
    for (const [key, lowest, highest] of named) {
      // This request has no arrays, and would unregister the simulated broker.
      if (key === apiKey.UnregisterBroker) continue;
      for (let version = lowest; version <= highest; version++) {
        for (const message of sparseRequests(key, version, known)) {
          const what = `${apiRow(key)!.name} ${version} ${inspect(message, { depth: 9 })}`;
          await assert.doesNotReject(client.call(key, version, message), what);
        }
      }
    }
  }
  client.close();
  assert.equal(node.isRunning, true);
});

test('frames larger than socket.request.max.bytes, or of negative size, close the connection at once', async () => {
  for (const size of [1_000_001, 0x7fffffff, -1]) {
    const head = Buffer.alloc(4);
    head.writeInt32BE(size);
    await closedByPeer(await send(head));
  }
});

test('a connection with an incomplete frame is closed after the idle timeout', async (t) => {
  const idleMs = 2000;
  const shortTimeout = await startMillrace({ properties: { 'connections.max.idle.ms': String(idleMs) } }, t);
  const head = Buffer.alloc(1000);
  head.writeInt32BE(900_000);
  const startedMs = performance.now();
  await closedByPeer(await send(head, shortTimeout));
  assert.ok(performance.now() - startedMs >= idleMs * 0.9);
});

test('a node exits with a one-line error if its controller port is in use', async () => {
  const [port, controllerPort] = await freePorts(2);
  const squatter = createServer();
  await new Promise<void>((resolve) => squatter.listen(controllerPort, '127.0.0.1', resolve));
  const home = makeTempDir('millrace-refused-');
  try {
    const file = join(home, 'server.properties');
    writeFileSync(file, propertiesText(plainProperties(port, controllerPort, join(home, 'data'))));
    const { code, stderr } = await runRefusedMillrace([file]);
    assert.notEqual(code, 0);
    const expected = `millrace: cannot listen on 127.0.0.1:${controllerPort}: the port is in use by another process\n`;
    assert.equal(stderr, expected);
  } finally {
    squatter.close();
    removeTempDir(home);
  }
});

function send(bytes: Buffer, { controllerPort } = node): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(controllerPort, '127.0.0.1', () => socket.write(bytes, () => resolve(socket)));
    socket.once('error', reject);
  });
}

function closedByPeer(socket: Socket): Promise<void> {
  socket.removeAllListeners('error');
  return new Promise((resolve) => {
    socket.on('error', () => {});
    socket.once('close', () => resolve());
    socket.resume();
  });
}
