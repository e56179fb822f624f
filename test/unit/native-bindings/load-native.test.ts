// This file needs its own process, because it checks which packages are loaded, and records some as missing.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { lazyNative, loadPrebuilt, missingNatives } from '#native/load-native.ts';

const require = createRequire(import.meta.url);

test('a package is resolved immediately and loaded on first use', () => {
  const name = 'snappy';
  const path = require.resolve(name);
  const found = lazyNative<{ compressSync: unknown }>(name);
  assert.notEqual(found, null);
  assert.equal(require.cache[path], undefined);
  const loaded = found!.load();
  assert.equal(typeof loaded?.compressSync, 'function');
  assert.notEqual(require.cache[path], undefined);
  assert.equal(found!.load(), loaded);
});

test('a missing package is reported immediately, and a broken one on first use', async () => {
  assert.equal(lazyNative('no-such-package'), null);
  assert.match(missingNatives().at(-1)!, /^no-such-package: Cannot find module/);
  // This resolves, but cannot be required because it is not JavaScript.
  const broken = lazyNative('#native/records.c');
  assert.notEqual(broken, null);
  const warning = once(process, 'warning');
  assert.equal(broken!.load(), null);
  const [{ message }] = (await warning) as [Error];
  assert.match(message, /^using a JavaScript fallback for a native package: #native\/records\.c: /);
  assert.equal(broken!.load(), null);
});

test('missing native binaries for this platform are reported only once', () => {
  const before = missingNatives().length;
  assert.equal(loadPrebuilt('absent'), null);
  assert.equal(loadPrebuilt('also-absent'), null);
  assert.match(missingNatives().slice(before).join(), /^the C code is not compiled for \w+-\w+(-\w+)?$/);
});
