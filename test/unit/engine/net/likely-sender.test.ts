import assert from 'node:assert/strict';
import { test } from 'node:test';
import { likelyClient, likelySender } from '#engine/net/likely-sender.ts';

test('TLS, HTTP and PROXY protocol clients are recognized from the size prefix', () => {
  const sizeOf = (bytes: string | Buffer): number => Buffer.from(bytes).readInt32BE();
  assert.match(likelySender(sizeOf(Buffer.from('1603010200', 'hex')))!, /TLS/);
  for (const line of ['GET / HTTP/1.1', 'POST / HTTP/1.1', 'OPTIONS *', 'PRI * HTTP/2.0']) {
    assert.match(likelySender(sizeOf(line))!, /HTTP client/);
  }
  assert.match(likelySender(sizeOf('PROXY TCP4'))!, /PROXY protocol/);
  for (const size of [0, 100, 0x7fffffff, -1]) assert.equal(likelySender(size), undefined);
});

test('the header of an unsupported request identifies its client', () => {
  const cases: [number, number, RegExp | undefined][] = [
    [17, 1, /SASL/],
    [0, 0, /too old/],
    [3, 99, /did not negotiate/],
    [999, 0, /not a Kafka client/],
    [3, 9, undefined],
  ];
  for (const [key, version, expected] of cases) {
    const client = likelyClient(key, version);
    if (expected === undefined) assert.equal(client, undefined);
    else assert.match(client!, expected);
  }
});
