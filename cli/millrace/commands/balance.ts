import { type Command, Option } from 'commander';
import { balanceContinuously } from '#features/balance/continuous.ts';
import { amountText, moveSentence, planJson, unmetGoals } from '#features/balance/explain.ts';
import { type BalancePlan, measures } from '#features/balance/model.ts';
import { balanceOnce, planFor, planSummary } from '#features/balance/once.ts';
import {
  defaultSlowestResponseMs,
  defaultTolerancePercent,
  type MoveFlags,
  runSettings,
  warnOfOwnThrottles,
} from '#features/balance/session.ts';
import { CommandError } from '#features/common/command-error.ts';
import { durationIn, durationMs, parseRate } from '#features/common/text/units.ts';
import { type CommonOptions, type Context, type Row, wholeNumber } from '../context.ts';
import { withCluster } from './with-cluster.ts';

const daySeconds = 86_400;

function parseIds(text: string, earlier: readonly number[] = []): number[] {
  return [...earlier, ...text.split(',').map((id) => wholeNumber(0)(id.trim()))];
}

function withPlanOptions(command: Command, sampleSeconds: number): Command {
  const throttle = new Option('--throttle <bytes>', 'the replication throttle of each broker, in bytes per second');
  return command
    .addOption(throttle.argParser(parseRate).default(50e6, '50MB'))
    .option(
      '--sample <seconds>',
      'how long to sample traffic; 0 ignores traffic',
      durationIn('s', 0, 600),
      sampleSeconds,
    );
}

/** The options of every command that moves partitions. */
export function withMoveOptions(command: Command, sampleSeconds = 10): Command {
  const help = 'throttle, then cancel, reassignments while a broker takes longer than this to respond';
  return withPlanOptions(command, sampleSeconds).option(
    '--max-response-time <ms>',
    help,
    durationMs('ms', 1, 0x7fff_ffff),
    defaultSlowestResponseMs,
  );
}

export function withTolerance(command: Command): Command {
  const help = 'how far a broker may deviate from its target load';
  return command.option('--tolerance <percent>', help, wholeNumber(1, 100), defaultTolerancePercent);
}

export function addBalance(program: Command, context: Context): void {
  const balance = program
    .command('balance')
    .description('reassign partitions to balance disk usage, traffic and leadership');
  const say = (line: string): void => context.say(line);
  const log = (text: string): void => say(text.replace(/^/gm, `${new Date().toISOString()} `));
  const without = ['--without <ids>', 'a comma-separated list of brokers to drain', parseIds] as const;

  withTolerance(withPlanOptions(balance.command('plan'), 10))
    .description('show the proposed reassignments and their reasons, without executing them')
    .option(...without)
    .action((flags: MoveFlags, command: Command) =>
      withCluster(context, command, { waitMs: null, say }, async (cluster, signal) => {
        const { format } = command.optsWithGlobals<CommonOptions>();
        const settings = runSettings(flags, signal, say);
        if ((await cluster.readProgress([])).moving.size > 0) {
          throw new CommandError('Partitions are being reassigned. Try again when the reassignments have finished.');
        }
        if (flags.sample > 0) context.streams.stderr.write(`Measuring the traffic for ${flags.sample} s.\n`);
        const weighed = await cluster.weigh(settings.sampleMs);
        if (signal.aborted) throw new CommandError('Interrupted.');
        const plan = planFor(weighed, settings);
        if (format === 'json') say(JSON.stringify(planJson(plan), null, 2));
        else printPlan(context, plan, flags.throttle);
        context.status = plan.stuck.length > 0 ? 1 : 0;
      }),
    );

  withTolerance(withMoveOptions(balance.command('run')))
    .description('plan and execute reassignments; Ctrl-C stops, and the same command resumes')
    .option(...without)
    .action((flags: MoveFlags, command: Command) =>
      withCluster(context, command, { waitMs: null, say }, (cluster, signal) =>
        cluster.withLease(async () => {
          await warnOfOwnThrottles(cluster, say);
          await balanceOnce(cluster, runSettings(flags, signal, say));
        }),
      ),
    );

  withTolerance(withMoveOptions(balance.command('auto'), 60))
    .description('balance the cluster continuously until stopped')
    .option('--every <seconds>', 'the interval between checks', durationIn('s', 1, daySeconds), 300)
    .action((flags: MoveFlags & { readonly every: number }, command: Command) =>
      withCluster(context, command, { waitMs: null, say: log }, async (cluster, signal) => {
        await warnOfOwnThrottles(cluster, log);
        await balanceContinuously(cluster, runSettings(flags, signal, log), 1000 * flags.every);
      }),
    );
}

function printPlan(context: Context, plan: BalancePlan, bytesPerSecond: number): void {
  const rows = plan.brokers.map(({ id, before, after }): Row => {
    const cells = measures.map((measure) => {
      const [now, then] = [amountText(measure, before[measure]), amountText(measure, after[measure])];
      return [measure, now === then ? now : `${now} -> ${then}`];
    });
    return { broker: id, ...Object.fromEntries(cells) };
  });
  for (const move of plan.moves) context.say(moveSentence(move));
  if (plan.moves.length > 0) context.say('');
  context.print(rows, 'table');
  for (const line of ['', ...unmetGoals(plan), planSummary(plan, bytesPerSecond)]) context.say(line);
}
