import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { NoResponse } from '#client/errors.ts';
import { parseRevocationFile } from '#engine/io/tls/revocation-file.ts';
import { readRevocationLists } from '#engine/io/tls/revocation-lists.ts';
import { clientSettings } from '#features/common/connect.ts';
import { brokerConditions } from '#features/health/conditions.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until } from '../../support/nodes/until.ts';

const demand = '-Dcom.sun.net.ssl.checkRevocation=true';

test("Java's demand for revocation checks needs a list", async () => {
  await assert.rejects(readRevocationLists(undefined, demand), /set millrace.ssl.crl.location/);
});

test('a certificate is refused once the list names it, a broken list does not admit it again, and an expired one warns', async (t) => {
  if (findProgram('openssl') === null && !skipForWant(t, 'openssl')) return;
  const certificates = new TestCertificates();
  const at = (name: string) => join(certificates.directory, name);
  const openssl = (line: string) => execFileSync('openssl', line.split(' '), { cwd: at('.'), stdio: 'pipe' });
  const ca = 'ca -config ca.cnf -cert authority.pem -keyfile ca.key -md sha256 -crldays 5';
  writeFileSync(at('ca.cnf'), '[ca]\ndefault_ca=own\n[own]\ndatabase=index\n');
  writeFileSync(at('ca.key'), certificates.authority.key);
  writeFileSync(at('index'), '');
  openssl(`${ca} -gencrl -out first.pem`);
  openssl('crl -in first.pem -outform DER -out list');
  const properties = {
    ...certificates.properties(certificates.keyStore('node', ['127.0.0.1'])),
    'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:SSL',
    'ssl.client.auth': 'required',
    'millrace.ssl.crl.location': at('list'),
  };
  await using node = await startMillrace({ properties, env: { KAFKA_OPTS: demand } });
  const isServed = async (keyStore: string): Promise<boolean> => {
    const own = new Map(Object.entries({ ...certificates.properties(keyStore), 'security.protocol': 'SSL' }));
    try {
      await (await connect({ ...clientSettings(own), bootstrap: node.bootstrap })).close();
      return true;
    } catch (error) {
      if (error instanceof NoResponse) return false;
      throw error;
    }
  };
  const [kept, revoked] = [certificates.keyStore('kept'), certificates.keyStore('revoked')];
  assert.ok(await isServed(revoked));
  openssl(`${ca} -revoke revoked.pem`);
  writeFileSync(at('list'), openssl(`${ca} -gencrl`));
  await until(async () => !(await isServed(revoked)));
  await until(() => /certificate revoked \(\/CN=revoked\)/.test(node.output()));
  const admin = new Map(Object.entries({ ...certificates.properties(kept), 'security.protocol': 'SSL' }));
  await using client = await connect({ ...clientSettings(admin), bootstrap: node.bootstrap });
  writeFileSync(at('list'), `${openssl(`${ca} -gencrl`)}${certificates.authority.certificate}`);
  const unused = /On broker \d+, .*list has blocks that are not used: CERTIFICATE/;
  await until(async () => (await brokerConditions(client)).some(({ what }) => unused.test(what)));
  writeFileSync(at('list'), 'nothing');
  await until(() => node.output().includes('has no usable revocation list'));
  assert.deepEqual([await isServed(kept), await isServed(revoked)], [true, false]);
  assert.doesNotMatch(node.output(), /the revocation list of/);
  writeFileSync(at('list'), openssl(`${ca} -gencrl -crl_lastupdate 200101000000Z -crl_nextupdate 200102030405Z`));
  await until(() =>
    /the revocation list of CN=.* expired at 2020-01-02T03:04:05.000Z.*the old ones stay in use/.test(node.output()),
  );
  assert.deepEqual([await isServed(kept), await isServed(revoked)], [true, false]);
  // A list must be in use before it expires, so a slow machine gets a longer one.
  for (
    let seconds = 8;
    !/"warn".*the revocation list of CN=.* expire[sd] at .*, after which/.test(node.output());
    seconds *= 2
  ) {
    const endMs = Date.now() + seconds * 1000;
    const end = `${new Date(endMs).toISOString().replace(/\D/g, '').slice(2, 14)}Z`;
    writeFileSync(at('list'), openssl(`${ca} -gencrl -crl_nextupdate ${end}`));
    await until(() => Date.now() > endMs);
  }
  await until(async () => !(await isServed(kept)));
  const late = openssl(`${ca} -gencrl -crl_nextupdate 20600102030405Z`);
  assert.equal(parseRevocationFile(late).lists[0].nextUpdateMs, Date.UTC(2060, 0, 2, 3, 4, 5));
});
