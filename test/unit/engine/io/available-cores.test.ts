import assert from 'node:assert/strict';
import { test } from 'node:test';
import { availableCores } from '#engine/io/available-cores.ts';

function coresWith(cgroups: string, files: Readonly<Record<string, string>>): number {
  const read = (path: string) => (path === '/proc/self/cgroup' ? cgroups : files[path.replace('/sys/fs/cgroup/', '')]);
  return availableCores((path) => read(path) ?? '', 64);
}

const v1 = (directory: string, quota: number) => ({
  [`${directory}/cpu.cfs_quota_us`]: `${quota}\n`,
  [`${directory}/cpu.cfs_period_us`]: '100000\n',
});

test('the lowest cgroup v2 quota in the hierarchy applies, in whole cores', () => {
  const files = { 'pods/cpu.max': '450000 100000\n', 'pods/a/cpu.max': 'max 100000\n' };
  assert.equal(coresWith('0::/pods/a\n', files), 4);
  assert.equal(coresWith('0::/\n', { 'cpu.max': '50000 100000\n' }), 1);
});

test('a quota of cgroup v1 is found on the host and in a container', () => {
  const cgroups = '5:cpuset:/docker/a\n4:cpu,cpuacct:/docker/a\n0::/\n';
  assert.equal(coresWith(cgroups, v1('cpu,cpuacct/docker/a', 200_000)), 2);
  assert.equal(coresWith(cgroups, v1('cpu', 300_000)), 3);
});

test("without a quota or cgroups, the host's core count applies", () => {
  assert.equal(coresWith('4:cpu:/\n', v1('cpu', -1)), 64);
  assert.equal(coresWith('0::/\n', { 'cpu.max': '12800000 100000\n' }), 64);
  assert.equal(coresWith('', {}), 64);
});
