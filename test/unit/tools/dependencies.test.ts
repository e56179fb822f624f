import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAudit } from '#tools/advisories.ts';
import { licenceTexts, listLicences } from '#tools/licences.ts';
import { packagesBesideBundle, readLockedPackages, shippedPackages } from '#tools/shipped-packages.ts';
import { readSource } from '#tools/source-files.ts';

const version = '1.0.0';

test('an installation from a tarball or from git gets only the packages that cannot be bundled', () => {
  assert.deepEqual(packagesBesideBundle.toSorted(), ['@mongodb-js/zstd', 'lz4-napi', 'piscina', 'snappy']);
  const { scripts, optionalDependencies, peerDependencies } = JSON.parse(readSource('package.json'));
  // npm skips these scripts for a git URL, so they must not decide what is installed.
  assert.deepEqual([scripts.prepack, scripts.postpack], [undefined, undefined]);
  assert.deepEqual([optionalDependencies, peerDependencies], [undefined, undefined]);
  const installed = Object.entries(readLockedPackages()).filter(
    ([path, { dev, optional }]) => path && !dev && !optional,
  );
  assert.deepEqual(
    installed.map(([path]) => path),
    packagesBesideBundle.map((name) => `node_modules/${name}`),
  );
});

test('packages are listed by licence, and restrictive licences are reported', () => {
  const locked = {
    '': { version, license: 'Apache-2.0' },
    'node_modules/b': { version, license: 'MIT', dev: true },
    'node_modules/b/node_modules/@a/a': { version, license: 'MIT' },
    'node_modules/for-linux': { version, license: 'MIT', optional: true },
    'node_modules/of-tests': { version, license: 'GPL-3.0', dev: true },
    'node_modules/silent': { version },
    'node_modules/two': { version, license: '(Apache-2.0 AND MIT)' },
    'node_modules/two-of-them-strict': { version, license: 'MIT AND GPL-3.0' },
    'node_modules/strict': { version, license: 'GPL-3.0' },
  };
  const { lines, refused } = listLicences(shippedPackages(locked, `The bundle has b.\n\nb ${version}\n\nMIT`));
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

test('an MIT package that has no notice at all is listed with its author', () => {
  assert.match(
    licenceTexts(['node_modules/@nodable/entities/src/index.js']),
    /^Copyright \(c\) \w.*, under the MIT License/m,
  );
});

test('known vulnerabilities fail the check, but a registry without advisories does not', () => {
  const shipped = { 'node_modules/hono': { version } };
  const auditOf = (name: string) =>
    JSON.stringify({ vulnerabilities: { [name]: { nodes: [`node_modules/${name}`] } } });
  for (const output of ['{"vulnerabilities":{}}', auditOf('of-tests')])
    assert.deepEqual(readAudit(output, shipped), { failed: false, line: 'No installed package has a known hole.' });
  assert.equal(readAudit(auditOf('hono'), shipped).failed, true);
  assert.match(readAudit('{"message":"405 Method Not Allowed"}', shipped).line, /not checked.*405 Method Not Allowed$/);
});
