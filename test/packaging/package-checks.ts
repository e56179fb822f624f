/** Checks of an installed npm package. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import kafkajs from 'kafkajs';
import { connect } from '#client/client.ts';
import manifest from '#package.json' with { type: 'json' };
import { type Installation, installPackage, packedPackage, run } from '../support/nodes/packed-package.ts';
import { killOnExit } from '../support/nodes/run-command.ts';

const root = resolve(import.meta.dirname, '../..');

/**
 * Starts the installed broker, creates a topic with its scripts, restores the topic from a backup, and reads a record.
 */
export async function checkStandalone({ directory, env }: Installation): Promise<void> {
  const parameters = ['start', '--port', '0', '--json'];
  const node = spawn(join(directory, 'node_modules/.bin/millrace'), parameters, { cwd: directory, env });
  killOnExit(node);
  const [line] = (await once(createInterface(node.stdout), 'line')) as [string];
  const { bootstrap } = JSON.parse(line) as { bootstrap: string };
  const script = join(directory, 'node_modules/millrace/bin/kafka-topics.sh');
  run(script, ['--bootstrap-server', bootstrap, '--create', '--topic', 'packed'], directory, env);
  await using client = await connect({ bootstrap });
  await using producer = client.producer();
  await producer.send({ topic: 'packed', value: 'a record' });
  const backup = (words: string): string => {
    const command = join(directory, 'node_modules/.bin/millrace');
    return run(command, ['backup', ...words.split(' '), '--server', bootstrap], directory, env);
  };
  backup('create --to backups');
  backup('restore --from backups --topics packed --as restored');
  for (const topic of ['packed', 'restored']) {
    await using reader = client.reader({ topics: [topic], from: 'earliest' });
    const [record] = await reader.read({ maxWaitMs: 60_000 });
    assert.equal(Buffer.from(record!.value!).toString(), 'a record');
  }
  await readWithKafkaJs(bootstrap);
  const millrace = (...words: string[]) => spawnSync(node.spawnfile, words, { cwd: directory, env, encoding: 'utf8' });
  const commit = run('git', ['rev-parse', 'HEAD'], root, process.env).slice(0, 12);
  assert.partialDeepStrictEqual(millrace('--version'), {
    stdout: `${manifest.version}\n`,
    stderr: `commit ${commit}\n`,
  });
  assert.match(
    millrace('status', '-s', bootstrap).stdout,
    new RegExp(`Millrace ${manifest.version}, commit ${commit}`),
  );
  node.kill('SIGTERM');
  assert.deepEqual(await once(node, 'exit'), [0, null]);
}

async function readWithKafkaJs(bootstrap: string): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers: [bootstrap], logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 10 } });
  const consumer = kafka.consumer({ groupId: 'readers', maxWaitTimeInMs: 50 });
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
  try {
    await consumer.subscribe({ topic: 'packed', fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) });
    assert.equal(await promise, 'a record');
  } finally {
    await consumer.disconnect();
  }
}

/** Starts an embedded broker, loading the package with both `import` and `require`. */
export function checkEmbedded({ directory, env }: Installation): void {
  const use = `startBroker({ topics: ['a'] }).then(async (broker) => {
    console.log(/^127\\.0\\.0\\.1:\\d+$/.test(broker.address));
    await broker[Symbol.asyncDispose]();
  });\n`;
  writeFileSync(join(directory, 'use.mjs'), `import { startBroker } from 'millrace';\n${use}`);
  writeFileSync(join(directory, 'use.cjs'), `const { startBroker } = require('millrace');\n${use}`);
  for (const file of ['use.mjs', 'use.cjs']) assert.equal(run('node', [file], directory, env), 'true\n', file);
}

/** Runs queue workers, which must decompress records with the package's bundled codecs. */
export function checkQueueWorker({ directory, env }: Installation): void {
  const use = `import { execFileSync } from 'node:child_process';
    import { startBroker } from 'millrace';
    import { openQueue, UnrecoverableError } from 'millrace/queue';
    await using broker = await startBroker({ topics: { jobs: { configs: { 'compression.type': 'lz4' } } } });
    await broker.produce('jobs', ['a job']);
    const settings = ['config', 'group', 'workers', '--set', 'share.auto.offset.reset=earliest'];
    execFileSync('node_modules/.bin/millrace', [...settings, '--server', broker.address]);
    await using queue = await openQueue({ brokers: broker.address, group: 'workers', topics: ['jobs'] });
    for await (const job of queue) {
      console.log(new TextDecoder().decode(job.value));
      job.accept();
      break;
    }
    await broker.createTopics(['mails']);
    await using mails = await openQueue({ brokers: broker.address, topic: 'mails', group: 'mailers' });
    await mails.add({ to: 'ada' });
    const { data } = await new Promise((resolve) => mails.work(resolve));
    console.log(data.to, new UnrecoverableError('').name);\n`;
  writeFileSync(join(directory, 'queue.mjs'), use);
  assert.equal(run('node', ['queue.mjs'], directory, env), 'a job\nada UnrecoverableError\n');
}

const installations = new Map<string, Installation>();

/** Installs the tarball once for each Node executable. */
export function installationFor(node: string): Installation {
  const installation = installations.get(node) ?? installPackage(packedPackage(), node);
  installations.set(node, installation);
  return installation;
}
