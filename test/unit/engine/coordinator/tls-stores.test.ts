import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { expiryWarnings } from '#engine/base/certificate-expiry.ts';
import { clientPrefix } from '#engine/base/mirror.ts';
import type { CertificateExpiry, StoreWarning } from '#engine/base/tls.ts';
import { TlsStores } from '#engine/coordinator/tls-stores.ts';
import { threadTls } from '#engine/io/net/native-tls.ts';
import { pemText } from '#engine/io/tls/pem.ts';
import { parseRevocationFile } from '#engine/io/tls/revocation-file.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { strimziValidator } from '#engine/metadata/config/guard-classes.ts';
import { der, sequence } from '#features/common/certificates/der-writer.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';
import { type BareTerms, bareCertificate, extension } from '../../../support/samples/bare-certificates.ts';
import { revocationList as list, listInPem } from '../../../support/samples/revocation-lists.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

const skip = threadTls() === null && 'tls.c was not compiled';
const [root, other, namesake] = ['root', 'other', 'root'].map((name) => bareCertificate(name, { isAuthority: true }));
const middle = bareCertificate('middle', { isAuthority: true, issuer: root });
const keyStore = (terms: BareTerms = {}): string => {
  const { key, certificate } = bareCertificate('node', { issuer: root, ...terms });
  return `${key}${certificate}`;
};
type Files = Partial<Record<'keys' | 'trust' | 'lists', string | Buffer>>;
const good = { keys: keyStore(), trust: root.certificate, lists: list(root) };
const both = (...parts: Buffer[]): Buffer => Buffer.concat(parts);

const textsOf = (isRejection: boolean) => (all: readonly StoreWarning[]) =>
  all.filter((each) => each.isRejection === isRejection).map(({ text }) => text);
const [rejectionWarnings, storeWarnings] = [textsOf(true), textsOf(false)];

async function start(t: TestContext, first: Files = {}, more: Record<string, string> = {}) {
  const directory = makeTempDir();
  const write = (files: Files): void => {
    for (const [name, content] of Object.entries({ ...good, ...files })) writeFileSync(join(directory, name), content);
  };
  write(first);
  const own = {
    'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
    'ssl.keystore.location': join(directory, 'keys'),
    'ssl.truststore.location': join(directory, 'trust'),
    'ssl.client.auth': 'required',
    'millrace.ssl.crl.location': join(directory, 'lists'),
    ...more,
  };
  const config = parseBrokerConfig(new Map([...builtInProperties(), ...Object.entries(own)]));
  const seen = {
    dated: [] as readonly CertificateExpiry[],
    warnings: [] as readonly StoreWarning[],
    renewals: 0,
    logger: new MemoryLogger(),
  };
  const stores = new TlsStores({
    config,
    logger: seen.logger,
    renewed: () => seen.renewals++,
    dated: (dated, warnings) => Object.assign(seen, { dated, warnings }),
    checkIntervalMs: 3_600_000,
  });
  t.after(() => stores.close());
  await stores.load();
  /** Resolves to the reason for which the files were rejected, which is empty if they are used. */
  const reload = async (files: Files): Promise<string> => {
    write(files);
    stores.imageChanged({ configs: () => new Map() });
    await stores.settled;
    return rejectionWarnings(seen.warnings).join();
  };
  return { seen, reload, stores, directory };
}

const indirect = extension('2.5.29.28', sequence(der(0x84, Buffer.from([0xff]))), true);
const truncatedCa = `${root.certificate}${other.certificate.slice(0, 200)}`;
/** Files with which a node starts and warns, but which never replace good ones. */
const unusable: [Files, RegExp][] = [
  [{ lists: list(root, { startMinutes: 600 }) }, /list of CN=root is dated .* ahead of this node's clock/],
  [{ lists: list(root, { endMinutes: -1 }) }, /list of CN=root expired at/],
  [{ lists: list(namesake) }, /list of CN=root is not signed by the CA of that name/],
  [{ lists: list(other) }, /no complete revocation list of CN=root|no list of any CA in the truststore/],
  [{ lists: list(root, { number: 2, baseNumber: 1 }) }, /delta list/],
  [{ lists: list(root, { extensions: [indirect] }) }, /list of CN=root is indirect/],
  [{ lists: list(root, { extensions: [extension('1.2.3', sequence(), true)] }) }, /critical extension 1.2.3/],
  [
    { lists: both(list(root), list(other).subarray(0, 90)) },
    /lists has bytes from position \d+ that are no whole list/,
  ],
  [{ keys: keyStore({ startDays: 1 }) }, /certificate of CN=node is not valid until/],
  [{ keys: keyStore({ days: -1 }) }, /certificate of CN=node .*expired at/],
  [{ keys: `${good.keys}${root.certificate.slice(0, 200)}` }, /keys has an incomplete PEM block/],
  [{ trust: truncatedCa }, /trust has an incomplete PEM block/],
  [
    { trust: bareCertificate('root', { isAuthority: true, renews: root, startDays: 1 }).certificate },
    /CN=root is not valid until/,
  ],
  [
    { trust: bareCertificate('root', { isAuthority: true, renews: root, days: -1 }).certificate },
    /CN=root .*expired at/,
  ],
];

test('a file that is unusable or not valid yet never replaces a good one', { skip }, async (t) => {
  const { seen, reload } = await start(t);
  assert.deepEqual(storeWarnings(seen.warnings), []);
  for (const [files, reason] of unusable) assert.match(await reload(files), reason);
  assert.equal(seen.renewals, 0);
  assert.equal(await reload({ lists: list(root, { startMinutes: 5 }) }), '');
  assert.equal(seen.renewals, 1);
});

test('a node starts with such a file, and warns in its log and its status', { skip }, async (t) => {
  const withoutEffect: [Files, RegExp][] = [
    [{ trust: `${root.certificate}${listInPem(list(root))}` }, /block X509 CRL, which is not used/],
    [{ trust: `${root.certificate}${pemText('PKCS7', 'AAAA')}` }, /block PKCS7, which is not used/],
    [{ trust: `${root.certificate}${other.certificate}` }, /no complete revocation list of CN=other, whose/],
    [{ trust: `${root.certificate}${middle.certificate}` }, /no complete revocation list of CN=middle, whose/],
    [{ lists: both(listInPem(list(root)), Buffer.from(root.certificate)) }, /not used: CERTIFICATE/],
    [{ lists: both(list(root), list(root, { number: 5, baseNumber: 4 })) }, /without the complete list number 4/],
  ];
  for (const [files, reason] of [...unusable, ...withoutEffect]) {
    const { dated, warnings, logger } = (await start(t, files)).seen;
    assert.match([...storeWarnings(warnings), ...expiryWarnings(dated, Date.now())].join(), reason);
    assert.match(JSON.stringify(logger.lines.filter(({ level }) => level === 'warn')), reason);
  }
});

test('a fault that a node has started with does not keep its other files from being renewed', { skip }, async (t) => {
  const { seen, reload } = await start(t, { trust: truncatedCa, lists: list(root, { endMinutes: -2 }) });
  assert.equal(await reload({ trust: truncatedCa, lists: list(root, { endMinutes: -1 }) }), '');
  assert.equal(await reload({ trust: other.certificate }), '');
  assert.equal(await reload({ trust: other.certificate, lists: list(other) }), '');
  assert.deepEqual([seen.renewals, storeWarnings(seen.warnings)], [3, []]);
});

test('a certificate from a clock that is ahead is used once it is valid, without a further change', async (t) => {
  const { seen, reload } = await start(t);
  const keys = keyStore({ startDays: 1 });
  const validFromMs = new X509Certificate(keys).validFromDate.getTime();
  const now = t.mock.method(Date, 'now', () => validFromMs - 200);
  assert.match(await reload({ keys }), /not valid until/);
  assert.equal(seen.renewals, 0);
  now.mock.mockImplementation(() => validFromMs);
  await until(() => seen.renewals === 1 && rejectionWarnings(seen.warnings).length === 0);
});

test('a list is used from the moment when it is only 15 minutes ahead', { skip }, async (t) => {
  const { reload } = await start(t);
  const lists = list(root, { startMinutes: 600 });
  const usableFromMs = parseRevocationFile(lists).lists[0].thisUpdateMs - 15 * 60_000;
  const now = t.mock.method(Date, 'now', () => usableFromMs - 1000);
  assert.match(await reload({ lists }), /ahead of this node's clock/);
  now.mock.mockImplementation(() => usableFromMs);
  assert.equal(await reload({ lists }), '');
});

test('a list that no listener uses, and an unreadable truststore of an OAuth handler, are reported', async (t) => {
  const prefix = 'listener.name.plaintext.oauthbearer.sasl';
  const { seen } = await start(
    t,
    {},
    {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT',
      [`${prefix}.server.callback.handler.class`]: strimziValidator,
      [`${prefix}.jaas.config`]:
        'a.B required oauth.jwks.endpoint.uri="https://127.0.0.1:1" oauth.ssl.truststore.location="/absent";',
    },
  );
  assert.match(
    storeWarnings(seen.warnings).join(),
    /handler of PLAINTEXT cannot be read: .*absent.*crl.location has no effect/,
  );
});

test('a rejected keystore does not hold back a new list, unless that is unusable too', { skip }, async (t) => {
  const { seen, reload, stores } = await start(t);
  const before = stores.materials.get('PLAINTEXT')!;
  const keys = keyStore({ startDays: 1 });
  for (const lists of [good.lists, list(root, { endMinutes: -1 })]) assert.notEqual(await reload({ keys, lists }), '');
  assert.equal(seen.renewals, 0);
  assert.match(await reload({ keys, lists: list(root, { number: 2 }) }), /CN=node is not valid until/);
  const { chain, crls } = stores.materials.get('PLAINTEXT')!;
  assert.deepEqual([seen.renewals, chain], [1, before.chain]);
  assert.notEqual(crls!.digest, before.crls!.digest);
});

const https = { 'millrace.http.listeners': 'https://127.0.0.1:1' };

test('HTTPS reports its rejected files, and lists only if it asks for certificates', { skip }, async (t) => {
  const lists = both(good.lists, list(root, { number: 2, baseNumber: 1 }));
  const { seen, reload } = await start(t, { lists }, https);
  assert.deepEqual(seen.warnings, []);
  assert.match(await reload({ lists, keys: keyStore({ days: -1 }) }), /of PLAINTEXT, http cannot be used: .*expired/);
  assert.deepEqual(
    expiryWarnings(seen.dated, Date.now()).filter((text) => text.includes('expired')),
    [],
  );
  const asking = await start(t, { lists }, { ...https, 'listener.name.http.ssl.client.auth': 'required' });
  assert.match(storeWarnings(asking.seen.warnings).join(), /delta list of CN=root is not used.*\(http\)/);
});

test('a node without any certificate reports an unreadable truststore', async (t) => {
  const prefix = 'listener.name.plaintext.oauthbearer.sasl';
  const warningsWith = async (options: string): Promise<string[]> => {
    const { seen } = await start(
      t,
      {},
      {
        'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
        [`${prefix}.server.callback.handler.class`]: strimziValidator,
        [`${prefix}.jaas.config`]: `a.B required oauth.client.id="kafka" ${options};`,
      },
    );
    assert.deepEqual(seen.dated, []);
    return storeWarnings(seen.warnings);
  };
  const unreadable = 'oauth.jwks.endpoint.uri="https://127.0.0.1:1" oauth.ssl.truststore.location="/absent"';
  assert.match((await warningsWith(unreadable)).join(), /^the certificates of .* cannot be read: .*absent/);
});

test("the date of a node's last certificate is no longer reported once its mirror is deleted", async (t) => {
  const { seen, stores } = await start(
    t,
    {},
    { 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT' },
  );
  const datesWith = async (clusterWide: ReadonlyMap<string, string>): Promise<number> => {
    stores.imageChanged({ configs: (_type, name) => (name === '' ? clusterWide : new Map()) });
    await stores.settled;
    return seen.dated.length;
  };
  const properties = JSON.stringify({ 'ssl.truststore.certificates': root.certificate });
  assert.equal(await datesWith(new Map([[`${clientPrefix}east`, properties]])), 1);
  assert.equal(await datesWith(new Map()), 0);
});
