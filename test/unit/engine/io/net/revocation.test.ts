import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { listen } from '#engine/io/net/listener.ts';
import { threadTls } from '#engine/io/net/native-tls.ts';
import { TlsServer } from '#engine/io/net/tls-server.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { der, sequence } from '#features/common/certificates/der-writer.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { until } from '../../../../support/nodes/until.ts';
import { type BareCertificate, bareCertificate, extension } from '../../../../support/samples/bare-certificates.ts';
import { revocationList as list } from '../../../../support/samples/revocation-lists.ts';
import { MemoryEvents } from '../../../../support/worlds/memory-events.ts';

const host = '127.0.0.1';
const certificates = new TestCertificates();
const keyStore = certificates.keyStore('node', [host]);
const root = bareCertificate('root', { isAuthority: true });
const middle = bareCertificate('middle', { isAuthority: true, issuer: root });
const [ann, bob, eve] = ['ann', 'bob', 'eve'].map((name) => bareCertificate(name, { issuer: root }));
const [kim, lee] = ['kim', 'lee'].map((name) => bareCertificate(name, { issuer: middle }));

/** Returns a function that connects with a chain, and resolves to `accepted` or the logged reason and the alert. */
async function serve(t: TestContext, trusted: BareCertificate[], lists: Buffer[], isNative = true) {
  const file = join(certificates.directory, 'lists');
  writeFileSync(file, Buffer.concat(lists));
  const properties: Record<string, string> = {
    'ssl.keystore.location': keyStore,
    'ssl.truststore.certificates': trusted.map(({ certificate }) => certificate).join(''),
    'ssl.client.auth': 'required',
    'millrace.ssl.crl.location': file,
  };
  const outcomes: string[] = [];
  const material = await loadMaterial(tlsSettings((key) => properties[key] ?? null, 'server'));
  const tls = new TlsServer(material, (client, reason) => outcomes.push(`${client}: ${reason}`));
  if (!isNative) Object.defineProperty(tls, 'native', { value: null });
  const listener = await listen({
    host,
    port: 0,
    tls,
    accept: (transport) => {
      t.after(() => transport.destroy());
      return Object.assign(new MemoryEvents(), { secured: () => outcomes.push('accepted') });
    },
    failed: (error) => assert.fail(error),
  });
  t.after(() => listener.close(() => {}));
  return async (...chain: BareCertificate[]): Promise<string> => {
    const own = chain.length > 0 && { key: chain[0].key, cert: chain.map(({ certificate }) => certificate).join('') };
    const client = connect({ host, port: listener.port, rejectUnauthorized: false, ...own }).resume();
    t.after(() => client.destroy());
    const alert = once(client, 'close').then(
      () => 'no alert',
      (error: NodeJS.ErrnoException) => error.code,
    );
    await until(() => outcomes.length > 0);
    const outcome = outcomes.pop()!;
    return outcome === 'accepted' ? outcome : `${outcome}; ${await alert}`;
  };
}

test("Node's TLS logs why it refuses a certificate, and keeps the complete list beside a newer delta list", async (t) => {
  const delta = list(root, { number: 2, baseNumber: 1, startMinutes: -1 });
  const open = await serve(t, [root], [list(root, { revoked: [eve] }), delta], false);
  assert.equal(await open(ann), 'accepted');
  assert.match(await open(eve), /^127.0.0.1: the client's certificate is not trusted: CERT_REVOKED/);
  assert.match(await open(bareCertificate('stranger')), /not trusted/);
  assert.match(await open(), /did not return a certificate.*CERTIFICATE_REQUIRED/);
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: it only groups tests
describe('revocation lists', { skip: threadTls() === null && 'tls.c was not compiled' }, () => {
  it('refuse a client with a reason for the log and an alert', async (t) => {
    const open = await serve(t, [root], [list(root, { revoked: [eve] })]);
    assert.equal(await open(ann), 'accepted');
    assert.match(await open(eve), /^127.0.0.1: .*certificate revoked \(\/CN=eve\).*ALERT_CERTIFICATE_REVOKED/);
    assert.match(await open(bareCertificate('stranger')), /not trusted.*CN=stranger.*UNKNOWN_CA/);
    assert.match(await open(kim, middle), /unable to get certificate CRL \(\/CN=kim\)/);
  });

  it('may be dated up to 15 minutes ahead, but end on time', async (t) => {
    const ahead = await serve(t, [root], [list(root, { revoked: [eve], startMinutes: 14 })]);
    assert.equal(await ahead(ann), 'accepted');
    assert.match(await ahead(eve), /revoked/);
    assert.match(await (await serve(t, [root], [list(root, { startMinutes: 60 })]))(ann), /CRL is not yet valid/);
    assert.match(await (await serve(t, [root], [list(root, { endMinutes: -1 })]))(ann), /CRL has expired/);
  });

  it('are extended by their delta lists, which also end holds until they expire', async (t) => {
    const complete = list(root, { revoked: [bob, eve] });
    const terms = { number: 2, baseNumber: 1, startMinutes: -30, revoked: [ann], released: [bob] };
    const open = await serve(t, [root], [complete, list(root, terms)]);
    assert.match(await open(ann), /revoked \(\/CN=ann\).*ALERT_CERTIFICATE_REVOKED/);
    assert.equal(await open(bob), 'accepted');
    assert.match(await open(eve), /revoked/);
    const late = await serve(t, [root], [complete, list(root, { ...terms, endMinutes: -1 })]);
    for (const each of [ann, bob]) assert.match(await late(each), /revoked/);
    assert.match(await (await serve(t, [root], [list(root, terms)]))(bob), /unable to get certificate CRL/);
  });

  it('are not changed by a delta list that is outdated or signed by another key', async (t) => {
    const terms = { baseNumber: 1, revoked: [ann], released: [bob] };
    const namesake = bareCertificate('root', { isAuthority: true });
    for (const delta of [list(root, { ...terms, number: 2 }), list(namesake, { ...terms, number: 4 })]) {
      const open = await serve(t, [root], [list(root, { number: 3, revoked: [bob] }), delta]);
      assert.equal(await open(ann), 'accepted');
      assert.match(await open(bob), /revoked/);
    }
  });

  it('revoke a client again after an older delta list with another distribution point has released it', async (t) => {
    // Active Directory gives delta lists a distribution point of their own, so their numbers cannot be compared.
    const point = extension('2.5.29.28', sequence(der(0x81, Buffer.from([0xff]))), true);
    const terms = { number: 2, baseNumber: 1, released: [bob], extensions: [point] };
    const complete = list(root, { number: 3, startMinutes: -60, revoked: [bob] });
    const open = async (startMinutes: number) =>
      (await serve(t, [root], [complete, list(root, { ...terms, startMinutes })]))(bob);
    assert.match(await open(-90), /revoked/);
    assert.equal(await open(-30), 'accepted');
    assert.match(await open(600), /revoked/, 'nor does one that is not valid yet release it');
  });

  it('need no root CA if the intermediate one is trusted', async (t) => {
    for (const trusted of [[middle], [root, middle]]) {
      const open = await serve(t, trusted, [list(middle, { revoked: [lee] })]);
      assert.equal(await open(kim, middle), 'accepted');
      assert.match(await open(lee, middle), /revoked/);
    }
  });

  it('revoke an intermediate CA, whether or not the truststore has it', async (t) => {
    for (const trusted of [[root], [middle], [root, middle]]) {
      assert.equal(await (await serve(t, trusted, [list(middle), list(root)]))(kim, middle), 'accepted');
      const open = await serve(t, trusted, [list(middle), list(root, { revoked: [middle] })]);
      assert.match(await open(kim, middle), /revoked \(\/CN=middle\)/);
    }
  });

  it('stay in force for a listener after newer versions of their file have been read', async (t) => {
    const opens = [];
    for (const each of [ann, bob, eve]) opens.push(await serve(t, [root], [list(root, { revoked: [each] })]));
    for (const [index, open] of opens.entries()) {
      for (const [at, each] of [ann, bob, eve].entries())
        assert.match(await open(each), at === index ? /revoked/ : /accepted/);
    }
  });

  it("with 300,000 entries are never parsed on the listener's thread", async (t) => {
    const parse = t.mock.method(
      process.getBuiltinModule('node:tls').createSecureContext().context.constructor.prototype,
      'addCRL',
    );
    const open = await serve(t, [root], [list(root, { fillerCount: 300_000, revoked: [eve] })]);
    assert.equal(await open(ann), 'accepted');
    assert.match(await open(eve), /revoked/);
    assert.equal(parse.mock.callCount(), 0);
    await (await serve(t, [root], [list(root)], false))(ann);
    assert(parse.mock.callCount() > 0, "Node's TLS calls the method that this test watches");
  });
});
