/** `bin/kafka-share-consumer-perf-test.sh`: measures how fast a share group reads and accepts records. */
import type { ShareConsumer } from '#client/share/consumer.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { dateText } from './consumer-perf/date-text.ts';
import { decimal, megabyte, metricsTable } from './consumer-perf/progress.ts';
import { parseSharePerfOptions, type SharePerfOptions } from './consumer-perf/share-options.ts';

/** The totals consumed up to a wall-clock time. */
interface Tally {
  count: number;
  bytes: number;
  ms: number;
}

interface PerfRun {
  readonly options: SharePerfOptions;
  readonly total: Tally;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

const header = 'start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms';
/** The poll timeout, after which the command checks whether to stop. */
const readWaitMs = 100;

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const options = parseSharePerfOptions(parameters, say);
  if (!options.hidesHeader) say(header);
  using stop = new CommandSignals();
  await using open = new AsyncDisposableStack();
  const consumers: ShareConsumer[] = [];
  for (const clientId of options.clientIds) {
    const settings = { ...options.connect, clientId, stderr };
    const client = open.use(await connectTool({ bootstrap: options.bootstrap }, undefined, settings));
    consumers.push(client.shareConsumer(options.consumer));
  }
  const start: Tally = { count: 0, bytes: 0, ms: Date.now() };
  const state = { options, total: { ...start }, signal: stop.signal, say };
  try {
    report(state, start, await Promise.all(consumers.map((each, index) => readAll(each, index + 1, state))));
    await Promise.all(consumers.map((each) => each.close()));
  } catch (error) {
    await Promise.allSettled(consumers.map((each) => each.close()));
    throw new CommandError(thrownText(error));
  }
  return stop.status;
};

async function readAll(consumer: ShareConsumer, number: number, state: PerfRun): Promise<Tally> {
  const { options, total, signal, say } = state;
  const own: Tally = { count: 0, bytes: 0, ms: Date.now() };
  let reported = { ...own };
  while (total.count < options.recordCount && !signal.aborted && Date.now() - own.ms <= options.timeoutMs) {
    const records = await consumer.read({ maxWaitMs: readWaitMs });
    if (records.length === 0) continue;
    let bytes = 0;
    for (const record of records) {
      bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      record.accept();
    }
    for (const tally of [own, total]) {
      tally.count += records.length;
      tally.bytes += bytes;
    }
    own.ms = Date.now();
    if (!options.isDetailed || own.ms - reported.ms < options.intervalMs) continue;
    say(`${figures(reported, own, options.dateFormat)} for share consumer ${number}`);
    reported = { ...own };
  }
  return own;
}

function report({ options, total, say }: PerfRun, start: Tally, tallies: readonly Tally[]): void {
  const ms = Date.now();
  const line = (tally: Tally): string => figures(start, { ...tally, ms }, options.dateFormat);
  for (const [index, tally] of options.showsConsumers ? tallies.entries() : []) {
    say(`Share consumer ${index + 1} having client id ${options.clientIds[index]} consumption metrics- ${line(tally)}`);
  }
  if (total.count < options.recordCount) {
    say(
      `WARNING: Exiting before consuming the expected number of records: timeout (${options.timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.`,
    );
  }
  say(line(total));
  if (!options.showsMetrics) return;
  for (const { bytes, count } of tallies) say(metricsTable('consumer-share-fetch-manager-metrics', bytes, count));
}

/** Totals so far, and the rates between two tallies. */
function figures(from: Tally, to: Tally, dateFormat: string): string {
  const ms = to.ms - from.ms;
  const rates = [(to.bytes - from.bytes) / megabyte, to.count - from.count].map((each) => decimal((each * 1000) / ms));
  const times = [from.ms, to.ms].map((each) => dateText(each, dateFormat));
  return [...times, decimal(to.bytes / megabyte), ...rates, to.count, ms].join(', ');
}
