/** Compares `kafka-transactions` with Apache Kafka's, on a node with open, committed and hanging transactions. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '#cli/kafka/kafka-transactions.ts';
import { connect } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { ApacheTools } from '../support/apache/apache-tools.ts';
import { compareCommands, type Line, runOurs } from '../support/apache/same-command.ts';
import { openTransaction, writeInTransaction } from '../support/clients/open-transactions.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { runScript } from '../support/nodes/run-script.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const properties = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '1',
  // Lets a producer write to a partition that was never added to its transaction.
  'transaction.partition.verification.enable': 'false',
};

const replace: [RegExp, string | ((found: string) => string)][] = [
  [/^usage: [\s\S]*/g, usageError],
  [/^kafka-transactions\.sh: error: /g, 'error: '],
  [/^4\.4\.0.*/g, '4.4.0'],
  [/\.+( Enable debug logging for additional detail\.)?$/gm, ''],
  // Here Apache Kafka's command gives a less specific reason, or prints its internal calls.
  [/(?<=^Failed to (list transactions|describe 1 topics): ).*/gm, 'REASON'],
  [/(?<=^Failed to describe producers for partition \S+ on (leader|broker 9): ).*/gm, 'REASON'],
  // The producer's id, and how long the transaction has been open.
  [/(?<=^1 +\topen@ +\t)\d+/gm, 'ID'],
  [/(?<=\t\d{13} +\t)\d+ +(?=\t(orders| +\t$))/gm, 'DURATION'],
  [/\b\d{13}\b/g, 'TIME'],
  // A minute may pass between the two commands.
  [/(?<=\tTIME\t)6\d(?= +\t$)/gm, 'MINUTES'],
];

function commandLines(shortTimeout: string, strayProducerId: bigint): Line[] {
  const orders = '--topic orders --partition 0';
  const lost = '--topic lost@ --partition 0';
  return [
    'list',
    'list --duration-filter 100000000',
    'list --duration-filter -1 --transactional-id-pattern c.*d',
    'list --transactional-id-pattern (a+',
    'list --duration-filter soon',
    'describe --transactional-id committed',
    'describe --transactional-id open@',
    'describe --transactional-id nobody',
    'describe',
    `describe-producers ${orders}`,
    `describe-producers ${lost} --broker-id 1`,
    'describe-producers --topic orders --partition 1',
    `--command-config ${shortTimeout} describe-producers --topic orders --partition 7`,
    `--command-config ${shortTimeout} describe-producers ${orders} --broker-id 9`,
    'describe-producers --topic orders --partition 99999999999',
    'find-hanging',
    'find-hanging --partition 0 --broker-id 1',
    'find-hanging --topic orders',
    'find-hanging --topic nothing',
    // Apache Kafka's command shows them in the order of a hash table.
    { line: 'find-hanging --topic lost@', anyOrder: true },
    { line: 'find-hanging --topic lost@ --broker-id 1 --max-transaction-timeout 59', anyOrder: true },
    'find-hanging --topic lost@ --max-transaction-timeout 120',
    { line: 'find-hanging --broker-id 1', anyOrder: true },
    'find-hanging --broker-id 9',
    `abort ${lost}`,
    `abort ${lost} --producer-id 777777`,
    `abort ${lost} --producer-id 777777 --producer-epoch 3`,
    `abort ${lost} --producer-id 777777 --producer-epoch 40000 --coordinator-epoch 0`,
    `abort ${lost} --producer-id 777777 --producer-epoch 2 --coordinator-epoch 0`,
    `abort ${lost} --start-offset 5`,
    `abort ${lost} --start-offset 0`,
    `describe-producers ${lost}`,
    'find-hanging --topic lost@',
    `abort ${lost} --producer-id ${strayProducerId} --producer-epoch 0 --coordinator-epoch -1`,
    'find-hanging --topic lost@',
    'forceTerminateTransaction',
    'forceTerminateTransaction --transactionalId open@',
    'describe --transactional-id open@',
    'unheard-of',
    '-v',
  ];
}

test("kafka-transactions has the same output and effects as Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const { bootstrap } = await startMillrace({ properties }, t);
  await using client = await connect({ bootstrap });
  for (const name of ['orders', 'lost-apache', 'lost-native']) await client.admin.createTopic({ name, partitions: 3 });
  const committed = await openTransaction(client, 'committed', 'orders');
  const end = { transactionalId: 'committed', ...committed, committed: true };
  const coordinatorOf = { transaction: 'committed' };
  throwIfError((await client.call(apiKey.EndTxn, end, { coordinatorOf, newestVersion: 4 })).errorCode, 'EndTxn');
  for (const id of ['open-apache', 'open-native']) await openTransaction(client, id, 'orders');
  // A producer unknown to the coordinator, and one whose transaction does not include this topic.
  const unknown = { producerId: 777_777n, producerEpoch: 3 };
  const stray = await openTransaction(client, 'stray', 'orders');
  for (const name of ['lost-apache', 'lost-native']) {
    await writeInTransaction(client, 'unknown', name, unknown);
    await writeInTransaction(client, 'stray', name, stray);
  }
  const shortTimeout = join(tempDirFor(t), 'short-timeout.properties');
  writeFileSync(shortTimeout, 'default.api.timeout.ms=1000\nrequest.timeout.ms=900\n');

  const commands = commandLines(shortTimeout, stray.producerId).map((each): Line => {
    const { line, ...more } = typeof each === 'string' ? { line: each } : each;
    const server = line === '-v' ? '' : `--bootstrap-server ${bootstrap} `;
    return { ...more, line: `kafka-transactions ${server}${line}` };
  });
  const server = ['--bootstrap-server', bootstrap];
  const hanging = async () => {
    const found = await runOurs(run, [...server, 'find-hanging', '--topic', 'lost-native']);
    return [...found.stdout.matchAll(/^lost-native\t0 +\t(\d+)/gm)].map(([, producer]) => producer);
  };
  assert.deepEqual(await hanging(), [String(unknown.producerId), String(stray.producerId)]);
  await compareCommands(tools, commands, { replace });
  assert.deepEqual(await hanging(), []);

  const { code, stdout } = await runScript('kafka-transactions.sh', [...server, 'list']);
  assert.equal(code, 0);
  assert.match(stdout, /^stray +\t1 +\t\d+ +\tOngoing +\t$/m);
});

/** The last sentence on one line. The usage text and the reason for an invalid number differ between the commands. */
function usageError(text: string): string {
  const words = text.replaceAll(/\s+/g, ' ');
  return words.slice(words.indexOf(' error: ') + 1).replace(/(could not convert '.*?' to \w+).*/, '$1\n');
}
