import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuCgroupOf, SlowCores } from '#bench/hosts/slow-cores.ts';

const mount = (root: string, controllers: string): string =>
  `30 25 0:26 ${root} /sys/fs/cgroup/${controllers} rw shared:9 - cgroup cgroup rw,${controllers}\n`;

test("the cgroups go below the process's own, also in a container that mounts only that one", () => {
  const own = '3:cpuset:/other\n2:cpu,cpuacct:/jobs/a\n0::/\n';
  const mounts = mount('/', 'cpuset') + mount('/', 'cpu,cpuacct');
  assert.equal(cpuCgroupOf(own, mounts), '/sys/fs/cgroup/cpu,cpuacct/jobs/a');
  assert.equal(cpuCgroupOf(own, mount('/jobs/a', 'cpu,cpuacct')), '/sys/fs/cgroup/cpu,cpuacct');
  assert.throws(() => cpuCgroupOf(own, mount('/jobs/b', 'cpu,cpuacct')), /\/jobs\/a is not mounted/);
});

test('the refusal says what is missing', () => {
  assert.throws(() => cpuCgroupOf('0::/user.slice\n', ''), /cannot be emulated here: .*cgroup v1/);
  assert.throws(() => new SlowCores(1000, 0.0004), /0\.1% to 100% of a real one/);
});
