/** Produces at full speed, alternating between a tiered and a non-tiered topic. */

import { lookUp } from '#test/support/clients/tier-calls.ts';
import { until } from '#test/support/nodes/until.ts';
import { batchOf } from '../load/batches.ts';
import { produceFrames } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import { createTopic, deleteTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Measured } from '../report.ts';
import { millraceOnlyRounds } from '../rounds.ts';
import { bucketOf, segmentBytes, shape, startFixture } from './tier-fixture.ts';

const partitions = 2;
const connections = 4;
/** Segments stay on disk until they are uploaded, so the size of a round is capped. */
const maxBytes = 3e9;

export async function measureUpload(options: Options, progress: Progress): Promise<Measured> {
  await using ends = new AsyncDisposableStack();
  const stage = await startFixture(options, ends);
  const { node, wire } = stage;
  const objects = await bucketOf(stage, ends);
  const batch = await batchOf(shape, 0);
  const produce = async (name: string, isTiered: boolean) => {
    const configs = { 'segment.bytes': String(segmentBytes), 'remote.storage.enable': String(isTiered) };
    const topic = await createTopic(node.port, name, partitions, configs);
    const frames = await produceFrames({ topic, connections, shape, acks: 1 });
    const times = { warmUpMs: 300, durationMs: options.seconds * 1000, maxBytes };
    const round = await runClient(node, frames, { connections, threads: 1, inFlight: 4, acks: 1, gather: 1, ...times });
    let tieredCount = 0;
    for (let at = 0; at < partitions; at++) tieredCount += (await lookUp(wire, name, at, -5)).offset + 1;
    await deleteTopic(node.port, topic);
    await until(async () => (await objects.list('', null)).objects.length === 0, 'the bucket is empty');
    const tieredBytes = (tieredCount / batch.records) * batch.bytes.length;
    return { rate: round.bytesSent / round.seconds / 1e6, tieredRate: tieredBytes / round.allSeconds / 1e6 };
  };
  await produce('warm-up', true);
  const rounds = await millraceOnlyRounds(options, progress, async (number) => {
    const off = await produce(`off-${number}`, false);
    const on = await produce(`on-${number}`, true);
    return {
      'with copying %': (100 * on.rate) / off.rate,
      'without copying MB/s': off.rate,
      'with copying MB/s': on.rate,
      'copied meanwhile MB/s': on.tieredRate,
    };
  });
  return { ...rounds, details: { shape: { ...shape, partitions, connections, segmentBytes } } };
}
