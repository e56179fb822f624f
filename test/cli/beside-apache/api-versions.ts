/** A node advertises exactly the APIs that it serves, with Apache Kafka's version ranges. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { apiKey, apiTable } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tool } from '../../support/apache/apache-tools.ts';
import { requestFrame, TestConnection } from '../../support/clients/test-connection.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { nodes } from './pair.ts';

/** The APIs and version ranges that Apache Kafka advertises without a telemetry receiver. */
const served: Readonly<Record<string, readonly [number, number]>> = Object.fromEntries(
  apiTable
    .filter(({ advertised, withTelemetryReceiver }) => advertised && !withTelemetryReceiver)
    .map(({ name, minVersion, maxVersion }) => [name, [minVersion, maxVersion]]),
);

test('ApiVersions lists every API that Apache Kafka lists', async (t) => {
  const node = nodes?.ours ?? (await startMillrace({}, t));
  const client = await TestConnection.connect(node.port);
  t.after(() => client.close());
  const names = new Map(apiTable.map(({ key, name }) => [key, name]));
  for (let version = 0; version <= 5; version++) {
    const request = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
    const response = (await client.call(apiKey.ApiVersions, version, request)) as ApiVersionsResponse;
    const named = response.apiKeys.map((api) => [names.get(api.apiKey), [api.minVersion, api.maxVersion]]);
    assert.deepEqual(Object.fromEntries(named), served, `version ${version}`);
  }
});

test('an ApiVersions request that is too new gets a response, and other unsupported requests close the connection', async (t) => {
  const node = nodes?.ours ?? (await startMillrace({}, t));
  const connect = async (): Promise<TestConnection> => {
    const client = await TestConnection.connect(node.port);
    t.after(() => client.close());
    return client;
  };
  const response = await (await connect()).exchange(apiKey.ApiVersions, 99, new Uint8Array(0));
  // The error code, followed by a single API: ApiVersions, versions 0 to 5.
  assert.equal(response.toString('hex'), '002300000001001200000005');
  const refused = [
    [apiKey.GetTelemetrySubscriptions, 0],
    [apiKey.Metadata, 99],
    [apiKey.Fetch, 3],
    [9999, 0],
  ] as const;
  for (const [key, version] of refused) {
    const frame = requestFrame(apiKey.ApiVersions, 0, 0, new Uint8Array(64));
    frame.writeInt16BE(key, 4);
    frame.writeInt16BE(version, 6);
    const client = await connect();
    client.socket.write(frame);
    await client.closed;
  }
  const again = (await (await connect()).call(apiKey.ApiVersions, 0, {})) as ApiVersionsResponse;
  assert.equal(again.errorCode, 0);
});

test('BrokerApiVersionsCommand shows the same ranges as for Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const show = async (bootstrap: string): Promise<Map<string, string>> => {
    const text = await nodes.tools.output(tool.brokerApiVersions, ['--bootstrap-server', bootstrap]);
    const lines = text.matchAll(/^\t(\w+)\(\d+\): (.+?),?$/gm);
    return new Map([...lines].map(([, name, range]) => [name, range]));
  };
  const [ours, theirs] = [await show(nodes.ours.bootstrap), await show(nodes.theirs.bootstrap)];
  assert.deepEqual([...ours.keys()], [...theirs.keys()]);
  for (const [name, range] of ours) {
    assert.equal(range, name in served ? theirs.get(name) : 'UNSUPPORTED', name);
  }
  assert.deepEqual(await addressed(t, nodes.ours.port), await addressed(t, nodes.theirs.port));
});

/** A node's responses to clients that specify their intended node, and its feature levels. */
async function addressed(t: TestContext, port: number): Promise<object[]> {
  const client = await TestConnection.connect(port);
  t.after(() => client.close());
  const { clusterId } = (await client.call(apiKey.DescribeCluster, 0, {})) as DescribeClusterResponse;
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const meant = [
    {},
    { nodeId: 1 },
    { nodeId: 2 },
    { clusterId: 'other' },
    { clusterId, nodeId: 1 },
    { clusterId, nodeId: 2 },
    { clusterId: 'other', nodeId: 1 },
  ];
  const responses: object[] = [];
  for (const node of meant) {
    const request = { ...software, ...node };
    const response = (await client.call(apiKey.ApiVersions, 5, request)) as ApiVersionsResponse;
    const byName = <T extends { name: string }>(rows: readonly T[]) =>
      [...rows].sort((a, b) => (a.name < b.name ? -1 : 1)).map((row) => ({ ...row, unknownTaggedFields: null }));
    responses.push({
      errorCode: response.errorCode,
      hasApis: response.apiKeys.length > 0,
      supported: byName(response.supportedFeatures),
      finalized: byName(response.finalizedFeatures),
    });
  }
  return responses;
}
