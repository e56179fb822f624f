import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handleSaslHandshake } from '#engine/broker/handlers/17-sasl-handshake.ts';
import type { AuthenticationResult } from '#engine/broker/peer-state.ts';
import type { ExchangePort, Peer, Request } from '#engine/broker/request.ts';
import { Authentication, type AuthenticationServices } from '#engine/broker/sasl-authentication.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { oauthClient } from '#engine/security/sasl/oauth-client.ts';
import { OauthServer } from '#engine/security/sasl/oauth-server.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

function setUp() {
  const logger = new MemoryLogger();
  const counted: string[] = [];
  const services = {
    logger,
    clock: { monotonicMs: () => 0, schedule: (_: number, run: () => void) => run() },
    sasl: { of: () => ({ failureDelayMs: 0 }) },
    count: (result: string) => counted.push(result),
  } as unknown as AuthenticationServices;
  const peer = { identity: { host: '10.0.0.1', listenerName: 'CLIENTS' } } as Peer;
  const exchange = { releaseRequest: () => {}, abort: () => {} } as unknown as ExchangePort;
  return { counted, services, peer, exchange, lines: () => logger.lines.map(({ fields }) => fields) };
}

test('an invalid token is logged and counted once, even if its client leaves after the challenge', async () => {
  const { counted, services, peer, exchange, lines } = setUp();
  const server = new OauthServer({ check: async () => 'it has expired' });
  const authentication = new Authentication(services, peer, { mechanism: 'OAUTHBEARER', server, takesFrames: false });
  const send = (message: Uint8Array) =>
    new Promise<AuthenticationResult>((resolve) => authentication.take(message, exchange, resolve));
  const expected = [
    [{ client: '10.0.0.1', listener: 'CLIENTS', reason: 'OAUTHBEARER: it has expired' }],
    ['failedAuthentications'],
  ];
  assert.equal((await send(oauthClient('a.b.c', new Map()).first())).kind, 'response');
  assert.deepEqual([lines(), counted], expected);
  assert.equal((await send(Uint8Array.of(1))).kind, 'refused');
  assert.deepEqual([lines(), counted], expected);
});

test('a SASL client of a listener without SASL gets its error, and the log says why', () => {
  const { services, peer, exchange, lines } = setUp();
  const request = { peer: { ...peer, isAuthenticated: true }, version: 1, exchange } as Request;
  const responses: object[] = [];
  handleSaslHandshake({ mechanism: 'PLAIN' }, request, services, (response) => void responses.push(response));
  assert.deepEqual(responses, [{ errorCode: errorCode.ILLEGAL_SASL_STATE, mechanisms: [] }]);
  assert.match(JSON.stringify(lines()), /10.0.0.1.*the listener does not use SASL/);
});
