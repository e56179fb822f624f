/** A worker process that logs each run at once, so that kill -9 loses no line: BROKERS FILE CONCURRENCY [TIMEOUT_MS]. */
import { once } from 'node:events';
import { openSync, writeSync } from 'node:fs';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { type Job, openQueue } from '#features/embed/queue.ts';
import { badJobs } from './model.ts';

const [brokers, file, concurrency, timeoutMs = 'Infinity'] = process.argv.slice(2);
const descriptor = openSync(file, 'a');
const log = (
  event: string,
  { partition, offset, deliveryCount }: Pick<Job, 'partition' | 'offset' | 'deliveryCount'>,
  job = -1,
) => writeSync(descriptor, `${event} ${partition}:${offset} ${deliveryCount} ${job} ${process.hrtime.bigint()}\n`);

async function handle(job: Job<number>): Promise<void> {
  log('running', job, job.data);
  if (job.data === badJobs.crashing) await setImmediate().then(() => process.kill(process.pid, 'SIGKILL'));
  if (job.data === badJobs.hung) await once(job.signal, 'abort');
  else await sleep(job.data % 500 === 0 ? 300 : Math.abs(job.data % 5));
  const isCpuBound = job.data % 1000 > 10 && job.data % 1000 < 15;
  if (isCpuBound) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  const fails = job.data < 0 || (job.data % 97 === 0 && job.deliveryCount === 1);
  log(fails ? 'threw' : 'returned', job);
  if (fails) throw new Error('this attempt fails');
}

await using queue = await openQueue<number>({ brokers, topic: 'jobs', group: 'workers' });
const worker = queue.work(handle, {
  concurrency: Number(concurrency),
  timeoutMs: Number(timeoutMs),
  onFailed: () => {},
  onLost: (_, job) => log('lost', job),
});
process.once('SIGTERM', () => worker.close());
process.send!('ready', () => process.disconnect());
await worker.closed;
