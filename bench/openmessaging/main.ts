/** `npm run bench:openmessaging`: the OpenMessaging benchmark with its own driver for Kafka, at both programs in turn. */
import { hostname, tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { inTurn } from '../../cli/millrace/bench/scenarios/rounds.ts';
import { holdMemory } from '../ballast.ts';
import { exitOnSignals } from '../children.ts';
import { Logbook } from '../logbook.ts';
import { placesOf, refuseMemory, withMemoryDisk } from '../memory-disk.ts';
import { type Options, readOptions } from '../options.ts';
import { logRoot } from '../peer/node-properties.ts';
import { brokersOf, listOf, type Planned, unusual } from '../plan.ts';
import type { Measured, Round, Warmth } from '../report.ts';
import { runMain } from '../run-main.ts';
import { namesOf } from '../shared-brokers.ts';
import { type Benchmark, findBenchmark } from './installation.ts';
import { runTrial, type Trial } from './run.ts';

/** The highest rate that consumers keep up with, and the latency at 50,000 records a second. */
const usualPairs = ['max-rate-1-topic-16-partitions-1kb:kafka-throughput', '1-topic-16-partitions-1kb:kafka-latency'];

const usage = `usage: npm run bench:openmessaging -- --source DIR [options]   needs Java; about half an hour
  --list               what would be run, and about how long it takes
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

/** An estimate, for brokers and benchmark to start and to end. */
const besideSeconds = 25;

interface TrialStep extends Planned {
  readonly trial: Trial;
}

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
  const given = [
    ...(['rounds', 'ballast-gb', 'results'] as const).flatMap((flag) => [`--${flag}`, values[flag]]),
    ...(['no-ours', 'no-peer'] as const).filter((flag) => values[flag]).map((flag) => `--${flag}`),
  ];
  const steps = placesOf(values.on).flatMap((place) => {
    const options = readOptions([...given, ...(place === 'disk' ? ['--disk', values.disk] : [])], hostname())!;
    return values.workload.map((pair) => stepOf(pair, shape, options));
  });
  if (values.list) return void process.stdout.write(listOf(steps));
  if (values.on !== 'memory') refuseMemory(values.disk);
  exitOnSignals();
  await runAll(steps, findBenchmark(values.source));
});

function stepOf(pair: string, shape: Omit<Trial, 'workload' | 'driver'>, options: Options): TrialStep {
  const [workload, driver] = pair.split(':');
  if (driver === undefined) throw new Error(`--workload takes WORKLOAD:DRIVER, such as ${usualPairs[0]}`);
  const { nodes, rate, warmMinutes, minutes } = shape;
  const besides = [...(nodes === 1 ? [] : [`nodes=${nodes}`]), ...(rate === null ? [] : [`rate=${rate}`])];
  const name = ['openmessaging', workload, driver, ...besides, ...unusual(options)].join(' ');
  const seconds = options.rounds * brokersOf(options) * (60 * (warmMinutes + minutes) + besideSeconds);
  return { name, options, seconds, trial: { workload, driver, ...shape } };
}

async function runAll(steps: readonly TrialStep[], benchmark: Benchmark): Promise<void> {
  const logbook = new Logbook();
  logbook.progress.plan(steps);
  for (const step of steps) {
    logbook.progress.begin(step.name);
    await withMemoryDisk(step.options, async (options) => {
      const release = await holdMemory(logRoot(options.logRoot), options.ballastGb);
      await logbook.take(step.name, options, () => measure(step.trial, benchmark, options));
      release();
    });
  }
  logbook.close();
}

async function measure(trial: Trial, benchmark: Benchmark, options: Options): Promise<Measured> {
  const rounds: Round[] = [];
  const warmth: Partial<Record<'ours' | 'peer', Warmth>> = {};
  for (let round = 0; round < options.rounds; round++) {
    for (const target of inTurn(namesOf(options), round)) {
      const ran = await runTrial(target, trial, benchmark, options);
      rounds.push({ target, figures: ran.figures });
      // One run that was not steady makes the result doubtful.
      if (ran.warmth !== null && warmth[target]?.isSteady !== false) warmth[target] = ran.warmth;
    }
  }
  return { rounds, warmth, details: { trial } };
}
