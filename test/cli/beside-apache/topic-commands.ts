/** Checks that our topic and partition commands print the same as Apache Kafka's, against both brokers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type Comparison, compareCommands, type Line } from '../../support/apache/same-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { nodes } from './pair.ts';

const recordTimeMs = Date.now();
const home = makeTempDir('millrace-topic-commands-');

/** Runs each command line against both brokers, adding `--bootstrap-server`. */
async function compareOnBoth(lines: readonly Line[], comparison: Comparison = {}): Promise<void> {
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await untilMetadataPropagated(bootstrap);
    await compareCommands(nodes.tools, lines, { ...comparison, more: ['--bootstrap-server', bootstrap] });
  }
}

let marks = 0;

/** Brokers apply metadata in order, so a broker that knows a new marker topic has all earlier changes. */
async function untilMetadataPropagated(bootstrap: string): Promise<void> {
  await using client = await connect({ bootstrap });
  const name = `mark-${marks++}`;
  await client.admin.createTopic({ name });
  await until(async () => (await client.admin.topics()).includes(name));
}

/** Compares errors that are detected before contacting a broker. */
function compareOffline(lines: readonly Line[]): Promise<void> {
  return compareCommands(nodes.tools, lines, { more: ['--bootstrap-server', nodes.ours.bootstrap] });
}

function file(name: string, text: string): string {
  const path = join(home, name);
  writeFileSync(path, text);
  return path;
}

/** Creates a topic whose partitions have two, one and zero records. */
async function produceRecords(topic: string): Promise<void> {
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await using client = await connect({ bootstrap });
    await client.admin.createTopic({ name: topic, partitions: 3 });
    await using producer = client.producer();
    for (const [index, partition] of [0, 0, 1].entries()) {
      await producer.send({ topic, partition, value: 'x', timestampMs: recordTimeMs + index });
    }
  }
}

test("kafka-delete-records matches Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await produceRecords('to-delete');
  const texts = {
    some: '{"partitions": [{"topic": "to-delete", "partition": 0, "offset": 1}], "version": 1}',
    all: '{"partitions": [{"topic": "to-delete", "partition": 1, "offset": -1}]}',
    tooMany: '{"partitions": [{"topic": "to-delete", "partition": 0, "offset": 3}]}',
    none: '{"partitions": []}',
    twice: '{"partitions": [{"topic": "a", "partition": 0, "offset": 2}, {"topic": "a", "partition": 0, "offset": 1}]}',
    withoutOffset: '{"partitions": [{"topic": "a", "partition": 0}]}',
    wrongType: '{"partitions": [{"topic": "a", "partition": "0", "offset": 1}]}',
    version2: '{"version": 2}',
    withoutPartitions: '{"version": 1}',
    broken: '{"part',
    list: '[]',
    empty: '',
  };
  const lines = Object.entries(texts).map(([name, text]) => {
    return `kafka-delete-records --offset-json-file ${file(`${name}.json`, text)}`;
  });
  await compareOnBoth([...lines, 'kafka-delete-records', 'kafka-delete-records --bogus'], {
    replace: [[/(errors\.\w+Exception): .*/g, '$1']],
  });
});

/** Java prints configs in the order of a hash table. */
const sortConfigs = (found: string): string =>
  `${found
    .slice(9)
    .split(/,(?=[a-z.]+=)/)
    .sort()}`;

const describing: Comparison = {
  replace: [
    [/TopicId: \S+/g, 'TopicId: …'],
    [/Configs: .*/g, sortConfigs],
  ],
};

test("kafka-topics matches Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth([
    'kafka-topics --create --topic one@ --partitions 3 --config retention.ms=1000 --config cleanup.policy=compact,delete',
    'kafka-topics --create --topic one@',
    'kafka-topics --create --topic one@ --if-not-exists',
    'kafka-topics --create --topic two@ --replica-assignment 1,1',
    'kafka-topics --create --topic with.point@',
    "kafka-topics --create --topic 'no name@'",
    'kafka-topics --create --topic three@ --partitions 0',
    'kafka-topics --create --topic three@ --replication-factor 0',
    'kafka-topics --create --topic three@ --replication-factor 40000',
    'kafka-topics --create --topic three@ --partitions many',
    'kafka-topics --create --topic three@ --replica-assignment 1,1:2',
    'kafka-topics --create --topic three@ --replica-assignment 1:1',
    'kafka-topics --create --topic three@ --replica-assignment one',
    'kafka-topics --create --topic three@ --config bogus=1',
    'kafka-topics --create --topic three@ --config retention.ms=soon',
    'kafka-topics --create --topic three@ --config segment.bytes=1',
    'kafka-topics --create --topic three@ --config retention.ms',
    'kafka-topics --create --topic three@ --config retention.ms=1=2',
  ]);
  await compareOnBoth(
    [
      'kafka-topics --list --topic .*@',
      'kafka-topics --list --topic no-such@',
      'kafka-topics --describe --topic one@',
      { line: 'kafka-topics --describe --topic one@,two@ --partition-size-limit-per-response 1', anyOrder: true },
      'kafka-topics --describe --topic one@ --topics-with-overrides',
      'kafka-topics --describe --topic one@ --at-min-isr-partitions',
      'kafka-topics --describe --topic one@ --under-min-isr-partitions --under-replicated-partitions',
      'kafka-topics --describe --topic no-such@',
      'kafka-topics --describe --topic no-such@ --if-exists',
      'kafka-topics --describe --topic (',
      'kafka-topics --describe --topic-id bWlsbHJhY2UtdGVzdC0wMQ',
      'kafka-topics --alter --topic two@ --partitions 3',
      'kafka-topics --alter --topic one@ --partitions 3',
      'kafka-topics --alter --topic one@ --partitions 2',
      'kafka-topics --alter --topic one@ --partitions 5 --replica-assignment 1,1',
      'kafka-topics --alter --topic one@ --partitions 4 --replica-assignment 1,1,1,1',
      'kafka-topics --alter --topic no-such@ --partitions 2',
    ],
    describing,
  );
  await compareOnBoth(
    [
      { line: 'kafka-topics --describe --topic (one|two)@', anyOrder: true },
      'kafka-topics --delete --topic (one|two)@',
      'kafka-topics --delete --topic no-such@',
      'kafka-topics --delete --topic no-such@ --if-exists',
    ],
    describing,
  );
  await compareOnBoth(['kafka-topics --list --topic .*@']);
  await compareOffline([
    'kafka-topics',
    'kafka-topics --version',
    'kafka-topics --bogus',
    'kafka-topics --list --describe',
    'kafka-topics --create',
    'kafka-topics --create --topic a --topic b',
    'kafka-topics --create --topic a --replica-assignment 1 --partitions 2',
    'kafka-topics --describe --if-exists',
    'kafka-topics --describe --topics-with-overrides --under-min-isr-partitions',
    'kafka-topics --list --config a=b',
  ]);
});

test("kafka-configs matches Apache Kafka's for topics, brokers, groups and subscriptions", async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth([
    'kafka-topics --create --topic configured@ --config retention.ms=1000',
    'kafka-configs --alter --group configured@ --add-config consumer.session.timeout.ms=50000',
    'kafka-configs --alter --client-metrics configured@ --add-config interval.ms=1000,metrics=[a,b]',
  ]);
  await compareOnBoth([
    'kafka-configs --describe --topic configured@',
    'kafka-configs --describe --entity-type topics --entity-name configured@ --all',
    'kafka-configs --describe --topic no-such@',
    'kafka-configs --describe --group configured@',
    'kafka-configs --describe --client-metrics configured@',
    'kafka-configs --describe --entity-type brokers',
    'kafka-configs --describe --broker 1 --all',
    'kafka-configs --describe --broker 9',
    'kafka-configs --describe --broker-logger 1',
    'kafka-configs --alter --topic configured@ --add-config cleanup.policy=[compact,delete] --delete-config retention.ms',
    `kafka-configs --alter --topic configured@ --add-config-file ${file('more.properties', 'segment.ms=5000\n')}`,
    'kafka-configs --alter --topic configured@ --add-config bogus=1',
    'kafka-configs --alter --topic configured@ --add-config retention.ms=soon',
    'kafka-configs --alter --topic configured@ --add-config retention.ms',
    'kafka-configs --alter --topic configured@ --add-config retention.ms=5 --delete-config retention.ms',
    'kafka-configs --alter --topic no-such@ --add-config retention.ms=2',
    'kafka-configs --alter --broker 1 --add-config node.id=2',
    'kafka-configs --alter --broker-defaults --add-config message.max.bytes=100000',
    'kafka-configs --alter --broker-logger 1 --add-config no.such.logger=DEBUG',
  ]);
  await compareOnBoth([
    'kafka-configs --describe --topic configured@',
    'kafka-configs --alter --broker-defaults --delete-config message.max.bytes',
  ]);
});

test("kafka-configs matches Apache Kafka's for users, clients and IPs", async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth([
    'kafka-configs --alter --user someone@ --add-config producer_byte_rate=1024',
    'kafka-configs --alter --user someone@ --client c --add-config request_percentage=20000000.5',
    'kafka-configs --alter --user someone@ --add-config SCRAM-SHA-256=[iterations=8192,password=a-secret]',
    'kafka-configs --alter --ip 192.0.2.1 --add-config connection_creation_rate=10',
  ]);
  await compareOnBoth([
    'kafka-configs --describe --user someone@',
    'kafka-configs --describe --entity-type users --entity-name someone@ --entity-type clients',
    'kafka-configs --describe --ip 192.0.2.1',
    'kafka-configs --alter --user someone@ --delete-config SCRAM-SHA-512',
    'kafka-configs --alter --user someone@ --delete-config producer_byte_rate',
  ]);
});

test('kafka-configs rejects invalid arguments', async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOffline([
    'kafka-configs',
    'kafka-configs --describe --entity-type cities',
    'kafka-configs --describe --entity-type topics --entity-default',
    'kafka-configs --describe --entity-type topics --topic a',
    'kafka-configs --describe --entity-name a',
    'kafka-configs --describe --broker one',
    'kafka-configs --describe --entity-type ips --entity-type clients',
    'kafka-configs --describe --topic a --topic b',
    'kafka-configs --alter --topic a',
    'kafka-configs --alter --entity-type topics --add-config a=b',
    'kafka-configs --alter --topic a --add-config a=b --add-config-file c',
    'kafka-configs --alter --user a --add-config bogus=1',
    'kafka-configs --alter --user a --add-config producer_byte_rate=fast',
    'kafka-configs --alter --user a --add-config producer_byte_rate=1,SCRAM-SHA-256=[password=a]',
    'kafka-configs --alter --user a --add-config SCRAM-SHA-256=[iterations=1,password=a]',
    'kafka-configs --alter --user-defaults --add-config SCRAM-SHA-256=[password=a]',
    'kafka-configs --alter --client a --delete-config SCRAM-SHA-256',
    'kafka-configs --alter --ip-defaults --add-config producer_byte_rate=1',
  ]);
});

test("kafka-get-offsets matches Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await produceRecords('to-look-up');
  await compareOnBoth([
    'kafka-get-offsets --topic to-look-.*',
    'kafka-get-offsets --topic to-look-up --partitions 0,2 --exclude-internal-topics',
    'kafka-get-offsets --topic to-look-up --time earliest',
    'kafka-get-offsets --topic to-look-up --time -3',
    'kafka-get-offsets --topic to-look-up --time latest-tiered',
    `kafka-get-offsets --topic to-look-up --time ${recordTimeMs + 1}`,
    'kafka-get-offsets --topic-partitions to-look-up:0,to-look-up:2-',
    'kafka-get-offsets --topic-partitions to-look-up:-1',
    'kafka-get-offsets --topic no-such',
  ]);
  await compareOffline([
    'kafka-get-offsets --topic a --partitions one',
    'kafka-get-offsets --topic a --time soon',
    'kafka-get-offsets --topic a --topic-partitions b',
    'kafka-get-offsets --topic (',
  ]);
});

test("kafka-log-dirs and kafka-broker-api-versions match Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await produceRecords('to-measure');
  const sortPartitions = (found: string): string =>
    found
      .split(/(?<=\}),(?=\{"partition":)/)
      .sort()
      .join();
  await compareOnBoth(
    [
      'kafka-log-dirs --describe --topic-list to-measure,no-such',
      'kafka-log-dirs --describe --broker-list 1 --topic-list no-such',
      'kafka-log-dirs --describe --broker-list 1,7',
      'kafka-broker-api-versions',
    ],
    { replace: [[/(?<="partitions":\[).*?(?=\])/g, sortPartitions]] },
  );
  await compareOffline(['kafka-log-dirs --topic-list a', 'kafka-log-dirs --describe --broker-list one']);
});

test("kafka-client-metrics matches Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth([
    'kafka-client-metrics --alter --name wanted@ --interval 1000 --metrics a,b --match client_id=x',
    'kafka-client-metrics --alter --name wanted@ --match x',
  ]);
  await compareOnBoth([
    'kafka-client-metrics --describe --name wanted@',
    'kafka-client-metrics --describe --name no-such@',
    "kafka-client-metrics --alter --name wanted@ --metrics ''",
  ]);
  await compareOnBoth([
    'kafka-client-metrics --describe --name wanted@',
    'kafka-client-metrics --delete --name wanted@',
  ]);
  await compareOffline([
    'kafka-client-metrics --alter --name a --interval often',
    'kafka-client-metrics --alter',
    'kafka-client-metrics --delete --name a --interval 5',
  ]);
});
