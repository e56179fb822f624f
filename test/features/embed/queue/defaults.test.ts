/** Tests the job queue's defaults in situations that could lose a job or hide a failure. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, type TestContext, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { deadLetterHeader } from '#engine/protocol/dead-letter-headers.ts';
import { startBroker, startCluster } from '#features/embed/index.ts';
import { type Job, openQueue, UnrecoverableError } from '#features/embed/queue.ts';
import { runCommand } from '../../../support/nodes/run-command.ts';
import { suspend } from '../../../support/nodes/suspend.ts';
import { until } from '../../../support/nodes/until.ts';

const properties = { 'group.share.assignment.interval.ms': 0 };
const broker = await startBroker({ properties, logLevel: 'error' });
const client = await connect({ bootstrap: broker.address });
after(() => client.close().then(() => broker.stop()));

const hang = () => new Promise(() => {});
const ignore = (): void => {};

async function queueFor(topic: string, group = topic) {
  await broker.createTopics([topic]);
  return openQueue<number>({ brokers: broker.address, topic, group });
}

/** Returns a function that lists the warnings that match. */
function watchWarnings(t: TestContext): (pattern: RegExp) => string[] {
  const { mock } = t.mock.method(process, 'emitWarning', ignore);
  return (pattern) => mock.calls.map((call) => JSON.stringify(call.arguments)).filter((text) => pattern.test(text));
}

test('a failed job is reported with its stack, and becomes a dead letter that can be replayed', async (t) => {
  const warnings = watchWarnings(t);
  await using queue = await queueFor('mails');
  await queue.add(7);
  const runs: number[] = [];
  queue.work(({ data }) => {
    if (runs.push(data) === 1) throw new UnrecoverableError('not sent', { cause: new Error('no route') });
  });
  await until(() => warnings(/offset 0 of partition 0 of mails failed.*not sent.*defaults\.test\.ts/).length === 1);
  const [{ value, headers }] = await broker.read('dlq.mails', { count: 1 });
  assert.deepEqual([value, headers[deadLetterHeader.message]], ['7', 'not sent; caused by: no route']);
  const [configs] = await describeConfigs(client, [{ type: resourceType.group, name: 'mails' }]);
  assert.equal(configs.find(({ name }) => name === 'millrace.share.best.effort.dead.letter.topic')?.value, 'dlq.mails');
  const words = ['dlq', 'replay', 'dlq.mails', '--all', '--server', broker.address];
  const replay = await runCommand(process.execPath, [`${import.meta.dirname}/../../../../bin/millrace.js`, ...words]);
  assert.equal(replay.code, 0, replay.stderr);
  await until(() => runs.length === 2);
});

test('a group gets a dead-letter topic whatever its ID, unless it opts out or the name is taken', async (t) => {
  const warnings = watchWarnings(t);
  await broker.createTopics(['dlq.taken']);
  await broker.produce('dlq.taken', ['of another application']);
  const set = new Map([['errors.deadletterqueue.topic.name', '']]);
  await alterConfigs(client, { type: resourceType.group, name: 'none' }, { set });
  for (const [topic, group] of [['odd', 'a b/c'], ['none'], ['taken']]) {
    await using queue = await queueFor(topic, group);
    await queue.add(1);
    await new Promise((resolve) => [queue.work(resolve), queue.work(resolve)]);
  }
  const topics = (await client.admin.topics()).join();
  assert.match(topics, /dlq\.a-b-c-\w{8}/);
  assert.doesNotMatch(topics, /dlq\.none/);
  assert.equal(
    warnings(/group taken drops failed jobs.*millrace config topic dlq.taken.*millrace config group taken/).length,
    1,
  );
  assert.deepEqual(warnings(/group (?!taken)\S.* drops/), []);
});

test('restarting a worker does not increase the delivery count of its running job', async () => {
  await using queue = await queueFor('deployed');
  await queue.add(1);
  for (let deployment = 0; deployment < 6; deployment++) {
    const started = Promise.withResolvers<Job>();
    await using _ = queue.work((job) => new Promise(() => started.resolve(job)), { closeTimeoutMs: 0, onLost: ignore });
    assert.equal((await started.promise).deliveryCount, 1);
  }
});

test('a hung job does not stop its partition', async () => {
  await using queue = await queueFor('hung');
  await Promise.all(Array.from({ length: 45_000 }, (_, index) => queue.add(index)));
  let doneCount = 0;
  queue.work(({ data }) => (data === 0 ? hang() : doneCount++), {
    concurrency: 200,
    closeTimeoutMs: 0,
    onLost: ignore,
  });
  await until(() => doneCount === 44_999);
});

test('a job that times out is aborted, frees its slot and is retried', async () => {
  await using queue = await queueFor('timed');
  await queue.add(1);
  const jobs: Job[] = [];
  const failures: string[] = [];
  queue.work((job) => jobs.push(job) === 1 && hang(), {
    timeoutMs: 20,
    onFailed: (error) => failures.push(`${error}`),
  });
  await until(() => jobs.length === 2);
  assert.deepEqual(failures, ['TimeoutError: the job did not finish within 20 ms']);
  assert.deepEqual(
    jobs.map(({ signal }) => signal.aborted),
    [true, false],
  );
});

test('ignored properties, wrong types, an oversized job and a deleted topic are reported', async (t) => {
  const warnings = watchWarnings(t);
  await broker.createTopics(['deleted']);
  const options = { brokers: broker.address, topic: 'deleted', group: 'deleted' };
  const open = (more: object) => openQueue({ ...options, ...more });
  await using queue = await open({
    properties: { 'request.timeout.ms': 50_000, acks: '1', 'sasl.mechanism': 'PLAIN' },
  });
  assert.equal(warnings(/ignores these properties: acks, sasl.mechanism"/).length, 1);
  await assert.rejects(open({ properties: { 'client.id': null } }), /properties: client.id must be a string/);
  await assert.rejects(
    open({ properties: { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.username': 'a' } }),
    /librdkafka/,
  );
  await using raw = await open({ codec: { encode: (data: unknown) => data, decode: String } });
  await assert.rejects(raw.add(Promise.resolve('')), /codec: encode must return .* not a promise/);
  await assert.rejects(raw.add(new Uint8Array(110_000_000)), /MESSAGE_TOO_LARGE: the job has 110000000 bytes/);
  await queue.add(1);
  await new Promise((resolve) => queue.work(resolve));
  await client.admin.deleteTopic('deleted');
  await until(() => warnings(/topic deleted was deleted/).length === 1);
});

test('add and close keep their deadlines while the broker is unresponsive', async () => {
  const day = '86400000';
  await broker.createTopics(['frozen']);
  await broker.produce('frozen', ['1']);
  const timeouts = { 'request.timeout.ms': day, 'default.api.timeout.ms': day, 'delivery.timeout.ms': '100' };
  const queue = await openQueue({ brokers: broker.address, topic: 'frozen', group: 'frozen', properties: timeouts });
  await new Promise((resolve) => queue.work(resolve, { closeTimeoutMs: 10, onLost: ignore }));
  await suspend(broker.node.pid!);
  try {
    await assert.rejects(queue.add(2), /within delivery.timeout.ms=100/);
    let isClosed = false;
    void queue.close().then(() => (isClosed = true));
    await until(() => isClosed);
  } finally {
    process.kill(broker.node.pid!, 'SIGCONT');
  }
});

test('a busy worker detects a leader change before its next lock renewal, and reports an outage', async (t) => {
  const warnings = watchWarnings(t);
  await using cluster = await startCluster({ nodes: 2, properties, topics: ['jobs'], logLevel: 'silent' });
  await using queue = await openQueue({ brokers: cluster.address, topic: 'jobs', group: 'workers' });
  await queue.add(1);
  const jobs: Job[] = [];
  queue.work((job) => jobs.push(job) === 1 && once(job.signal, 'abort'));
  await until(() => jobs.length === 1);
  await cluster.faults.moveLeader('jobs', 0);
  await until(() => jobs.length === 2);
  assert.match(jobs[0].signal.reason.message, /the partition has a new leader/);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await until(() => warnings(/cannot fetch jobs from topic jobs/).length === 1);
});
