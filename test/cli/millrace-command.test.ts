/** The `millrace` command against a cluster, with the arguments that users type. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable, Writable } from 'node:stream';
import { after, before, test } from 'node:test';
import { commandWords } from '#bin/command-words.js';
import { runCommand } from '#cli/kit/run-command.ts';
import { run } from '#cli/millrace/main.ts';
import { connect } from '#client/client.ts';
import type { ToolResult } from '../support/apache/apache-tools.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { RawProducer } from '../support/clients/raw-producer.ts';
import { freePort } from '../support/nodes/free-port.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';

let node: Millrace;
const launcher = join(import.meta.dirname, '../../bin/millrace.js');

before(async () => {
  node = await startMillrace({
    properties: {
      'offsets.topic.replication.factor': '1',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
    },
  });
});
after(() => node.stop());

function millrace(words: readonly string[], input = ''): Promise<ToolResult> {
  return runOurs(run, [...words, '--server', node.bootstrap], input);
}

async function output(words: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await millrace(words, input);
  assert.equal(code, 0, stderr);
  return stdout;
}

test('a topic is created, described, given more partitions and deleted', async () => {
  assert.equal(
    await output(['topic', 'create', 'rivers', '--partitions', '3', '--config', 'retention.ms=-1']),
    'created rivers\n',
  );
  const listed = JSON.parse(await output(['topic', 'list', '--format', 'json']));
  assert.deepEqual(listed, [{ topic: 'rivers', partitions: 3, replicas: 1, underReplicated: 0, offline: 0 }]);
  assert.match(await output(['topic', 'add-partitions', 'rivers', '--partitions', '4']), /rivers has 4 partitions/);
  const lines = (await output(['topic', 'describe', 'rivers'])).trimEnd().split('\n');
  assert.equal(lines.length, 5);
  assert.match(lines[0]!, /^PARTITION +LEADER +REPLICAS +ISR +START OFFSET +END OFFSET$/);
  assert.match(await output(['config', 'topic', 'rivers']), /^retention\.ms +-1 /m);
  assert.doesNotMatch(await output(['config', 'topic', 'rivers', '--unset', 'retention.ms']), /^retention\.ms/m);
  assert.equal(await output(['topic', 'delete', 'rivers']), 'deleted rivers\n');
});

test('records are written from lines and read back, with keys, headers and times', async () => {
  await output(['topic', 'create', 'letters', '--partitions', '2']);
  const file = join(makeTempDir(), 'letters.txt');
  writeFileSync(file, 'a:1\r\nb:2\nc:3');
  const written = await millrace(['produce', 'letters', '--file', file, '-K', ':', '-H', 'from=file', '-z', 'gzip']);
  assert.equal(written.code, 0, written.stderr);
  assert.equal(written.stderr, '3 records written\n');
  const text = await output(['consume', 'letters', '--keys']);
  assert.deepEqual(text.trimEnd().split('\n').sort(), ['a\t1', 'b\t2', 'c\t3']);
  const records = (await output(['consume', 'letters', '--format', 'json']))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.equal(records.length, 3);
  assert.deepEqual(records[0].headers, [{ key: 'from', value: 'file' }]);
  assert.equal((await output(['consume', 'letters', '--count', '1'])).split('\n').length, 2);
  assert.equal(await output(['consume', 'letters', '--from', 'latest']), '');
  const inGroup = await output(['consume', 'letters', '--group', 'readers']);
  assert.equal(inGroup.trimEnd().split('\n').length, 3);
  assert.equal(await output(['consume', 'letters', '--group', 'readers']), '');
  const lags = async (): Promise<number> => {
    const rows: { lag: number }[] = JSON.parse(await output(['group', 'describe', 'readers', '--format', 'json']));
    return rows.reduce((sum, { lag }) => sum + lag, 0);
  };
  assert.equal(await lags(), 0);
  await output(['group', 'reset', 'readers', '--topic', 'letters', '--to', 'earliest', '--dry-run']);
  assert.equal(await lags(), 0);
  await output(['group', 'reset', 'readers', '--topic', 'letters', '--to', 'earliest']);
  assert.equal(await lags(), 3);
  // An out-of-range offset is clamped to the log's start or end.
  await output(['group', 'reset', 'readers', '--topic', 'letters', '--to', '1000000']);
  assert.equal(await lags(), 0);
  assert.match(await output(['group', 'list']), /^readers +Empty +consumer$/m);
  const why = await output(['group', 'rebalances', 'readers']);
  assert.match(why, /^readers: \d+ rebalances within \d+ min, /);
  assert.match(why, /^TIME +PROTOCOL +GENERATION +JOINED +LEFT +TIMED OUT +REASON$/m);
  assert.match(why, / classic +1 +\S+ +- +- +\S+ joins$/m);
  const rebalances: { left: string[] }[] = JSON.parse(
    await output(['group', 'rebalances', 'readers', '--format', 'json']),
  );
  assert.equal(rebalances.flatMap(({ left }) => left).length, 2);
  const unknownGroup = await millrace(['group', 'rebalances', 'unknown']);
  assert.equal(unknownGroup.code, 1);
  assert.match(unknownGroup.stderr, /GROUP_ID_NOT_FOUND/);
  assert.equal(await output(['group', 'delete', 'readers']), 'deleted readers\n');
});

test('consume hides aborted records, and waits for the committed ones behind an open transaction', async () => {
  await output(['topic', 'create', 'payouts']);
  await using client = await connect({ bootstrap: node.bootstrap });
  const producer = new RawProducer(client, 'shop', 'payouts');
  const identity = await producer.init();
  await output(['produce', 'payouts'], 'before\n');
  await producer.write(identity, 0, 0);
  await output(['produce', 'payouts'], 'after\n');
  const waiting = output(['consume', 'payouts']);
  assert.equal(await output(['consume', 'payouts', '--committed']), 'before\n');
  assert.equal(await output(['consume', 'payouts', '--uncommitted']), 'before\na value\nafter\n');
  await producer.end(identity, false);
  assert.equal(await waiting, 'before\nafter\n');
  assert.match((await millrace(['consume', 'payouts', '--committed', '--uncommitted'])).stderr, /cannot be used with/);
});

/** Runs `consume`, whose first write to standard output lasts until `meanwhile` has ended. */
async function consumeWhile(words: readonly string[], meanwhile: () => Promise<unknown>) {
  let text = '';
  const stdout = new Writable({
    write(chunk, _, done) {
      const pause = text === '' ? meanwhile() : Promise.resolve();
      text += chunk;
      pause.then(() => done(), done);
    },
  });
  const streams = { stdin: Readable.from([]), stdout, stderr: new PassThrough() };
  const code = await runCommand(run, ['consume', ...words, '--server', node.bootstrap], streams);
  return { code, lines: text.trimEnd().split('\n'), stderr: String(streams.stderr.read()) };
}

/** Creates a topic with three records, each of which needs a fetch of its own. */
async function createLargeRecords(topic: string): Promise<void> {
  await output(['topic', 'create', topic, '--partitions', '1']);
  for (const letter of 'abc') await output(['produce', topic, '-z', 'none'], `${letter.repeat(700_000)}\n`);
}

test('a group leaves the records that were produced during a run for the next one', async () => {
  await createLargeRecords('growing');
  const words = ['growing', '--group', 'growth'];
  const first = await consumeWhile(words, () => output(['produce', 'growing'], 'late\n'));
  assert.deepEqual([first.code, first.lines.length], [0, 3]);
  assert.equal(await output(['consume', ...words]), 'late\n');
});

test('consume fails if records are deleted before it reads them, but may start below the log start', async () => {
  await createLargeRecords('expiring');
  await using client = await connect({ bootstrap: node.bootstrap });
  await output(['consume', 'expiring', '--group', 'slow', '--count', '1']);
  const expire = () => client.admin.deleteRecords([{ topic: 'expiring', partition: 0, offset: 2 }]);
  const overtaken = await consumeWhile(['expiring', '--from', '0'], expire);
  assert.equal(overtaken.code, 1);
  assert.match(overtaken.stderr, /records of expiring-0 from offset 1 on were deleted/);
  for (const start of ['--from=0', '--group=slow']) {
    const { code, stdout, stderr } = await millrace(['consume', 'expiring', start]);
    assert.deepEqual([code, stdout.length, stdout[0]], [0, 700_001, 'c']);
    assert.match(stderr, /reading from its earliest offset, 2/);
  }
  await output(['topic', 'add-partitions', 'expiring', '--partitions', '2']);
  assert.equal((await output(['consume', 'expiring', '--from', '1'])).length, 700_001);
});

test('a topic is copied losslessly through JSON', async () => {
  for (const topic of ['first', 'second']) {
    await output(['topic', 'create', topic, '--partitions', '3', '--config', 'retention.ms=-1']);
  }
  await output(['topic', 'create', 'narrow']);
  const notText = Buffer.from([0xc3, 0x28, 0]);
  const headers = [
    { key: 'twice', value: '1' },
    { key: 'twice', value: null },
    { key: 'ü', value: notText },
  ];
  {
    await using client = await connect({ bootstrap: node.bootstrap });
    await using producer = client.producer();
    const records = [
      { partition: 0, value: null, headers },
      { partition: 0, key: '', value: '' },
      { partition: 1, key: notText, value: notText, timestampMs: 1000 },
      { partition: 1, value: 'a\u2028b\r\n"\\', timestampMs: -1 },
      { partition: 2, value: '\ufeff😀', timestampMs: 0 },
    ];
    await Promise.all(records.map((record) => producer.send({ topic: 'first', ...record })));
  }
  const dump = async (topic: string) => {
    return (await output(['consume', topic, '--committed', '--format', 'json'])).trimEnd().split('\n').sort();
  };
  const lines = await dump('first');
  assert.equal(lines.length, 5);
  // Add a BOM and CRLF line endings, as Windows editors do.
  const saved = `\ufeff${lines.join('\r\n')}\r\n\r\n`;
  assert.equal((await millrace(['produce', 'second', '--json'], saved)).stderr, '5 records written\n');
  assert.deepEqual(await dump('second'), lines);
  const tooFew = await millrace(['produce', 'narrow', '--json'], saved);
  assert.equal(tooFew.code, 1);
  assert.match(tooFew.stderr, /^narrow has no partition 1: it has 0 to 0; --partition by-key partitions/m);
  await output(['produce', 'narrow', '--json', '--partition', 'by-key'], saved);
});

test('an invalid line is reported, with the count of records written before it', async () => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ['hello', /line 2: .*not valid JSON/],
    ['["a"]', /line 2: the line is not an object/],
    ['{"vlaue":"a"}', /line 2: the line has an unknown field "vlaue" \(did you mean value\?\)/],
    ['{"key":"a"}', /line 2: there is no "value"/],
    ['{"value":1}', /line 2: "value" is neither a string nor null/],
    ['{"value":"a","time":"soon"}', /line 2: "time" is not a valid time/],
    ['{"value":"a","partition":-1}', /line 2: "partition" is not a partition number/],
    ['{"valueBase64":"?"}', /line 2: "valueBase64" is not valid base64/],
    ['{"value":"a","headers":[{"value":"b"}]}', /line 2: a header's "key" is missing/],
  ];
  await output(['topic', 'create', 'typed']);
  for (const [line, message] of refused) {
    const { code, stderr } = await millrace(['produce', 'typed', '--json'], `{"value":"a"}\n${line}\n`);
    assert.equal(code, 1);
    assert.match(stderr, message);
    assert.match(stderr, /^1 record written$/m);
  }
});

test('status lists the nodes and reports the number of offline partitions', async () => {
  const { nodes, partitions } = JSON.parse(await output(['status', '--format', 'json']));
  assert.deepEqual(nodes, [{ node: 1, broker: node.bootstrap, rack: null, controller: 'active' }]);
  assert.equal(partitions.offline, 0);
});

test('doctor checks every broker, and distinguishes a controller from a broker', async () => {
  assert.match(await output(['doctor']), /Clients on this machine can connect\.\n$/);
  const controller = await millrace(['doctor', `127.0.0.1:${node.controllerPort}`]);
  assert.equal(controller.code, 1);
  assert.match(controller.stdout, /is a controller's listener/);
});

test('errors are reported in one line', async () => {
  const refused: readonly (readonly [string[], RegExp])[] = [
    [['topic', 'create', 'bad name'], /^topic bad name: INVALID_TOPIC_EXCEPTION: [^\n]+\n$/],
    [
      ['topic', 'create', 'x', '--partitions', 'many'],
      /--partitions <count>' argument 'many' is invalid\. "many" is not a whole number/,
    ],
    [['topic', 'describe', 'nothing'], /^topic nothing: UNKNOWN_TOPIC_OR_PARTITION: [^\n]+\n$/],
    [['consume', 'letters', '--from', 'yesterday-ish'], /is not a valid position/],
    [['produce', 'letters', '--file', '/nowhere'], /^the input cannot be read: ENOENT[^\n]+\n$/],
    [['config', 'planet', 'mars'], /"planet" has no settings/],
    [['bogus'], /unknown command 'bogus'/],
    [['gateway', '--bootstrap-server', 'nowhere', '--listen', 'http://127.0.0.1:0'], /^not an address: nowhere/],
    [['topics'], /unknown command 'topics'\n\(Did you mean topic\?\)/],
    [['topic', 'lst'], /unknown command 'lst'\n\(Did you mean list\?\)/],
    [['topic', 'create', 'x', '--partitons', '2'], /unknown option '--partitons'\n\(Did you mean --partitions\?\)/],
  ];
  for (const [words, message] of refused) {
    const { code, stdout, stderr } = await millrace(words);
    assert.deepEqual([code, stdout], [1, ''], words.join(' '));
    assert.match(stderr, message);
  }
});

test('a setting that the broker does not know is kept with a warning', async () => {
  const set = await millrace(['config', 'broker', '1', '--set', 'num.partiions=4']);
  assert.equal(set.code, 0);
  assert.match(set.stderr, /^warning: the broker stores num\.partiions, but .* \(did you mean num\.partitions\?\)\n$/);
  const unset = await millrace(['config', 'broker', '1', '--unset', 'num.partiions']);
  assert.deepEqual([unset.code, unset.stderr], [0, '']);
});

test('the command waits for a broker that is not listening, and says so immediately', async () => {
  const server = `127.0.0.1:${await freePort()}`;
  const { code, stdout, stderr } = await runOurs(run, ['topic', 'list', '--server', server, '--wait', '1']);
  assert.deepEqual([code, stdout], [1, '']);
  const [first, second, advice] = stderr.split('\n');
  assert.equal(first, `${server} cannot be reached: ECONNREFUSED; waiting up to 1 s`);
  assert.equal(second, `${server} cannot be reached: ECONNREFUSED`);
  assert.match(advice!, /`millrace doctor 127\.0\.0\.1:\d+` diagnoses the cause/);
});

test('bin/millrace.js recognizes every command, and starts a node for any other argument', async () => {
  const fish = await output(['completion', 'fish']);
  const [, names] = /__fish_use_subcommand' -f -a '([^']+)'/.exec(fish)!;
  for (const name of names!.split(' ')) assert.ok(name === 'start' || commandWords.has(name), name);
  const shown = spawnSync(process.execPath, [launcher, '--help'], { encoding: 'utf8' });
  assert.equal(shown.status, 0, shown.stderr);
  assert.match(shown.stdout, /millrace doctor/);
  const noFile = spawnSync(process.execPath, [launcher, 'no-such.properties'], { encoding: 'utf8' });
  assert.match(noFile.stderr, /cannot read no-such\.properties/);
});

test('Bash completion offers commands, then their options', async () => {
  const script = await output(['completion', 'bash']);
  const offered = (words: string, at: number): string => {
    const text = `${script}\nCOMP_WORDS=(${words}); COMP_CWORD=${at}; _millrace; echo "\${COMPREPLY[@]}"`;
    return spawnSync('bash', ['-c', text], { encoding: 'utf8' }).stdout.trim();
  };
  assert.equal(offered('millrace top', 1), 'topic top');
  assert.equal(offered('millrace topic cr', 2), 'create');
  assert.equal(offered('millrace topic create orders --part', 4), '--partitions');
});
