/** One node mirrors 100,000 partitions of another Millrace node. It runs once, on fresh nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { readMirrorStatus, sum } from '#features/mirror/admin/status.ts';
import { until } from '#test/support/nodes/until.ts';
import { cpuSeconds, residentMb } from '../harness/cluster/process-stats.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Measured } from '../report.ts';
import { mirrorLatency, percentilesOf } from './latency.ts';
import { startSite } from './site.ts';

const [topicCount, partitionsPerTopic] = [1000, 100];
const timed = { count: 2000, intervalMs: 5 };
/** Long enough for two runs of the coordinator's periodic tasks. */
const idleSeconds = 20;

export async function measurePartitions(options: Options, progress: Progress): Promise<Measured> {
  await using source = await startSite('ours', options);
  await using destination = await startSite('ours', options);
  const { client, millrace } = destination;
  const inUse = Array.from({ length: topicCount }, (_, index) => ({ topic: `topic-${index}`, partition: 0 }));
  for (const { topic } of inUse) await source.client.admin.createTopic({ name: topic, partitions: partitionsPerTopic });
  await using producer = source.client.producer();
  await Promise.all(inUse.map((each) => producer.send({ ...each, value: 'first' })));
  const figures: Record<string, number> = {};
  const time = async (name: string, run: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    await run();
    figures[name] = (performance.now() - startMs) / 1000;
    progress.note(`${name}: ${figures[name].toFixed(1)}`);
  };

  await time('start s', async () => {
    await millrace.run(`mirror create all --from ${source.address} --topics topic-.*`);
    await until(async () => {
      const { topics, lagRecords } = await readMirrorStatus(client, 'all');
      if (lagRecords === 0 && sum(topics, 'mirroring') === topicCount * partitionsPerTopic) return true;
      return sleep(500, false);
    }, 'all partitions are mirroring');
  });
  await sleep(5000);
  const [before, sourceBefore] = [cpuSeconds(destination.pid), cpuSeconds(source.pid)];
  await sleep(1000 * idleSeconds);
  figures['idle CPU %'] = (100 * (cpuSeconds(destination.pid) - before)) / idleSeconds;
  figures['source idle CPU %'] = (100 * (cpuSeconds(source.pid) - sourceBefore)) / idleSeconds;
  figures['memory MB'] = residentMb(destination.pid).now;
  Object.assign(figures, percentilesOf(await mirrorLatency(source.client, client, inUse, timed)));
  progress.note(JSON.stringify(figures));
  await time('status s', () => millrace.run('mirror status all'));
  await time('promote s', () => millrace.run('mirror promote all'));
  return { rounds: [{ target: 'ours', figures }], details: { shape: { topicCount, partitionsPerTopic, timed } } };
}
