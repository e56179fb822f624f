/** `npm run bench -- queue`: compares `millrace/queue` with BullMQ as the peer. */

import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '../harness/results/figures.ts';
import { bucketsOf, LatencyPool } from '../latency-pool.ts';
import type { Figures } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import { runParts } from '../steps.ts';
import { type OpenQueue, startBullMq, startMillraceQueue } from './contenders.ts';

const concurrency = 100;
/** Additional concurrency levels at which the backlog is processed. The default is 1. */
const lowerConcurrencies = [1, 10];
const [jobCount, jobsPerCall] = [30_000, 1000];
const [timedCount, intervalMs] = [1000, 2];
const text = 'x'.repeat(100);

/** Adds a backlog and then processes it. Processing is timed from the first job, after the worker has connected. */
async function throughput(queue: OpenQueue, slots: number): Promise<Figures> {
  const payloads = Array.from({ length: jobsPerCall }, () => ({ addedMs: 0, text }));
  const addingMs = performance.now();
  for (let added = 0; added < jobCount; added += jobsPerCall) await queue.addAll(payloads);
  const addMs = performance.now() - addingMs;
  const done = Promise.withResolvers<number>();
  let [count, firstMs] = [0, 0];
  await using _ = queue.work(() => {
    if (++count === 1) firstMs = performance.now();
    if (count === jobCount) done.resolve(performance.now() - firstMs);
  }, slots);
  return { 'processed jobs/s': (1000 * jobCount) / (await done.promise), 'added jobs/s': (1000 * jobCount) / addMs };
}

/** Measures the microseconds from calling `add` until an idle worker calls the handler. */
async function latencies(queue: OpenQueue): Promise<number[]> {
  const micros: number[] = [];
  let arrived = Promise.withResolvers<void>();
  await using _ = queue.work(({ addedMs }) => {
    if (addedMs > 0) micros.push(1000 * (performance.now() - addedMs));
    if (addedMs === 0 || micros.length === timedCount) arrived.resolve();
  }, concurrency);
  await queue.add({ addedMs: 0, text });
  await arrived.promise;
  arrived = Promise.withResolvers();
  const adds: Promise<unknown>[] = [];
  while (adds.length < timedCount) {
    await sleep(intervalMs);
    adds.push(queue.add({ addedMs: performance.now(), text }));
  }
  await Promise.all([...adds, arrived.promise]);
  return micros;
}

await runParts(
  {
    'job-queue': async (options, progress) => {
      await using ours = options.ours ? await startMillraceQueue(options) : null;
      await using peer = options.peer ? await startBullMq(options) : null;
      const contenders = [ours, peer].filter((each) => each !== null);
      const pool = new LatencyPool();
      const rounds = await measuredRounds(contenders, options, progress, async (contender, round) => {
        await using backlog = await contender.open(`backlog${round}`);
        await using idle = await contender.open(`idle${round}`);
        const figures = { ...(await throughput(backlog, concurrency)) };
        const micros = await latencies(idle);
        for (const percent of [50, 99]) figures[`p${percent} us`] = percentile(micros, percent);
        pool.add(contender.name, round, bucketsOf(micros.map((us) => us / 1000)));
        for (const slots of lowerConcurrencies) {
          await using queue = await contender.open(`backlog${round}-${slots}`);
          figures[`concurrency ${slots} jobs/s`] = (await throughput(queue, slots))['processed jobs/s']!;
        }
        return figures;
      });
      const details = { shape: { concurrency, jobCount, intervalMs } };
      return { ...rounds, pooled: pool.p99As('p99 us'), peerName: 'BullMQ', peerDiskWait: 'never', details };
    },
  },
  ['--warm', '15', '--rounds', '7'],
);
