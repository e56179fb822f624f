/** `kafka-dump-log.sh` prints the same output as Apache Kafka's tool for every file that a node writes. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '#cli/kafka/kafka-dump-log.ts';
import { encodeTransactionLogValue } from '#engine/protocol/generated/transaction-log-value.js';
import { Writer } from '#engine/protocol/writer.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../support/apache/apache-tools.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { compareDumps, filesBelow } from '../support/apache/same-dump.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { oldRecords } from '../support/samples/old-batches.ts';
import { coordinatorRecords, framedRecords, type KeyedValue, writeLog } from './record-logs.ts';

const tools = new ApacheTools();
const home = makeTempDir('millrace-dump-log-');
after(() => {
  tools.close();
  removeTempDir(home);
});
const firstLog = '00000000000000000000.log';

const compare = (parameters: readonly string[]) => compareDumps(tools, parameters);

/** A directory with one log. */
function logWith(name: string, ...batches: readonly Uint8Array[]): string {
  mkdirSync(join(home, name));
  const path = join(home, name, firstLog);
  writeFileSync(path, Buffer.concat(batches));
  return path;
}

/** Returns one transaction in each state, and one with an invalid state. */
function transactions(): KeyedValue[] {
  return Array.from({ length: 9 }, (_, transactionStatus) => {
    const writer = new Writer();
    writer.int16(0);
    encodeTransactionLogValue(writer, { transactionStatus }, 0);
    return { key: Uint8Array.of(0, 0, 0, 1, 0x61), value: writer.toBytes() };
  });
}

const decoders = {
  '--cluster-metadata-decoder': () => framedRecords('metadata-record'),
  '--remote-log-metadata-decoder': () => framedRecords('remote-log-record'),
  '--offsets-decoder': () => coordinatorRecords('group-records'),
  '--transaction-log-decoder': async () => [...(await coordinatorRecords('transaction-records')), ...transactions()],
  '--share-group-state-decoder': () => coordinatorRecords('share-records'),
};

for (const [decoder, records] of Object.entries(decoders)) {
  test(`${decoder} prints every record version as Apache Kafka does`, async (t) => {
    if (!requireApacheKafka(t)) return;
    const path = logWith(decoder.slice(2));
    writeLog(path, await records());
    const { stdout } = await compare([decoder, '--skip-record-metadata', '--files', path]);
    assert.ok(stdout.split('payload: ').length > 10, stdout);
  });
}

test("a node's files are printed as in Apache Kafka, with every flag", async (t) => {
  if (!requireApacheKafka(t)) return;
  const stored = join(home, 'stored');
  for (const name of ['7080001-killed', '37a0664-clean']) {
    mkdirSync(join(stored, name), { recursive: true });
    const archive = join(import.meta.dirname, 'stored-data', `${name}.tar.gz`);
    const { code, stderr } = await runCommand('tar', ['-xzf', archive, '-C', join(stored, name)]);
    assert.equal(code, 0, stderr);
  }
  const list = (end: string, part?: string) => filesBelow(stored, end, part);
  const lines = [
    ['--files', list('.log')],
    ['--deep-iteration', '--files', list('.log')],
    ['--print-data-log', '--max-bytes', '600', '--files', list('.log')],
    ['--value-decoder-class', 'org.apache.kafka.tools.api.StringDecoder', '--files', list('.log')],
    ['--files', [list('.snapshot'), list('.metadata'), `${home}//nothing`].join(',')],
    ['--cluster-metadata-decoder', '--files', `${list('.log', '__cluster')},${list('.checkpoint')}`],
    ['--offsets-decoder', '--files', list('.log', '__consumer')],
  ];
  for (const line of lines) await compare(line);
  for (const end of ['.index', '.timeindex']) {
    for (const flag of [[], ['--verify-index-only'], ['--index-sanity-check']]) {
      await compare([...flag, '--files', list(end, flag.length === 0 ? '' : 'killed')]);
    }
  }
});

test('legacy batches, corrupt batches and torn writes are printed as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const old = Buffer.concat([...(await oldRecords(0, 0, 12)), ...(await oldRecords(1, 12, 40))]);
  const metadata = logWith('metadata');
  writeLog(metadata, (await framedRecords('metadata-record')).slice(0, 20));
  const good = readFileSync(metadata);
  const flipped = (at: number, bits: number): Uint8Array => {
    const copy = Buffer.from(good);
    copy[at]! ^= bits;
    return copy;
  };
  const logs = {
    old,
    'old-torn': old.subarray(0, -5),
    torn: good.subarray(0, -30),
    'with-room': Buffer.concat([good, Buffer.alloc(100)]),
    'short-end': Buffer.concat([good, good.subarray(0, 12)]),
    empty: Buffer.alloc(0),
    'wrong-sum': flipped(17, 1),
    'wrong-value': flipped(70, 1),
    'unknown-codec': flipped(22, 7),
    'wrong-count': flipped(60, 2),
    'magic-3': flipped(16, 1),
  };
  for (const [name, bytes] of Object.entries(logs)) {
    const path = logWith(name, bytes);
    await compare(['--files', path]);
    await compare(['--print-data-log', '--files', path]);
  }
});

test('preallocated and corrupt indexes are printed as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const log = logWith('indexes');
  // Each batch has one record, and the record at offset N has timestamp 1700000000000 + N.
  writeLog(log, (await framedRecords('metadata-record')).slice(0, 20));
  const position = (offset: number, at: number): Uint8Array => {
    const entry = Buffer.alloc(8);
    entry.writeInt32BE(offset, 0);
    entry.writeInt32BE(at, 4);
    return entry;
  };
  const time = (offset: number, after: number): Uint8Array => {
    const entry = Buffer.alloc(12);
    entry.writeBigInt64BE(1_700_000_000_000n + BigInt(after), 0);
    entry.writeInt32BE(offset, 8);
    return entry;
  };
  const room = Buffer.alloc(120);
  const indexes = {
    '.index': [
      [room],
      [position(0, 0), room],
      [position(3, 0)],
      [position(5, 1e6)],
      [position(-5, 0)],
      [room.subarray(3)],
    ],
    '.timeindex': [
      [room],
      [time(1, 1), time(4, 4), room],
      [time(2, 7)],
      [time(4, 4), time(3, 3), time(2, 2)],
      [time(99, 4)],
      [time(1, 1), room.subarray(3)],
    ],
  };
  writeFileSync(log.replace('.log', '.index'), '');
  for (const [end, contents] of Object.entries(indexes)) {
    const path = log.replace('.log', end);
    for (const entries of contents) {
      writeFileSync(path, Buffer.concat(entries));
      for (const flag of [[], ['--verify-index-only'], ['--index-sanity-check']])
        await compare([...flag, '--files', path]);
    }
    writeFileSync(path, '');
  }
});

test('invalid arguments and missing files give the same exit status as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const missing = join(home, 'missing', firstLog);
  const lines = [
    ['--version'],
    ['--nonsense'],
    ['--files'],
    ['--deep-iteration'],
    ['--files', missing],
    ['--files', missing.replace('.log', '.txnindex').replace('missing', '')],
    ['--files', join(home, 'named.log')],
    ['--files', join(home, 'named.checkpoint')],
    ['--files', missing.replace('.log', '.index')],
    ['--files', 'a.log', '--files', 'b.log'],
  ];
  for (const line of lines) {
    const expected = await tools.run(tool.dumpLogSegments, line);
    const { code } = await runOurs(run, line);
    assert.equal(code, expected.code, line.join(' '));
  }
});
