/** Checks that our consumer group commands print the same as Apache Kafka's, against both brokers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import type { RecordReader } from '#client/reader.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type Comparison, compareCommands, type Line } from '../../support/apache/same-command.ts';
import { ConsumerMember, type Membership, untilShared } from '../../support/clients/consumer-members.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { nodes } from './pair.ts';

const home = makeTempDir('millrace-group-commands-');

const replace: NonNullable<Comparison['replace']> = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UUID'],
  // The default error messages differ between the two.
  [/(errors\.\w+): .*/g, '$1'],
  [/(command failed due to )(This server|This broker) .*/g, '$1…'],
  [/^Error: (The group id does not exist|There is no such group)\.$/gm, 'Error: …'],
  // Apache Kafka sends these lines to its logger.
  [/^New offset .*\n/gm, ''],
  [/(\(127\.0\.0\.1):\d+/g, '$1'],
];

/**
 * Runs each line against both brokers; lines have no `--bootstrap-server`. `prepare` returns a function that cleans up.
 */
async function compareOnBoth(
  lines: readonly string[],
  prepare: (client: Client) => Promise<(() => Promise<void>) | undefined> = async () => undefined,
): Promise<void> {
  // Rows come in the order of a Java hash table.
  const anyOrder = lines.map((line): Line => ({ line, anyOrder: true }));
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await using client = await connect({ bootstrap });
    const end = await prepare(client);
    try {
      await compareCommands(nodes.tools, anyOrder, { more: ['--bootstrap-server', bootstrap], replace });
    } finally {
      await end?.();
    }
  }
}

/** Creates two topics, each with two partitions of ten records, and two groups that have consumed some of them. */
async function fill(client: Client): Promise<undefined> {
  await using producer = client.producer();
  for (const topic of ['orders', 'a-topic-with-a-long-name']) {
    await client.admin.createTopic({ name: topic, partitions: 2, configs: { 'retention.ms': '-1' } });
    for (let index = 0; index < 20; index++) {
      await producer.send({ topic, partition: index % 2, value: `${index}`, timestampMs: 1_700_000_000_000 + index });
    }
  }
  // How much a reader takes from each partition varies, so the offsets are set explicitly afterwards.
  const offsets = [3, 2].map((offset, partition) => ({ topic: 'orders', partition, offset }));
  for (const name of ['readers-apache', 'readers-native', 'short']) {
    const reader = client.reader({ topics: ['orders'], group: name, from: 'earliest' });
    for (let left = 5; left > 0; ) left -= (await reader.read({ maxRecords: left })).length;
    await reader.close();
    await setGroupOffsets(client, name, offsets);
  }
}

const group = '--group readers@';
const describes = [
  `${group}`,
  `${group} --verbose`,
  `${group} --offsets`,
  `${group} --members`,
  `${group} --members --verbose`,
  `${group} --state`,
  `${group} --state --verbose`,
  '--group none',
  '--group none --state',
].map((words) => `kafka-consumer-groups --describe ${words}`);

const resets = [
  '--topic orders --to-earliest --dry-run',
  '--topic orders --to-earliest --execute',
  '--topic orders --to-latest --dry-run',
  '--topic orders:1 --to-offset 3 --execute',
  '--topic orders:1 --topic a-topic-with-a-long-name:0 --to-offset 99 --execute',
  '--all-topics --to-offset -7 --dry-run',
  '--all-topics --shift-by -2 --execute',
  '--all-topics --to-current --dry-run',
  '--all-topics --to-current --export',
  '--all-topics --to-datetime 2023-11-14T22:13:20.007 --dry-run',
  '--all-topics --to-datetime 2023-11-14T23:13:20.007+0100 --dry-run',
  '--all-topics --to-datetime 2123-11-14T22:13:20.007Z --dry-run',
  '--all-topics --to-datetime 2023-11-14 --dry-run',
  '--all-topics --to-datetime 2023-11-14T22:13:20 --dry-run',
  '--all-topics --by-duration PT0S --dry-run',
  '--all-topics --by-duration P9999D --dry-run',
  '--all-topics --by-duration 1h --dry-run',
  `--from-file ${home}/offsets.csv --execute`,
  `--from-file ${home}/none.csv --execute`,
  '--topic orders:0,7 --to-earliest --dry-run',
  '--topic none --to-earliest --dry-run',
].map((words) => `kafka-consumer-groups --reset-offsets ${group} ${words}`);

test('groups without members are listed, described, reset and deleted as by Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  writeFileSync(join(home, 'offsets.csv'), 'orders,0,4\na-topic-with-a-long-name,1,2\n');
  writeFileSync(join(home, 'groups.csv'), 'short,orders,0,1\nother,orders,1,2\n');
  await compareOnBoth(
    [
      'kafka-consumer-groups --list',
      'kafka-consumer-groups --list --state',
      'kafka-consumer-groups --list --type --state',
      'kafka-consumer-groups --list --state empty,dead --type classic',
      'kafka-consumer-groups --list --state stable',
      'kafka-groups --list',
      'kafka-groups --list --consumer',
      'kafka-groups --list --group-type classic --protocol consumer',
      'kafka-groups --list --share',
      ...describes,
      'kafka-consumer-groups --describe --all-groups',
      ...resets,
      `kafka-consumer-groups --describe ${group}`,
      `kafka-consumer-groups --reset-offsets --group short --group other --from-file ${home}/groups.csv --export --dry-run`,
      'kafka-consumer-groups --reset-offsets --group new@ --topic orders --to-current --execute',
      'kafka-consumer-groups --reset-offsets --group newer@ --topic orders --shift-by 1 --execute',
      `kafka-consumer-groups --delete-offsets ${group} --topic orders:0,5`,
      `kafka-consumer-groups --delete-offsets ${group} --topic orders --topic none`,
      'kafka-consumer-groups --delete-offsets --group none --topic orders',
      'kafka-consumer-groups --delete --group none',
      `kafka-consumer-groups --delete ${group} --group none`,
      'kafka-consumer-groups --delete --group new@',
    ],
    fill,
  );
});

/** Joins two members, one of them static, and waits for their assignments. */
async function joinConsumers(client: Client, t: TestContext): Promise<undefined> {
  await client.admin.createTopic({ name: 'shared', partitions: 3 });
  const settings = { topics: ['shared'], group: 'busy' };
  const readers = [client.reader({ ...settings, instanceId: 'one' }), client.reader(settings)];
  t.after(() => Promise.all(readers.map((reader) => reader.close())));
  const share = async (reader: RecordReader): Promise<void> => {
    while (reader.assigned.length !== 1 && reader.assigned.length !== 2) await reader.read({ maxWaitMs: 100 });
  };
  await Promise.all(readers.map(share));
}

test('group members are shown as in Apache Kafka, and an active group cannot be changed', async (t) => {
  if (!requireApacheKafka(t)) return;
  const changes = [
    'kafka-consumer-groups --reset-offsets --group busy --topic shared --to-earliest --execute',
    'kafka-consumer-groups --delete-offsets --group busy --topic shared',
    'kafka-consumer-groups --delete --group busy',
  ];
  await compareOnBoth([...describes.map((line) => line.replace('readers@', 'busy')), ...changes], (client) =>
    joinConsumers(client, t),
  );
});

/** Creates a stable, a reconciling, a mixed-protocol and an empty group. */
async function joinNewProtocol(client: Client): Promise<() => Promise<void>> {
  for (const topic of ['wide', 'narrow']) await client.admin.createTopic({ name: topic, partitions: 3 });
  const members: ConsumerMember[] = [];
  const enter = async (group: string, memberId: string, more: Partial<Membership> = {}): Promise<ConsumerMember> => {
    const member = await ConsumerMember.join(client, { group, memberId, topics: ['wide', 'narrow'], ...more });
    members.push(member);
    return member;
  };
  await untilShared([await enter('settled', 'a'), await enter('settled', 'b', { instanceId: 'one' })], 6);
  const owner = await enter('moving', 'a');
  await untilShared([owner], 6);
  const next = await enter('moving', 'b');
  // The coordinator asks the owner to revoke partitions, but the owner keeps them.
  while (owner.partitionCount === 6) await Promise.all([next.beat(), owner.beat()]);
  await untilShared([await enter('mixed', 'a')], 6);
  const reader = client.reader({ topics: ['wide'], group: 'mixed' });
  while (reader.assigned.length === 0)
    await Promise.all([members.at(-1)!.acknowledge(), reader.read({ maxWaitMs: 100 })]);
  for (const group of ['deserted-apache', 'deserted-native']) await (await enter(group, 'a')).leave();
  return async () => {
    for (const member of members) member.stop();
    await reader.close();
  };
}

test('consumer protocol groups are shown as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth(
    [
      'kafka-consumer-groups --list --type --state',
      'kafka-consumer-groups --list --type consumer',
      'kafka-consumer-groups --list --state reconciling,stable',
      'kafka-groups --list --group-type consumer',
      'kafka-consumer-groups --describe --group settled --verbose',
      ...['settled', 'moving', 'mixed', 'deserted@'].flatMap((name) => [
        `kafka-consumer-groups --describe --group ${name} --members --verbose`,
        `kafka-consumer-groups --describe --group ${name} --state --verbose`,
      ]),
      'kafka-consumer-groups --delete --group settled --group deserted@',
    ],
    joinNewProtocol,
  );
});

test('invalid command lines are rejected as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const lines = [
    '--list --describe',
    '--group g',
    '--describe',
    '--describe --group g --all-groups',
    '--describe --group g --members --state',
    '--describe --group g --state stable',
    '--describe --group g --topic t',
    '--list --group g',
    '--list --type share',
    '--delete',
    '--delete --group g --topic t',
    '--delete-offsets --group g',
    '--reset-offsets --topic t --to-earliest',
    '--reset-offsets --group g --to-earliest',
    '--reset-offsets --group g --topic t --to-earliest --dry-run --execute',
    '--reset-offsets --group g --topic t --to-earliest --to-latest',
    '--reset-offsets --group g --topic t:x --to-earliest',
    '--reset-offsets --group g --topic t: --to-earliest',
    '--validate-regex a.*',
    ...['a(', '[b', 'a++', '(?=a)b', '\\1', 'a{1001}', '(?P<x>a)', '(?<x>a)', 'x{2,1}', '*'].map(
      (regex) => `--validate-regex ${regex}`,
    ),
  ].map((words) => `kafka-consumer-groups ${words}`);
  const groups = ['', '--list --group-type x', '--list --share --consumer', '--list --bogus'];
  const more = ['--bootstrap-server', nodes.ours.bootstrap];
  await compareCommands(nodes.tools, [...lines, ...groups.map((words) => `kafka-groups ${words}`)], { more, replace });
});
