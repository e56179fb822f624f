/**
 * Measures how late delayed records arrive, and whether each arrives exactly once, across a broker kill and restart.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { delayHeader } from '#engine/protocol/delay-headers.ts';
import { TestCluster } from '#test/support/nodes/cluster.ts';
import { until } from '#test/support/nodes/until.ts';
import { percentile } from '../harness/results/figures.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { millraceOnlyRounds } from '../rounds.ts';

const topic = 'delayed';
const recordsPerMinute = 100_000;
const recordBytes = 100;
/** The time for sending, before the first record is due. */
const leadMs = 15_000;
/** How long the consumer waits after the last due time: for duplicates, and at most for missing records. */
const afterMs = 1000;
const timeoutMs = 60_000;
const aimMs = 10;

const nowMs = (): number => performance.timeOrigin + performance.now();

export async function measureDelays(nodes: number, options: Options, progress: Progress): Promise<Measured> {
  const spanMs = options.seconds * 1000;
  const count = Math.round((recordsPerMinute * spanMs) / 60_000);
  const rounds = await millraceOnlyRounds(options, progress, () => oneRound(nodes, count, spanMs, options));
  return { ...rounds, details: { shape: { nodes, count, spanMs, recordBytes } } };
}

async function oneRound(nodes: number, count: number, spanMs: number, options: Options): Promise<Figures> {
  await using ends = new AsyncDisposableStack();
  const members = Array.from({ length: nodes }, (_, index) => ({ id: index + 1, properties: options.properties }));
  const cluster = await TestCluster.start(members, { after: (end) => ends.defer(end) });
  await using client = await connect({ bootstrap: cluster.bootstrap(), retryBackoffMs: 5, retryBackoffMaxMs: 20 });
  await until(async () => (await client.admin.nodes()).length === nodes, 'all brokers are there');
  const configs = { 'millrace.delayed.delivery': 'true' };
  await client.admin.createTopic({ name: topic, partitions: options.partitions, replicationFactor: nodes, configs });
  const firstMs = Date.now() + leadMs;
  // A prime stride ensures that records are not sent in due-time order.
  const dueMs = Array.from({ length: count }, (_, index) => {
    return firstMs + Math.floor((((index * 104_729) % count) * spanMs) / count);
  });
  await send(client, dueMs);
  if (Date.now() > firstMs) throw new Error(`sending took more than ${leadMs} ms: the machine is too busy`);
  const victim = cluster.node((await client.admin.topic(topic)).partitions[0]!.leader);
  const restart = async (): Promise<[number, number]> => {
    await sleep(firstMs + spanMs / 2 - Date.now());
    const killedMs = nowMs();
    await victim.kill();
    await victim.start();
    return [killedMs, nowMs()];
  };
  const [{ lateMs, appendedMs, doubled }, [killedMs, backMs]] = await Promise.all([
    receive(client, dueMs, firstMs + spanMs),
    restart(),
  ]);
  const all = [...lateMs.values()];
  const isBeside = (index: number): boolean => dueMs[index]! < killedMs - aimMs || dueMs[index]! > backMs + afterMs;
  const beside = [...lateMs].flatMap(([index, ms]) => (isBeside(index) ? [ms] : []));
  return {
    'p99 late ms': percentile(all, 99),
    'p50 late ms': percentile(all, 50),
    'most late ms': percentile(all, 100),
    'p99 late, without the restart ms': percentile(beside, 99),
    'p99 late in the log ms': percentile(appendedMs, 99),
    'least late ms': percentile(all, 0),
    'more than 10 ms late %': (100 * all.filter((ms) => ms > aimMs).length) / count,
    'restart ms': backMs - killedMs,
    'lost records': count - lateMs.size,
    'doubled records': doubled,
    // The clocks of this process and of the broker have millisecond resolution.
    'early records': all.filter((ms) => ms < -1).length,
  };
}

async function send(client: Client, dueMs: readonly number[]): Promise<void> {
  await using producer = client.producer({ lingerMs: 5 });
  const sends = dueMs.map((ms, index) => {
    const headers = [{ key: delayHeader.deliverAt, value: String(ms) }];
    return producer.send({ topic, key: String(index), value: String(index).padEnd(recordBytes), headers });
  });
  await Promise.all(sends);
}

async function receive(client: Client, dueMs: readonly number[], lastMs: number) {
  const lateMs = new Map<number, number>();
  const appendedMs: number[] = [];
  let doubled = 0;
  await using reader = client.reader({ topics: [topic], from: 'earliest' });
  while (Date.now() < lastMs + (lateMs.size < dueMs.length ? timeoutMs : afterMs)) {
    const records = await reader.read({ maxWaitMs: 200, maxRecords: dueMs.length });
    const cameMs = nowMs();
    for (const { key, timestampMs } of records) {
      const index = Number(Buffer.from(key!).toString());
      appendedMs.push(timestampMs - dueMs[index]!);
      if (lateMs.has(index)) doubled += 1;
      else lateMs.set(index, cameMs - dueMs[index]!);
    }
  }
  return { lateMs, appendedMs, doubled };
}
