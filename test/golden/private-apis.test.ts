import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { KnownBroker } from '#client/broker.ts';
import { apiKey, apiTable, privateApiTable } from '#engine/protocol/api-table.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import { ScriptedBroker } from '../support/clients/scripted-broker.ts';
import { extensionSamples } from './extension-samples.ts';

const bodies = readFileSync(new URL('extensions.txt', import.meta.url), 'utf8');

/** The sample in extensions.txt, and the API key and version that precede it under its own key and in its carrier. */
const golden = {
  RestoreBatches: ['restore-batches', '4e200002', '001b0002'],
  HoldCommits: ['hold-commits', '4e210002', '00420002'],
  AlterMirroredLogs: ['alter-mirrored-logs', '4e220002', '001b0002'],
  PrepareMirrorPromotion: ['prepare-promotion', '4e230005', '00230005'],
  AlterScrub: ['alter-scrub', '4e240005', '00230005'],
} as const satisfies Record<keyof typeof privateApiKey, unknown>;
/** Correlation ID 1, client ID "c" and no tagged fields. */
const restOfHeader = '0000000100016300';
const options = { clientId: 'c', connectTimeoutMs: 600_000, requestTimeoutMs: 600_000, maxResponseBytes: 65_536 };

/** The frame that the client sends, without its size. */
async function frameOf(name: keyof typeof golden, listsPrivateKeys: boolean): Promise<string> {
  const received: Buffer[] = [];
  await using server = await ScriptedBroker.listen(({ key, message, socket }) => {
    if (key !== apiKey.ApiVersions) return {};
    socket.on('data', (bytes: Buffer) => received.push(Buffer.from(bytes)));
    const rows = listsPrivateKeys && 'includePrivateApis' in message ? [...apiTable, ...privateApiTable] : apiTable;
    return { apiKeys: rows.map(({ key, minVersion, maxVersion }) => ({ apiKey: key, minVersion, maxVersion })) };
  });
  const broker = await KnownBroker.connect({ host: '127.0.0.1', port: server.port }, options);
  await using _ = broker.connection;
  await broker.call(privateApiKey[name], extensionSamples.find(([title]) => title === golden[name][0])![3]);
  return Buffer.concat(received).toString('hex', 4);
}

for (const name of Object.keys(golden) as (keyof typeof golden)[]) {
  test(`${name} is sent under its own key if the broker lists that, and in its carrier to Apache Kafka`, async () => {
    const [title, own, carried] = golden[name];
    const body = new RegExp(`^${title} (.+)$`, 'm').exec(bodies)![1];
    assert.equal(await frameOf(name, true), own + restOfHeader + body);
    assert.equal(await frameOf(name, false), carried + restOfHeader + body);
  });
}
