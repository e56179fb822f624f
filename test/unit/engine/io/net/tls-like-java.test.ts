import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectPlain, createServer } from 'node:net';
import { describe, it, type TestContext, test } from 'node:test';
import { type ConnectionOptions, connect } from 'node:tls';
import type { TlsMaterial } from '#engine/base/tls.ts';
import type { Transport } from '#engine/base/transport.ts';
import { listen } from '#engine/io/net/listener.ts';
import { threadTls } from '#engine/io/net/native-tls.ts';
import { matchesAsInJava } from '#engine/io/net/server-identity.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';
import { TlsServer } from '#engine/io/net/tls-server.ts';
import { readKeyStore } from '#engine/io/tls/stores.ts';
import { checkMutualTrust } from '#engine/io/tls/trial-handshake.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { until } from '../../../../support/nodes/until.ts';
import { type BareCertificate, bareCertificate } from '../../../../support/samples/bare-certificates.ts';
import { MemoryEvents } from '../../../../support/worlds/memory-events.ts';

const host = '127.0.0.1';
const certificates = new TestCertificates();
const authority = (name: string, terms = {}) => bareCertificate(name, { isAuthority: true, ...terms });
const [old, next, stranger] = [authority('ca'), authority('ca'), authority('ca')];

async function serve(t: TestContext, material: TlsMaterial) {
  const outcomes: string[] = [];
  const transports: Transport[] = [];
  const { port, close } = await listen({
    host,
    port: 0,
    tls: new TlsServer(material, (_, reason) => outcomes.push(reason)),
    accept: (transport) => {
      transports.push(transport);
      t.after(() => transport.destroy());
      return Object.assign(new MemoryEvents(), { secured: () => outcomes.push('accepted') });
    },
    failed: (error) => assert.fail(error),
  }).then((listener) => ({ port: listener.port, close: () => listener.close(() => {}) }));
  t.after(close);
  const open = async (options: ConnectionOptions) => {
    const client = connect({ host, port, rejectUnauthorized: false, ...options });
    // A refused client is reset.
    client.on('error', () => {});
    t.after(() => client.destroy());
    await until(() => outcomes.length > 0);
    return { client, outcome: outcomes.pop()! };
  };
  return { port, transports, open };
}

async function outcomeOf(t: TestContext, trusted: BareCertificate[], chain: BareCertificate[], allowsWeak = false) {
  const { open } = await serve(
    t,
    certificates.material('node', [host], {
      clientCertificates: 'required',
      trusted: trusted.map(({ certificate }) => certificate),
      allowsWeakCertificates: allowsWeak,
    }),
  );
  const cert = chain.map(({ certificate }) => certificate).join('');
  return (await open({ key: chain[0].key, cert, ciphers: 'DEFAULT:@SECLEVEL=0' })).outcome;
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('certificate chains', { skip: threadTls() === null && 'tls.c was not compiled' }, () => {
  it('are verified against every CA that has the name of the issuer', async (t) => {
    for (const issuer of [old, next]) {
      const middle = authority('middle', { issuer });
      assert.equal(await outcomeOf(t, [old, next], [bareCertificate('ann', { issuer })]), 'accepted');
      assert.equal(await outcomeOf(t, [old, next], [bareCertificate('ann', { issuer: middle }), middle]), 'accepted');
    }
    const foreign = bareCertificate('eve', { issuer: stranger });
    for (const allowsWeak of [false, true]) {
      assert.match(await outcomeOf(t, [old, next], [foreign], allowsWeak), /not trusted.*CN=eve/);
      assert.match(await outcomeOf(t, [old, next], [foreign, stranger], allowsWeak), /not trusted/);
    }
  });

  it('may consist of a trusted self-signed certificate, which cannot issue others', async (t) => {
    const own = bareCertificate('ann');
    assert.equal(await outcomeOf(t, [own], [own]), 'accepted');
    assert.match(await outcomeOf(t, [own], [bareCertificate('ann')]), /not trusted/);
    assert.match(await outcomeOf(t, [own], [bareCertificate('eve', { issuer: own })]), /not trusted/);
    const leaf = bareCertificate('ann', { issuer: old });
    assert.match(await outcomeOf(t, [old], [bareCertificate('eve', { issuer: leaf }), leaf]), /not trusted/);
  });

  it('need the extended key usage only in the certificate of the peer', async (t) => {
    const middle = authority('middle', { issuer: old, isOnlyForServers: true });
    assert.equal(await outcomeOf(t, [old], [bareCertificate('ann', { issuer: middle }), middle]), 'accepted');
    assert.match(
      await outcomeOf(t, [old], [bareCertificate('ann', { issuer: old, isOnlyForServers: true })]),
      /purpose/,
    );
  });

  it('may have an expired root or a short key only if weak certificates are allowed', async (t) => {
    const aged = authority('aged', { days: -1 });
    const ofAged = bareCertificate('ann', { issuer: aged });
    const short = bareCertificate('short', { issuer: old, rsaBits: 1024 });
    assert.match(await outcomeOf(t, [aged], [ofAged]), /has expired \(\/CN=aged\)/);
    assert.match(await outcomeOf(t, [old], [short]), /too weak \(\/CN=short\)/);
    assert.equal(await outcomeOf(t, [aged], [ofAged], true), 'accepted');
    assert.equal(await outcomeOf(t, [old], [short], true), 'accepted');
  });

  it('never have an RSA key of less than 1,024 bits', async (t) => {
    const short = bareCertificate('short', { issuer: old, rsaBits: 1000 });
    assert.match(await outcomeOf(t, [old], [short], true), /too weak \(\/CN=short\)/);
    const middle = authority('middle', { issuer: old, rsaBits: 1000 });
    const ofMiddle = bareCertificate('ann', { issuer: middle });
    assert.match(await outcomeOf(t, [old], [ofMiddle, middle], true), /too weak \(\/CN=middle\)/);
  });

  it('never have an expired certificate that is not in the trust store', async (t) => {
    const middle = authority('middle', { issuer: old, days: -1 });
    const ofMiddle = bareCertificate('ann', { issuer: middle });
    assert.match(await outcomeOf(t, [old], [ofMiddle, middle], true), /has expired \(\/CN=middle\)/);
    const expired = bareCertificate('ann', { issuer: old, days: -1 });
    assert.match(await outcomeOf(t, [old], [expired], true), /has expired \(\/CN=ann\)/);
  });

  it('may have a renewed intermediate, also after its trusted copy expires while the listener runs', async (t) => {
    const first = authority('middle', { issuer: old, days: 1 });
    const renewed = authority('middle', { issuer: old, renews: first });
    const expired = authority('middle', { issuer: old, renews: first, days: -1 });
    const ann = bareCertificate('ann', { issuer: renewed });
    assert.equal(await outcomeOf(t, [old, expired], [ann, renewed]), 'accepted');
    assert.match(await outcomeOf(t, [old, expired], [ann, expired]), /has expired/);
    const server = new TlsServer(
      certificates.material('node', [host], { trusted: [old.certificate, first.certificate] }),
      assert.fail,
    );
    const { native } = server;
    assert.equal(server.native, native);
    const laterMs = Date.now() + 2 * 86_400_000;
    t.mock.method(Date, 'now', () => laterMs);
    assert.notEqual(server.native, native);
  });

  it('are followed by a close_notify alert when the server closes the connection', async (t) => {
    const { port, transports, open } = await serve(t, certificates.material('node', [host]));
    const chunks: Buffer[] = [];
    const relay = createServer((near) => {
      const far = connectPlain(port, host).on('data', (chunk: Buffer) => chunks.push(chunk));
      near.pipe(far).pipe(near);
      // Either side may be reset at the end.
      for (const socket of [near, far]) socket.on('error', () => {});
    }).listen(0, host);
    t.after(() => relay.close());
    await once(relay, 'listening');
    // TLS 1.2 shows the type of a record.
    const { client } = await open({ port: (relay.address() as { port: number }).port, maxVersion: 'TLSv1.2' });
    transports[0].destroy();
    await once(client.resume(), 'close');
    const bytes = Buffer.concat(chunks);
    let type = 0;
    for (let at = 0; at < bytes.length; at += 5 + bytes.readUInt16BE(at + 3)) type = bytes[at];
    assert.equal(type, 21);
  });
});

test('a listener offers the DHE suites', async (t) => {
  const { key, certificate: chain } = bareCertificate('node', { rsaBits: 2048 });
  const ciphers = 'DHE-RSA-AES128-GCM-SHA256';
  const { open } = await serve(t, certificates.material(null, [], { key, chain, ciphers }));
  assert.equal((await open({ ciphers, maxVersion: 'TLSv1.2' })).outcome, 'accepted');
});

test('a broker can rotate to a CA of the same name, and sends the CA that signed its certificate', async () => {
  const of = (issuer: BareCertificate, trusted: BareCertificate[]) => {
    const { key, certificate: chain } = bareCertificate('node', { issuer });
    const terms = { key, chain, trusted: trusted.map(({ certificate }) => certificate) };
    return certificates.material(null, [], { ...terms, clientCertificates: 'required' });
  };
  await checkMutualTrust(of(old, [old, next]), of(next, [old, next]));
  await assert.rejects(checkMutualTrust(of(old, [old]), of(next, [old, next])));
  const { key, chain } = of(next, []);
  const stored = `${chain}${old.certificate}${next.certificate}`;
  const entry = await readKeyStore({ location: null, password: null, keyPassword: null, key, certificates: stored });
  assert.equal(entry?.chain.replaceAll('\n', ''), `${chain}${next.certificate}`.replaceAll('\n', ''));
});

test('wildcards match the host names that they match in Java', () => {
  const cases: [string, string, boolean][] = [
    ['kafka-1.kafka-headless', '*.kafka-headless', true],
    ['Kafka-1.Kafka-Headless.', '*.kafka-headless', true],
    ['kafka-1.prod.svc', 'kafka-*.*.svc', true],
    ['a-b-c.svc', 'a*b*c.svc', true],
    ['ab.svc', 'ab*b.svc', false],
    ['kafka-headless', '*.kafka-headless', false],
    ['a.b.kafka-headless', '*.kafka-headless', false],
    ['kafka-1.other', '*.kafka-headless', false],
    ['kafka', '*', false],
    ['kafka.svc', 'kafka.*', false],
    ['kafka_1.svc', '*.svc', false],
  ];
  for (const [name, pattern, matches] of cases) assert.equal(matchesAsInJava(name, pattern), matches, name);
  const client = new TlsClient(certificates.material(null));
  const check = (name: string, subject: string, hosts: string[]) =>
    client.checkIdentity(name, new X509Certificate(certificates.material(subject, hosts).chain!).raw);
  assert.equal(check('kafka-1.headless', 'node', ['other', '*.headless']), undefined);
  assert.equal(check('kafka-1.headless', '*.headless', []), undefined);
  assert.ok(check('kafka-1.headless', '*.headless', ['other']));
  assert.ok(check('kafka-1.headless', 'node', ['other, DNS:*.headless']));
  assert.ok(check('127.0.0.1', 'node', ['*.0.0.1']));
});
