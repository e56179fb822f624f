/** `millrace dlq` and retry topics, on one node. */
import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import { after, test } from 'node:test';
import { run } from '../../cli/millrace.ts';
import { connect } from '../../client/client.ts';
import { replayDeadLetters } from '../../client/dead-letter-replay.ts';
import { listDeadLetters, readReplays } from '../../client/dead-letters.ts';
import { readStored } from '../../client/read-stored.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { until } from '../support/nodes/until.ts';

const properties = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '1',
};
const node = await startMillrace({ properties }, { after });
const client = await connect({ bootstrap: node.bootstrap });
const producer = client.producer();
after(async () => {
  await producer.close();
  await client.close();
});

const takesLetters = { 'errors.deadletterqueue.group.enable': 'true' };
const textOf = (bytes: Uint8Array | null): string | null => (bytes === null ? null : Buffer.from(bytes).toString());

async function dlq(...words: string[]) {
  const texts = { stdout: '', stderr: '' };
  const into = (name: keyof typeof texts) =>
    new Writable({
      write(chunk, _encoding, done) {
        texts[name] += String(chunk);
        done();
      },
    });
  const streams = { stdin: Readable.from([]), stdout: into('stdout'), stderr: into('stderr') };
  const status = await run(['--server', node.bootstrap, 'dlq', ...words], streams);
  return { status, ...texts };
}

const rowsOf = async (...words: string[]) => JSON.parse((await dlq(...words, '--format', 'json')).stdout);

async function valuesIn(topic: string, partition = 0): Promise<(string | null)[]> {
  return (await Array.fromAsync(readStored(client, { topic, partition }))).map(({ value }) => textOf(value));
}

/** A letter as a share group writes it. */
function sendLetter(topic: string, source: string, offset: number, value: string | null, group = 'workers') {
  const said = { topic: source, partition: 0, offset, group, 'delivery.count': 5, message: `bad\u001b[2J ${offset}` };
  const headers = Object.entries(said).map(([name, text]) => ({ key: `__dlq.errors.${name}`, value: String(text) }));
  return producer.send({ topic, partition: 0, value, headers });
}

test('letters of share groups are listed, shown, sent back once and deleted, with or without their records', async () => {
  await client.admin.createTopic({ name: 'jobs', partitions: 1 });
  await client.admin.createTopic({ name: 'dlq.jobs', partitions: 2, configs: takesLetters });
  for (const value of ['a', 'b', 'c', 'd']) {
    await producer.send({ topic: 'jobs', value, headers: [{ key: 'trace', value }] });
  }
  await sendLetter('dlq.jobs', 'jobs', 0, 'a');
  await sendLetter('dlq.jobs', 'jobs', 1, null);
  await sendLetter('dlq.jobs', 'jobs', 2, null);
  // The broker has written this one twice.
  await sendLetter('dlq.jobs', 'jobs', 2, null);
  await sendLetter('dlq.jobs', 'jobs', 3, 'd', 'others');
  await client.admin.deleteRecords([{ topic: 'jobs', partition: 0, offset: 2 }]);

  assert.deepEqual(await rowsOf('list'), [{ topic: 'dlq.jobs', count: 5 }]);
  const table = await dlq('list', 'dlq.jobs', '--limit', '3');
  assert.match(table.stdout, /\n0:2 +\S+Z +workers +jobs 0:2 +5 +- +bad 2\n$/);
  assert.equal(table.stderr, 'there are more: --from 0:4\n');
  assert.equal((await rowsOf('list', 'dlq.jobs', '--group', 'others')).length, 1);
  const [shown] = await rowsOf('show', 'dlq.jobs', '0:2');
  assert.deepEqual([shown.record, shown.value, shown.headers], ['at its source', 'c', ['trace=c']]);
  assert.equal((await rowsOf('show', 'dlq.jobs', '0:1'))[0].record, 'gone');

  assert.deepEqual(await rowsOf('replay', 'dlq.jobs', '0:0'), [{ replayed: 1, alreadyReplayed: 0, gone: 0 }]);
  const all = await dlq('replay', 'dlq.jobs', '--all', '--format', 'json');
  assert.deepEqual(JSON.parse(all.stdout), [{ replayed: 2, alreadyReplayed: 1, gone: 1 }]);
  assert.deepEqual([all.status, /gone.*: 0:1\n/.test(all.stderr)], [1, true]);
  assert.deepEqual(await rowsOf('replay', 'dlq.jobs', '0:3'), [{ replayed: 0, alreadyReplayed: 1, gone: 0 }]);
  assert.deepEqual(await valuesIn('jobs'), ['c', 'd', 'a', 'c', 'd']);

  assert.deepEqual(await rowsOf('purge', 'dlq.jobs', '--replayed'), [{ deleted: 1 }]);
  const left = (await listDeadLetters(client, 'dlq.jobs')).letters;
  assert.deepEqual(
    left.map(({ offset, replayedMs }) => `${offset} ${replayedMs !== null}`),
    ['1 false', '2 true', '4 true'],
  );
  assert.deepEqual(await rowsOf('purge', 'dlq.jobs', '--all'), [{ deleted: 4 }]);
  assert.equal((await readReplays(client, await client.admin.topic('dlq.jobs'))).size, 0);
});

test('replays that run at the same time send each letter once', async () => {
  await client.admin.createTopic({ name: 'many', partitions: 1 });
  await client.admin.createTopic({ name: 'dlq.many', partitions: 1, configs: takesLetters });
  const values = Array.from({ length: 1200 }, (_, index) => `v${index}`);
  await Promise.all(values.map((value, index) => sendLetter('dlq.many', 'deleted', index, value)));
  const replay = () => replayDeadLetters(client, 'dlq.many', { to: 'many' });
  const first = Promise.allSettled([replay()]);
  await until(async () => (await client.admin.offsets([{ topic: 'many', partition: 0, at: 'latest' }]))[0]!.offset > 0);
  await Promise.allSettled([first, replay()]);
  await replay();
  assert.deepEqual(await valuesIn('many'), values);
});

test('dlq says what is wrong with its words', async () => {
  await assert.rejects(dlq('show', 'dlq.jobs', '17'), /"17" names no letter/);
  await assert.rejects(dlq('show', 'dlq.jobs', '7:0'), /has no dead letter at 7:0/);
  await assert.rejects(dlq('replay', 'dlq.jobs'), /either some letters or --all/);
  await assert.rejects(dlq('purge', 'dlq.jobs'), /either --all or --replayed/);
  await assert.rejects(dlq('list', 'absent'), /topic absent: UNKNOWN_TOPIC_OR_PARTITION/);
});
