import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { checkHealth } from '#cli/millrace/container/health-check.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { reasonsWithoutQuorum } from '#engine/metrics/health.ts';

const { starting, fenced, leaderless } = reasonsWithoutQuorum;

async function check(reasons: readonly string[], highWatermark: number): Promise<string> {
  await using server = createServer((_, response) => {
    response.writeHead(reasons.length === 0 ? 200 : 503, { connection: 'close' });
    response.end(JSON.stringify({ reasons, metadataLog: { highWatermark } }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const metricsListener = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const config = { metricsListener, brokerListeners: [], controllerListeners: [], isController: false };
  return await checkHealth(config as unknown as BrokerConfig, true);
}

test('a starting or fenced broker counts as waiting only while it lacks a quorum', async () => {
  for (const reason of [starting, fenced]) {
    await assert.rejects(check([reason], 7), { message: reason });
    assert.equal(await check([reason, leaderless], 7), 'waiting');
  }
  assert.equal(await check([], 7), 'serving');
});

test('a restarted node that only remembers a leader is waiting', async () => {
  assert.equal(await check([starting], -1), 'waiting');
});
