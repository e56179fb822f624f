/**
 * One consumer reads a partition that exists only in the bucket. For comparison, curl reads the same objects in order.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { NodeClient } from '#test/support/clients/calls.ts';
import { batchesBetween, untilOnlyTiered } from '#test/support/clients/tier-calls.ts';
import { batchOf } from '../load/batches.ts';
import { fetchFrames } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import { createTopic, fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Measured } from '../report.ts';
import { millraceOnlyRounds } from '../rounds.ts';
import { bucketOf, segmentBytes, shape, startFixture, type TierFixture } from './tier-fixture.ts';

const name = 'old';
const partitionBytes = 1024 * 1024;
/** Far more than the broker's caches hold. */
const totalBytes = 1024 * 1024 * 1024;

export async function measureReading(options: Options, progress: Progress): Promise<Measured> {
  await using ends = new AsyncDisposableStack();
  const stage = await startFixture(options, ends);
  const { node, wire } = stage;
  const batch = await batchOf(shape, 0);
  // The client's requests are prebuilt, so segments must end on response boundaries.
  const responseBytes = partitionBytes - (partitionBytes % batch.bytes.length);
  const configs = {
    'segment.bytes': String(segmentBytes - (segmentBytes % responseBytes)),
    'remote.storage.enable': 'true',
  };
  const topic = await createTopic(node.port, name, 1, { ...configs, 'retention.ms': '-1' });
  const batchCount = Math.floor(totalBytes / batch.bytes.length);
  await fillTopic(node.port, topic, batch, batchCount);
  const endOffset = batchCount * batch.records;
  // This also seals the active segment, so it is set when the topic is full.
  await new NodeClient(wire).configure(name, { 'local.retention.bytes': '0' });
  await untilOnlyTiered(wire, name, 0, endOffset);
  const logs = (await (await bucketOf(stage, ends)).list('', null)).objects.filter(({ key }) => key.endsWith('.log'));
  const frames = await fetchFrames({ topic, connections: 1, partitionBytes, batch, batches: batchCount });
  const rounds = await millraceOnlyRounds(options, progress, async (number) => {
    const plainRate = await curlRate(stage, logs);
    const startMs = performance.now();
    await batchesBetween(wire, name, [((1 + number) * 1500 * batch.records) % endOffset, endOffset]).next();
    const firstMs = performance.now() - startMs;
    const once = { warmUpMs: 0, durationMs: 20_000, maxBytes: batchCount * batch.bytes.length };
    const round = await runClient(node, frames, {
      connections: 1,
      threads: 1,
      inFlight: 1,
      acks: 1,
      gather: 1,
      ...once,
    });
    if (round.errors > 0) throw new Error(`${round.errors} fetches have failed`);
    const rate = round.bytesReceived / round.seconds / 1e6;
    return {
      'of the plain client %': (100 * rate) / plainRate,
      'consumer MB/s': rate,
      'plain client MB/s': plainRate,
      'first answer ms': firstMs,
      'broker CPU s/GB': round.brokerCpuSeconds / (round.allBytesReceived / 1e9),
    };
  });
  return { ...rounds, details: { shape: { ...shape, totalBytes, segmentBytes } } };
}

async function curlRate({ server, bucket }: TierFixture, objects: readonly { key: string; sizeBytes: number }[]) {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = server.environment();
  const signing = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${id}:${secret}`];
  const urls = objects.flatMap(({ key }) => ['-o', '/dev/null', `${server.url}/${bucket}/${key}`]);
  const startMs = performance.now();
  await promisify(execFile)('curl', ['-sSf', '--fail-early', '--noproxy', '*', ...signing, ...urls]);
  return objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / (performance.now() - startMs) / 1e3;
}
