/** Contract tests that every ObjectStore must pass. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listAll, type ObjectStore } from '#engine/base/object-store.ts';
import { bytesOf, noise } from '../samples/tiered-segments.ts';
import { MemoryBucket } from './memory-bucket.ts';

export async function* inPieces(bytes: Uint8Array, pieceBytes: number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
}

export async function keysIn(store: ObjectStore, prefix = ''): Promise<string[]> {
  return (await Array.fromAsync(listAll(store, prefix))).map(({ key }) => key);
}

const cases: Record<string, (store: ObjectStore) => Promise<void>> = {
  async 'an object is written, read in ranges, replaced and deleted'(store) {
    const bytes = noise(2_500_000);
    assert.equal(await store.put('a/b', inPieces(bytes, 70_001)), bytes.length);
    assert.ok(bytes.equals(await bytesOf(store.get('a/b', null))));
    const ranges = [[0, 1], [5, 5], [1_000_000, 2_200_000], [2_499_999, 9_000_000], [77], [2_500_000], [3e6, 4e6]];
    for (const [startBytes, endBytes] of ranges) {
      const read = await bytesOf(store.get('a/b', { startBytes, endBytes }));
      assert.ok(read.equals(bytes.subarray(startBytes, endBytes)), `${startBytes} to ${endBytes}`);
    }
    assert.equal((await store.head('a/b'))?.sizeBytes, bytes.length);
    assert.equal(await store.put('a/b', new Uint8Array(0)), 0);
    assert.equal((await bytesOf(store.get('a/b', null))).length, 0);
    assert.equal((await bytesOf(store.get('a/b', { startBytes: 0, endBytes: 9 }))).length, 0);
    assert.equal(await store.head('a'), null);
    await store.delete('a/b');
    await store.delete('a/b');
    assert.equal(await store.head('a/b'), null);
    await assert.rejects(bytesOf(store.get('a/b', null)), { reason: 'missing' });
  },
  async 'a listing returns the keys with a prefix in order, even with special characters'(store) {
    const keys = ['a-b', "a/b c+d&<e>%41?#*'ü", 'a/c/d', 'a0', 'b'];
    for (const key of keys.toReversed()) await store.put(key, Buffer.from(key));
    assert.deepEqual(await keysIn(store), keys);
    assert.deepEqual(await keysIn(store, 'a/'), keys.slice(1, 3));
    assert.deepEqual(await keysIn(store, 'a'), keys.slice(0, 4));
    assert.deepEqual(await keysIn(store, 'none/'), []);
    const { objects } = await store.list('', keys[1]);
    assert.deepEqual(
      objects.map(({ key }) => key),
      keys.slice(2),
    );
    assert.equal(String(await bytesOf(store.get(keys[1], null))), keys[1]);
  },
  async 'a failed upload keeps the old object and leaves no unfinished upload'(store) {
    await store.put('k', Buffer.from('old'));
    const own = new Error('the source broke');
    async function* broken() {
      yield Buffer.alloc(17 << 20);
      throw own;
    }
    await assert.rejects(store.put('k', broken()), (error) => error === own);
    assert.equal(String(await bytesOf(store.get('k', null))), 'old');
    assert.deepEqual(await Array.fromAsync(store.unfinishedUploads('')), []);
  },
  async 'an object is copied from the same store and from another'(store) {
    const other = new MemoryBucket();
    await other.put('x', Buffer.from('far'));
    assert.equal(await store.copyFrom(other, 'x', 'one +'), 3);
    assert.equal(await store.copyFrom(store, 'one +', 'two'), 3);
    assert.equal(String(await bytesOf(store.get('two', null))), 'far');
    await assert.rejects(store.copyFrom(store, 'none', 'three'), { reason: 'missing' });
    assert.deepEqual(await keysIn(store), ['one +', 'two']);
  },
  async 'unsafe keys, invalid ranges and aborted calls are rejected'(store) {
    for (const key of ['', '../x', 'a/../../x', '/x', 'a//b', 'a\\b', 'a\0', 'x'.repeat(2000)]) {
      await assert.rejects(store.put(key, Buffer.from('x')), { reason: 'refused' });
      await assert.rejects(bytesOf(store.get(key, null)), { reason: 'refused' });
      await assert.rejects(store.delete(key), { reason: 'refused' });
    }
    await assert.rejects(store.list('../', null), { reason: 'refused' });
    await assert.rejects(bytesOf(store.get('k', { startBytes: -1 })), { reason: 'refused' });
    await assert.rejects(store.put('k', Buffer.from('x'), AbortSignal.abort()), { reason: 'aborted' });
    assert.deepEqual(await keysIn(store), []);
  },
};

/** `open` returns an empty store, or null if it has skipped the test. */
export function testStoreContract(name: string, open: (t: TestContext) => Promise<ObjectStore | null>): void {
  for (const [title, run] of Object.entries(cases)) {
    test(`${name}: ${title}`, async (t) => {
      const store = await open(t);
      if (store !== null) await run(store);
    });
  }
}
