import assert from 'node:assert/strict';
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { decodeQuorumState } from '#engine/quorum/quorum-state-file.ts';
import { emptyDisk } from '#engine/raft/loss-states.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { fails, filesIn, initialized, succeeds } from './commands.ts';

/** The folder of host `a`, copied to its place. The node has two log directories, and is never started. */
async function deployed(t: TestContext, ...hosts: string[]) {
  const home = tempDirFor(t);
  const [config, data, second] = ['config', 'data', 'second'].map((name) => join(home, name));
  const directory = await initialized(t, ...hosts, '--config-dir', config, '--log-dirs', `${data},${second}`);
  cpSync(join(directory, 'a'), config, { recursive: true });
  return { directory, config, data, second, bootstrap: ['node', 'bootstrap', config, '--start-with', 'true'] };
}

test('a node is formatted once, as a voter that does not know its history', async (t) => {
  const { config, data, bootstrap } = await deployed(t, 'a', 'b', 'c');
  for (const name of ['format.properties', 'server.properties']) {
    const path = join(config, name);
    writeFileSync(path, `\uFEFF${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`);
    chmodSync(path, 0o644);
  }
  assert.match(await succeeds(...bootstrap), /^Formatting .*\nRunning for node 1: true\n$/);
  assert.equal(statSync(join(config, 'server.properties')).mode & 0o777, 0o600);
  assert.deepEqual(decodeQuorumState(readFileSync(join(data, '__cluster_metadata-0/quorum-state'))).loss, emptyDisk);
  const before = filesIn(data);
  for (const more of [[], ['--replace']]) assert.doesNotMatch(await succeeds(...bootstrap, ...more), /Formatting/);
  assert.deepEqual(filesIn(data), before);
});

test('an empty directory of a formatted node needs --replace, also after the folder is copied again', async (t) => {
  const { directory, config, data, second, bootstrap } = await deployed(t, 'a', 'b');
  await succeeds(...bootstrap);
  cpSync(join(directory, 'a'), config, { recursive: true });
  for (const [lost, kept] of [
    [data, second],
    [second, data],
  ]) {
    const before = filesIn(kept);
    rmSync(lost, { recursive: true });
    await fails(/disk is mounted. If the disk was replaced, add --replace/, ...bootstrap);
    assert.ok(!existsSync(lost));
    await succeeds(...bootstrap, '--replace');
    assert.ok(existsSync(join(lost, 'meta.properties')));
    assert.deepEqual(filesIn(kept), before);
  }
});

test('the only controller is never formatted again', async (t) => {
  const { data, bootstrap } = await deployed(t, 'a');
  await succeeds(...bootstrap);
  rmSync(data, { recursive: true });
  for (const more of [[], ['--replace']]) await fails(/would start an empty cluster/, ...bootstrap, ...more);
  assert.ok(!existsSync(data));
});

test('--replace does not format the only controller on a new machine, which has a fresh copy of its folder', async (t) => {
  const { config, data, bootstrap } = await deployed(t, 'a');
  await fails(/would start an empty cluster.*restore a backup/, ...bootstrap, '--replace');
  assert.ok(!existsSync(data) && !existsSync(join(config, 'formatted')));
  assert.match(await succeeds(...bootstrap), /^Formatting/);
});

test('files and the directories of other nodes are never formatted', async (t) => {
  const { directory, config, data, second, bootstrap } = await deployed(t, 'a', 'b', 'c');
  mkdirSync(join(second, 'orders-0'), { recursive: true });
  mkdirSync(join(second, 'lost+found'));
  await fails(/has no meta.properties, but holds orders-0,/, ...bootstrap, '--replace');
  assert.ok(!existsSync(data) && !existsSync(join(config, 'formatted')));
  rmSync(join(second, 'orders-0'), { recursive: true });
  await succeeds(...bootstrap);
  cpSync(join(directory, 'b'), config, { recursive: true });
  await fails(/belongs to node 1 of cluster \S+, and this is node 2/, ...bootstrap, '--replace');
});

test('a folder that is incomplete or misplaced is reported before anything is formatted', async (t) => {
  const { directory, config, data, bootstrap } = await deployed(t, 'a', 'b', 'c');
  await fails(/The systemd unit reads \/etc\/millrace/, 'node', 'bootstrap', config, '--systemd');
  writeFileSync(join(config, 'format.properties'), '');
  await fails(/has no valid cluster-id/, ...bootstrap);
  rmSync(config, { recursive: true });
  await fails(/Cannot read .*format.properties/, ...bootstrap);
  await fails(/node.pem|authority.pem.*\n.*--config-dir/, ...bootstrap.with(2, join(directory, 'a')));
  assert.ok(!existsSync(data));
});

test('a host that is added again is formatted under its new ID, once its old data is gone', async (t) => {
  const { directory, config, data, second, bootstrap } = await deployed(t, 'a', 'b', 'c');
  await succeeds(...bootstrap);
  for (const flag of ['--remove', '--add']) await succeeds('init', flag, 'a', '-d', directory);
  cpSync(join(directory, 'a'), config, { recursive: true });
  await fails(/belongs to node 1 .* this is node 4/, ...bootstrap);
  for (const path of [data, second]) rmSync(path, { recursive: true });
  assert.match(await succeeds(...bootstrap), /^Formatting .*\nRunning for node 4/);
  rmSync(data, { recursive: true });
  await fails(/shows that node 4 was formatted/, ...bootstrap);
});

test('a sole initial controller that others have joined is replaced as a node without a vote', async (t) => {
  const { directory, config, data, bootstrap } = await deployed(t, 'a');
  await succeeds('init', '--add', 'b', 'c', '--controller', '-d', directory);
  cpSync(join(directory, 'a'), config, { recursive: true });
  await succeeds(...bootstrap, '--replace');
  assert.ok(filesIn(data).has('meta.properties'));
  assert.doesNotMatch([...filesIn(data).values()].join(), /CONTROLLER/, "no snapshot has a voter's endpoint");
});
