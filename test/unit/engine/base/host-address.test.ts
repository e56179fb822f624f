import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressBytes, addressText, isLoopback, normalizeAddress } from '#engine/base/host-address.ts';

test('addresses convert to the same bytes as in java.net.InetAddress', () => {
  const bytes = (host: string): string | null => {
    const found = addressBytes(host);
    return found === null ? null : Buffer.from(found).toString('hex');
  };
  assert.equal(bytes('10.1.2.255'), '0a0102ff');
  assert.equal(bytes('::1'), '00000000000000000000000000000001');
  assert.equal(bytes('::'), '00000000000000000000000000000000');
  assert.equal(bytes('fe80::1:2%eth0'), 'fe800000000000000000000000010002');
  assert.equal(bytes('2001:db8:0:1:2:3:4:5'), '20010db8000000010002000300040005');
  assert.equal(bytes('[0::00001%1]'), '00000000000000000000000000000001');
  assert.equal(bytes('::ffff:10.1.2.3'), '00000000000000000000ffff0a010203');
  assert.equal(bytes('010.001.0.09'), '0a010009');
  assert.equal(bytes('::10.1.2.3'), '0000000000000000000000000a010203');
  const none = [
    '0x7f.0.0.1',
    '',
    '10.0.0.1%1',
    '[10.0.0.1]',
    '[::1',
    'localhost',
    '1.2.3',
    '1.2.3.256',
    '1.2.3.4.5',
    '1::2::3',
    '1:2:3',
    '::g',
    '1:2:3:4:5:6:7:8:9',
  ];
  for (const host of [...none, '1:2:3:4:5:6:7:8::', '::1.2.3']) assert.equal(bytes(host), null, host);
});

test('bytes convert to addresses', () => {
  assert.equal(addressText(Uint8Array.of(10, 1, 2, 255)), '10.1.2.255');
  assert.equal(addressText(addressBytes('fe80::1')!), 'fe80:0:0:0:0:0:0:1');
  for (const length of [0, 3, 5, 15, 17]) assert.equal(addressText(new Uint8Array(length)), null);
});

test('loopback addresses are recognized in any notation, but host names with a similar prefix are not', () => {
  for (const host of ['localhost', '127.0.0.1', '127.1', '::1', '0:0:0:0:0:0:0:1', '[::1]', '::ffff:127.0.0.1'])
    assert.ok(isLoopback(host), host);
  for (const host of ['', '127.example.com', '10.0.0.1', '::', '0.0.0.0']) assert.ok(!isLoopback(host), host);
});

test('addresses are formatted as in Apache Kafka', () => {
  const written = [
    ['10.0.0.1', '10.0.0.1'],
    ['::ffff:10.0.0.1', '10.0.0.1'],
    ['::1', '0:0:0:0:0:0:0:1'],
    ['2001:db8::a:1', '2001:db8:0:0:0:0:a:1'],
    ['[::1]', '0:0:0:0:0:0:0:1'],
    ['fe80::1%eth0', 'fe80:0:0:0:0:0:0:1%eth0'],
    ['', ''],
    ['a.host.name', 'a.host.name'],
  ] as const;
  for (const [address, plain] of written) {
    assert.equal(normalizeAddress(address), plain);
    assert.equal(normalizeAddress(plain), plain);
  }
});
