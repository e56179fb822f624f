/** Journals on disks that fail, lack direct I/O or are nearly full, and of shards that hand off partitions and crash. */
import assert from 'node:assert/strict';
import { statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { createTopic, NodeClient, readAll } from '../../support/clients/calls.ts';
import { startIdempotentLoad } from '../../support/clients/loads.ts';
import { batchOf } from '../../support/clients/messages.ts';
import { NumberedTopic } from '../../support/clients/numbered-topic.ts';
import { ClusterNode, freeNodePorts, startAll } from '../../support/nodes/cluster.ts';
import { durable, entriesIn, isWithoutJournal, journalsIn, losePower } from '../../support/nodes/journals.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { mountSmall, unmount } from '../../support/nodes/small-file-system.ts';
import { makeTempDir, tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed } from '../../support/samples/seeds.ts';
import { bundleEmbeddedNode } from '../bundled.ts';
import { restoreImage, takeImage } from '../operators/images.ts';
import { canObserveSyncs, SyncSwitches } from './sync-switches.ts';

const oneShard = { 'num.io.threads': '1', 'millrace.journal.bytes': String(1 << 20) };

test('a failed write of a journal takes only its log directory offline, and the next start replays it', async (t) => {
  if (!canObserveSyncs(t)) return;
  const home = tempDirFor(t);
  const [sound, failing] = [join(home, 'sound'), join(home, 'failing')];
  const switches = new SyncSwitches(t, `${failing}/millrace-journal-`);
  const properties = { ...oneShard, 'log.dirs': `${sound},${failing}` };
  const node = await startMillrace({ behind: switches.behind, properties }, t);
  const client = await NodeClient.connect(node.port, t);
  const topics = new Map<string | null, NumberedTopic>();
  for (const topic of [new NumberedTopic('first', 1), new NumberedTopic('second', 1)]) {
    await client.createTopic(topic.name, 1, { configs: durable });
    await topic.writeUntilJournaled(node.bootstrap, [sound, failing]);
    topics.set((await client.placeOf(topic.name, 0)).current, topic);
  }
  const [survivor, victim] = [topics.get(sound)!, topics.get(failing)!];

  switches.turnOn('fail');
  const refused = await client.produce(victim.name, 0, batchOf([Buffer.from('refused')]));
  assert.equal(refused.errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await until(async () => (await client.logDirs()).some((each) => each.errorCode !== 0), 'a directory is offline');
  assert.deepEqual(
    (await client.logDirs()).map((each) => each.errorCode),
    [0, errorCode.KAFKA_STORAGE_ERROR],
  );
  await survivor.writeUntilJournaled(node.bootstrap, [sound]);
  await node.stop();
  assert.equal(switches.calls('fail').length, 1, 'a failed write is not retried');
  assert.deepEqual([isWithoutJournal(sound), journalsIn(failing).length], [true, 1]);

  // The failing disk loses all that was not synced.
  switches.turnOff('fail');
  truncateSync(join(failing, entriesIn(failing)[0].path), entriesIn(failing)[0].positionBytes);
  await node.restart();
  for (const topic of [survivor, victim]) await topic.assertComplete(node.bootstrap);
  await victim.writeUntilJournaled(node.bootstrap, [failing]);
});

for (const rejected of ['open', 'write'] as const) {
  test(`a journal is synchronous on a file system that rejects the ${rejected} with O_DIRECT`, async (t) => {
    if (!canObserveSyncs(t)) return;
    const switches = new SyncSwitches(t, '/millrace-journal-');
    switches.turnOn(`reject-${rejected}`);
    const node = await startMillrace({ behind: switches.behind, properties: oneShard }, t);
    const topic = new NumberedTopic('durable', 3);
    await createTopic(node.port, topic.name, 3, { configs: durable });
    await topic.writeUntilJournaled(node.bootstrap, [node.directory]);
    const rejectedCount = switches.calls(`reject-${rejected}`).length;
    assert.ok(rejectedCount > 0);
    switches.turnOn('trace');
    await topic.write(node.bootstrap, 10);
    assert.ok(switches.calls('trace').length >= 10, 'each round has a synchronous write');
    assert.equal(switches.calls(`reject-${rejected}`).length, rejectedCount, 'O_DIRECT is not tried again');
    await node.kill();
    losePower(node.directory);
    await node.restart();
    await topic.assertComplete(node.bootstrap);
  });
}

test('a volume without room for a journal syncs each partition', async (t) => {
  if (!canObserveSyncs(t)) return;
  const volume = makeTempDir();
  if (!(await mountSmall(volume, 4 << 20))) return void skipForWant(t, 'a system that lets us mount a file system');
  t.after(() => unmount(volume));
  const switches = new SyncSwitches(t, '/durable-');
  const node = await startMillrace({ behind: switches.behind, directory: join(volume, 'data') }, t);
  const topic = new NumberedTopic('durable', 3);
  await createTopic(node.port, topic.name, 3, { configs: durable });
  // This leaves more than the reserve of 256 KiB, but less than sixteen times the smallest journal.
  const { bavail, bsize } = statfsSync(volume);
  writeFileSync(join(volume, 'ballast'), Buffer.alloc(bavail * bsize - 500 * 1024));
  switches.turnOn('trace');
  await topic.write(node.bootstrap, 20);
  assert.ok(switches.calls('trace').filter((call) => call.endsWith('.log')).length >= 20 * 3);
  await node.kill();
  assert.ok(isWithoutJournal(node.directory));
  await node.restart();
  await topic.assertComplete(node.bootstrap);
});

test('one shard replays what three have journaled, across handoffs and the crash of a shard', async (t) => {
  const { EmbeddedNode } = await bundleEmbeddedNode();
  const [shardCount, partitionCount, random] = [3, 4, new SeededRandom(freshSeed)];
  const properties = { 'num.io.threads': String(shardCount), 'millrace.journal.bytes': String(8 << 20) };
  const embedded = await EmbeddedNode.start(t, { properties, directory: makeTempDir(), shardDeathsAllowed: 1 });
  const { port, directory, node } = embedded;
  await createTopic(port, 'moved', partitionCount, { configs: { ...durable, 'internal.segment.bytes': '16384' } });
  const load = startIdempotentLoad(t, port, 'moved', partitionCount, 2);
  const handOffUntil = (isDone: () => boolean) =>
    until(async () => {
      const slot = node.placement!.slotOf(topicNameHashOfString('moved'), random.below(partitionCount));
      const [from, count] = [node.placement!.ownerOf(slot), load.count];
      const to = (from + 1 + random.below(shardCount - 1)) % shardCount;
      await new Promise((resolve) => node.handoffs!.begin(from, to, [slot], resolve));
      await until(() => load.count > count + 20, 'the load goes on');
      return isDone();
    }, String(isDone));
  await handOffUntil(() => journalsIn(directory).length === shardCount && load.count > 500);
  const first = journalsIn(directory);
  await embedded.inflict({ shard: random.below(shardCount), kind: 'throw' });
  await handOffUntil(() => embedded.deaths() === 1 && journalsIn(directory).some((name) => !first.includes(name)));
  const count = load.count;
  await handOffUntil(() => load.count > count + 500);
  await load.stop();
  await embedded.quietStats();
  assert.deepEqual(embedded.fatal, []);
  assert.equal(journalsIn(directory).length, shardCount, "the dead shard's journal was removed");

  const copy = tempDirFor(t);
  restoreImage(takeImage(directory), copy);
  await embedded.stop();
  assert.ok(isWithoutJournal(directory));
  const pathsOf = (name: string) => new Set(entriesIn(copy, [name]).map(({ path }) => path));
  const paths = journalsIn(copy).flatMap((name) => [...pathsOf(name)]);
  assert.ok(new Set(paths).size < paths.length, 'several journals have parts of one segment');
  losePower(copy);
  const places = await freeNodePorts(1);
  const fewer = new ClusterNode(places[0], places, { properties: { ...oneShard, 'log.dirs': copy } });
  await startAll(t, [fewer]);
  for (const [partition, values] of load.acknowledged.entries())
    assert.deepEqual((await readAll(fewer.place.port, 'moved', partition)).map(String).sort(), values.toSorted());
  assert.doesNotMatch(fewer.output(), /"level":"error"/);
});
