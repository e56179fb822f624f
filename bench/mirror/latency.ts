import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { percentile } from '../harness/results/figures.ts';
import type { Figures } from '../report.ts';

const timeoutMs = 120_000;

/** Measures the milliseconds from the source's acknowledgement of a record until it is consumed from the destination. */
export async function mirrorLatency(
  source: Client,
  destination: Client,
  partitions: readonly TopicPartition[],
  { count, intervalMs }: { readonly count: number; readonly intervalMs: number },
): Promise<Float64Array> {
  const ends = await destination.admin.offsets(partitions.map((each) => ({ ...each, at: 'latest' })));
  await using reader = destination.reader({ partitions: ends.map((end) => ({ ...end, from: end.offset })) });
  await using producer = source.producer();
  await reader.read({ maxWaitMs: 200 });
  const [acknowledgedMs, readMs] = [new Float64Array(count), new Float64Array(count)];
  const write = async (): Promise<void> => {
    const sends: Promise<unknown>[] = [];
    for (let index = 0; index < count; index++) {
      const record = { ...partitions[index % partitions.length]!, value: String(index).padEnd(1000) };
      sends.push(producer.send(record).then(() => (acknowledgedMs[index] = performance.now())));
      await sleep(intervalMs);
    }
    await Promise.all(sends);
  };
  const read = async (): Promise<void> => {
    const deadlineMs = performance.now() + timeoutMs;
    while (readMs.includes(0)) {
      if (performance.now() > deadlineMs) throw new Error(`a record did not arrive within ${timeoutMs} ms`);
      const records = await reader.read();
      const nowMs = performance.now();
      for (const { value } of records) readMs[Number(Buffer.from(value!))] ||= nowMs;
    }
  };
  await Promise.all([write(), read()]);
  // A record can arrive before its acknowledgement does.
  return readMs.map((atMs, index) => Math.max(0, atMs - acknowledgedMs[index]!));
}

export function percentilesOf(timesMs: Float64Array): Figures {
  return { 'p50 ms': percentile(timesMs, 50), 'p99 ms': percentile(timesMs, 99) };
}
