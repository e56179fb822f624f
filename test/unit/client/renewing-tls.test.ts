import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renewingTls } from '#client/renewing-tls.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { makeAuthority } from '#features/common/certificates/issue.ts';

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
