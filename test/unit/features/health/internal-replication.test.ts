import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { internalReplication } from '#features/health/internal-replication.ts';

test('a denied internal topic is unknown, and does not hide the findings about the others', async () => {
  const findTopic = async (name: string) => {
    if (name === '_schemas') throw new KafkaError(errorCode.TOPIC_AUTHORIZATION_FAILED, `topic ${name}`);
    return name === '__consumer_offsets' ? { name, partitions: [{ replicas: [1] }] } : null;
  };
  const call = async () => ({ errorCode: errorCode.NONE, brokers: [{ brokerId: 1 }, { brokerId: 2 }], results: [] });
  const found = await internalReplication({ call, admin: { findTopic } } as unknown as Client, '_schemas', 'b:1');
  assert.deepEqual(
    found.map(({ isUnknown = false }) => isUnknown),
    [false, true],
  );
  assert.match(found[0].what, /^__consumer_offsets has partitions with one replica/);
  assert.match(found[1].advice, /_schemas/);
});
