/** Checks that our share group commands print the same as Apache Kafka's, against both brokers. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tool } from '../../support/apache/apache-tools.ts';
import { compareCommands, type Line } from '../../support/apache/same-command.ts';
import { joinAsStreams } from '../../support/clients/streams-member.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { nodes } from './pair.ts';

const brokers = () => [nodes.theirs, nodes.ours];

function compare(bootstrap: string, lines: readonly Line[]): Promise<void> {
  return compareCommands(nodes.tools, lines, {
    more: ['--bootstrap-server', bootstrap],
    replace: [
      [/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}/g, 'TIME'],
      [/(?<=TIME, [\d.]+, )[\d.]+, [\d.]+(, \d+, )\d+/g, 'RATE, RATE$1MS'],
      // Java prints these lists in the order of a hash table.
      [/(?<=Valid states are: |Detected group ids: ).*/g, (found) => found.split(', ').sort().join(', ')],
    ],
  });
}

function falseIfUnknown(error: unknown): false {
  if (error instanceof KafkaError && error.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return false;
  throw error;
}

const groups = (words: string): string => `kafka-share-groups ${words}`;
const reset = (words: string): string => groups(`--reset-offsets --group workers@ ${words}`);
const consume = (words: string): string =>
  `kafka-console-share-consumer --topic jobs@ --group workers@ --timeout-ms 120000 ${words}`;

test('invalid share group command lines are rejected with the same messages', async (t) => {
  if (!requireApacheKafka(t)) return;
  await compare(nodes.theirs.bootstrap, [
    ...['--list --describe --all-groups', '--list --members --verbose', '--list --state busy', '--list --group a'].map(
      groups,
    ),
    ...['--describe', '--describe --group a --state --members', '--describe --group a --state empty'].map(groups),
    ...['--delete', '--delete --group a --all-groups', '--delete --group a --topic t'].map(groups),
    ...['--delete-offsets --group a', '--reset-offsets --execute', '--describe --group a --topic t'].map(groups),
    ...['', '--execute --dry-run', '--execute', '--execute --topic t', '--execute --topic t --all-topics'].map(reset),
    reset('--execute --topic t --to-latest --to-earliest'),
    'kafka-console-share-consumer --group a',
    ...['--reject --release', '--command-property group.id=z', '--property a=b --formatter-property a=b'].map(consume),
    'kafka-share-consumer-perf-test --topic t',
    'kafka-share-consumer-perf-test --num-records 1',
  ]);
});

test("the share group tools consume, describe, reset and delete as Apache Kafka's do", async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const { bootstrap } of brokers()) {
    await using client = await connect({ bootstrap });
    const sides = ['-apache', '-native'];
    for (const side of sides) await client.admin.createTopic({ name: `jobs${side}`, partitions: 1 });
    const produce = async (...numbers: number[]): Promise<void> => {
      await using producer = client.producer();
      for (const side of sides)
        for (const n of numbers) await producer.send({ topic: `jobs${side}`, key: `k${n}`, value: `job ${n}` });
    };
    /** The lag is updated shortly after the acknowledgement response. */
    const settled = async (lag: number): Promise<void> => {
      for (const side of sides) {
        await until(async () => (await shareGroupOffsets(client, `workers${side}`))[0]?.lag === lag);
      }
    };
    const one = '--command-property share.acquire.mode=record_limit --command-property max.poll.records=1';
    // Apache Kafka delivers a released record again once the release is persisted, which may be before or after the next
    // record. The released one is therefore the last until it has returned.
    await produce(0, 1);
    await compare(bootstrap, [
      groups('--describe --group workers@'),
      reset('--topic jobs@ --to-earliest --dry-run'),
      reset('--topic jobs@ --to-offset 1 --execute'),
      groups('--describe --group workers@ --verbose'),
      consume(`${one} --max-messages 2 --release --property print.delivery=true --property print.offset=true`),
    ]);
    await produce(2, 3, 4, 5);
    await compare(bootstrap, [
      consume(`${one} --max-messages 2 --formatter-property print.key=true --formatter-property print.delivery=true`),
      consume(`${one} --max-messages 1 --reject`),
    ]);
    await settled(2);
    const file = join(makeTempDir('millrace-share-'), 'offsets.csv');
    writeFileSync(file, 'someone-else,jobs-apache,0,1\n');
    await compare(bootstrap, [
      ...['', '--state', '--members'].map((words) => groups(`--describe --group workers@ ${words}`)),
      { line: groups('--list'), anyOrder: true },
      { line: groups('--list --state empty,stable'), anyOrder: true },
      { line: 'kafka-groups --list --share', anyOrder: true },
      'kafka-configs --alter --entity-type groups --entity-name workers@ --add-config share.delivery.count.limit=3',
      'kafka-configs --alter --group workers@ --add-config share.delivery.count.limit=1',
      'kafka-consumer-groups --describe --group workers@',
      reset('--all-topics --to-current --dry-run --export'),
      reset('--topic jobs@:0 --to-latest --dry-run'),
      reset('--topic jobs@:7 --to-latest --dry-run'),
      reset('--topic nothing --to-latest --dry-run'),
      reset(`--from-file ${file} --dry-run`),
      reset('--topic jobs@ --to-datetime 2020-01-01T00:00:00.000 --execute'),
      'kafka-share-consumer-perf-test --topic jobs@ --group workers@ --messages 6 --show-consumer-stats --timeout 120000',
      groups('--delete-offsets --group nobody --topic jobs@'),
      groups('--delete-offsets --group workers@ --topic jobs@ --topic nothing'),
      groups('--describe --group workers@'),
      groups('--delete --group workers@ --group nobody'),
      groups('--describe --group workers@ --state'),
    ]);
  }
});

test('kafka-share-groups describes an active group, but refuses to reset or delete it', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const { bootstrap } of brokers()) {
    await using client = await connect({ bootstrap, clientId: 'a-worker' });
    await client.admin.createTopic({ name: 'at-work', partitions: 2 });
    await using consumer = client.shareConsumer({ group: 'at-work', topics: ['at-work'], fetchWaitMs: 10 });
    await until(async () => {
      assert.deepEqual(await consumer.read({ maxWaitMs: 50 }), []);
      return consumer.assigned.length === 2;
    });
    await compare(bootstrap, [
      ...['--members', '--members --verbose', '--state --verbose', '--offsets'].map((words) =>
        groups(`--describe --group at-work ${words}`),
      ),
      groups('--list --state stable'),
      groups('--delete --group at-work'),
      groups('--delete-offsets --group at-work --topic at-work'),
      groups('--reset-offsets --group at-work --topic at-work --to-earliest --execute'),
    ]);
  }
});

test('kafka-groups and kafka-configs support share groups and streams groups', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await using client = await connect({ bootstrap });
    await client.admin.createTopic({ name: 'of-all-types', partitions: 1 });
    // Apache Kafka's coordinator learns of a new topic after a short delay.
    const start = { topic: 'of-all-types', partition: 0, offset: 0 };
    await until(() => setShareGroupOffsets(client, 'a-share-group', [start]).then(() => true, falseIfUnknown));
    await joinAsStreams(client, 'a-streams-group', 'of-all-types');
  }
  const settings = 'share.auto.offset.reset=earliest,streams.num.standby.replicas=1,errors.deadletterqueue.topic.name=';
  await nodes.same(tool.configs, ['--alter', '--group', 'a-share-group', '--add-config', settings]);
  // The default isolation level differs on purpose, and comes from a broker key that Apache Kafka lacks.
  const also = [
    ['millrace.share.isolation.level', 'share.isolation.level'],
    ['share.isolation.level=read_committed', 'share.isolation.level=read_uncommitted'],
  ] as const;
  const described = await nodes.same(tool.configs, ['--describe', '--all', '--group', 'a-share-group'], { also });
  assert.match(described, /=earliest/);
  await compare(nodes.ours.bootstrap, [
    ...['', '--streams', '--group-type share', '--protocol streams', '--consumer'].map((words) => {
      return { line: `kafka-groups --list ${words}`, anyOrder: true } as const;
    }),
    'kafka-configs --describe --entity-type groups --entity-name a-streams-group',
    'kafka-configs --describe --all --group a-share-group',
    'kafka-configs --alter --group a-streams-group --add-config streams.num.standby.replicas=99',
    'kafka-consumer-groups --describe --group a-streams-group',
    groups('--describe --group a-streams-group'),
    groups('--delete --group a-streams-group'),
  ]);
});
