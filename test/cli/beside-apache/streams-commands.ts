/** Checks that our `kafka-streams-groups.sh` prints the same as Apache Kafka's, against both brokers. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { compareCommands } from '../../support/apache/same-command.ts';
import { reading, StreamsThread } from '../../support/clients/streams-threads.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { nodes } from './pair.ts';

function compare(bootstrap: string, lines: readonly string[]): Promise<void> {
  // Rows come in the order of a Java hash table.
  const all = lines.map((words) => ({ line: `kafka-streams-groups ${words}`, anyOrder: true }) as const);
  return compareCommands(nodes.tools, all, {
    more: ['--bootstrap-server', bootstrap],
    replace: [
      [/(?<=Valid states are: ).*/g, (found) => found.split(', ').sort().join(', ')],
      // The default error messages differ between the two.
      [/(errors\.\w+): .*/g, '$1'],
      [/^Error: (The group id does not exist|There is no such group)\.$/gm, 'Error: …'],
      [/java\.util\.concurrent\.ExecutionException: /g, ''],
      // Another test's member may time out between the runs of the two tools.
      [/^shown-streams +(Stable|Empty)$/gm, 'shown-streams STATE'],
      // Apache Kafka sends these lines to its logger.
      [/^New offset .*\n/gm, ''],
    ],
  });
}

async function sendHeartbeat(client: Client, thread: StreamsThread, more = {}): Promise<void> {
  const coordinatorOf = { group: thread.identity.groupId! };
  const response = await client.call(
    apiKey.StreamsGroupHeartbeat,
    { ...thread.heartbeat(), ...more },
    { coordinatorOf },
  );
  assert.equal(response.errorCode, 0);
  thread.hear(response);
  thread.follow();
}

/** Simulates an application that has consumed part of its input, with one thread that owns all tasks. */
async function application(client: Client, groupId: string): Promise<StreamsThread> {
  const between = `${groupId}-by-word-repartition`;
  const subtopologies = [
    { ...reading('0', ['clicks'], 'shared-changes'), repartitionSinkTopics: [between] },
    { ...reading('1', [], `${groupId}-counts-changelog`), repartitionSourceTopics: [{ name: between }] },
  ];
  const thread = new StreamsThread(
    { groupId, memberId: 'thread' },
    { topology: { subtopologies }, processId: 'process' },
  );
  await setGroupOffsets(
    client,
    groupId,
    [3, 2].map((offset, partition) => ({ topic: 'clicks', partition, offset })),
  );
  await until(async () => {
    await sendHeartbeat(client, thread);
    return thread.tasks.size === 4;
  });
  return thread;
}

test('invalid streams group command lines are rejected with the same messages', async (t) => {
  if (!requireApacheKafka(t)) return;
  const reset = [
    '',
    '--execute --dry-run',
    '--execute --to-latest --to-earliest',
    '--dry-run --delete-all-internal-topics',
  ];
  await compare(nodes.theirs.bootstrap, [
    ...[
      '--list --describe --all-groups',
      '--list --topology',
      '--list --state busy',
      '--list --group a',
      '--list --execute',
    ],
    ...['--describe', '--describe --group a --state --topology', '--describe --group a --state empty'],
    ...['--delete', '--delete --group a --all-input-topics', '--delete --group a --delete-internal-topic t'],
    ...['--delete-offsets --group a', '--delete-offsets --group a --group b --all-input-topics'],
    ...['--reset-offsets --execute', '--list --delete-all-internal-topics', '--describe --group a --input-topic t'],
    ...reset.map((words) => `--reset-offsets --group a ${words}`),
  ]);
});

test("kafka-streams-groups lists, describes, resets and deletes groups as Apache Kafka's tool does", async (t) => {
  if (!requireApacheKafka(t)) return;
  const file = join(makeTempDir('millrace-streams-commands-'), 'offsets.csv');
  writeFileSync(file, 'clicks,0,1\nclicks,1,99\n');
  const reset = (words: string): string => `--reset-offsets --group app@ ${words}`;
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await using client = await connect({ bootstrap });
    await client.admin.createTopic({ name: 'clicks', partitions: 2 });
    await using producer = client.producer();
    await Promise.all(
      Array.from({ length: 20 }, (_, index) => producer.send({ topic: 'clicks', partition: index % 2, value: 'x' })),
    );
    const threads = await Promise.all(['app-apache', 'app-native'].map((name) => application(client, name)));
    const views = ['', '--members', '--state'].flatMap((view) => [view, `${view} --verbose`]);
    const whileRunning = [
      ...views.map((view) => `--describe --group app-native ${view}`),
      ...['--list', '--list --state', '--list --state stable,empty', '--describe --group app@ --topology'],
      ...['--delete --group app@ --group none', '--delete-offsets --group app@ --all-input-topics'],
      reset('--all-input-topics --to-earliest --execute'),
    ];
    for (const line of whileRunning) {
      for (const thread of threads) await sendHeartbeat(client, thread);
      await compare(bootstrap, [line]);
    }
    for (const thread of threads) await sendHeartbeat(client, thread, { memberEpoch: -1 });
    await compare(bootstrap, [
      ...['', '--members', '--state'].map((view) => `--describe --group app@ ${view}`),
      '--describe --group none',
      ...['--all-input-topics --shift-by 2 --execute', '--input-topic clicks:1 --to-current --dry-run --export'].map(
        reset,
      ),
      ...[`--from-file ${file} --execute`, '--input-topic shared-changes --to-latest --dry-run', '--dry-run'].map(
        reset,
      ),
      reset('--input-topic clicks --to-earliest --execute --delete-internal-topic none'),
      ...['--delete-offsets --group app@ --input-topic clicks:0', '--delete-offsets --group app@ --all-input-topics'],
      '--delete --group app@ --delete-all-internal-topics',
    ]);
    await until(async () => !(await client.admin.topics()).some((name) => name.startsWith('app-')));
  }
});

test('kafka-streams-groups prints the description of a topology', async (t) => {
  if (!requireApacheKafka(t)) return;
  const { bootstrap } = await startMillrace(
    {
      properties: { 'group.streams.topology.description.plugin.class': 'any', 'offsets.topic.replication.factor': '1' },
    },
    t,
  );
  await using client = await connect({ bootstrap });
  const topology = { subtopologies: [reading('0', ['in'])] };
  await sendHeartbeat(client, new StreamsThread({ groupId: 'told', memberId: 'm' }, { topology, processId: 'p' }));
  const source = { name: 'read', nodeType: 1, sourceTopics: ['z', 'in'], successors: ['write', 'count'] };
  const processor = { name: 'count', nodeType: 2, stores: ['s'], successors: ['write'] };
  const topologyDescription = {
    subtopologies: [
      { subtopologyId: '0', nodes: [source, processor, { name: 'write', nodeType: 3, sinkTopic: 'out' }] },
    ],
    globalStores: [{ source: { ...source, successors: ['count'] }, processor: { ...processor, successors: [] } }],
  };
  const request = { groupId: 'told', memberId: 'm', topologyDescription };
  const response = await client.call(apiKey.StreamsGroupTopologyDescriptionUpdate, request, {
    coordinatorOf: { group: 'told' },
  });
  assert.equal(response.errorCode, 0);
  await compareCommands(nodes.tools, [
    `kafka-streams-groups --describe --group told --topology --bootstrap-server ${bootstrap}`,
  ]);
});
