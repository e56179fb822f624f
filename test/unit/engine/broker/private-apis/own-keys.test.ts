import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { carriers, privateApiKey } from '#engine/protocol/private-api-keys.ts';
import type { AclOperation } from '#engine/security/acl-codes.ts';
import type { Authorizer } from '#engine/security/authorizer.ts';
import { privateRequests } from '../../../../support/samples/private-requests.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

type Name = keyof typeof privateApiKey;

/** The operations on the cluster that allow each API. */
const allowedBy: Readonly<Record<Name, readonly AclOperation[]>> = {
  RestoreBatches: ['Alter', 'ClusterAction'],
  HoldCommits: ['ClusterAction'],
  AlterMirroredLogs: ['Alter', 'ClusterAction'],
  PrepareMirrorPromotion: ['Alter'],
  AlterScrub: ['Alter'],
};

/** A broker whose client has one operation on the cluster, and every operation on other resources. */
function brokerAllowing(granted: AclOperation): FakeBroker {
  const allows = (operation: AclOperation, resource: string) => resource !== 'Cluster' || operation === granted;
  return new FakeBroker({ authorizer: { accessOf: () => ({ isFree: false, allows }) } as unknown as Authorizer });
}

for (const name of Object.keys(privateApiKey) as Name[]) {
  const key = privateApiKey[name];
  const { key: carrierKey, version } = carriers[key];

  test(`${name} needs its permission on the cluster`, async () => {
    for (const granted of ['Describe', 'AlterConfigs', 'Alter', 'ClusterAction'] as const) {
      const broker = brokerAllowing(granted);
      const response = await broker.call(key, version, privateRequests[name]);
      const isDenied = JSON.stringify(response).includes(`"errorCode":${errorCode.CLUSTER_AUTHORIZATION_FAILED}`);
      assert.equal(isDenied, !allowedBy[name].includes(granted), granted);
    }
  });

  test(`the carrier of ${name} ignores its extension, as Apache Kafka does`, async () => {
    const { restoreBatches, holdCommitsMs, alterMirroredLogs, preparePromotion, alterScrub, ...plain } =
      privateRequests[name] as Record<string, unknown>;
    for (const granted of ['Describe', 'Alter', 'ClusterAction'] as const) {
      const call = (request: object) => brokerAllowing(granted).call(carrierKey, version, request);
      assert.deepEqual(await call(privateRequests[name]), await call(plain), granted);
    }
  });

  test(`the key of ${name} serves neither its carrier nor another private API`, async () => {
    const others = (Object.keys(privateApiKey) as Name[])
      .filter((other) => other !== name && carriers[privateApiKey[other]].key === carrierKey)
      .map((other) => privateRequests[other]);
    for (const request of [{}, ...others]) {
      await assert.rejects(new FakeBroker().call(key, version, request), {
        name: 'ProtocolError',
        message: `the request has the key of ${name}, but not its content`,
      });
    }
  });
}

test('ApiVersions lists the private keys only on request', async () => {
  const broker = new FakeBroker();
  const listed = async (request: object) => {
    const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
    const response = await broker.call(apiKey.ApiVersions, 4, { ...software, ...request });
    return (response as ApiVersionsResponse).apiKeys.map((api) => [api.apiKey, api.minVersion, api.maxVersion]);
  };
  assert.deepEqual(await listed({ includePrivateApis: true }), [
    ...(await listed({})),
    [20_000, 2, 2],
    [20_001, 2, 2],
    [20_002, 2, 2],
    [20_003, 5, 5],
    [20_004, 5, 5],
  ]);
});
