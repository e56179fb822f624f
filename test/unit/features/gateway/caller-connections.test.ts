import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authenticateWith } from '#features/gateway/caller-connections.ts';

test('a name and a password that are not UTF-8 are refused with that cause', () => {
  const header = (encoding: BufferEncoding) => `Basic ${Buffer.from('jürgen:größe', encoding).toString('base64')}`;
  assert.equal(typeof authenticateWith('PLAIN', header('utf8')), 'function');
  assert.throws(() => authenticateWith('PLAIN', header('latin1')), {
    code: 40101,
    message: /must be encoded as UTF-8/,
  });
});
