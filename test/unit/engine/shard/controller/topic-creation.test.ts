import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '#engine/broker/request.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeCreateTopicsRequest } from '#engine/protocol/generated/create-topics-request.js';
import { encodeCreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Forwarder } from '#engine/shard/controller/forwarder.ts';
import { createTopicsFor } from '#engine/shard/controller/topic-creation.ts';
import { serverProperties } from '../../../../support/worlds/controller-fixture.ts';

/** The CreateTopics sizes that a broker with these properties sends for two missing topics. */
async function asked(properties: Readonly<Record<string, string>>): Promise<unknown[]> {
  const sizes: unknown[] = [];
  const forwarder: Pick<Forwarder, 'send'> = {
    send: (_key, version, _origin, body, onResponse) => {
      const { topics } = decodeCreateTopicsRequest(new Reader(body), version);
      for (const { name, numPartitions, replicationFactor } of topics) {
        sizes.push([name, numPartitions, replicationFactor]);
      }
      const writer = new Writer();
      const codes = [errorCode.TOPIC_ALREADY_EXISTS, errorCode.INVALID_REPLICATION_FACTOR];
      const responses = topics.map(({ name }, index) => ({ name, errorCode: codes[index]! }));
      encodeCreateTopicsResponse(writer, { topics: responses }, version);
      onResponse(writer.toBytes());
    },
  };
  const config = parseBrokerConfig(new Map([...serverProperties, ...Object.entries(properties)]));
  const client = { clientId: 'c', identity: {} } as Request;
  const errors = await createTopicsFor(['a', 'b'], client, config, forwarder as Forwarder);
  assert.deepEqual(Object.fromEntries(errors), {
    a: errorCode.UNKNOWN_TOPIC_OR_PARTITION,
    b: errorCode.INVALID_REPLICATION_FACTOR,
  });
  return sizes;
}

test("auto-created topics use this broker's defaults if they are set, and otherwise the controller's", async () => {
  assert.deepEqual(await asked({ 'num.partitions': '4', 'default.replication.factor': '2' }), [
    ['a', 4, 2],
    ['b', 4, 2],
  ]);
  assert.deepEqual(await asked({ 'num.partitions': '4' }), [
    ['a', 4, -1],
    ['b', 4, -1],
  ]);
});
