import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renewingTls } from '#client/renewing-tls.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { makeAuthority } from '#features/common/certificates/issue.ts';
import { type BareTerms, bareCertificate } from '../../support/samples/bare-certificates.ts';

test('new connections follow a changed truststore, and keep the last one that could be read', async () => {
  let [store, nowMs, readCount] = ['half written', 0, 0];
  const load = () => {
    readCount++;
    return loadMaterial(tlsSettings((key) => (key === 'ssl.truststore.certificates' ? store : null)));
  };
  const tls = renewingTls(load, () => nowMs);
  const later = (text: string) => {
    [store, nowMs] = [text, nowMs + 1000];
    return tls();
  };
  await assert.rejects(tls());
  store = makeAuthority('old').certificate;
  const [first] = await Promise.all([tls(), tls()]);
  await tls();
  assert.equal(readCount, 2);
  assert.equal(await later(store), first);
  assert.equal(await later('half written'), first);
  assert.notEqual(await later(makeAuthority('new').certificate), first);
});

test('a certificate that has expired or is not valid yet does not replace a good one', async () => {
  let [own, nowMs] = [bareCertificate('client'), 0];
  const texts = (): Record<string, string> => ({
    'ssl.keystore.key': own.key,
    'ssl.keystore.certificate.chain': own.certificate,
  });
  const tls = renewingTls(
    () => loadMaterial(tlsSettings((key) => texts()[key] ?? null)),
    () => nowMs,
  );
  const later = (terms: BareTerms) => {
    [own, nowMs] = [bareCertificate('client', terms), nowMs + 1000];
    return tls();
  };
  const first = await tls();
  for (const terms of [{ days: -1 }, { startDays: 1 }]) assert.equal(await later(terms), first);
  assert.notEqual(await later({}), first);
});
