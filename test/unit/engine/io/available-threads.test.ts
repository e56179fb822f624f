import assert from 'node:assert/strict';
import { test } from 'node:test';
import { availableThreads } from '#engine/io/available-cores.ts';

const threadsWith = (files: Record<string, string>) => availableThreads((path) => files[path] ?? '');

test('the tightest limit of the cgroups and of the user counts', () => {
  assert.equal(threadsWith({}), Number.POSITIVE_INFINITY);
  for (const [line, mount] of [
    ['0::/pod/node', '/sys/fs/cgroup'],
    ['5:pids:/pod/node', '/sys/fs/cgroup/pids'],
  ]) {
    const files = {
      '/proc/self/cgroup': `${line}\n`,
      [`${mount}/pod/node/pids.max`]: 'max\n',
      [`${mount}/pod/pids.max`]: '1024\n',
      [`${mount}/pod/pids.current`]: '24\n',
    };
    assert.equal(threadsWith(files), 1000);
    assert.equal(threadsWith({ ...files, '/proc/self/limits': 'Max processes  300  unlimited  processes' }), 300);
  }
});
