import { setTimeout as sleep } from 'node:timers/promises';
import type { ReadStream, WriteStream } from 'node:tty';
import type { Command } from 'commander';
import { NoResponse } from '#client/errors.ts';
import { durationIn } from '#features/common/text/units.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import { type Context, cellText, wholeNumber } from '../context.ts';
import { LiveScreen } from '../top/live-screen.ts';
import { ClusterMonitor } from '../top/overview.ts';
import { screenOf } from '../top/screen.ts';

interface TopOptions {
  readonly interval: number;
  readonly rows?: number;
  readonly once?: boolean;
  readonly shards?: boolean;
}

/** Rows per table when the output is not a terminal. */
const usualRows = 10;

export function addTop(program: Command, context: Context): void {
  program
    .command('top')
    .description('show a live view of brokers, the busiest partitions and clients, and consumer lag')
    .option('--interval <seconds>', 'the refresh interval', durationIn('s', 1, 600), 2)
    .option('--rows <count>', `the maximum rows per table (default: as many as fit, or ${usualRows})`, wholeNumber(1))
    .option('--shards', 'add the load of each shard, and the number of handoffs between shards')
    .option('--once', 'print one view and exit, which is the default if the output is not a terminal')
    .action(async (options: TopOptions, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const watch = new ClusterMonitor(client);
        const isLive = options.once !== true && format === 'table' && isTerminal(context.streams.stdout);
        if (isLive) await showLive(watch, options, context);
        else await printOnce(watch, options, format === 'json', context);
      });
    });
}

function isTerminal(stream: object): boolean {
  return 'isTTY' in stream && stream.isTTY === true;
}

async function printOnce(watch: ClusterMonitor, options: TopOptions, asJson: boolean, context: Context): Promise<void> {
  const { interval, rows = usualRows } = options;
  await watch.next();
  await sleep(1000 * interval);
  const overview = await watch.next();
  if (asJson) {
    const [partitions, clients, groups] = [overview.partitions, overview.clients, overview.groups].map((list) =>
      list.slice(0, rows),
    );
    context.say(JSON.stringify({ ...overview, partitions, clients, groups }, null, 2));
  } else for (const { text } of screenOf(overview, rows, Number.POSITIVE_INFINITY, options.shards)) context.say(text);
}

/** Exits immediately on request, even while a broker is unresponsive. */
async function showLive(watch: ClusterMonitor, options: TopOptions, context: Context): Promise<void> {
  const { interval, rows = Number.POSITIVE_INFINITY } = options;
  const { stdin, stdout } = context.streams;
  const quit = new AbortController();
  using signals = new CommandSignals();
  const signal = AbortSignal.any([quit.signal, signals.signal]);
  const ended = new Promise((resolve) => signal.addEventListener('abort', resolve));
  using screen = new LiveScreen(stdout as WriteStream, isTerminal(stdin) ? (stdin as ReadStream) : null, () =>
    quit.abort(),
  );
  const refresh = async (): Promise<void> => {
    while (!signal.aborted) {
      const overview = await watch.next().catch((error: unknown) => {
        if (error instanceof NoResponse) return `No broker is responding: ${cellText(error.message)}`;
        throw error;
      });
      if (signal.aborted) return;
      screen.show((height) =>
        typeof overview === 'string'
          ? [{ text: overview, isHeading: false }]
          : screenOf(overview, rows, height, options.shards),
      );
      await sleep(1000 * interval, undefined, { signal });
    }
  };
  await Promise.race([ended, refresh()]);
  context.status = signals.status;
}
