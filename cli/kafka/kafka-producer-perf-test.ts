/** `bin/kafka-producer-perf-test.sh`: measures how fast records can be written to a topic. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Producer } from '#client/producer.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { type PerfOptions, parsePerfOptions } from './producer-perf/options.ts';
import { Report } from './producer-perf/report.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const options = parsePerfOptions(parameters, say);
  const { bootstrap, warmupCount, intervalMs } = options;
  using stop = new CommandSignals();
  await using client = await connectTool({ bootstrap }, undefined, { ...options.connect, stderr });
  await using producer = client.producer(options.producer);
  if (warmupCount > 0) {
    say(`Warmup first ${warmupCount} records. Steady state results will print after the complete test summary.`);
  }
  const report = new Report(intervalMs, warmupCount, performance.now(), say);
  const failures = new Map<string, number>();
  await sendAll(producer, options, report, stop.signal, (error) => {
    const text = thrownText(error);
    const count = failures.get(text) ?? 0;
    // Print each distinct error only once.
    if (count === 0) stderr.write(`${text}\n`);
    failures.set(text, count + 1);
  });
  await producer.flush();
  report.end(performance.now());
  const failed = [...failures.values()].reduce((sum, count) => sum + count, 0);
  if (failed > 0) stderr.write(`${failed} records were not sent\n`);
  if (options.showsMetrics) showMetrics(options, report, failed, say);
  return stop.status;
};

/** The number of records sent before yielding to the event loop. */
const recordsAtOnce = 256;

async function sendAll(
  producer: Producer,
  { topic, recordCount, throughput, payload, key }: PerfOptions,
  report: Report,
  signal: AbortSignal,
  failed: (error: unknown) => void,
): Promise<void> {
  const startMs = performance.now();
  const delivered: Parameters<Producer['post']>[1] = (_, { sentAtMs, value }) => {
    report.add(sentAtMs, performance.now(), value?.length ?? 0);
  };
  for (let index = 0; index < recordCount && !signal.aborted; ) {
    const due = Math.min(recordCount, Math.floor(((performance.now() - startMs) * throughput) / 1000) + 1);
    const end = Math.min(due, index + recordsAtOnce);
    if (end <= index) {
      await sleep(1);
      continue;
    }
    for (; index < end; index++) {
      producer.post({ topic, key: key(index), value: payload(index) }, delivered, failed);
    }
    await producer.room();
  }
}

function showMetrics({ connect }: PerfOptions, { count }: Report, failed: number, say: (line: string) => void): void {
  const metrics = { 'record-error-total': failed, 'record-send-total': count + failed };
  const rows = Object.entries(metrics).map(([name, value]) => {
    return [`producer-metrics:${name}:{client-id=${connect.clientId}}`, value.toFixed(3)] as const;
  });
  const width = Math.max(...rows.map(([name]) => name.length));
  say(`\n${'Metric Name'.padEnd(width)}   Value`);
  for (const [name, value] of rows) say(`${name.padEnd(width)} : ${value}`);
}
