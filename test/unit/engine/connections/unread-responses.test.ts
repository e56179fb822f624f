/** Memory limits for unread responses, and for many connections that each request a large response. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { encodeDescribeConfigsRequest } from '#engine/protocol/generated/describe-configs-request.js';
import { encodeMetadataRequest } from '#engine/protocol/generated/metadata-request.js';
import { Writer } from '#engine/protocol/writer.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1 };
const versions = { describeConfigs: 4, metadata: 12 };
const clients = 20;
const mib = 1 << 20;

/** A client that never reads. Its responses are retained without being copied. */
class NonReadingClient extends FakeClient {
  override holdsWrites = true;

  override write(bytes: Uint8Array, done?: (failed: boolean) => void): void {
    this.queue(bytes, () => {}, done);
  }
}

/** A 3 KB request with a 1 MB response. */
function largeDescribeRequest(): Uint8Array {
  const resource = { resourceType: 2, resourceName: topic.name, configurationKeys: null };
  const resources = Array.from({ length: 200 }, () => resource);
  const writer = new Writer();
  const request = { resources, includeSynonyms: true, includeDocumentation: true };
  encodeDescribeConfigsRequest(writer, request, versions.describeConfigs);
  return requestFrame(apiKey.DescribeConfigs, versions.describeConfigs, 1, writer.toBytes());
}

function describeTopics(): Uint8Array {
  const writer = new Writer();
  encodeMetadataRequest(writer, { topics: null }, versions.metadata);
  return requestFrame(apiKey.Metadata, versions.metadata, 1, writer.toBytes());
}

test('the memory for unread responses is bounded, and clients that do not read are disconnected', async (t) => {
  const bounds: { unreadResponseBytes: number } = limits;
  const { unreadResponseBytes } = bounds;
  t.after(() => {
    bounds.unreadResponseBytes = unreadResponseBytes;
  });
  bounds.unreadResponseBytes = 8 * mib;
  const group = new ShardGroup(1, [topic]);
  const request = largeDescribeRequest();
  const deaf: FakeClient[] = [];
  for (let index = 0; index < clients; index++) {
    const client = group.connect(0, new NonReadingClient());
    client.send(request);
    // The response is built in parts, one per turn.
    do await group.settle();
    while (group.clock.fireDue());
    deaf.push(client);
  }
  const unread = deaf.map((client) => client.unsentBytes());
  const sum = unread.reduce((all, bytes) => all + bytes, 0);
  assert.ok(unread[0]! > mib, `${unread[0]} bytes are a large response`);
  assert.ok(sum > 8 * mib && sum <= 8 * mib + unread[0]!, `${sum} bytes are unread`);
  const other = group.connect(0);
  other.send(requestFrame(apiKey.ApiVersions, 0, 1, new Uint8Array(0)));
  await group.settle();
  assert.equal(other.respondsTo().length, 1);
  other.send(describeTopics());
  let hasResponse = false;
  for (let second = 0; second < 60 && !hasResponse; second++) {
    group.clock.advance(1000);
    group.shards[0]!.tick();
    await group.settle();
    hasResponse = other.respondsTo().length === 1;
  }
  assert.ok(hasResponse, 'it has its turn');
  assert.ok(deaf.some((client) => client.isDestroyed));
  assert.equal(other.isDestroyed, false);
});
