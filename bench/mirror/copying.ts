/** Both sides copy topics of the same Apache Kafka broker, each into a Millrace node of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '#test/support/nodes/until.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import { bucketsOf, LatencyPool } from '../latency-pool.ts';
import { batchOf } from '../load/batches.ts';
import type { Topic } from '../load/topic.ts';
import { createTopic, fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import { mirrorLatency, percentilesOf } from './latency.ts';
import { mirrorMakerTuning, mirrorMakerVersion, startMirrorMaker } from './mirror-maker.ts';
import { type Site, startSite } from './site.ts';

const batchShape = { recordBytes: 1000, batchBytes: 64 * 1024 };
const timed = { count: 2000, intervalMs: 1 };

interface Side {
  readonly name: 'ours' | 'peer';
  readonly topic: Topic;
  readonly destination: Site;
  /** The process that fetches from the source. */
  readonly copierPid: number;
}

const partitionsOf = ({ name: topic, partitions }: Topic) =>
  Array.from({ length: partitions }, (_, partition) => ({ topic, partition }));

const endOffsets = ({ client }: Site, topic: Topic) =>
  client.admin.offsets(partitionsOf(topic).map((each) => ({ ...each, at: 'latest' })));

async function recordCount(site: Site, topic: Topic): Promise<number> {
  return (await endOffsets(site, topic)).reduce((sum, { offset }) => sum + offset, 0);
}

/** The copier is suspended while the backlog is written. */
async function copyBacklog(source: Site, { topic, destination, copierPid }: Side, bytes: number): Promise<Figures> {
  const batch = await batchOf(batchShape, 0);
  const batches = Math.ceil(bytes / batch.bytes.length / topic.partitions);
  process.kill(copierPid, 'SIGSTOP');
  await fillTopic(source.port, topic, batch, batches);
  const wanted = await recordCount(source, topic);
  const cpu = () => [...new Set([copierPid, destination.pid])].reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const [cpuBefore, sourceCpuBefore, startMs] = [cpu(), cpuSeconds(source.pid), performance.now()];
  process.kill(copierPid, 'SIGCONT');
  await until(async () => (await recordCount(destination, topic)) >= wanted, 'the backlog is copied');
  const gb = (batches * batch.bytes.length * topic.partitions) / 1e9;
  return {
    'MB/s': (1e6 * gb) / (performance.now() - startMs),
    'CPU s/GB': (cpu() - cpuBefore) / gb,
    'source CPU s/GB': (cpuSeconds(source.pid) - sourceCpuBefore) / gb,
  };
}

async function measureRound(source: Site, side: Side, bytes: number) {
  const { topic, destination } = side;
  const backlog = await copyBacklog(source, side, bytes);
  const latenciesMs = await mirrorLatency(source.client, destination.client, partitionsOf(topic), timed);
  // A mirror follows the source's log start offset by itself.
  for (const site of side.name === 'ours' ? [source] : [source, destination])
    await site.client.admin.deleteRecords(await endOffsets(site, topic));
  await sleep(1000);
  return { figures: { ...backlog, ...percentilesOf(latenciesMs) }, latenciesMs };
}

export async function measureCopying(given: Options, progress: Progress): Promise<Measured> {
  // The deleted records of one round make room for the next.
  const options = { ...given, properties: { 'log.retention.check.interval.ms': '500', ...given.properties } };
  await using source = await startSite('peer', options);
  await using mirrored = await startSite('ours', options);
  await using target = await startSite('ours', options);
  const configs = { 'segment.bytes': String(32 << 20), 'file.delete.delay.ms': '100' };
  const [ours, peer] = await Promise.all(
    ['ours', 'peer'].map((name) => createTopic(source.port, name, options.partitions, configs)),
  );
  await mirrored.millrace.run(`mirror create bench --from ${source.address} --topics ours`);
  await using mirrorMaker = startMirrorMaker(source.address, target.address, 'peer');
  await until(async () => (await target.client.admin.topics()).includes('peer')).catch((cause) => {
    throw new Error(`MirrorMaker 2 has not started:\n${mirrorMaker.output()}`, { cause });
  });
  const sides: Side[] = [
    { name: 'ours', topic: ours!, destination: mirrored, copierPid: mirrored.pid },
    { name: 'peer', topic: peer!, destination: target, copierPid: mirrorMaker.pid },
  ];
  const asked = sides.filter(({ name }) => options[name]);
  const pool = new LatencyPool();
  const rounds = await measuredRounds(asked, options, progress, async (side, round) => {
    const { figures, latenciesMs } = await measureRound(source, side, options.maxGb * 1e9);
    pool.add(side.name, round, bucketsOf(latenciesMs));
    return figures;
  });
  const shape = { ...batchShape, timed, mirrorMakerVersion, mirrorMakerTuning };
  return { ...rounds, pooled: pool.p99As('p99 ms'), peerName: 'MirrorMaker 2', details: { shape } };
}
