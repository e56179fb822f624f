import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { omissionKind } from '#features/backup/omissions.ts';
import { findHidden } from '#features/backup/visibility.ts';

/** A cluster in which the user may describe only the topic `open`, and no log directory lists another. */
function cluster(isFenced: boolean, directoryError: number): Client {
  const responses: Record<number, object> = {
    [apiKey.DescribeAcls]: { resources: [] },
    [apiKey.DescribeCluster]: { brokers: [{ brokerId: 1 }, { brokerId: 2, isFenced }] },
    [apiKey.DescribeLogDirs]: { results: [{ errorCode: directoryError, topics: [{ name: 'open' }] }] },
  };
  const described = ({ name }: { name: string }) => ({
    name,
    errorCode: name === 'open' ? errorCode.NONE : errorCode.TOPIC_AUTHORIZATION_FAILED,
  });
  const call = async (key: number, { topics }: { topics: { name: string }[] }) =>
    key === apiKey.Metadata ? { topics: topics.map(described) } : { errorCode: errorCode.NONE, ...responses[key] };
  return { call, admin: { findTopic: async () => null } } as unknown as Client;
}

test('a backup is incomplete if ACLs may hide a topic whose brokers or log directories are offline', async () => {
  assert.deepEqual(await findHidden(cluster(false, errorCode.NONE), null), { topics: [], warnings: [] });
  for (const client of [cluster(true, errorCode.NONE), cluster(false, errorCode.KAFKA_STORAGE_ERROR)]) {
    assert.deepEqual((await findHidden(client, null)).warnings.map(omissionKind), ['topics']);
    assert.deepEqual((await findHidden(client, ['open'])).warnings, []);
    assert.deepEqual((await findHidden(client, ['open', 'secret'])).topics, ['secret']);
  }
});
