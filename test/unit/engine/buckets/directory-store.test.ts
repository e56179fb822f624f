import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DirectoryStore } from '#engine/buckets/directory-store.ts';
import { FileCalls } from '#engine/buckets/file-calls.ts';
import { openAddress } from '#engine/buckets/open-address.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { bytesOf } from '../../../support/samples/tiered-segments.ts';
import { MemoryBucket } from '../../../support/worlds/memory-bucket.ts';
import { keysIn, testStoreContract } from '../../../support/worlds/store-contract.ts';

testStoreContract('directory', async (t) => openAddress(join(tempDirFor(t), 'not/there/yet')));
testStoreContract('memory', async () => new MemoryBucket());

const x = Buffer.from('x');

test('a missing root is unreachable rather than empty, and is not recreated', async (t) => {
  const root = join(tempDirFor(t), 'mount');
  mkdirSync(root);
  const store = new DirectoryStore(root);
  await store.put('a/b', x);
  rmSync(root, { recursive: true });
  const calls = [
    store.put('a/b', x),
    store.head('a/b'),
    bytesOf(store.get('a/b', null)),
    keysIn(store),
    store.delete('a'),
  ];
  await Promise.all(
    calls.map((call) => assert.rejects(call, { reason: 'unreachable', message: /mount does not exist/ })),
  );
});

test('a write in progress is listed as an unfinished upload, and fails if the upload is aborted', async (t) => {
  const root = tempDirFor(t);
  const store = new DirectoryStore(root);
  async function* body() {
    yield x;
    assert.deepEqual(await keysIn(store), []);
    const [upload] = await Array.fromAsync(store.unfinishedUploads('a/'));
    assert.equal(upload.key, 'a/b');
    await store.abortUpload(upload);
  }
  await assert.rejects(store.put('a/b', body()), { reason: 'damaged', message: /removed concurrently/ });
  assert.deepEqual(readdirSync(root), []);
});

test('writes survive deletions that remove their directory, and empty directories are removed', async (t) => {
  const root = tempDirFor(t);
  const churn = async (key: string) => {
    const store = new DirectoryStore(root);
    for (let round = 0; round < 30; round++) {
      await store.put(key, x);
      await store.delete(key);
    }
  };
  await Promise.all([churn('t/0/a'), churn('t/0/b')]);
  assert.deepEqual(readdirSync(root), []);
});

test('a long listing is paginated and follows no symlinks', async (t) => {
  const root = tempDirFor(t);
  mkdirSync(join(root, 'd'));
  const keys = Array.from({ length: 10_003 }, (_, at) => `d/${10_000 + at}`);
  for (const key of keys) writeFileSync(join(root, key), '');
  symlinkSync(root, join(root, 'loop'));
  assert.deepEqual(await keysIn(new DirectoryStore(root)), keys);
});

test('a hung file system call and the call queued behind it both time out', async () => {
  const calls = new FileCalls(1, 10);
  const hang = () => calls.run('Reading', undefined, () => new Promise(() => {}));
  await Promise.all(
    [hang(), hang()].map((call) => assert.rejects(call, { reason: 'unreachable', message: /no response/ })),
  );
});

test('running and queued calls to a hung file system can be aborted', async () => {
  const calls = new FileCalls(1);
  const hung = Promise.withResolvers<string>();
  const undone = Promise.withResolvers<string>();
  const stop = new AbortController();
  const first = calls.run(
    'Opening',
    stop.signal,
    () => hung.promise,
    async (late) => undone.resolve(late),
  );
  const second = calls.run('Reading', stop.signal, () => assert.fail('the limit is one call'));
  stop.abort();
  await Promise.all([first, second].map((call) => assert.rejects(call, { reason: 'aborted' })));
  hung.resolve('file');
  assert.equal(await undone.promise, 'file');
  const full = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
  const message = 'Writing failed: ENOSPC: no space left on device';
  await assert.rejects(
    calls.run('Writing', undefined, () => Promise.reject(full)),
    { reason: 'full', message },
  );
});
