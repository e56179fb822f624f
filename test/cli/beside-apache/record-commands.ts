/** Checks that our producer and consumer commands print the same as Apache Kafka's, against both brokers. */
import { test } from 'node:test';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { compareCommands, type Line } from '../../support/apache/same-command.ts';
import { nodes } from './pair.ts';

/** Runs each command line against both brokers, adding `--bootstrap-server`. */
async function compareOnBoth(lines: readonly Line[]): Promise<void> {
  for (const { bootstrap } of [nodes.theirs, nodes.ours]) {
    await compareCommands(nodes.tools, lines, { more: ['--bootstrap-server', bootstrap], replace });
  }
}

/** Compares errors that are detected before contacting a broker. */
function compareOffline(lines: readonly Line[]): Promise<void> {
  return compareCommands(nodes.tools, lines, { more: ['--bootstrap-server', nodes.ours.bootstrap], replace });
}

const replace: readonly (readonly [RegExp, string])[] = [
  [/\d{13}/g, 'TIME'],
  // This notice recommends a setting that our consumers do not have.
  [/^The consumer rebalance protocol .*\n/gm, ''],
  [/^Error processing message, .*\n/gm, ''],
];

const produce = (input: string, ...more: readonly string[]): Line => ({
  line: ['kafka-console-producer --topic t@', ...more].join(' '),
  input,
});
const reader = (...properties: readonly string[]): string =>
  properties.map((property) => `--reader-property ${property}`).join(' ');
const consume = (...more: readonly string[]): string =>
  ['kafka-console-consumer --topic t@ --partition 0 --from-beginning --timeout-ms 1500', ...more].join(' ');
const format = (...properties: readonly string[]): string =>
  properties.map((property) => `--formatter-property ${property}`).join(' ');
const everything = format(
  'print.timestamp=true',
  'print.partition=true',
  'print.offset=true',
  'print.delivery=true',
  'print.epoch=true',
  'print.headers=true',
  'print.key=true',
  'null.literal=NULL',
);
const serializers = 'org.apache.kafka.common.serialization';

const producers: readonly Line[] = [
  produce('a\nb\r\nc\rd\n\n e', '--sync'),
  produce('k\tv\n\tv\nk\t\nk\tv\tw\nnone\n', reader('parse.key=true')),
  produce('k\tv\nnone\n', reader('parse.key=true', 'ignore.error=true')),
  produce('h:1,i:2\tk\tv\nh:1,\tk\tv\nno\tk\tv\n', reader('parse.key=true', 'parse.headers=true')),
  produce('h:1,i\tk\tv\nno\n\tk\tv\n', reader('parse.key=true', 'parse.headers=true', 'ignore.error=true')),
  produce('N\tN\tN\nh:N\tN\t\n', reader('parse.key=true', 'parse.headers=true', 'null.marker=N')),
  produce('N:x\tk\tv\n', reader('parse.key=true', 'parse.headers=true', 'null.marker=N')),
  produce(
    'ä=ü|b=é;schön\n',
    reader('parse.headers=true', 'headers.delimiter=;', 'headers.separator=\\|', 'headers.key.separator=='),
  ),
  produce('x\n', reader('headers.delimiter=,')),
  produce('x\n', reader('null.marker=,')),
  produce('old names\n', '--property parse.key=false --producer-property linger.ms=1 --max-partition-memory-bytes 100'),
  produce('zipped\n', '--compression-codec --request-required-acks 1 --timeout 1 --batch-size 100'),
  consume(everything),
];

const refusedProducers: readonly Line[] = [
  '--topic t@ --command-property acks=bogus',
  '--topic t@ --command-property linger.ms=x',
  '--topic t@ --compression-codec bogus',
  '--topic t@ --batch-size x',
  '--topic t@ --command-property linger.ms=1 --producer-property linger.ms=1',
  '--topic t@ --producer.config a --command-config b',
  '--topic t@ --reader-property a=1 --property b=1',
  '--topic t@ --topic u',
  '--bogus',
  '--sync',
].map((words) => ({ line: `kafka-console-producer ${words}`, input: 'x\n' }));

const consumers: readonly Line[] = [
  consume('--max-messages 2'),
  consume('--max-messages 0'),
  consume('--property print.key=true --property key.separator=:'),
  consume('--consumer-property client.id=x --max-messages 1'),
  consume(format('print.value=false')),
  consume(format('print.value=false', 'print.key=true', 'line.separator=;')),
  consume(format('print.headers=true', 'headers.separator=|', `headers.deserializer=${serializers}.BytesDeserializer`)),
  consume('--formatter org.apache.kafka.tools.consumer.NoOpMessageFormatter'),
  'kafka-console-consumer --topic t@ --partition 0 --offset 3 --max-messages 2',
  'kafka-console-consumer --topic t@ --group g@ --from-beginning --max-messages 2 --timeout-ms 60000',
  'kafka-console-consumer --topic t@ --group g@ --max-messages 2 --timeout-ms 60000 --enable-systest-events',
  'kafka-console-consumer --include t@|u --from-beginning --max-messages 2 --timeout-ms 60000',
];

const readLongs = `kafka-console-consumer --topic i@ --partition 0 --from-beginning --max-messages 2 --value-deserializer ${serializers}.LongDeserializer`;
const integers: readonly Line[] = [
  { line: 'kafka-console-producer --topic i@ --reader-property parse.key=true', input: 'abcd\tabcdefgh\nk\tv\n' },
  ...['Integer Long', 'Float Double', 'Bytes ByteBuffer', 'String String'].map((pair) => {
    const [key, value] = pair.split(' ');
    const classes = `--key-deserializer ${serializers}.${key}Deserializer --value-deserializer ${serializers}.${value}Deserializer`;
    return `kafka-console-consumer --topic i@ --partition 0 --from-beginning --max-messages 1 ${format('print.key=true')} ${classes}`;
  }),
  readLongs,
  `${readLongs} --skip-message-on-error`,
];

const errors: readonly Line[] = [
  ...refusedProducers,
  'kafka-console-consumer --topic t@ --partition 0 --offset -1',
  'kafka-console-consumer --topic t@ --partition 0 --offset x',
  'kafka-console-consumer --topic t@ --offset 1',
  'kafka-console-consumer --topic t@ --partition 0 --offset 1 --from-beginning',
  'kafka-console-consumer --topic t@ --partition 0 --group g',
  'kafka-console-consumer --partition 0',
  'kafka-console-consumer --include t --partition 0',
  'kafka-console-consumer --topic t@ --include t',
  'kafka-console-consumer --topic t@ --group a --command-property group.id=b',
  'kafka-console-consumer --topic t@ --from-beginning --command-property auto.offset.reset=latest',
  'kafka-console-consumer --topic t@ --command-property a=b --consumer-property a=b',
  'kafka-console-consumer --topic t@ --command-config a --consumer.config b',
  'kafka-console-consumer --topic t@ --property a=b --formatter-property a=b',
];

test("the console commands behave like Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  await compareOnBoth([...producers, ...consumers, ...integers]);
  await compareOffline(errors);
});
