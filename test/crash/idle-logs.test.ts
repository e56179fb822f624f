/** Counts what real nodes do to the files of idle logs when they restart. */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { offsetFileName } from '#engine/log/files/file-names.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { areAllClosed, IdleTopic, idleProperties, untilAllClosed } from '../support/nodes/idle-topics.ts';
import { lossLines } from '../support/nodes/loss-signs.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { canObserveSyncs, SyncSwitches } from './journal/sync-switches.ts';

const partitions = 60;
const firstSegment = offsetFileName(0, '.log');

test('a rejoin, a retention pass, DescribeLogDirs and ListOffsets neither open nor flush an idle log', async (t) => {
  if (!canObserveSyncs(t)) return;
  const ports = await freePorts(3);
  const switches = new SyncSwitches(t, '/idle-');
  const members = ports.map((port, at) => {
    const properties = { ...idleProperties(port), 'num.io.threads': at === 1 ? '2' : '1' };
    return { id: at + 1, properties, behind: switches.behind };
  });
  const cluster = await TestCluster.start(members, t);
  const { nodes } = cluster;
  await using client = await connect({ bootstrap: members.map(({ id }) => cluster.bootstrap(id)).join() });
  const idle = [
    await IdleTopic.create(client, 'idle-deleted', partitions),
    await IdleTopic.create(client, 'idle-compacted', partitions, { 'cleanup.policy': 'compact' }),
  ];
  // These have several segments, and are read before the first event, which loads no segment's time.
  const segmented = [
    await IdleTopic.create(client, 'idle-segments', 3, { 'segment.ms': '1' }),
    await IdleTopic.create(client, 'idle-forever', 3, { 'segment.ms': '1', 'retention.ms': '-1' }),
  ];
  for (const topic of segmented) await topic.write('second');
  // Polling the latest offsets must not keep a log open.
  const assertEnds = async () => {
    for (const topic of idle) await topic.assertEnds();
    return true;
  };
  await until(
    async () => (await eventually(assertEnds)) && (await Promise.all(ports.map(areAllClosed))).every(Boolean),
  );
  for (const topic of segmented) await topic.assertReadable(cluster);
  idle.push(...segmented);
  const events = [
    ['kill', [nodes[1]]],
    ['stop', [nodes[2]]],
    ['stop', nodes],
    ['kill', nodes],
  ] as const;
  for (const [round, [ending, victims]] of events.entries()) {
    const expiring = await IdleTopic.create(client, `expiring${round}`, 1);
    await Promise.all([...idle, expiring].map((topic) => topic.untilInSync()));
    await Promise.all(ports.map(untilAllClosed));
    for (const name of ['trace', 'opens'] as const) switches.turnOn(name);
    await Promise.all(victims.map((node) => node[ending]()));
    await Promise.all(victims.map((node) => node.start()));
    await Promise.all(idle.map((topic) => topic.untilInSync()));
    // Any change of a config makes retention consider every log, and the deletion shows that each node has.
    const set = new Map([['retention.ms', '1']]);
    await eventually(() =>
      alterConfigs(client, { type: resourceType.topic, name: expiring.name }, { set }).then(() => true),
    );
    await until(() => nodes.every(({ directory }) => !existsSync(join(directory, `${expiring.name}-0`, firstSegment))));
    for (const { id } of members) {
      const { results } = await eventually(() => client.call(apiKey.DescribeLogDirs, { topics: null }, { node: id }));
      const logs = results[0].topics.flatMap((topic) => (topic.name.startsWith('idle-') ? topic.partitions : []));
      assert.equal(logs.filter(({ partitionSize }) => partitionSize > 0).length, 2 * partitions + 6);
    }
    // After a kill, a leader knows its end only once it has the summaries of its followers.
    if (ending === 'stop' && victims.length === 1) await eventually(assertEnds);
    assert.deepEqual([...switches.calls('opens'), ...switches.calls('trace')], [], `${ending} of ${victims.length}`);
  }
  for (const topic of idle) await topic.assertReadable(cluster);
  assert.ok(switches.calls('opens').length >= 2 * partitions, 'a read opens its log');
  for (const node of nodes) assert.deepEqual(lossLines(node.output(), /stray/), []);

  // Only the time of the directory shows that a file other than the last segment is gone.
  await Promise.all(ports.map(untilAllClosed));
  await nodes[0].stop();
  const removed = ['idle-deleted-0/leader-epoch-checkpoint', `idle-deleted-1/${firstSegment}`];
  for (const path of removed) rmSync(join(nodes[0].directory, path));
  await nodes[0].start();
  await until(() => removed.every((path) => existsSync(join(nodes[0].directory, path))), 'the files are back');
  await idle[0].untilInSync();
});
