/** One consumer reads a partition that lies only in the bucket; curl reads the same objects, one after the other. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { batchesBetween, untilOnlyTiered } from '../../test/support/clients/tier-calls.ts';
import { batchOf } from '../load/batches.ts';
import { createTopic, fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import { cpuSeconds } from '../process-stats.ts';
import type { Progress } from '../progress.ts';
import type { Measured } from '../report.ts';
import { bucketOf, roundCountOf, type Stage, segmentBytes, shape, startStage } from './stage.ts';

const name = 'old';
/** Far more than the broker's caches hold. */
const totalBytes = 1024 * 1024 * 1024;

export async function measureReading(options: Options, progress: Progress): Promise<Measured> {
  await using ends = new AsyncDisposableStack();
  const stage = await startStage(options, ends);
  const { node, wire } = stage;
  const configs = { 'segment.bytes': String(segmentBytes), 'remote.storage.enable': 'true' };
  const local = { 'retention.ms': '-1', 'local.retention.bytes': '0' };
  const topic = await createTopic(node.port, name, 1, { ...configs, ...local });
  const batch = await batchOf(shape, 0);
  const batchCount = Math.floor(totalBytes / batch.bytes.length);
  await fillTopic(node.port, topic, batch, batchCount);
  const endOffset = batchCount * batch.records;
  await untilOnlyTiered(wire, name, 0, endOffset);
  const logs = (await bucketOf(stage, ends).list('', null)).objects.filter(({ key }) => key.endsWith('.log'));
  const rounds: Measured['rounds'][number][] = [];
  for (const count = roundCountOf(options); rounds.length < count; ) {
    progress.round('ours', rounds.length, count);
    const plainRate = await curlRate(stage, logs);
    const [startMs, cpuBefore] = [performance.now(), cpuSeconds(node.pid)];
    let [bytes, firstMs] = [0, 0];
    for await (const { length } of batchesBetween(wire, name, [0, endOffset])) {
      firstMs ||= performance.now() - startMs;
      bytes += length;
    }
    const rate = bytes / (performance.now() - startMs) / 1e3;
    const figures = {
      'of the plain client %': (100 * rate) / plainRate,
      'consumer MB/s': rate,
      'plain client MB/s': plainRate,
      'first answer ms': firstMs,
      'broker CPU s/GB': (cpuSeconds(node.pid) - cpuBefore) / (bytes / 1e9),
    };
    rounds.push({ target: 'ours', figures });
  }
  return { rounds, details: { shape: { ...shape, totalBytes, segmentBytes } } };
}

async function curlRate({ server, bucket }: Stage, objects: readonly { key: string; sizeBytes: number }[]) {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = server.environment();
  const signing = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${id}:${secret}`];
  const urls = objects.flatMap(({ key }) => ['-o', '/dev/null', `${server.url}/${bucket}/${key}`]);
  const startMs = performance.now();
  await promisify(execFile)('curl', ['-sSf', '--fail-early', '--noproxy', '*', ...signing, ...urls]);
  return objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / (performance.now() - startMs) / 1e3;
}
