/** Apache Kafka's consumer reads transactional records from a directory that Apache Kafka wrote and Millrace serves. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import kafkajs from 'kafkajs';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { compareDumps, filesBelow } from '../../support/apache/same-dump.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { waitTimeoutMs } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

/** Large values are sent directly from the file. */
const value = (text: string): string => text.padEnd(40_000, '.');

async function produce(brokers: string[]): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers, connectionTimeout: waitTimeoutMs, logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'a producer', maxInFlightRequests: 1, idempotent: true });
  await producer.connect();
  for (const [text, isKept] of [
    ['first', true],
    ['lost', false],
    ['second', true],
    ['lost too', false],
  ] as const) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'paid', messages: [{ value: value(text), partition: 0 }] });
    if (isKept) await transaction.commit();
    else await transaction.abort();
  }
  await producer.disconnect();
}

/** Checks that both versions of kafka-dump-log.sh print the same for Apache Kafka's files. */
async function compareDumpsOf(directory: string): Promise<void> {
  const table = {
    '--print-data-log': filesBelow(directory, '.log', 'paid'),
    '--transaction-log-decoder': filesBelow(directory, '.log', '__transaction_state'),
    '--offsets-decoder': filesBelow(directory, '.log', '__consumer_offsets'),
    '--cluster-metadata-decoder': `${filesBelow(directory, '.log', '__cluster')},${filesBelow(directory, '.checkpoint')}`,
    '--deep-iteration': ['.txnindex', '.snapshot', '.index', '.timeindex']
      .map((end) => filesBelow(directory, end))
      .join(),
  };
  let text = '';
  for (const [flag, files] of Object.entries(table))
    text += (await compareDumps(tools, [flag, '--files', files])).stdout;
  for (const shown of [
    /endTxnMarker: ABORT/,
    /"transactionStatus":"CompleteCommit"/,
    /"group":"readers"/,
    /lastStableOffset: \d/,
  ]) {
    assert.match(text, shown);
  }
}

test('a read_committed consumer does not see aborted records', async (t) => {
  if (!requireApacheKafka(t)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const properties = { 'transaction.state.log.replication.factor': '1', 'transaction.state.log.min.isr': '1' };
  const apache = await startApacheKafka({ logDirectory, properties });
  t.after(() => apache.kill());
  await tools.output(tool.topics, ['--bootstrap-server', apache.bootstrap, '--create', '--topic', 'paid']);
  await produce([apache.bootstrap]);
  const group = ['--group', 'readers', '--from-beginning', '--max-messages', '2', '--timeout-ms', '120000'];
  await tools.output(tool.consoleConsumer, ['--bootstrap-server', apache.bootstrap, '--topic', 'paid', ...group]);
  await apache.stop();
  await compareDumpsOf(logDirectory);

  const node = await startMillrace({ directory: logDirectory }, t);
  const consume = (isolationLevel: string, count: number): Promise<string> =>
    tools.output(tool.consoleConsumer, [
      ...['--bootstrap-server', node.bootstrap, '--topic', 'paid', '--partition', '0', '--offset', 'earliest'],
      ...['--isolation-level', isolationLevel, '--max-messages', String(count), '--timeout-ms', '120000'],
    ]);
  const lines = (...texts: string[]): string => texts.map((text) => `${value(text)}\n`).join('');
  assert.equal(await consume('read_committed', 2), lines('first', 'second'));
  assert.equal(await consume('read_uncommitted', 4), lines('first', 'lost', 'second', 'lost too'));
});
