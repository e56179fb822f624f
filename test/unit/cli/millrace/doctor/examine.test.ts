import assert from 'node:assert/strict';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { examine, type Finding } from '#cli/millrace/doctor/examine.ts';
import { freePort } from '../../../../support/nodes/free-port.ts';

/** This key is used only by this test's server. */
const key = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgFF0cudCM5UjWJCW1
VIv1ZiGCM/Zbi1zwSpR404kUdoehRANCAATEgL9cjstnQXqPh4M1MlpGi/4A8Imj
/3UFmUZX6NvLCOWZn1IyHWEcWFTONYNUSVs1Blr47FxHqAriTLX85eKG
-----END PRIVATE KEY-----
`;
const certificate = `-----BEGIN CERTIFICATE-----
MIIBiTCCAS+gAwIBAgIUdGKSHo5dBh/C5ZxfKnK3/xxDlfAwCgYIKoZIzj0EAwIw
GTEXMBUGA1UEAwwOYnJva2VyLmV4YW1wbGUwIBcNMjYxMjIzMTQzNjIxWhgPMjEy
NjExMjkxNDM2MjFaMBkxFzAVBgNVBAMMDmJyb2tlci5leGFtcGxlMFkwEwYHKoZI
zj0CAQYIKoZIzj0DAQcDQgAExIC/XI7LZ0F6j4eDNTJaRov+APCJo/91BZlGV+jb
ywjlmZ9SMh1hHFhUzjWDVElbNQZa+OxcR6gK4ky1/OXihqNTMFEwHQYDVR0OBBYE
FA7DG0lIzSJAXUglzS6i9mC2ku6bMB8GA1UdIwQYMBaAFA7DG0lIzSJAXUglzS6i
9mC2ku6bMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDSAAwRQIgHvL0soO5
HWusBZ80rSvVPcFpszK2cs/qHPCjys/vlZYCIQDsMGNdFYQbzq7XbclhWHCqbqbF
Awm2mEcXk8himUCKkA==
-----END CERTIFICATE-----
`;

async function listening(server: Server, t: TestContext): Promise<number> {
  t.after(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

async function findingsAt(port: number, host = '127.0.0.1'): Promise<Finding[]> {
  return Array.fromAsync(examine({ host, port }, () => null));
}

test('a closed port is distinguished from one that speaks another protocol', async (t) => {
  const tls = await listening(createTlsServer({ key, cert: certificate }), t);
  const http = await listening(
    createHttpServer((_, response) => response.end('no broker')),
    t,
  );
  const mute = await listening(
    createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => socket.destroy());
    }),
    t,
  );
  const expected: readonly (readonly [number, RegExp, RegExp])[] = [
    [await freePort(), /^nothing listens on 127\.0\.0\.1:\d+$/, /`listeners`/],
    [tls, /speaks TLS, with a certificate for broker\.example/, /security\.protocol=SSL/],
    [http, /is a web server/, /port of `listeners`/],
    [mute, /does not speak Kafka's protocol/, /no proxy/],
  ];
  for (const [port, what, advice] of expected) {
    const findings = await findingsAt(port);
    assert.equal(findings.length, 1);
    assert.equal(findings[0]!.isGood, false);
    assert.match(findings[0]!.what, what);
    assert.match(findings[0]!.advice!, advice);
  }
});

test('an unresolvable host name is reported as such', async () => {
  const [finding] = await findingsAt(9092, 'no-such-host.invalid');
  assert.match(finding!.what, /cannot resolve the name no-such-host\.invalid/);
});
