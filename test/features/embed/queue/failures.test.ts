/** Checks jobs on three brokers against the model, while workers are stopped or killed and brokers are killed. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { shareGroupOffsets } from '#client/share-groups.ts';
import { startCluster } from '#features/embed/index.ts';
import { openQueue } from '#features/embed/queue.ts';
import { killOnExit } from '../../../support/nodes/run-command.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { pick, SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../../../support/samples/seeds.ts';
import { badJobs, type Run, violations } from './model.ts';

const [stepCount, jobsPerStep] = [scaled(4), 4000];
const [nodes, partitions, concurrency] = [3, 6, 20];
/**
 * A worker can lose its running jobs plus, for each leader, the outcomes in flight and those queued for the next
 * request.
 */
const maxUnstored = concurrency * (1 + 2 * nodes);

async function startWorker(brokers: string, file: string, timeoutMs = Number.POSITIVE_INFINITY) {
  const child = fork(
    join(import.meta.dirname, 'logging-worker.ts'),
    [brokers, file, String(concurrency), String(timeoutMs)],
    {
      execArgv: [],
    },
  );
  killOnExit(child);
  const exited = once(child, 'exit');
  await once(child, 'message');
  return {
    hasCrashed: () => child.signalCode !== null,
    /** Resolves to the runs in the worker's log. */
    async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<Run[]> {
      child.kill(signal);
      assert.deepEqual(await exited, signal === 'SIGKILL' ? [null, signal] : [0, null]);
      return runsIn(readFileSync(file, 'utf8'), signal === 'SIGKILL');
    },
  };
}

function runsIn(log: string, wasKilled: boolean): Run[] {
  const runs: Run[] = [];
  const byDelivery = new Map<string, Run[]>();
  const finished: Run[] = [];
  for (const line of log.split('\n').slice(0, -1)) {
    const [event, place, deliveryCount, job, ns] = line.split(' ');
    // A new leader may repeat a delivery count, even while the earlier run goes on.
    const same = byDelivery.get(`${place} ${deliveryCount}`) ?? [];
    byDelivery.set(`${place} ${deliveryCount}`, same);
    if (event === 'running') {
      same.push({ job: Number(job), place, startedNs: BigInt(ns), outcome: event, isInterrupted: false });
      runs.push(same.at(-1)!);
      assert.ok(runs.length - finished.length <= concurrency, 'more jobs ran than the concurrency allows');
    } else if (event === 'lost') {
      same.find(({ isInterrupted }) => !isInterrupted)!.isInterrupted = true;
    } else {
      finished.push(same.find(({ outcome }) => outcome === 'running')!);
      finished.at(-1)!.outcome = event as Run['outcome'];
    }
  }
  const unstored = [...finished.slice(-maxUnstored), ...runs.filter(({ outcome }) => outcome === 'running')];
  if (wasKilled) for (const run of unstored) run.isInterrupted = true;
  return runs;
}

test('the model detects a lost, a duplicated and a repeated job', () => {
  const run = (job: number, place: string, isInterrupted = false): Run => {
    return { job, place, startedNs: 0n, outcome: 'returned', isInterrupted };
  };
  const runs = [run(1, 'a', true), run(1, 'b'), run(2, 'c'), run(2, 'c'), run(3, 'd', true), run(3, 'd')];
  assert.deepEqual(violations(4, runs), [
    'job 0 was lost',
    'job 1 was stored twice',
    'job 2 ran again without a reason',
  ]);
});

async function runWithDisturbances(t: TestContext, set: ReadonlyMap<string, string>): Promise<void> {
  const random = new SeededRandom(freshSeed);
  const directory = tempDirFor(t);
  await using cluster = await startCluster({ nodes, topics: { jobs: { partitions } }, logLevel: 'silent' });
  await using client = await connect({ bootstrap: cluster.address });
  if (set.size > 0) await alterConfigs(client, { type: resourceType.group, name: 'workers' }, { set });
  await using queue = await openQueue<number>({ brokers: cluster.address, topic: 'jobs' });
  let startedCount = 0;
  const start = () => startWorker(cluster.address, join(directory, `${startedCount++}.log`));
  const workers = await Promise.all([start(), start()]);
  let runs: Run[] = [];
  const replaceWorker = async (signal: 'SIGTERM' | 'SIGKILL') => {
    runs = runs.concat(await workers.shift()!.end(signal));
    workers.push(await start());
  };
  const restartBroker = async () => {
    const node = pick(random, cluster.nodes);
    await node.kill();
    await sleep(random.below(500));
    await node.start();
  };
  const disturbances = [() => replaceWorker('SIGKILL'), restartBroker, () => replaceWorker('SIGTERM')];

  for (let step = 0; step < stepCount; step++) {
    const add = (_: unknown, index: number) =>
      sleep(index / 8).then(() => queue.add(step * jobsPerStep + index, { key: String(index) }));
    const disturbed = sleep(100 + random.below(200)).then(disturbances[step % disturbances.length]);
    await Promise.all([disturbed, ...Array.from({ length: jobsPerStep }, add)]);
  }
  await eventually(async () => {
    const offsets = await shareGroupOffsets(client, 'workers');
    return offsets.length === partitions && offsets.every(({ lag }) => lag === 0);
  }, 'all jobs are done');
  for (const worker of workers) runs = runs.concat(await worker.end('SIGTERM'));

  const jobCount = stepCount * jobsPerStep;
  assert.deepEqual(violations(jobCount, runs).slice(0, 10), []);
  const repeated = runs.filter(({ outcome }) => outcome !== 'threw').length - jobCount;
  t.diagnostic(`${jobCount} jobs, ${stepCount} disturbances, ${repeated} runs repeated`);
}

test('no job is lost, and none runs twice unless its worker was killed or had lost its lock', (t) =>
  runWithDisturbances(
    t,
    new Map([
      ['share.delivery.count.limit', '10'],
      ['millrace.share.retry.backoff.ms', '10'],
    ]),
  ));

test('no job is lost or needlessly repeated with the default configs', (t) => runWithDisturbances(t, new Map()));

test('with the default configs, only crashing, hung and throwing jobs become dead letters', async (t) => {
  const directory = tempDirFor(t);
  const jobCount = 60;
  await using cluster = await startCluster({ nodes: 1, topics: { jobs: { partitions: 2 } }, logLevel: 'silent' });
  await using client = await connect({ bootstrap: cluster.address });
  const jobs = [...Object.values(badJobs), ...Array(jobCount).keys()];
  await cluster.produce(
    'jobs',
    jobs.map((job, index) => ({ value: String(job), partition: index < 40 ? 0 : 1 })),
  );
  let crashCount = 0;
  const start = () => startWorker(cluster.address, join(directory, `${crashCount}.log`), 5000);
  const runs: Run[] = [];
  let worker = await start();
  const isDone = async (): Promise<boolean> => {
    const offsets = await shareGroupOffsets(client, 'workers');
    return offsets.length === 2 && offsets.every(({ lag }) => lag === 0);
  };
  while (crashCount < 5) {
    await eventually(async () => worker.hasCrashed(), 'the worker crashes');
    runs.push(...(await worker.end('SIGKILL')));
    crashCount++;
    worker = await start();
  }
  await eventually(isDone, 'all jobs are done');
  runs.push(...(await worker.end('SIGTERM')));
  assert.deepEqual(violations(jobCount, runs), []);
  assert.deepEqual((await cluster.read('dlq.workers')).map(({ value }) => value).sort(), ['-1', '-2', '-3']);
});
