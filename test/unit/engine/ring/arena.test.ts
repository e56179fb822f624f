// This file needs its own process, because one test depends on where malloc puts a block, and searches all memory.
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { test } from 'node:test';
import { Arena, type ArenaClass, arenaClass } from '#engine/ring/arena.ts';
import { ArenaView } from '#engine/ring/arena-view.ts';
import fc from '../../../support/samples/fast-check.ts';

const { ingress, fetch, replication, control } = arenaClass;

function arena(slabs = 8, reservedSlabs: readonly number[] = [1, 1, 1, 2]): Arena {
  return new Arena({
    slabs,
    smallestBytes: 1024,
    largestBytes: 65_536,
    reservedSlabs,
    holders: 4,
    self: 0,
    poison: true,
  });
}

test('chunk sizes are rounded up to a power of four', () => {
  const made = arena(9);
  const sizes = [0, 1, 1024, 1025, 4096, 4097, 16_385, 65_536].map((bytes) => made.sizeOf(made.alloc(bytes, ingress)));
  assert.deepEqual(sizes, [1024, 1024, 1024, 4096, 4096, 16_384, 65_536, 65_536]);
  assert.equal(made.alloc(65_537, ingress), -1);
});

test('a chunk is freed when its last reference is released, and is the first to be reused', () => {
  const made = arena();
  const before = made.stats();
  const ref = made.alloc(5000, ingress);
  made.hold(ref, 1);
  made.hold(ref, 1, 3);
  made.hold(ref, 2);
  assert.equal(made.countOf(ref), 6);
  made.release(ref, 0);
  made.release(ref, 1, 4);
  assert.equal(made.stats().liveChunks, 1);
  made.release(ref, 2);
  assert.deepEqual(made.stats(), before);
  const again = made.alloc(5000, ingress);
  assert.equal(made.offsetOf(again), made.offsetOf(ref));
  assert.notEqual(again, ref);
});

test('a freed chunk is poisoned, and its ref becomes invalid', () => {
  const made = arena();
  const kept = made.alloc(1024, ingress);
  const ref = made.alloc(1024, ingress);
  const offset = made.offsetOf(ref);
  made.bytes.fill(7, offset, offset + 1024);
  made.bytes.fill(9, made.offsetOf(kept), made.offsetOf(kept) + 1024);
  made.release(ref, 0);
  assert.ok(made.bytes.subarray(offset, offset + 1024).every((byte) => byte === 0xdb));
  assert.ok(made.view(kept, 0, 1024).every((byte) => byte === 9));
  for (const use of [
    () => made.release(ref, 0),
    () => made.hold(ref, 1),
    () => made.view(ref, 0, 1),
    () => made.countOf(ref),
    () => made.release(kept, 1),
    () => made.release(kept, 0, 2),
    () => made.release(-1, 0),
    () => made.offsetOf(-1),
    () => made.sizeOf(-1),
  ]) {
    assert.throws(use, /arena/);
  }
  const next = made.alloc(1024, ingress);
  assert.equal(made.offsetOf(next), offset);
  assert.throws(() => made.release(ref, 0), /was freed/, 'an old ref does not free the new tenant');
});

test('refs stay non-negative when the generation wraps around', () => {
  const made = arena();
  for (let i = 0; i < 5000; i++) {
    const ref = made.alloc(1, ingress);
    assert.ok(ref >= 0);
    made.release(ref, 0);
  }
});

test('client classes cannot use the slabs reserved for replication, control or each other', () => {
  const made = arena(8);
  const takeAll = (klass: ArenaClass) => {
    const refs: number[] = [];
    for (let ref = made.alloc(65_536, klass); ref >= 0; ref = made.alloc(65_536, klass)) refs.push(ref);
    return refs;
  };
  const taken = takeAll(ingress);
  assert.equal(taken.length, 8 - 4, 'all but what fetch, replication and control have in reserve');
  assert.equal(made.availableBytes(ingress), 0);
  assert.equal(takeAll(fetch).length, 1);
  assert.equal(made.availableBytes(control), 2 * 65_536);
  assert.equal(takeAll(control).length, 2);
  assert.equal(takeAll(replication).length, 1);
  assert.equal(made.stats().freeSlabs, 0);
  made.release(taken[0], 0);
  assert.equal(takeAll(fetch).length, 1, 'unreserved slabs are available to every class');
});

test('a class without a slab for small chunks falls back to a larger chunk', () => {
  const made = arena(5, [1, 1, 1, 1]);
  const large = [made.alloc(16_384, control), made.alloc(1024, ingress), made.alloc(1024, fetch)];
  made.alloc(1024, replication);
  made.alloc(65_536, replication);
  const small = made.alloc(1024, control);
  assert.ok(small >= 0 && made.sizeOf(small) === 16_384);
  made.release(small, 0);
  made.release(large[0], 0);
  assert.equal(made.stats().usedBytesByClass[control], 0);
});

test('chunks are allocated from the start of few slabs, so few pages are touched', () => {
  const made = arena();
  let highest = 0;
  for (let i = 0; i < 1000; i++) {
    const refs = [made.alloc(1024, ingress), made.alloc(4096, ingress), made.alloc(1024, fetch)];
    for (const ref of refs) highest = Math.max(highest, made.offsetOf(ref) + made.sizeOf(ref));
    for (const ref of refs) made.release(ref, 0);
  }
  assert.ok(highest <= 3 * 65_536);
});

test('a span takes adjacent slabs from the end, and leaves the reserves and a sixth for ordinary chunks', () => {
  const made = arena(12, [1, 1, 1]);
  const before = made.stats();
  const slabOf = (ref: number) => made.offsetOf(ref) / 65_536;
  const [first, second] = [made.allocSpan(65_537, ingress), made.allocSpan(3 * 65_536, ingress)];
  assert.deepEqual([slabOf(first), slabOf(second), made.sizeOf(second)], [10, 7, 3 * 65_536]);
  assert.equal(made.allocSpan(4 * 65_536, ingress), -1);
  assert.equal(made.availableBytes(ingress), 5 * 65_536);
  made.release(first, 0);
  const small = made.alloc(65_536, ingress);
  assert.equal(slabOf(small), 0, 'the slabs of a span are the last to be split');
  const third = made.allocSpan(3 * 65_536, ingress);
  assert.equal(slabOf(third), 4, 'two free slabs are too few');
  for (const ref of [second, small, third]) made.release(ref, 0);
  assert.deepEqual(made.stats(), before);
});

test('a span is refused if the free slabs are not adjacent', () => {
  const made = arena(8, []);
  const chunks = Array.from({ length: 8 }, () => made.alloc(65_536, ingress));
  for (const at of [0, 2, 4, 6]) made.release(chunks[at], 0);
  assert.equal(made.allocSpan(65_537, ingress), -1);
  made.release(chunks[1], 0);
  assert.equal(made.offsetOf(made.allocSpan(3 * 65_536, ingress)), 0);
});

test('sweeping a dead holder frees only the chunks that it held alone', () => {
  const made = arena();
  const [mine, theirs, both] = [1, 2000, 20_000].map((bytes) => made.alloc(bytes, ingress));
  made.hold(theirs, 3, 5);
  made.release(theirs, 0);
  made.hold(both, 3, 2);
  made.sweep(3);
  assert.throws(() => made.countOf(theirs), /was freed/);
  assert.deepEqual([made.countOf(mine), made.countOf(both)], [1, 1]);
  made.sweep(3);
  made.sweep(0);
  assert.deepEqual([made.stats().liveChunks, made.stats().heldCounts, made.stats().freeSlabs], [0, 0, 8]);
});

test('another thread sees the same bytes, and bounds are checked', () => {
  const made = arena();
  const view = new ArenaView(made.description);
  const ref = made.alloc(2000, ingress);
  made.view(ref, 10, 14).set([1, 2, 3, 4]);
  assert.deepEqual([...view.view(ref, 9, 15)], [0, 1, 2, 3, 4, 0]);
  assert.deepEqual([view.offsetOf(ref), view.sizeOf(ref)], [made.offsetOf(ref), 4096]);
  for (const use of [
    () => view.view(ref, 0, 4097),
    () => view.view(ref, -1, 3),
    () => view.view(ref, 5, 4),
    () => made.view(ref, 0, 4097),
    () => view.sizeOf(ref + 1),
    () => view.sizeOf(-1),
    () => view.offsetOf(8 * 64),
  ]) {
    assert.throws(use, /arena/);
  }
  made.release(ref, 0);
  assert.throws(() => view.sizeOf(ref), /not in use/);
});

test('any sequence of allocations, holds and releases matches a model, and leaks nothing', () => {
  const step = fc.record({
    what: fc.constantFrom('alloc', 'alloc', 'hold', 'release', 'release', 'sweep'),
    bytes: fc.constantFrom(100, 1024, 3000, 16_000, 65_536, 65_537, 150_000),
    klass: fc.constantFrom(...Object.values(arenaClass)),
    holder: fc.integer({ min: 1, max: 3 }),
    pick: fc.nat(),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const made = arena(9, [1, 0, 1, 1]);
      const live = new Map<number, number[]>();
      const gone = (ref: number) => live.get(ref)!.every((n) => n === 0) && live.delete(ref);
      for (const { what, bytes, klass, holder, pick } of steps) {
        const refs = [...live.keys()];
        const ref = refs[pick % refs.length];
        if (what === 'alloc') {
          const fresh = bytes > 65_536 ? made.allocSpan(bytes, klass) : made.alloc(bytes, klass);
          assert.ok(fresh < 0 || made.sizeOf(fresh) >= bytes);
          if (fresh >= 0) live.set(fresh, [1, 0, 0, 0]);
        } else if (what === 'sweep') {
          made.sweep(holder);
          for (const known of refs) {
            live.get(known)![holder] = 0;
            gone(known);
          }
        } else if (ref !== undefined) {
          const counts = live.get(ref)!;
          const who = what === 'hold' ? holder : counts.findIndex((n) => n > 0);
          if (what === 'hold') made.hold(ref, who);
          else made.release(ref, who);
          counts[who] += what === 'hold' ? 1 : -1;
          gone(ref);
        }
        assertApart(made, [...live.keys()]);
        const held = [...live.values()].flat().reduce((sum, n) => sum + n, 0);
        assert.deepEqual([made.stats().liveChunks, made.stats().heldCounts], [live.size, held]);
      }
      for (let holder = 0; holder < 4; holder++) made.sweep(holder);
      assert.deepEqual(made.stats(), arena(9, [1, 0, 1, 1]).stats());
    }),
    { numRuns: 60 },
  );

  function assertApart(made: Arena, refs: number[]): void {
    const ranges = refs.map((ref) => [made.offsetOf(ref), made.offsetOf(ref) + made.sizeOf(ref)]);
    ranges.sort((x, y) => x[0] - y[0]);
    for (let i = 1; i < ranges.length; i++) assert.ok(ranges[i - 1][1] <= ranges[i][0], 'two chunks overlap');
  }
});

// Without this alignment, some CPUs copy received data many times more slowly.
test('chunks of at least one page are page-aligned', { skip: placesBlocksLikeGlibc() }, () => {
  const made = arena(640);
  const mark = crypto.getRandomValues(new Uint8Array(32));
  const at = made.offsetOf(made.alloc(4096, ingress));
  made.bytes.set(mark, at);
  assert.ok(isAtStartOfPage(mark));
  // Without a use after the search, the arena could be garbage collected during it.
  assert.deepEqual(made.bytes.slice(at, at + mark.length), mark);
});

function placesBlocksLikeGlibc(): string | false {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return header.glibcVersionRuntime === undefined && 'only of the GNU C library is it known where it puts large blocks';
}

/** Searches the writable memory of this process. */
function isAtStartOfPage(mark: Uint8Array): boolean {
  const memory = openSync('/proc/self/mem', 'r');
  const page = new Uint8Array(mark.length);
  try {
    for (const [, from, to] of readFileSync('/proc/self/maps', 'utf8').matchAll(/^(\w+)-(\w+) rw/gm)) {
      for (let at = Number.parseInt(from!, 16); at < Number.parseInt(to!, 16); at += 4096) {
        if (tryRead(memory, page, at) && Buffer.compare(page, mark) === 0) return true;
      }
    }
    return false;
  } finally {
    closeSync(memory);
  }
}

/** Other threads may unmap memory during the search. */
function tryRead(memory: number, into: Uint8Array, at: number): boolean {
  try {
    return readSync(memory, into, 0, into.length, at) === into.length;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EIO') return false;
    throw error;
  }
}
