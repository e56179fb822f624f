/** Re-authentication of a connection whose responses share a buffer, as those of a replica fetcher do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import type { RpcAuthentication } from '#engine/rpc/rpc-authentication.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const lifetimeMs = 1000;
const begin: RpcAuthentication['begin'] = (request) =>
  request(apiKey.SaslAuthenticate, 1, emptyBytes).then(() => lifetimeMs);

for (const order of ['before', 'after']) {
  test(`re-authentication does not overwrite a response that arrives ${order} it begins`, async () => {
    const clock = new SteppedClock();
    let peer!: TransportEvents;
    let correlationId = 0;
    const respond = (fill: number, length: number): void => {
      const frame = Buffer.alloc(8 + length, fill);
      frame.writeInt32BE(4 + length);
      frame.writeInt32BE(correlationId++, 4);
      peer.receiveBuffer().set(frame);
      peer.received(frame.length);
    };
    const client = new RpcClient({
      clock,
      clientId: 'fetcher',
      maxResponseBytes: 4096,
      keptResponseBytes: 4096,
      authentication: { begin } as RpcAuthentication,
      connect(events, connected) {
        peer = events;
        queueMicrotask(connected);
        return { cork() {}, write() {}, uncork() {} } as unknown as Transport;
      },
    });
    const responses: (Uint8Array | null)[] = [];
    client.send(apiKey.Fetch, 4, emptyBytes, 30_000, (response) => responses.push(response));
    await nextTurn();
    respond(1, 100);
    await nextTurn();
    if (order === 'before') respond(2, 500);
    clock.advance(lifetimeMs);
    if (order === 'after') respond(2, 500);
    respond(3, 100);
    assert.deepEqual(responses, [new Uint8Array(500).fill(2)]);
  });
}
