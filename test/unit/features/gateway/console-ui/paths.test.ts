import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupAddress, path, subjectPath } from '#features/gateway/console-ui/addresses.ts';

/** The URL as a browser normalizes it before sending. */
const sent = (address: string): string => new URL(address, 'http://localhost').href.slice('http://localhost'.length);

test('any name stays a single URL component', () => {
  for (const name of ['..', '.', 'a/b', '%2E%2E', '漢字', '#', '?a=b&c', ' ']) {
    assert.equal(
      new URL(groupAddress(name, '/offsets', { to: '1' }), 'http://localhost').searchParams.get('name'),
      name,
    );
    const [, subjects, subject, ...rest] = sent(subjectPath(name)).split('/');
    assert.deepEqual([subjects, rest], ['subjects', []], name);
    assert.equal(decodeURIComponent(subject!).replace(/^:\.:/, ''), name);
  }
  assert.equal(path`/topics/${'a b/c'}/${1}`, '/topics/a%20b%2Fc/1');
});
