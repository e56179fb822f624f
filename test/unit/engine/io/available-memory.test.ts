import assert from 'node:assert/strict';
import { test } from 'node:test';
import { availableMemory } from '#engine/io/available-memory.ts';

const mib = 1024 * 1024;
const noFiles = () => '';

test("a container's limit applies if it is below the machine's memory", () => {
  assert.equal(availableMemory(300 * mib, 8192 * mib, noFiles), 300 * mib);
  // Without a limit, Node returns 0 or a number far above the machine's memory.
  assert.equal(availableMemory(0, 8192 * mib, noFiles), 8192 * mib);
  assert.equal(availableMemory(2 ** 64, 8192 * mib, noFiles), 8192 * mib);
});

test('the lowest limit of the cgroup and its ancestors applies, in both versions', () => {
  const mibWith = (cgroups: string, files: Readonly<Record<string, number | string>>): number => {
    const read = (path: string) =>
      path === '/proc/self/cgroup' ? cgroups : files[path.replace('/sys/fs/cgroup/', '')];
    return availableMemory(0, 8192 * mib, (path) => `${read(path) ?? ''}\n`) / mib;
  };
  const v2 = '0::/a.slice/b.service';
  assert.equal(mibWith(v2, { 'a.slice/memory.max': 512 * mib, 'a.slice/b.service/memory.max': 'max' }), 512);
  assert.equal(mibWith(v2, { 'a.slice/memory.high': 400 * mib, 'a.slice/b.service/memory.max': 900 * mib }), 400);
  assert.equal(mibWith(v2, { 'other.slice/memory.max': 512 * mib, 'a.slice/memory.max': 'max' }), 8192);
  const v1 = { 'memory/a/memory.limit_in_bytes': 512 * mib, 'memory/a/b/memory.limit_in_bytes': '9223372036854771712' };
  assert.equal(mibWith('5:cpu:/\n4:memory:/a/b', v1), 512);
});
