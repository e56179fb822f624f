/** Requests that the fuzzer has found to fail, independent of its seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { supportedFeatures } from '../support/worlds/controller-fixture.ts';
import { FuzzNode } from './support/fuzz-node.ts';
import { brokenTexts, toBeBroken } from './support/request-generator.ts';
import { encodeBody, requestOf, withSize } from './support/served-apis.ts';

const [topic, brokerLogger] = [2, 8];

for (const listener of ['broker', 'controller']) {
  test(`a ${listener} logs no error if invalid UTF-8 makes a config request too long to forward`, async (t) => {
    const node = await FuzzNode.create();
    t.after(() => node.close());
    const row = apiRow(apiKey.IncrementalAlterConfigs)!;
    // The node handles its loggers itself, so it encodes the other resource again for the active controller.
    const resources = [
      { resourceType: brokerLogger, resourceName: '1', configs: [] },
      { resourceType: topic, resourceName: toBeBroken, configs: [] },
    ];
    const body = encodeBody(await row.loadRequest(), { resources, validateOnly: false }, 1);
    await row.loadResponse();
    const client = listener === 'broker' ? node.connect(0) : node.connectToController();
    client.send(withSize(brokenTexts(requestOf(row, 1, 1, body))!));
    await node.settle(() => client.isDestroyed, 100);
    assert.equal(client.isDestroyed, true);
    assert.match(node.closedFor, /cannot be encoded/);
  });
}

for (const name of ['BrokerRegistration', 'ControllerRegistration'] as const) {
  test(`a ${name} with repeated unknown tags is accepted`, async (t) => {
    const node = await FuzzNode.create();
    t.after(() => node.close());
    const row = apiRow(apiKey[name])!;
    const data = Buffer.from('unknown');
    const unknownTaggedFields = [5, 6].map((tag) => ({ tag, data }));
    const request = {
      brokerId: 2,
      controllerId: 2,
      clusterId: node.known.clusterId,
      incarnationId: 'PLW_-dMFRtW3H0fKVauU7w',
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9192, securityProtocol: 0, unknownTaggedFields }],
      features: supportedFeatures.map((feature) => ({ ...feature, unknownTaggedFields })),
      logDirs: ['QLW_-dMFRtW3H0fKVauU7w'],
    };
    const frame = requestOf(row, row.maxVersion, 1, encodeBody(await row.loadRequest(), request, row.maxVersion));
    const repeated = Buffer.from(frame.toString('latin1').replaceAll('\x06\x07unknown', '\x05\x07unknown'), 'latin1');
    assert.notDeepEqual(repeated, frame);
    const [client, codec] = [node.connectToController(), await row.loadResponse()];
    client.send(withSize(repeated));
    const responses: Uint8Array[] = [];
    await node.settle(() => responses.push(...client.respondsTo()) > 0, 1000);
    const response = codec.decode(new Reader(responses[0]!, 5), row.maxVersion) as { errorCode: number };
    assert.equal(response.errorCode, 0);
  });
}
