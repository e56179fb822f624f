import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { connect as connectPlain } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type SecureContextOptions } from 'node:tls';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { certificateSource, followCertificates } from '#features/gateway/http/certificates.ts';
import { listen } from '#features/gateway/http/server.ts';
import { makeTempDir } from '../../../../support/nodes/temp-dir.ts';
import { until } from '../../../../support/nodes/until.ts';
import {
  type BareCertificate,
  type BareTerms,
  bareCertificate,
} from '../../../../support/samples/bare-certificates.ts';
import { revocationList } from '../../../../support/samples/revocation-lists.ts';

const host = '127.0.0.1';
const root = bareCertificate('root', { isAuthority: true });
const eve = bareCertificate('eve', { issuer: root });
const keyStore = (terms: BareTerms = {}): string => {
  const { key, certificate } = bareCertificate('node', { issuer: root, ...terms });
  return `${key}${certificate}`;
};

function stores() {
  const directory = makeTempDir();
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(directory, 'next'), content);
    renameSync(join(directory, 'next'), join(directory, name));
    return join(directory, name);
  };
  const properties: Record<string, string> = {
    'ssl.keystore.location': write('keys', keyStore()),
    'ssl.truststore.certificates': root.certificate,
    'ssl.client.auth': 'required',
    'millrace.ssl.crl.location': write('lists', revocationList(root, { revoked: [eve] })),
  };
  return { write, source: certificateSource(tlsSettings((key) => properties[key] ?? null, 'server')) };
}

test('HTTPS keeps its certificate until the new one is valid, and takes new lists meanwhile', async (t) => {
  const { write, source } = stores();
  const first = await source.load();
  const contexts: SecureContextOptions[] = [];
  const reasons: string[] = [];
  const server = { setSecureContext: (options: SecureContextOptions) => contexts.push(options) };
  using _ = followCertificates(server, source, first, (error) => reasons.push(String(error)), 10);
  // The watcher misses a change that comes before its first look at the file.
  const change = (name: string, content: string | Buffer, isSeen: () => boolean) =>
    until(() => isSeen() || !write(name, content));
  await change('keys', keyStore({ days: -1 }), () => /CN=node expired at/.test(reasons.join()));
  assert.equal(contexts.length, 0);
  await change('lists', revocationList(root, { number: 2 }), () => contexts.length > 0);
  assert.equal(contexts[0].cert, first.chain);
  const early = keyStore({ startDays: 1 });
  const validFromMs = new X509Certificate(early).validFromDate.getTime();
  const now = t.mock.method(Date, 'now', () => validFromMs - 200);
  await change('keys', early, () => /CN=node is not valid until/.test(reasons.join()));
  const count = reasons.length;
  await until(() => reasons.length > count + 2);
  assert.equal(contexts.length, 1);
  now.mock.mockImplementation(() => validFromMs);
  await until(() => contexts.length === 2);
  assert.ok(early.includes(contexts[1].cert as string));
});

test('HTTPS reports each refused handshake with its client and reason', async () => {
  const refusals: string[] = [];
  await using service = await listen({ host, port: 0, isEncrypted: true }, async () => new Response(), {
    certificates: stores().source,
    refused: (client, reason) => refusals.push(`${client}: ${reason}`),
  });
  const { port } = service;
  const withCertificate = (own?: BareCertificate) =>
    connect({ host, port, rejectUnauthorized: false, ...(own && { key: own.key, cert: own.certificate }) });
  const cases = [
    [() => withCertificate(eve), /not trusted: CERT_REVOKED/],
    [() => withCertificate(bareCertificate('stranger')), /not trusted/],
    [() => withCertificate(), /did not return a certificate/],
    [() => connectPlain({ host, port }).end('GET / HTTP/1.1\r\n\r\n'), /http request/],
  ] as const;
  // A probe that sends nothing is not refused.
  await new Promise((closed) => connectPlain({ host, port }).end().resume().on('close', closed));
  for (const [open, reason] of cases) {
    const socket = open().resume();
    socket.on('error', () => socket.destroy());
    await until(() => refusals.length > 0);
    assert.match(refusals[0], /^127\.0\.0\.1: the TLS handshake failed: /);
    assert.match(refusals.pop()!, reason);
    socket.destroy();
  }
});
