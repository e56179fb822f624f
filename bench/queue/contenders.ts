/** `millrace/queue` on one node and BullMQ on Redis, behind one interface. Redis fsyncs every second, and nobody waits for that. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Queue, Worker } from 'bullmq';
import { connect } from '#client/client.ts';
import { openQueue } from '#features/embed/queue.ts';
import { freePorts } from '#test/support/nodes/free-port.ts';
import { startBroker } from '../brokers.ts';
import { endWithUs } from '../children.ts';
import type { Options } from '../options.ts';
import { logRoot } from '../peer/node-properties.ts';
import type { Measurable } from '../rounds.ts';

export interface Payload {
  readonly addedMs: number;
  readonly text: string;
}

export interface OpenQueue extends AsyncDisposable {
  add(payload: Payload): Promise<unknown>;
  /** Adds the jobs with the library's fastest method. */
  addAll(payloads: readonly Payload[]): Promise<unknown>;
  work(handler: (payload: Payload) => void, concurrency: number): AsyncDisposable;
}

export interface Contender extends Measurable, AsyncDisposable {
  /** A new, empty queue. */
  open(name: string): Promise<OpenQueue>;
}

export async function startMillraceQueue(options: Options): Promise<Contender> {
  const { target } = await startBroker('ours', options, { 'group.share.assignment.interval.ms': '0' });
  const brokers = `127.0.0.1:${target.port}`;
  const client = await connect({ bootstrap: brokers });
  return {
    name: 'ours',
    async open(name) {
      await client.admin.createTopic({ name, partitions: 1 });
      const queue = await openQueue<Payload>({ brokers, topic: name, group: name });
      return {
        add: (payload) => queue.add(payload),
        addAll: (payloads) => Promise.all(payloads.map((payload) => queue.add(payload))),
        work: (handler, concurrency) => queue.work(({ data }) => handler(data), { concurrency }),
        [Symbol.asyncDispose]: () => queue.close().then(() => client.admin.deleteTopic(name)),
      };
    },
    [Symbol.asyncDispose]: () => client.close().then(async () => void (await target.stop())),
  };
}

export async function startBullMq(options: Options): Promise<Contender> {
  const [port] = await freePorts(1);
  const directory = mkdtempSync(join(logRoot(options.logRoot), 'redis-'));
  const persistence = ['--appendonly', 'yes', '--appendfsync', 'everysec', '--save', '', '--dir', directory];
  const redis = spawn('redis-server', ['--bind', '127.0.0.1', '--port', String(port), ...persistence]);
  endWithUs(redis, directory);
  await new Promise<void>((resolve, reject) => {
    let output = '';
    redis.on('error', (cause) => reject(new Error('redis-server is needed on the PATH', { cause })));
    redis.on('exit', () => reject(new Error(`redis-server ended: ${output}`)));
    redis.stdout.on('data', (text) => {
      output += text;
      if (output.includes('Ready to accept connections')) resolve();
    });
  });
  const connection = { host: '127.0.0.1', port: port! };
  return {
    name: 'peer',
    async open(name) {
      const queue = new Queue<Payload>(name, { connection, defaultJobOptions: { removeOnComplete: true } });
      return {
        add: (payload) => queue.add('job', payload),
        addAll: (payloads) => queue.addBulk(payloads.map((data) => ({ name: 'job', data }))),
        work(handler, concurrency) {
          const worker = new Worker<Payload>(name, async ({ data }) => handler(data), { connection, concurrency });
          return { [Symbol.asyncDispose]: () => worker.close() };
        },
        [Symbol.asyncDispose]: () => queue.obliterate({ force: true }).then(() => queue.close()),
      };
    },
    async [Symbol.asyncDispose]() {
      redis.kill();
      await once(redis, 'close');
      rmSync(directory, { recursive: true });
    },
  };
}
