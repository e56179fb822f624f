import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { run } from '#cli/millrace/main.ts';
import type { Overview } from '#cli/millrace/top/overview.ts';
import { deleteGroup, setGroupOffsets } from '#client/groups.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import { client, cluster, createTopic, millrace } from './cluster.ts';

test('top shows each broker, the busiest partition and client, and the group with the largest lag', async () => {
  const topic = 'hot';
  await createTopic(topic, [[2], [3]]);
  await using producer = client.producer();
  await producer.send({ topic, partition: 0, value: 'old', timestampMs: Date.now() - 3 * 3600_000 });
  await setGroupOffsets(client, 'late\u001b[2J', [{ topic, partition: 0, offset: 0, metadata: '' }]);
  let isLoading = true;
  const loading = (async () => {
    for (; isLoading; await sleep(100)) {
      await Promise.all(
        [100, 10_000].map((bytes, partition) => producer.send({ topic, partition, value: 'x'.repeat(bytes) })),
      );
    }
  })();
  try {
    const text = await eventually(async () => {
      const { stdout } = await millrace('top', '--interval', '1', '--rows', '1');
      return (
        /PARTITION \(1 of 2\)\n.* 3 {2}hot-1\n/.test(stdout) &&
        / 3 h /.test(stdout) &&
        stdout.match(/%/g)?.length === 3 &&
        stdout
      );
    });
    for (const id of [1, 2, 3]) assert.match(text, new RegExp(`\\d+% +\\d+ {2}${id} ${cluster.bootstrap(id)}\\n`));
    assert.match(text, /CLIENT\n +[\d.]+ k?B +0 B +\d+ {2}shop {2}127\.0\.0\.1\n/);
    assert.match(text, /GROUP \(1 of \d\)\n +\d+ +3 h +0 {2}late\n$/);
  } finally {
    isLoading = false;
    await loading;
  }
  const { seconds } = await eventually(async () => {
    const { groups } = JSON.parse((await millrace('top', '--interval', '1', '--format', 'json')).stdout) as Overview;
    return groups.find(
      ({ group, isShare, members, records }) => group === 'workers' && isShare && members === 0 && records === 11,
    );
  });
  assert.ok(seconds! >= 480);
  assert.equal(await deleteGroup(client, 'late\u001b[2J'), null);
});

test('top --shards has a row for each shard of each broker', async () => {
  const { stdout } = await millrace('top', '--interval', '1', '--shards');
  const rows = /SHARD, 0 handoffs\n((?:.+\n)+)/.exec(stdout)?.[1]?.trimEnd().split('\n');
  const { brokers } = JSON.parse((await millrace('top', '--interval', '1', '--format', 'json')).stdout) as Overview;
  const shards = brokers.flatMap(({ node, load }) => load!.shards.map(({ shard }) => `${node}  ${shard}`));
  assert.ok(shards.length > brokers.length);
  assert.deepEqual(rows?.map((row) => row.slice(-4)).sort(), shards);
});

test('on a terminal, top redraws on resize, exits on q, and restores the terminal', async () => {
  const modes: boolean[] = [];
  const stdin = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (isRaw: boolean) => modes.push(isRaw) && stdin,
  });
  const stdout = Object.assign(new PassThrough(), { isTTY: true, columns: 100, rows: 40 });
  let shown = '';
  stdout.on('data', (chunk) => {
    shown += chunk;
  });
  const ended = run(['top', '--interval', '600', '--server', cluster.bootstrap(1)], { stdin, stdout, stderr: stdout });
  await until(() => shown.includes('GROUP'));
  shown = '';
  Object.assign(stdout, { columns: 30, rows: 12 }).emit('resize');
  await until(() => shown !== '');
  const lines = stripVTControlCharacters(shown).split('\r\n');
  assert.deepEqual([lines.length, Math.max(...lines.map(({ length }) => length))], [12, 30]);
  stdin.write('q');
  assert.equal(await ended, 0);
  await until(() => shown.endsWith('\u001b[?25h\u001b[?1049l'));
  assert.deepEqual(modes, [true, false]);
});
