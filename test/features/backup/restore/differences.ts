/**
 * Tests the differences that a restore reports before writing, and `--accept-differences`. Uses restore.test.ts's node.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { deleteGroup, groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { readStored } from '#client/read-stored.ts';
import { restoreGroup } from '#features/backup/restore/groups.ts';
import { RawProducer } from '../../../support/clients/raw-producer.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import { batchOf, committedOf, hasOpenTransaction, moment, produce } from './scene.ts';

export interface RestoreFixture {
  readonly client: Client;
  /** The directory of the node's tiered storage. */
  readonly tier: string;
  millrace(line: string, status?: number): Promise<string>;
}

const firstPartition = (topic: string) => ({ topic, partition: 0 });

/** Creates a topic and a location for its backups. */
async function begin({ client, tier, millrace }: RestoreFixture, name: string, configs: Record<string, string> = {}) {
  const place = join(tier, `backups-of-${name}`);
  await client.admin.createTopic({ name, partitions: 1, configs });
  const restore = (more: string, status = 0) =>
    millrace(`backup restore --from ${place} --topics ${name} ${more}`, status);
  return {
    client,
    place,
    restore,
    write: (value: string, options = {}) => produce(client, firstPartition(name), batchOf([value], options)),
    backUp: () => millrace(`backup create --to ${place} --topics ${name} --segment-size 2kB`),
    async refused(more: string): Promise<string> {
      const printed = await restore(`--as refused ${more}`, 1);
      assert.match(printed, /Nothing was restored.*--accept-differences/);
      assert.ok(!(await client.admin.topics()).includes('refused'));
      return printed;
    },
  };
}

function valuesOf(client: Client, topic: string): Promise<string[]> {
  return Array.fromAsync(readStored(client, firstPartition(topic)), ({ value }) => Buffer.from(value!).toString());
}

export function testPointsInTime(stage: () => RestoreFixture): void {
  test('--at restores the configs and group offsets of that time, and reports later changes', async () => {
    const { client, place, write, backUp, restore } = await begin(stage(), 'mistake', { 'retention.ms': '-1' });
    const commit = (group: string, offset: number) =>
      setGroupOffsets(client, group, [{ ...firstPartition('mistake'), offset }]);
    const offsetIn = async (group: string, name: string) =>
      (await groupOffsets(client, group)).find(({ topic }) => topic === name)?.offset;
    for (const value of 'abc') await write(value);
    await commit('busy', 1);
    await backUp();
    await commit('brief', 2);
    const time = await moment();
    await deleteGroup(client, 'brief');
    await commit('busy', 2);
    const set = new Map([['retention.ms', '7200000']]);
    await alterConfigs(client, { type: resourceType.topic, name: 'mistake' }, { set });
    const [, between] = /^Backup (\S+):/m.exec(await backUp())!;
    assert.match(await restore(`--as undone --copy --at ${time}`), /retention.ms is -1 and later became 7200000/);
    assert.match(await stage().millrace('config topic undone'), /retention.ms +-1/);
    assert.deepEqual([await offsetIn('busy', 'undone'), await offsetIn('brief', 'undone')], [1, 2]);
    await commit('busy', 3);
    await backUp();
    await stage().millrace(`backup prune --from ${place} --remove ${between}`);
    assert.match(await restore(`--as pruned --at ${time}`), /may lack the last commits of busy/);
    assert.equal(await offsetIn('busy', 'pruned'), 1);
  });

  test('--at fails if compaction has removed records of that time, and suggests an earlier backup', async () => {
    const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
    const { client, write, backUp, restore, refused } = await begin(stage(), 'people', configs);
    await write('stale', { key: 'ada' });
    await backUp();
    await write('good', { key: 'ada' });
    const time = await moment();
    await write('bad', { key: 'ada' });
    await until(async () => {
      await write('roll', { key: 'other' });
      return !(await valuesOf(client, 'people')).includes('good');
    });
    await backUp();
    const [, exact] = /Difference: Topic people: compaction .* offset 1 .*`(--backup \S+)`/.exec(
      await refused(`--at ${time}`),
    )!;
    await restore(`--as people-then ${exact}`);
    assert.deepEqual(await valuesOf(client, 'people-then'), ['stale']);
  });

  testIdleCompactedTopic(stage);

  test('--at before a deletion restores the old topic, although the new one has older timestamps', async () => {
    const { client, write, backUp, restore } = await begin(stage(), 'remade');
    await write('old');
    await backUp();
    const time = await moment();
    await client.admin.deleteTopic('remade');
    await client.admin.createTopic({ name: 'remade', partitions: 1 });
    await write('replayed', { timeMs: Date.now() - 60_000 });
    await backUp();
    assert.match(await restore(`--as remade-then --at ${time}`), /created again .* The old topic is restored/);
    assert.deepEqual(await valuesOf(client, 'remade-then'), ['old']);
  });
}

export function testDamageAndNotes(stage: () => RestoreFixture): void {
  test('a restore reports records missing from all backups, and a time that precedes all records', async () => {
    const { client, write, backUp, restore, refused } = await begin(stage(), 'holed');
    await write('a');
    await backUp();
    for (const value of 'bcd') await write(value);
    await client.admin.deleteRecords([{ ...firstPartition('holed'), offset: 3 }]);
    const time = await moment();
    assert.match(await backUp(), /Warning: topic holed: offsets 1 to 2 of partition 0 were deleted before any backup/);
    assert.match(await refused(`--at ${time}`), /Difference: Topic holed: offsets 1 to 2 of partition 0/);
    assert.match(await restore(`--as filled --at ${time} --dry-run`), /needs --accept-differences/);
    assert.match(await restore(`--as filled --at ${time} --accept-differences --format json`), /"offsets": 2,/);
    assert.deepEqual(await committedOf(client, firstPartition('filled')), [0, 3]);
    assert.match(await refused('--at 2020-01-01'), /none from that time or before/);
  });

  test('a missing or corrupt segment stops a restore, unless --accept-differences is given', async () => {
    const { client, place, write, backUp, restore, refused } = await begin(stage(), 'torn');
    const raw = new RawProducer(client, 'torn', 'torn');
    const identity = await eventually(() => raw.init().then((given) => given.errorCode === 0 && given));
    const large = 'x'.repeat(1500);
    // The second of three segments has the marker of a transaction that begins in the first.
    await raw.write(identity, 0, 0);
    for (const _ of [1, 2]) await write(large);
    await raw.end(identity, false);
    await until(async () => (await raw.state()).startsWith('Complete'));
    await write(large);
    await backUp();
    const file = globSync(join(place, 'segments/**/*.log')).sort()[1]!;
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.with(100, bytes[100]! ^ 1));
    for (const way of ['', '--copy --verify'])
      assert.match(await refused(way), /damaged at offsets 2 to 3 of partition 0/);
    writeFileSync(file, bytes.subarray(0, -1));
    assert.match(await refused('--copy'), /\.log has \d+ of \d+ bytes/);
    rmSync(file);
    for (const [name, way] of [
      ['saved', ''],
      ['saved-copy', '--copy'],
    ] as const) {
      assert.match(await refused(way), /\.log is missing/);
      await restore(`--as ${name} ${way} --accept-differences`);
      assert.ok(!(await hasOpenTransaction(client, firstPartition(name))));
      assert.deepEqual(await committedOf(client, firstPartition(name)), [1, 4]);
    }
  });

  test('a restore under a new topic name reports the schema subject that the topic will need', async () => {
    const { backUp, restore } = await begin(stage(), 'checked', { 'confluent.value.schema.validation': 'true' });
    await backUp();
    assert.match(await restore('--as renamed --dry-run'), /only with a schema of renamed-value/);
  });
}

export function testNeedOfFlag(stage: () => RestoreFixture): void {
  test('restoring topics from different backups needs an override only if a transaction may be split', async () => {
    const { client, millrace } = stage();
    const { place, write } = await begin(stage(), 'pair-early');
    await client.admin.createTopic({ name: 'pair-late', partitions: 1 });
    const backUp = (topics: string) => millrace(`backup create --to ${place} --topics ${topics}`);
    const restore = (more: string, status = 0) =>
      millrace(`backup restore --from ${place} --topics pair-* ${more}`, status);
    const transact = async (topic: string) => {
      const raw = new RawProducer(client, topic, topic);
      const identity = await eventually(() => raw.init().then((given) => given.errorCode === 0 && given));
      await raw.write(identity, 0, 0);
      await raw.end(identity, true);
      await until(async () => (await raw.state()).startsWith('Complete'));
    };
    await write('a');
    const time = await moment();
    await transact('pair-late');
    await backUp('pair-*');
    await backUp('pair-late');
    const second = join(place, '..', 'backups-of-split');
    await transact('pair-early');
    for (const topics of ['pair-*', 'pair-late']) await millrace(`backup create --to ${second} --topics ${topics}`);
    for (const name of ['pair-early', 'pair-late']) await client.admin.deleteTopic(name);

    const split = await millrace(`backup restore --from ${second} --topics pair-*`, 1);
    assert.match(split, /Difference: Topic pair-early: .*Later transactions are restored only in pair-late/);
    const older = await restore('--dry-run');
    assert.match(older, /Note: Topic pair-early: backup \S+ ends at/);
    assert.doesNotMatch(older, /accept-differences/);
    assert.match(await restore(`--at ${time}`), /Note: Topic pair-late: .*none from that time or before/);
    assert.deepEqual([await valuesOf(client, 'pair-early'), await valuesOf(client, 'pair-late')], [['a'], []]);
  });

  test('a group whose dead-letter topic is rejected still gets its other configs and its offsets', async () => {
    const { client } = await begin(stage(), 'tasks');
    const configs = { 'errors.deadletterqueue.topic.name': 'failed', 'share.auto.offset.reset': 'earliest' };
    const offsets = [{ ...firstPartition('tasks'), offset: 0, leaderEpoch: -1, metadata: '' }];
    const warning = await restoreGroup(client, { name: 'task-workers', isShare: false, configs, offsets });
    assert.match(warning!, /^Group task-workers has no dead-letter topic.*=failed: .*dlq\./);
    await until(async () => {
      const [all] = await describeConfigs(client, [{ type: resourceType.group, name: 'task-workers' }]);
      const own = all!.filter((each) => each.configSource === configSource.group);
      return own.map(({ name }) => name).join() === 'share.auto.offset.reset';
    });
    assert.equal((await groupOffsets(client, 'task-workers')).length, 1);
  });
}

function testIdleCompactedTopic(stage: () => RestoreFixture): void {
  test('--at restores a compacted topic exactly if nothing was written after that time', async () => {
    const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
    const { client, write, backUp, restore } = await begin(stage(), 'idle', { ...configs, 'delete.retention.ms': '0' });
    const keysOf = (topic: string) =>
      Array.fromAsync(readStored(client, firstPartition(topic)), ({ key }) => String(Buffer.from(key!)));
    await write('deleted', { key: 'ada' });
    await write('kept', { key: 'bob' });
    await backUp();
    await using producer = client.producer();
    await producer.send({ topic: 'idle', key: 'ada', value: null });
    await until(async () => {
      await write('roll', { key: 'other' });
      return !(await keysOf('idle')).includes('ada');
    });
    const time = await moment();
    await backUp();
    await restore(`--as idle-then --at ${time}`);
    assert.deepEqual(new Set(await keysOf('idle-then')), new Set(['bob', 'other']));
  });
}
