import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAddress } from '#engine/base/host-address.ts';
import { isInNetwork, parseNetwork } from '#engine/security/network.ts';

test('a network contains the addresses that share its prefix', () => {
  const cases: readonly (readonly [network: string, inside: readonly string[], outside: readonly string[]])[] = [
    ['10.1.0.0/15', ['10.0.0.0', '10.1.255.255'], ['10.2.0.0', '11.0.0.0', '::10.1.0.0']],
    ['10.0.0.7/32', ['10.0.0.7'], ['10.0.0.6']],
    ['0.0.0.0/0', ['10.0.0.1', '255.255.255.255'], ['::1']],
    ['2001:db8::/33', ['2001:db8::1', '2001:db8:7fff::'], ['2001:db8:8000::', '2001:db9::']],
    ['::/0', ['::1', 'fe80::1%eth0'], ['10.0.0.1']],
  ];
  for (const [text, inside, outside] of cases) {
    const network = parseNetwork(text);
    assert.ok(typeof network !== 'string', text);
    for (const host of inside) assert.ok(isInNetwork(network, parseAddress(host)!), `${host} in ${text}`);
    for (const host of outside) assert.ok(!isInNetwork(network, parseAddress(host)!), `${host} not in ${text}`);
  }
});

test('an invalid network is rejected with a reason', () => {
  for (const text of ['10.0.0.0/33', '10.0.0.256/8', '10.0.0.0/', '::/129', '::ffff:10.0.0.0/104', 'host/8', '*/8']) {
    assert.equal(typeof parseNetwork(text), 'string', text);
  }
});
