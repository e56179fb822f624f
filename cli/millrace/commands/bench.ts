import { type Command, Help, Option } from 'commander';
import { tenantNames } from '#bench/harness/flags.ts';
import { limits } from '#bench/harness/limits.ts';
import { durationIn, size } from '#features/common/text/units.ts';
import {
  decimal,
  fleetTiming,
  neighbourTiming,
  replicasOption,
  sloOption,
  withClusterOptions,
  withFleetOptions,
  withKeyedOptions,
  withSecurityOption,
  withTimingOptions,
  withWorkloadOptions,
} from '../bench/options.ts';
import { type Context, wholeNumber } from '../context.ts';

const actions = () => import('../bench/actions.ts');
const withLoadOptions = (command: Command) =>
  withWorkloadOptions(withTimingOptions(withSecurityOption(withClusterOptions(command, 1), 'none')));

/** Other commands connect to the default of `--server`, whereas a benchmark starts its own nodes. */
function optionDescription(this: Help, option: Option): string {
  if (option.long !== '--server') return Help.prototype.optionDescription.call(this, option);
  return `the cluster to measure (default: nodes that the benchmark starts, env: ${option.envVar})`;
}

export function addBench(program: Command, context: Context): void {
  const bench = program
    .command('bench')
    .description(
      'measure the throughput and latency of any Kafka cluster; without --server, of a broker that it starts',
    )
    .configureHelp({ ...program.configureHelp(), optionDescription });
  withLoadOptions(bench.command('run', { isDefault: true }))
    .description('the default: the highest produce and consume rates, and latency at 50% and 90% load')
    .addOption(sloOption())
    .option('--workload <file>', 'run a workload file of the OpenMessaging benchmark instead')
    .action(async (_, command: Command) => (await actions()).run(context, command));
  for (const kind of ['produce', 'consume'] as const) {
    withLoadOptions(bench.command(kind))
      .description(`measure the highest ${kind} rate`)
      .action(async (_, command: Command) => (await actions()).throughput(context, command, kind));
  }
  withLoadOptions(bench.command('latency'))
    .description('measure end-to-end latency at --rate, or at 50% and 90% of the highest rate')
    .addOption(sloOption())
    .action(async (_, command: Command) => (await actions()).latency(context, command));
  addProductionLoads(bench, context);
  addScaling(bench, context);
  addPartitions(bench, context);
  const claims = bench
    .command('claims')
    .description('repeat the workloads for which LinkedIn and Confluent have published figures')
    .option('--list', 'list the claims')
    .option('--only <name>', 'only the claim with this name, or those whose names contain it');
  withTimingOptions(withClusterOptions(claims, 3)).action(async (_, command: Command) => {
    await (await actions()).claims(context, command);
  });
  addResultCommands(bench, context);
}

function addProductionLoads(bench: Command, context: Context): void {
  const secured = (name: string) => withSecurityOption(withClusterOptions(bench.command(name), 3), 'tls');
  const keyed = (name: string) =>
    withKeyedOptions(withTimingOptions(withSecurityOption(withClusterOptions(bench.command(name), 3), 'none')));
  keyed('keyed')
    .description('measure keyed records on 100 replicated partitions, at a fixed rate and at the highest rate')
    .action(async (_, command: Command) => (await actions()).keyed(context, command));
  keyed('durable')
    .description('measure the keyed load with flush.messages=1, so that every replica flushes every write')
    .action(async (_, command: Command) => (await actions()).durable(context, command));
  withFleetOptions(withTimingOptions(secured('fleet'), fleetTiming))
    .description('measure an ordinary cluster: many topics, small keyed batches, and consumer groups')
    .action(async (_, command: Command) => (await actions()).fleet(context, command));
  withTimingOptions(secured('neighbours').alias('neighbors'), neighbourTiming)
    .description('measure the latency of a small topic, alone and beside one demanding tenant at a time')
    .optionsGroup('Workload options:')
    .addOption(new Option('--only <tenants...>', 'only these tenants').choices(tenantNames))
    .option('--intensity <factor>', 'multiplies the load of each tenant', decimal(0.01, 100), 1)
    .option('--reconnect-rate <connections>', 'new connections per second (default: 100)', wholeNumber(1, 10_000))
    .action(async (_, command: Command) => (await actions()).neighbours(context, command));
  withLoadOptions(bench.command('backlog'))
    .description('measure how fast consumers drain a backlog while producers continue at --rate (default: 10000)')
    .option('--backlog <bytes>', 'the size of the backlog in one replica (default: 1GB)', size(1e5, 1e15))
    .action(async (_, command: Command) => (await actions()).backlog(context, command));
}

function addScaling(bench: Command, context: Context): void {
  const counts = (text: string): number[] => text.split(',').map((each) => wholeNumber(1, limits.shards)(each));
  const scaling = bench.command('scaling');
  // These options concern existing clusters, and are refused.
  const isHidden = ({ long }: Option) => ['--server', '--against', '--against-config', '--start-at'].includes(long!);
  const help = scaling.createHelp();
  withTimingOptions(withSecurityOption(withClusterOptions(scaling, 3), 'none'))
    .configureHelp({
      ...bench.configureHelp(),
      optionDescription: (option) =>
        help
          .optionDescription(option)
          .replace(/^without --server: /, '')
          .replace('half of the cores', 'half of the cores, and at least 2'),
      visibleOptions: (command) => help.visibleOptions(command).filter((option) => !isHidden(option)),
      visibleGlobalOptions: (command) => help.visibleGlobalOptions(command).filter((option) => !isHidden(option)),
    })
    .description('measure the highest rate of keyed records with 1, 2, 4 and more shards, on nodes that it starts')
    .optionsGroup('Workload options:')
    .option('--shards <count,...>', 'the shards of each node (default: 1, 2, 4 and so on, up to the cores)', counts)
    .option('--partitions <count>', 'the number of partitions (default: 100)', wholeNumber(1, limits.partitions))
    .addOption(replicasOption())
    .action(async (_, command: Command) => (await actions()).scaling(context, command));
}

function addPartitions(bench: Command, context: Context): void {
  const count = wholeNumber(1, limits.stressPartitions);
  const counts =
    'one run for each of these partition counts (default: 100000, or 4000 on a cluster that it did not start)';
  const maxLatency =
    "stop growing at this p99 latency of the bystander (default: 1s, or none on the benchmark's nodes)";
  const partitions = bench
    .command('partitions')
    .description('grow a cluster to very many partitions; on its own nodes, also kill, stop and restart them')
    .argument('[counts...]', counts, (text, earlier: readonly number[] = []) => [...earlier, count(text)])
    .option('--steps <count>', 'the number of steps in which the cluster grows', wholeNumber(1, 100), 5)
    .addOption(replicasOption())
    .option('--in-use <count>', 'how many of the partitions are written to (default: 1%)', count)
    .option('--written', 'also write a record to every other partition, and read all records back')
    .option('--reassign <count>', 'without --server: also reassign this many replicas to a new broker', count)
    .option('--max-latency <time>', maxLatency, durationIn('ms'));
  withClusterOptions(partitions, 1).action(async (given: number[] | undefined, _, command: Command) => {
    await (await actions()).partitions(context, command, given ?? []);
  });
}

function addResultCommands(bench: Command, context: Context): void {
  const out = () => new Option('--out <path>', 'also write PATH.json and PATH.html');
  bench
    .command('compare')
    .description('show which figures of two runs differ by more than their noise')
    .argument('<before>', 'the JSON file of a run')
    .argument('<after>', 'the JSON file of another run')
    .option('--alpha <probability>', 'the significance level of the tests', decimal(0, 1), 0.01)
    .option('--threshold <percent>', 'the minimum difference between the medians', decimal(0, 1000), 5)
    .option('--fail', 'exit with 1 if a figure is worse or may be much worse, or if the later run failed')
    .addOption(out())
    .action(async (before: string, after: string, _, command: Command) => {
      (await actions()).compare(context, command, [before, after]);
    });
  bench
    .command('report')
    .description('show the results of earlier runs together')
    .argument('<files...>', 'the JSON files of runs')
    .option('--merge', 'add up the results of generators that ran at the same time')
    .addOption(out())
    .option('--charts <directory>', 'also write each chart as an SVG file')
    .action(async (files: string[], _, command: Command) => (await actions()).report(context, command, files));
}
