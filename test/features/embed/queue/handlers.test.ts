/** Tests `add` and `work` from `millrace/queue` on one broker. */
import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { shareGroupOffsets } from '#client/share-groups.ts';
import { deadLetterHeader } from '#engine/protocol/dead-letter-headers.ts';
import { startBroker } from '#features/embed/index.ts';
import { type Job, type JobQueueOptions, openQueue, UnrecoverableError } from '#features/embed/queue.ts';
import type { TopicOptions } from '#features/embed/types.ts';
import { until } from '../../../support/nodes/until.ts';

const lockMs = 1500;
const properties = { 'group.share.min.record.lock.duration.ms': 1000, 'group.share.assignment.interval.ms': 0 };
const broker = await startBroker({ properties, logLevel: 'error' });
const client = await connect({ bootstrap: broker.address });
after(() => client.close().then(() => broker.stop()));

interface Setup<Data> extends TopicOptions, Pick<JobQueueOptions<Data>, 'codec'> {
  readonly group?: Record<string, string>;
}

/** A topic, a group and a dead-letter topic, all named `name`. */
async function queueFor<Data = number>(t: TestContext, name: string, setup: Setup<Data> = {}) {
  const { group = {}, codec, ...topic } = setup;
  const deadLetters = { configs: { 'errors.deadletterqueue.group.enable': true } };
  await broker.createTopics({ [name]: topic, [`dlq.${name}`]: deadLetters });
  const set = new Map(Object.entries({ 'errors.deadletterqueue.topic.name': `dlq.${name}`, ...group }));
  await alterConfigs(client, { type: resourceType.group, name }, { set });
  const queue = await openQueue<Data>({ brokers: broker.address, topic: name, group: name, ...(codec && { codec }) });
  t.after(() => queue.close());
  return queue;
}

const untilDone = (group: string) =>
  until(async () => {
    const offsets = await shareGroupOffsets(client, group);
    return offsets.length > 0 && offsets.every(({ lag }) => lag === 0);
  });

async function messagesIn(name: string, count: number): Promise<(string | null)[]> {
  const letters = await broker.read(`dlq.${name}`, { count });
  return letters.map(({ headers }) => headers[deadLetterHeader.message]);
}

const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

test('jobs added before the first worker starts run once each, within the concurrency limit', async (t) => {
  const queue = await queueFor(t, 'plain', { partitions: 3 });
  await Promise.all(numbers(200).map((number) => queue.add(number, { key: `k${number}`, headers: { by: 'ada' } })));
  const jobs: Job<number>[] = [];
  let [running, maxRunning] = [0, 0];
  const handler = async (job: Job<number>) => {
    jobs.push(job);
    maxRunning = Math.max(maxRunning, ++running);
    await sleep(2);
    running--;
  };
  queue.work(handler, { concurrency: 7 });
  await untilDone('plain');
  const seen = jobs.map(({ data, key, headers, deliveryCount }) => [data, key, headers.by, deliveryCount] as const);
  assert.deepEqual(
    seen.sort((a, b) => a[0] - b[0]),
    numbers(200).map((number) => [number, `k${number}`, 'ada', 1]),
  );
  assert.equal(maxRunning, 7);
});

test('a job that throws is retried after a backoff, and its last error is the message of its dead letter', async (t) => {
  const group = { 'share.delivery.count.limit': '2', 'millrace.share.retry.backoff.ms': '50000' };
  const queue = await queueFor<string>(t, 'failing', { group });
  await queue.add('retried');
  const runs: string[] = [];
  queue.work(
    ({ data, deliveryCount }) => {
      runs.push(data);
      if (data === 'rejected') throw new UnrecoverableError(`no such user ${'x'.repeat(5000)}`);
      throw new Error(`attempt ${deliveryCount} failed`);
    },
    { onFailed: () => {} },
  );
  await until(() => runs.length === 1);
  await queue.add('rejected');
  await broker.produce('failing', ['not JSON']);
  const [rejected, undecodable] = await messagesIn('failing', 2);
  assert.match(rejected!, /^no such user x{986}…$/);
  assert.match(undecodable!, /^The job cannot be decoded: .*JSON/);
  assert.deepEqual(runs, ['retried', 'rejected']);
  await broker.clock.advance(50_000);
  assert.equal((await messagesIn('failing', 3))[2], 'attempt 2 failed');
  assert.deepEqual(runs, ['retried', 'rejected', 'retried']);
});

test('a job that outlasts its lock runs once', async (t) => {
  const queue = await queueFor(t, 'long', { group: { 'share.record.lock.duration.ms': String(lockMs) } });
  await queue.add(1);
  const runs: boolean[] = [];
  const handler = async ({ signal }: Job) => {
    await sleep(1.5 * lockMs);
    runs.push(signal.aborted);
  };
  queue.work(handler, { concurrency: 2 });
  await untilDone('long');
  await queue.close();
  assert.deepEqual(runs, [false]);
});

test('the signal aborts when the lock is lost, and the job runs again', async (t) => {
  const queue = await queueFor(t, 'lost', { group: { 'share.record.lock.duration.ms': String(lockMs) } });
  await queue.add(1);
  const events: string[] = [];
  const handler = async ({ signal, deliveryCount }: Job) => {
    events.push(`run ${deliveryCount}`);
    if (deliveryCount > 1) return;
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
    await broker.clock.advance(2 * lockMs);
    await aborted;
  };
  queue.work(handler, { onLost: (_, { offset }) => events.push(`lost ${offset}`) });
  await untilDone('lost');
  assert.deepEqual(events, ['run 1', 'lost 0', 'run 2']);
});

test('closing a worker waits for running jobs, and keeps the delivery count of waiting jobs', async (t) => {
  const queue = await queueFor(t, 'drained');
  await Promise.all(numbers(6).map((number) => queue.add(number)));
  const gate = Promise.withResolvers<void>();
  const runs: string[] = [];
  const handler = ({ data, deliveryCount }: Job) => {
    runs.push(`${data}x${deliveryCount}`);
    return gate.promise;
  };
  const worker = queue.work(handler, { concurrency: 2 });
  await until(() => runs.length === 2);
  const closed = worker.close();
  assert.equal(await Promise.race([closed, sleep(100, 'waiting')]), 'waiting');
  gate.resolve();
  await closed;
  assert.equal(runs.length, 2);
  queue.work(handler);
  await untilDone('drained');
  assert.deepEqual(runs, ['0x1', '1x1', '2x1', '3x1', '4x1', '5x1']);
});

test('a job that outlasts the close timeout is aborted and goes to the next worker', async (t) => {
  const queue = await queueFor(t, 'stuck', { group: { 'millrace.share.retry.backoff.ms': '0' } });
  await queue.add(1);
  const started = Promise.withResolvers<AbortSignal>();
  const lost: string[] = [];
  const handler = ({ signal }: Job) => new Promise(() => started.resolve(signal));
  const worker = queue.work(handler, { closeTimeoutMs: 20, onLost: ({ message }) => lost.push(message) });
  const signal = await started.promise;
  await worker.close();
  assert.ok(signal.aborted);
  assert.match(lost.join(), /did not finish within 20 ms/);
  const next = await new Promise<Job>((resolve) => queue.work(resolve));
  assert.equal(next.data, 1);
});

test('an idle worker takes the jobs behind a slow job, in any partition', async (t) => {
  const queue = await queueFor<string>(t, 'shared', { partitions: 2 });
  const gate = Promise.withResolvers<void>();
  const runs: string[] = [];
  const handler = ({ data }: Job<string>) => {
    runs.push(data);
    return data === 'slow' ? gate.promise : undefined;
  };
  queue.work(handler);
  queue.work(handler);
  await queue.add('slow');
  await until(() => runs.length === 1);
  await broker.produce(
    'shared',
    [0, 1, 0, 1].map((partition) => ({ partition, value: '"quick"' })),
  );
  await until(() => runs.length === 5);
  gate.resolve();
});

test('a delayed job waits, and a codec replaces JSON', async (t) => {
  const codec = {
    encode: (data: bigint) => data.toString(16),
    decode: (value: Uint8Array) => BigInt(`0x${Buffer.from(value)}`),
  };
  const queue = await queueFor(t, 'later', { codec, configs: { 'millrace.delayed.delivery': true } });
  await queue.add(255n, { delayMs: 3_600_000 });
  await queue.add(16n, { delayMs: -5 });
  await assert.rejects(queue.add(1n, { delayMs: 1e12 }), /delayMs: the topic's millrace.delayed.max.ms is/);
  const runs: bigint[] = [];
  queue.work(({ data }) => runs.push(data));
  await until(() => runs.length === 1);
  assert.deepEqual(runs, [16n]);
  await broker.clock.advance(3_600_000);
  await until(() => runs.length === 2);
  assert.deepEqual(runs, [16n, 255n]);
});

test('a job whose response is lost is stored once', async (t) => {
  const queue = await queueFor(t, 'once');
  using fault = broker.faults.add({ api: 'Produce', topic: 'once', times: 1, effect: 'lose-response' });
  await queue.add(7);
  assert.equal(fault.count, 1);
  assert.equal((await broker.read('once')).length, 1);
});

test('a worker without Read on the topic fails with the reason', async (t) => {
  const queue = await queueFor(t, 'denied');
  using _ = broker.faults.add({ api: 'ShareFetch', group: 'denied', effect: { error: 'TOPIC_AUTHORIZATION_FAILED' } });
  await assert.rejects(queue.work(() => {}).closed, /TOPIC_AUTHORIZATION_FAILED/);
});

test('invalid usage raises errors that name the cause', async (t) => {
  const queue = await queueFor<unknown>(t, 'mails');
  const brokers = broker.address;
  await assert.rejects(openQueue({ brokers, topic: 'mials' }), /there is no topic mials.*mails/);
  assert.equal(await client.admin.findTopic('mials'), null);
  await assert.rejects(queue.add(undefined), /undefined cannot be serialized as JSON/);
  await assert.rejects(queue.add(1, { delayMs: 5 }), /needs millrace.delayed.delivery=true/);
  await assert.rejects(queue.add(1, { delay: 5 } as object), /add: there is no option delay/);
  assert.throws(() => queue.work(() => {}, { concurrency: 0 }), /^RangeError: concurrency: /);
  await using producerOnly = await openQueue({ brokers, topic: 'mails' });
  assert.throws(() => producerOnly.work(() => {}), /work needs the group/);
  await queue.close();
  await assert.rejects(queue.add(1), /closed/);
});
