/** Checks that the source's records are readable, and estimates the disk space and time needed to mirror them. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readDisks } from '../../../balance/survey.ts';
import { inChunks } from '../../../common/in-chunks.ts';
import { countText } from '../../../common/text/count-text.ts';
import { sizeText } from '../../../common/text/size-text.ts';
import { type DryRun, factorOf, finding, findingIfAny } from './findings.ts';

/** Later versions name topics by their IDs. */
const lastVersionWithNames = 12;
const sample = { fetchBytes: 4 * 2 ** 20, maxBytes: 64 * 2 ** 20, maxMs: 2000, maxPartitions: 64, minBytes: 2 ** 20 };

interface PartitionWithLeader extends TopicPartition {
  readonly leader: number;
}

async function fetchFrom(
  client: Client,
  node: number,
  from: readonly (TopicPartition & { offset: bigint })[],
  maxBytes: number,
) {
  const topics = from.map(({ topic, partition, offset }) => {
    return { topic, partitions: [{ partition, fetchOffset: offset, partitionMaxBytes: maxBytes }] };
  });
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes, topics };
  const response = await client.call(apiKey.Fetch, request, { node, newestVersion: lastVersionWithNames });
  throwIfError(response.errorCode, `a fetch from broker ${node}`);
  return response.responses.map(({ topic, partitions }) => ({ topic, ...partitions[0]! }));
}

/** A broker checks the permission before the offset, so a fetch beyond the end tests it without reading records. */
export async function* checkReading({ source, topics }: DryRun) {
  const firsts = topics.flatMap(({ name: topic, partitions }) => {
    const first = partitions.find(({ leader }) => leader >= 0);
    return first === undefined ? [] : { topic, partition: first.partition, leader: first.leader, offset: 2n ** 52n };
  });
  const codes = new Map<string, number>();
  for (const [leader, own] of Map.groupBy(firsts, (each) => each.leader)) {
    for (const piece of inChunks(own)) {
      for (const each of await fetchFrom(source.client, leader, piece, 1)) codes.set(each.topic, each.errorCode);
    }
  }
  const names = topics.map(({ name }) => name);
  const denied = names.filter((name) => codes.get(name) === errorCode.TOPIC_AUTHORIZATION_FAILED);
  const known: unknown[] = [errorCode.NONE, errorCode.OFFSET_OUT_OF_RANGE, errorCode.TOPIC_AUTHORIZATION_FAILED];
  const untested = names.filter((name) => !known.includes(codes.get(name)));
  yield* findingIfAny(denied, 'blocker', "The source's user lacks Read on");
  yield* findingIfAny(untested, 'unknown', "Whether the source's user has Read on");
  if (denied.length + untested.length === 0 && names.length > 0) yield finding('ok', 'All topics can be read.');
}

export async function* checkSize(dryRun: DryRun) {
  const { own, ownBrokers, source, topics } = dryRun;
  if (topics.length === 0) return;
  const partitions = topics.flatMap((topic) =>
    topic.partitions.map(({ partition, leader }) => {
      return { topic: topic.name, partition, leader, factor: factorOf(topic, dryRun), bytes: -1 };
    }),
  );
  for (const [leader, led] of Map.groupBy(partitions, (each) => each.leader)) {
    if (leader < 0) continue;
    const { sizeBytes } = await readDisks(source.client, leader, led);
    for (const each of led) each.bytes = sizeBytes.get(partitionName(each)) ?? -1;
  }
  const measured = partitions.filter(({ bytes }) => bytes >= 0).sort((a, b) => b.bytes - a.bytes);
  const missingCount = partitions.length - measured.length;
  if (missingCount > 0) {
    const text = `The source does not report the size of ${countText(missingCount, 'partition')}`;
    yield finding('unknown', `${text}; its user may lack Describe on the cluster.`);
  }
  if (measured.length === 0) return;
  const totalBytes = measured.reduce((sum, { bytes }) => sum + bytes, 0);
  const neededBytes = measured.reduce((sum, { bytes, factor }) => sum + bytes * factor, 0);
  const disks = await Promise.all(ownBrokers.map((node) => readDisks(own, node, [])));
  const roomBytes = disks.reduce((sum, disk) => sum + disk.roomBytes, 0);
  const need = `The topics have ${sizeText(totalBytes)}, and need ${sizeText(neededBytes)} here with their replicas`;
  if (!Number.isFinite(roomBytes)) yield finding('unknown', `${need}. The brokers do not report their free space.`);
  else if (neededBytes > roomBytes && (dryRun.options.startTimeMs || dryRun.options.localRetentionBytes)) {
    yield finding(
      'warning',
      `${need}; ${sizeText(roomBytes)} are free, so the start time or tiering must save the rest.`,
    );
  } else yield finding(neededBytes > roomBytes ? 'blocker' : 'ok', `${need}; ${sizeText(roomBytes)} are free.`);
  yield* checkTime(dryRun, measured.filter(({ bytes }) => bytes > 0).slice(0, sample.maxPartitions), totalBytes);
}

/** Samples the oldest records of the largest partitions, which are the least likely to be in the page cache. */
async function* checkTime(
  { source, options, ownBrokers }: DryRun,
  largest: readonly PartitionWithLeader[],
  totalBytes: number,
) {
  const starts = await source.client.admin.offsets(largest.map((each) => ({ ...each, at: 'earliest' as const })));
  const startMs = performance.now();
  let bytes = 0;
  // With few partitions, the same records are read several times.
  for (let at = 0; at < sample.maxPartitions && largest.length > 0; at++) {
    if (bytes >= sample.maxBytes || performance.now() - startMs > sample.maxMs) break;
    const { topic, partition, offset } = starts[at % largest.length]!;
    const from = [{ topic, partition, offset: BigInt(offset) }];
    const [data] = await fetchFrom(source.client, largest[at % largest.length]!.leader, from, sample.fetchBytes);
    bytes += data?.records?.length ?? 0;
  }
  const sampledRate = bytes < sample.minBytes ? null : (1000 * bytes) / (performance.now() - startMs);
  yield timeFinding(totalBytes, sampledRate, options.throttledRate && options.throttledRate * ownBrokers.length);
}

/** Rates are in bytes per second. */
export function timeFinding(totalBytes: number, sampledRate: number | null, throttledRate: number | null) {
  const rate = Math.min(sampledRate ?? Infinity, throttledRate ?? Infinity);
  if (rate === Infinity) {
    if (totalBytes < sample.minBytes) return finding('ok', 'The first copy takes a few seconds.');
    return finding('unknown', 'The time of the first copy, because a sample fetch returned too little.');
  }
  const seconds = Math.max(1, totalBytes / rate);
  const [size, unit] = seconds < 120 ? [1, 'second'] : seconds < 7200 ? [60, 'minute'] : [3600, 'hour'];
  const basis = rate === throttledRate ? 'the throttle of all brokers' : 'a short sample over one connection from here';
  const time = countText(Math.round(seconds / size), unit);
  return finding('ok', `The first copy takes about ${time} at ${sizeText(rate)}/s (${basis}), plus new records.`);
}
