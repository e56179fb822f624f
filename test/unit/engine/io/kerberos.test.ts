import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kerberos } from '#engine/io/kerberos.ts';
import { type KerberosAddon, kerberosAddon } from '#native/kerberos.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';

test('a ticket that is missing while its cache is refilled is looked up again, but not for ever', async (t) => {
  const addon = kerberosAddon();
  if (addon?.loadFailure !== '') return void skipForWant(t, "MIT's Kerberos library");
  const empty = Buffer.alloc(0);
  const found = {
    major: 0,
    minor: 0,
    failure: empty,
    message: Buffer.from('token'),
    context: empty,
    client: empty,
    realm: empty,
  };
  const missing = {
    ...found,
    major: 7 << 16,
    minor: -1_765_328_243,
    failure: Buffer.from('Matching credential not found'),
  };
  let missCount = 3;
  const call: KerberosAddon['call'] = (operation, _, done) =>
    done(operation === 'initiate' && missCount-- > 0 ? missing : found);
  t.mock.method(addon, 'call', call);
  const initiate = () =>
    kerberos.initiate({ kind: 'keytab', principal: 'alice', keytab: 'MEMORY:keys' }, 'kafka@localhost');
  assert.deepEqual((await initiate()).message, found.message);
  missCount = 4;
  await assert.rejects(initiate(), /Matching credential not found/);
  // Nothing refills a user's own cache, so a missing ticket there is final.
  missCount = 1;
  const ownCache = { kind: 'cache', principal: undefined, cache: undefined } as const;
  await assert.rejects(kerberos.initiate(ownCache, 'kafka@localhost'), /Matching credential not found/);
});
