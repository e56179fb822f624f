/**
 * `npm run bench:openmessaging`: runs the OpenMessaging benchmark with its Kafka driver against each broker in turn.
 */
import { hostname, tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { storageKindsOf } from '../memory-disk.ts';
import { nonDefaultOptions, type Options, readOptions, wordsOf } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Measured, WarmUpResult } from '../report.ts';
import { measuredRounds, sidesOf } from '../rounds.ts';
import { runMain } from '../run-main.ts';
import { runSteps, type Step } from '../steps.ts';
import { type Benchmark, findBenchmark } from './installation.ts';
import { runTrial, type Trial } from './run.ts';

/** The highest rate that consumers keep up with, and the latency at 50,000 records a second. */
const usualPairs = ['max-rate-1-topic-16-partitions-1kb:kafka-throughput', '1-topic-16-partitions-1kb:kafka-latency'];

const usage = `usage: npm run bench:openmessaging -- --source DIR [options]   needs Java; about half an hour
  --list               what would be run
  --workload W:D       a file of its workloads/ and one of its driver-kafka/, without .yaml; may be repeated. By default
${usualPairs.map((pair) => `                         ${pair}\n`).join('')}  --on memory|disk     only there
  --disk DIR           a directory on a disk (${tmpdir()})
  --nodes N            brokers of each program (1); topics have up to three replicas
  --warm-minutes N     of load before the part that counts (2), which lasts --minutes N (1)
  --rate N             records a second, other than the workload's own
  --rounds N           runs against each program, in turn, each with fresh brokers (1)
  --source DIR         the unpacked binary distribution of the benchmark, with lib/, workloads/ and driver-kafka/
  --no-ours --no-peer --ballast-gb N --results FILE   as of \`npm run bench\`
`;

await runMain(async () => {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      workload: { type: 'string', multiple: true, default: usualPairs },
      on: { type: 'string' },
      disk: { type: 'string', default: tmpdir() },
      nodes: { type: 'string', default: '1' },
      'warm-minutes': { type: 'string', default: '2' },
      minutes: { type: 'string', default: '1' },
      rate: { type: 'string' },
      rounds: { type: 'string', default: '1' },
      source: { type: 'string' },
      'no-ours': { type: 'boolean', default: false },
      'no-peer': { type: 'boolean', default: false },
      'ballast-gb': { type: 'string', default: '4' },
      results: { type: 'string', default: `results/${hostname()}.jsonl` },
    },
  });
  if (values.help) return void process.stdout.write(usage);
  const whole = (flag: 'nodes' | 'warm-minutes' | 'minutes' | 'rate', min: number): number => {
    const value = Number(values[flag]);
    if (Number.isInteger(value) && value >= min) return value;
    throw new Error(`--${flag} takes a whole number of at least ${min}, not ${values[flag]}`);
  };
  const rate = values.rate === undefined ? null : whole('rate', 1);
  const shape = { nodes: whole('nodes', 1), warmMinutes: whole('warm-minutes', 0), minutes: whole('minutes', 1), rate };
  const given = wordsOf(values, ['rounds', 'ballast-gb', 'results', 'no-ours', 'no-peer', 'list']);
  // A missing installation fails the command, not each of its steps.
  if (!values.list) findBenchmark(values.source);
  const steps = storageKindsOf(values.on).flatMap((place) => {
    const options = readOptions([...given, ...(place === 'disk' ? ['--disk', values.disk] : [])], hostname())!;
    return values.workload.map((pair) => stepOf(pair, shape, options, values.source));
  });
  await runSteps(steps);
});

function stepOf(pair: string, shape: Omit<Trial, 'workload' | 'driver'>, options: Options, source?: string): Step {
  const [workload, driver] = pair.split(':');
  if (driver === undefined) throw new Error(`--workload takes WORKLOAD:DRIVER, such as ${usualPairs[0]}`);
  const { nodes, rate } = shape;
  const besides = [...(nodes === 1 ? [] : [`nodes=${nodes}`]), ...(rate === null ? [] : [`rate=${rate}`])];
  const name = ['openmessaging', workload, driver, ...besides, ...nonDefaultOptions(options)].join(' ');
  return {
    name,
    options,
    measure: (...args) => measure({ workload, driver, ...shape }, findBenchmark(source), ...args),
  };
}

async function measure(trial: Trial, benchmark: Benchmark, options: Options, progress: Progress): Promise<Measured> {
  const warmth: Partial<Record<'ours' | 'peer', WarmUpResult>> = {};
  const { rounds } = await measuredRounds(sidesOf(options), { rounds: options.rounds }, progress, async ({ name }) => {
    const ran = await runTrial(name, trial, benchmark, options);
    // One run that was not steady makes the result doubtful.
    if (ran.warmth !== null && warmth[name]?.isSteady !== false) warmth[name] = ran.warmth;
    return ran.figures;
  });
  return { rounds, warmth, details: { trial } };
}
