import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAudit } from '#tools/advisories.ts';
import { licenceTexts, listLicences } from '#tools/licences.ts';

test('packages are listed by licence, and restrictive licences are reported', () => {
  const { lines, refused } = listLicences({
    packages: {
      '': { license: 'Apache-2.0' },
      'node_modules/b': { license: 'MIT' },
      'node_modules/b/node_modules/@a/a': { license: 'MIT' },
      'node_modules/for-linux': { license: 'MIT', optional: true },
      'node_modules/of-tests': { license: 'GPL-3.0', dev: true },
      'node_modules/silent': {},
      'node_modules/two': { license: '(Apache-2.0 AND MIT)' },
      'node_modules/two-of-them-strict': { license: 'MIT AND GPL-3.0' },
      'node_modules/strict': { license: 'GPL-3.0' },
    },
  });
  assert.deepEqual(lines, [
    '(Apache-2.0 AND MIT): two',
    'GPL-3.0: strict',
    'MIT AND GPL-3.0: two-of-them-strict',
    'MIT: @a/a, b',
    'none named: silent',
  ]);
  assert.deepEqual(refused, ['silent: none named', 'two-of-them-strict: MIT AND GPL-3.0', 'strict: GPL-3.0']);
});

test("each bundled package's licence text is included once", () => {
  const text = licenceTexts(['engine/log/log.ts', 'node_modules/hono/dist/a.js', '/x/node_modules/hono/dist/b.js']);
  assert.match(text, /^Millrace contains these packages\.\n\nhono \d+\.\d+\.\d+\n\nMIT License/);
  assert.equal(text.match(/MIT License/g)?.length, 1);
});

test('a licence text that several packages share is printed once, and the others refer to it', () => {
  const text = licenceTexts([
    'node_modules/@smithy/core/a.js',
    'node_modules/@smithy/types/a.js',
    'node_modules/@smithy/signature-v4/a.js',
    'node_modules/@smithy/node-http-handler/a.js',
  ]);
  assert.equal(text.match(/^@smithy\/\S+ \d/gm)?.length, 4);
  assert.match(text, /The same licence text as for @smithy\/\S+ \S+ above\./);
});

test('a package without a licence file uses the notices in its modules', () => {
  const modules = ['registry.js', 'create.js', 'wire/varint.js'];
  const text = licenceTexts(modules.map((each) => `node_modules/@bufbuild/protobuf/dist/esm/${each}`));
  assert.equal(text.match(/^Copyright .* Buf Technologies/gm)?.length, 1);
  assert.match(text, /^Copyright 2008 Google Inc\./m);
});

test('known vulnerabilities fail the check, but a registry without advisories does not', () => {
  assert.deepEqual(readAudit('{"vulnerabilities":{}}'), {
    failed: false,
    line: 'No installed package has a known hole.',
  });
  assert.equal(readAudit('{"vulnerabilities":{"hono":{"severity":"high"}}}').failed, true);
  assert.match(readAudit('{"message":"405 Method Not Allowed"}').line, /not checked.*405 Method Not Allowed$/);
});
