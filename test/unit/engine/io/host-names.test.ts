import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type NameService, principalHostOf } from '#engine/io/host-names.ts';

test('the host of a principal is chosen as in Java', async () => {
  const names: NameService = {
    addressesOf: async (host) =>
      host === 'unknown' ? Promise.reject(new Error('ENOTFOUND')) : [host === '127.0.0.2' ? host : '127.0.0.1'],
    nameOf: async () => 'Node1.Example.Test',
  };
  const expected = {
    '127.0.0.1': 'node1.example.test',
    '127.0.0.2': '127.0.0.2',
    NODE1: 'node1.example.test',
    node: 'node',
    'Alias.example.test.': 'alias.example.test',
    unknown: 'unknown',
  };
  for (const [host, name] of Object.entries(expected)) assert.equal(await principalHostOf(host, names), name);
});
