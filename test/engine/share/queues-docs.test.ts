/** Follows docs/features/queues.md from top to bottom, running its commands and its TypeScript and Java workers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBroker } from '#features/embed/index.ts';
import { apacheKafkaClasspath, javaFlags, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { killOnExit, runCommand } from '../../support/nodes/run-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const root = join(import.meta.dirname, '../../..');
const page = readFileSync(join(root, 'docs/features/queues.md'), 'utf8');

function blocks(language: string): string[] {
  return Array.from(page.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs')), ([, block]) => block!);
}

/** Runs a worker until its work is done, then presses Ctrl-C. Returns its lines and its exit status. */
async function work(program: string, args: readonly string[], isDone: (lines: string[]) => Promise<boolean>) {
  const worker = spawn(program, args);
  killOnExit(worker);
  const ended = once(worker, 'close');
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) worker[name].on('data', (text) => (output[name] += text));
  const lines = () => output.stdout.split('\n').slice(0, -1);
  try {
    await until(() => {
      assert.equal(worker.exitCode, null, output.stderr);
      return isDone(lines());
    });
  } finally {
    worker.kill('SIGINT');
  }
  const [status] = await ended;
  return { lines: lines(), status };
}

test('the guide turns a topic into a queue with retries and dead letters', async (t) => {
  await using broker = await startBroker();
  const home = tempDirFor(t);
  const type = async (block: string): Promise<string> => {
    const npx = `npx() { shift; '${process.execPath}' '${root}/bin/millrace.js' "$@"; }`;
    const env = { MILLRACE_SERVER: broker.address };
    const { code, stdout, stderr } = await runCommand('sh', ['-ec', `${npx}\n${block}`], { cwd: home, env });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const save = (name: string, language: string, index = 0): string => {
    writeFileSync(join(home, name), blocks(language)[index]!.replace('localhost:9092', broker.address));
    return join(home, name);
  };
  const hasLetters = (count: number) => async (lines: string[]) => {
    if (!lines.includes(printed.at(-1)!)) return false;
    return (await broker.read('dlq.mails', { count })).length === count;
  };
  // The sources stand in for the package. package.test.ts tests the tarball.
  const installed = join(home, 'node_modules/millrace');
  mkdirSync(installed, { recursive: true });
  writeFileSync(join(installed, 'package.json'), JSON.stringify({ exports: { './queue': './queue.mjs' } }));
  writeFileSync(join(installed, 'queue.mjs'), `export * from '${root}/features/embed/queue.ts';`);
  const [make, look, sendBack, ...others] = blocks('sh');
  assert.deepEqual(others, []);
  const printed = blocks('text')[0]!.trimEnd().split('\n');

  await type(make!);
  const added = await runCommand(process.execPath, [save('add.mts', 'ts', 1)]);
  assert.deepEqual([added.code, added.stderr], [0, '']);
  const done = await work(process.execPath, [save('worker.mts', 'ts')], hasLetters(2));
  assert.deepEqual({ ...done, lines: done.lines.toSorted() }, { lines: printed.toSorted(), status: 0 });
  const seen = await type(look!);
  assert.match(seen, /^TOPIC +PARTITION +START +LAG +WAITING +LOCKED/);
  assert.match(seen, /full@example\.com/);
  assert.match(seen, /this is no address.*the mailbox is full/s);
  assert.match(await type(sendBack!), /\b2\b/);
  const values = (await broker.read('mails', { count: 5 })).map(({ value }) => value);
  assert.deepEqual(values.slice(3), ['{"to":"nobody"}', '{"to":"full@example.com"}']);

  await t.test('the Java worker gets the replayed records', async (java) => {
    if (!requireApacheKafka(java)) return;
    const args = [...javaFlags(), '-cp', apacheKafkaClasspath()!, save('Worker.java', 'java')];
    const { lines } = await work('java', args, hasLetters(2));
    assert.deepEqual(lines.toSorted(), printed.slice(1).toSorted());
  });

  await t.test('the plain share consumer reads records', async () => {
    await broker.produce('mails', ['plain']);
    const { status } = await work(process.execPath, [save('records.mts', 'ts', 2)], async (lines) =>
      lines.includes('plain'),
    );
    assert.equal(status, 0);
  });
});
