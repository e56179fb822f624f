/** Kafka Streams with exactly_once_v2: a word count that is killed counts each word once. */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { rebalancesOf } from '#client/groups.ts';
import { describeStreamsGroup } from '#client/streams-groups.ts';
import { startBroker } from '#features/embed/index.ts';
import { javaFlags } from '../support/apache/apache-kafka.ts';
import { requireStreams } from '../support/apache/framework-jars.ts';
import { javaProgram } from '../support/apache/java-program.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const lines = 600;
const words = ['one', 'two', 'three'];

/** One instance of the application, with its state directory. */
class WordCount {
  output = '';
  private readonly t: TestContext;
  private readonly program: readonly string[];

  constructor(t: TestContext, classpath: string, address: string, ...properties: string[]) {
    const source = join(import.meta.dirname, '../support/apache/java/WordCount.java');
    const state = tempDirFor(t, 'millrace-streams-');
    this.t = t;
    this.program = [...javaProgram(source, classpath), address, state, 'lines', 'counts', ...properties];
  }

  start(): ChildProcess {
    const child = spawn('java', [...javaFlags(), ...this.program]);
    killOnExit(child);
    this.t.after(() => child.kill('SIGKILL'));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (this.output += chunk));
    return child;
  }
}

test('words are counted once, although the application is killed and started again', async (t) => {
  const classpath = requireStreams(t);
  if (classpath === null) return;
  const topics = { lines: { partitions: 2 }, counts: { partitions: 2 } };
  await using broker = await startBroker({ topics });
  await using client = await connect({ bootstrap: broker.address });
  const counter = new WordCount(t, classpath, broker.address);
  let application = counter.start();
  const write = (count: number) =>
    broker.produce(
      'lines',
      Array.from({ length: count }, () => words.join(' ')),
    );
  try {
    await write(lines / 2);
    await until(async () => (await countsIn(client)).size > 0);
    application.kill('SIGKILL');
    await once(application, 'exit');
    await write(lines / 2);
    application = counter.start();
    await until(async () => {
      assert.equal(application.exitCode, null, counter.output);
      const counts = await countsIn(client);
      return words.every((word) => (counts.get(word) ?? 0) >= lines);
    });
    assert.deepEqual(await countsIn(client), new Map(words.map((word) => [word, lines])));
  } finally {
    application.kill('SIGKILL');
  }
});

const streamsGroupProperties = {
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.min.heartbeat.interval.ms': '500',
  'group.streams.heartbeat.interval.ms': '500',
  'group.streams.min.session.timeout.ms': '10000',
  'group.streams.session.timeout.ms': '10000',
  'group.streams.task.offset.interval.ms': '15000',
  'group.streams.acceptable.recovery.lag': '50',
  'group.streams.topology.description.plugin.class': 'built-in',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
};

test('with the streams protocol, tasks warm up on a new instance and counts stay exact after a kill', async (t) => {
  const classpath = requireStreams(t);
  if (classpath === null) return;
  const topics = { lines: { partitions: 2 }, counts: { partitions: 2 } };
  await using broker = await startBroker({ topics, properties: streamsGroupProperties });
  await using client = await connect({ bootstrap: broker.address });
  const own = ['group.protocol=streams', 'statestore.cache.max.bytes=0'];
  const instances = [0, 1].map(() => new WordCount(t, classpath, broker.address, ...own));
  const running = [instances[0]!.start()];
  const letters = [...'abcdefgh'];
  let written = 0;
  const write = async (): Promise<void> => {
    await broker.produce('lines', Array(lines).fill(letters.join(' ')));
    written += lines;
  };
  const awaitThat = (isSo: () => Promise<boolean>): Promise<void> =>
    until(() => {
      for (const [index, { exitCode }] of running.entries()) assert.equal(exitCode, null, instances[index]!.output);
      return isSo();
    }, String(isSo));
  const counted = async (): Promise<void> => {
    const isCounted = (counts: Map<string, number>) => letters.every((letter) => (counts.get(letter) ?? 0) >= written);
    await awaitThat(async () => isCounted(await countsIn(client)));
    assert.deepEqual(await countsIn(client), new Map(letters.map((letter) => [letter, written])));
  };
  const shared = async (): Promise<void> => {
    let seen = '';
    await awaitThat(async () => {
      const { groupState, members } = await describeStreamsGroup(client, 'word-count');
      const assignments = members.map(({ assignment }) => assignment);
      seen = JSON.stringify([groupState, assignments]);
      const counts = assignments.map(({ activeTasks }) => activeTasks.flatMap(({ partitions }) => partitions).length);
      return groupState === 'Stable' && counts.join() === '2,2';
    }).catch((cause) => assert.fail(new Error(`the tasks are not shared: ${seen}`, { cause })));
  };
  await write();
  await counted();
  running.push(instances[1]!.start());
  await shared();
  const reasons = (await rebalancesOf(client, 'word-count'))!.map(({ reason }) => reason);
  assert.ok(reasons.includes('task 1_1 has warmed up'), reasons.join('\n'));
  const { topologyDescription } = await describeStreamsGroup(client, 'word-count', { withDescription: true });
  assert.equal(topologyDescription?.subtopologies.length, 2);
  for (let round = 0; round < 4; round++) {
    const index = round % 2;
    await write();
    running[index]!.kill('SIGKILL');
    await once(running[index]!, 'exit');
    await write();
    // In the first round, the surviving instance must take over all tasks.
    if (round === 0) await counted();
    running[index] = instances[index]!.start();
    await counted();
    await shared();
  }
  // An instance restarts with an up-to-date store, and no new changelog record arrives to confirm that.
  running[1]!.kill('SIGKILL');
  await until(async () => (await describeStreamsGroup(client, 'word-count')).members.length === 1);
  running[1] = instances[1]!.start();
  await shared();
  for (const child of running) child.kill('SIGKILL');
});

/** Returns the last committed count of each word. */
async function countsIn(client: Client): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  const ends = await client.admin.offsets(
    [0, 1].map((partition) => ({ topic: 'counts', partition, at: 'latest' })),
    'read_committed',
  );
  await using reader = client.reader({ topics: ['counts'], from: 'earliest', isolation: 'read_committed' });
  const isWhole = () =>
    ends.every(
      ({ partition, offset }) =>
        offset === 0 || reader.positions.some((each) => each.partition === partition && each.offset >= offset),
    );
  while (!isWhole()) {
    for (const { key, value } of await reader.read({ maxWaitMs: 200 })) {
      counts.set(Buffer.from(key!).toString(), Number(Buffer.from(value!).readBigInt64BE()));
    }
  }
  return counts;
}
