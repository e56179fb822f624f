/** Counts the system calls with which real nodes sync, whichever file they are for. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeClient } from '../../support/clients/calls.ts';
import { startIdempotentLoad } from '../../support/clients/loads.ts';
import { connectPatiently, NumberedTopic, valuesOf } from '../../support/clients/numbered-topic.ts';
import { WatermarkMonitor } from '../../support/clients/watermark-monitor.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { durable, isWithoutJournal, losePower } from '../../support/nodes/journals.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { isRecordedAsDurable } from '../../support/samples/manifests.ts';
import { write } from '../gates.ts';
import { canObserveSyncs, SyncSwitches } from './sync-switches.ts';

const requestCount = 40;
const isOfJournal = (call: string) => call.includes('/millrace-journal-');
const isOfTopic = (call: string, topic: string) => new RegExp(`/${topic}-\\d+(/|$)`).test(call);

/**
 * A log records its durability once, in the background. If the manifest has a sync of its own, the sync of its
 * directory comes last. Otherwise it shares a flush of the file system, and nothing of the log is synced after the rename.
 */
function haveDurableMarkers(switches: SyncSwitches, root: string, { name, partitions }: NumberedTopic): boolean {
  if (!partitions.every((partition) => isRecordedAsDurable(join(root, `${name}-${partition}`)))) return false;
  const calls = switches.calls('trace');
  const lastIndexes = new Map(calls.map((call, index) => [call.slice(call.lastIndexOf(`/${name}-`) + 1), index]));
  return partitions.every((partition) => {
    const [marker, directory] = ['/partition.metadata.tmp', ''].map((file) =>
      lastIndexes.get(`${name}-${partition}${file}`),
    );
    return marker === undefined || (directory !== undefined && marker < directory);
  });
}

/** The syncs during `requestCount` requests, each with a record for every partition. */
async function countSyncs(client: NodeClient, switches: SyncSwitches, topic: NumberedTopic) {
  switches.turnOn('trace');
  for (let request = 0; request < requestCount; request++) await write(client, topic.name, topic.partitions, 100);
  const calls = switches.calls('trace');
  const journal = calls.filter(isOfJournal).length;
  const partitions = calls.filter((call) => isOfTopic(call, topic.name)).length;
  const shared = calls.filter((call) => call.startsWith('syncfs ')).length;
  return { journal, partitions, shared, other: calls.length - journal - partitions };
}

test('the syncs of a request do not grow from 10 to 1,000 partitions', async (t) => {
  if (!canObserveSyncs(t)) return;
  const switches = new SyncSwitches(t);
  const node = await startMillrace({ behind: switches.behind, properties: { 'num.io.threads': '1' } }, t);
  const client = await NodeClient.connect(node.port, t);
  const counts = [];
  for (const topic of [new NumberedTopic('few', 10), new NumberedTopic('many', 1000)]) {
    switches.turnOn('trace');
    await client.createTopic(topic.name, topic.partitions.length, { configs: durable });
    await topic.writeUntilJournaled(node.bootstrap, [node.directory]);
    await until(() => haveDurableMarkers(switches, node.directory, topic), 'every log has its durable marker');
    counts.push(await countSyncs(client, switches, topic));
    t.diagnostic(`${requestCount} requests to ${topic.partitions.length} partitions: ${JSON.stringify(counts.at(-1))}`);
  }
  const [few, many] = counts;
  assert.deepEqual([few.partitions, many.partitions], [0, 0]);
  // The flush that follows the rename of the last markers may still be counted.
  assert.ok(few.shared <= 1 && many.shared <= 1, 'no request flushes the file system');
  assert.ok(few.journal >= requestCount && many.journal >= requestCount, 'each request waits for a sync');
  // The appends of a request may be spread over a few turns, which then have a write each.
  assert.ok(many.journal <= 3 * few.journal);
  // Timers sync the offset checkpoints and the metadata log, so a slower machine has more of these.
  assert.ok(many.other < 500, 'nothing else is synced for each partition');
});

test('with millrace.journal.bytes=0, every partition is synced and there is never a journal', async (t) => {
  if (!canObserveSyncs(t)) return;
  const switches = new SyncSwitches(t);
  const node = await startMillrace({ behind: switches.behind, properties: { 'millrace.journal.bytes': '0' } }, t);
  const client = await NodeClient.connect(node.port, t);
  const topic = new NumberedTopic('few', 10);
  await client.createTopic(topic.name, topic.partitions.length, { configs: durable });
  await topic.write(node.bootstrap, 1);
  const counts = await countSyncs(client, switches, topic);
  t.diagnostic(`${requestCount} requests to 10 partitions: ${JSON.stringify(counts)}`);
  assert.equal(counts.journal, 0);
  assert.ok(counts.partitions >= requestCount * topic.partitions.length);
  await node.kill();
  assert.ok(isWithoutJournal(node.directory));
});

test('flush.messages is turned on and off under load, on a leader and a follower', async (t) => {
  if (!canObserveSyncs(t)) return;
  const switches = [new SyncSwitches(t), new SyncSwitches(t)];
  const members = switches.map(({ behind }, at) => ({
    id: at + 1,
    behind,
    roles: at === 0 ? ('broker,controller' as const) : ('broker' as const),
    properties: { 'millrace.journal.bytes': String(16 << 20), 'replica.lag.time.max.ms': '3600000' },
  }));
  const cluster = await TestCluster.start(members, t);
  const [port, partitions] = [cluster.portOf(1), [0, 1, 2]];
  const client = await NodeClient.connect(port, t);
  const replicas = partitions.map(() => [1, 2]);
  await client.createTopic('toggled', partitions.length, { replicas, configs: { 'min.insync.replicas': '2' } });
  const watermarks = new WatermarkMonitor(t, port, 'toggled', partitions.length);
  const load = startIdempotentLoad(t, port, 'toggled', partitions.length, 2);
  const progress = async () => {
    const counts = load.acknowledged.map(({ length }) => length);
    await until(() => load.acknowledged.every(({ length }, at) => length > counts[at] + 30), 'the load goes on');
  };
  const traces = () => switches.map((each) => each.calls('trace'));
  const resetTraces = () => switches.map((each) => each.turnOn('trace'));

  for (let round = 0; round < 3; round++) {
    assert.equal(await client.configure('toggled', { 'flush.messages': '9223372036854775807' }), 0);
    await until(async () => {
      resetTraces();
      await progress();
      return traces().every((calls) => !calls.some((call) => isOfJournal(call) || isOfTopic(call, 'toggled')));
    }, 'nothing of the topic is synced');
    assert.equal(await client.configure('toggled', durable), 0);
    await cluster.informed();
    await progress();
    // No journal has the records from before the change, so only their segments' syncs make them durable.
    for (const calls of traces())
      for (const partition of partitions) assert.match(calls.join(), new RegExp(`/toggled-${partition}/0+\\.log`));
    await until(async () => {
      resetTraces();
      await progress();
      return traces().every((calls) => calls.some(isOfJournal) && !calls.some((call) => isOfTopic(call, 'toggled')));
    }, 'only the journals are synced');
  }
  await load.stop();
  await watermarks.stop();
  assert.deepEqual(watermarks.regressions, []);

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const { directory } of cluster.nodes) losePower(directory);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  for (const partition of partitions) {
    const expected = load.acknowledged[partition].toSorted();
    await using reader = await connectPatiently(cluster.bootstrap());
    await until(async () => (await valuesOf(reader, 'toggled', partition)).length >= expected.length);
    assert.deepEqual((await valuesOf(reader, 'toggled', partition)).sort(), expected);
  }
});
