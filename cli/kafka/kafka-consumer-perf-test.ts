/** `bin/kafka-consumer-perf-test.sh`: measures how fast records can be read from topics. */
import type { RecordReader } from '#client/reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { type ConsumerPerfOptions, parseConsumerPerfOptions } from './consumer-perf/options.ts';
import { header, PerfReport } from './consumer-perf/progress.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const options = parseConsumerPerfOptions(parameters, say);
  if (!options.hidesHeader) say(header(options.isDetailed));
  using stop = new CommandSignals();
  await using client = await connectTool({ bootstrap: options.bootstrap }, undefined, { ...options.connect, stderr });
  const progress = new PerfReport(options, say);
  await using reader = client.reader(options.reader);
  try {
    await readAll(reader, options, progress, say, stop.signal);
  } catch (error) {
    throw new CommandError(thrownText(error));
  }
  if (!options.isDetailed) say(progress.summary(Date.now()));
  if (options.showsMetrics) say(progress.metrics());
  return stop.status;
};

/** The poll timeout, after which the command checks whether to stop. */
const readWaitMs = 100;
const joinWaitMs = 10;
const recordsAtOnce = 500;

async function readAll(
  reader: RecordReader,
  { recordCount, timeoutMs }: ConsumerPerfOptions,
  progress: PerfReport,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let lastMs = performance.now();
  while (progress.count < recordCount && !signal.aborted) {
    const records = await reader.read({
      maxWaitMs: reader.assigned.length > 0 ? readWaitMs : joinWaitMs,
      maxRecords: recordsAtOnce,
    });
    if (reader.assigned.length > 0) progress.joined(Date.now());
    let bytes = 0;
    for (const { key, value } of records) bytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (records.length > 0) lastMs = performance.now();
    else if (performance.now() - lastMs > timeoutMs) {
      say(
        `WARNING: Exiting before consuming the expected number of records: timeout (${timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.`,
      );
      return;
    }
    progress.add(records.length, bytes, Date.now());
  }
}
