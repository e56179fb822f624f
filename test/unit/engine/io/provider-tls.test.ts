import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { providerTls } from '#engine/io/provider-tls.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { bareCertificate } from '../../../support/samples/bare-certificates.ts';

test("requests share the context of a provider's truststore, which only a good file replaces", async () => {
  const file = join(makeTempDir(), 'trust');
  let nowMs = 0;
  const tls = () => providerTls({ 'ssl.truststore.location': file }, () => nowMs);
  const later = (text: string) => {
    writeFileSync(file, text);
    nowMs += 1000;
    return tls();
  };
  const authority = (days: number): string => bareCertificate('sso', { isAuthority: true, days }).certificate;
  assert.match((await tls()).problem!, /options of the login module cannot be used/);
  const good = authority(100);
  const [first, second] = await Promise.all([later(good), tls()]);
  assert.equal(first.problem, null);
  assert.ok(first.options !== null && second === first && (await tls()) === first);
  assert.equal(first.options.ca!.length, 1, "the truststore replaces Node's own CAs");
  assert.equal((await later(good)).options, first.options);
  for (const text of [good.slice(0, 200), authority(-1)]) {
    const { options, problem } = await later(text);
    assert.equal(options, first.options);
    assert.match(problem!, /changed stores of the login module are not used/);
  }
  const renewed = await later(authority(200));
  assert.notEqual(renewed.options!.secureContext, first.options.secureContext);
  assert.equal(renewed.problem, null);
});
