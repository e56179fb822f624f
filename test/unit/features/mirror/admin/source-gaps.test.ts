import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { hiddenText, sourceGaps } from '#features/mirror/admin/source-gaps.ts';

async function textFor(aclError: number, leaderId: number, isOld: boolean): Promise<string | null> {
  const responses: Record<number, object> = {
    [apiKey.DescribeAcls]: { errorCode: aclError, resources: [] },
    [apiKey.DescribeCluster]: {
      errorCode: isOld ? errorCode.UNSUPPORTED_VERSION : errorCode.NONE,
      clusterAuthorizedOperations: -1,
    },
    [apiKey.Metadata]: { topics: [{ errorCode: errorCode.NONE, partitions: [{ leaderId }] }] },
  };
  const source = { call: async (key: number) => responses[key] } as unknown as Client;
  return hiddenText(source, await sourceGaps(source, true));
}

test('an offline partition of offsets makes a comparison incomplete, with or without an authorizer', async () => {
  for (const aclError of [errorCode.SECURITY_DISABLED, errorCode.NONE]) {
    for (const isOld of [false, true]) {
      assert.equal(await textFor(aclError, 1, isOld), null);
      assert.match(String(await textFor(aclError, -1, isOld)), /__consumer_offsets are offline\. Try again when/);
    }
  }
});

test('a source without DescribeCluster may hide topics from a user who cannot read its ACLs', async () => {
  assert.match(
    String(await textFor(errorCode.CLUSTER_AUTHORIZATION_FAILED, 1, true)),
    /Describe on the cluster.*Grant/,
  );
});
