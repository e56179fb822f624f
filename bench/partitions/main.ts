/** `npm run bench:partitions`: nodes with very many partitions, and Apache Kafka as far as it goes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { exitOnSignals } from '../children.ts';
import { type Options, readOptions } from '../options.ts';
import { targetNames } from '../page/bars.ts';
import { Progress } from '../progress.ts';
import { lineOf, type Measured, type RunResult, record, tableOf } from '../report.ts';
import { liveInCluster } from './cluster-life.ts';
import { liveWith } from './life.ts';
import { timelineChart } from './timeline-chart.ts';

const usage = `usage: npm run bench:partitions -- [options]
Makes partitions, produces to 1 % of them, stops, starts, kills and starts the node, and produces after each start.
With three nodes: makes partitions, produces to 1 %, loses a node, gets it back, and moves 100,000 to a fourth.
  --partitions N      (2000000)
  --nodes 1|3         (1)
  --replicas 1|3      of each partition, with three nodes (1)
  --no-ours --no-peer leave one out; with three nodes there is no peer
  and --log-root --property --results --json as in \`npm run bench\`
`;

/** Removes an option of this command from the arguments, and returns its value. */
function take(args: string[], name: string): number {
  const at = args.indexOf(name);
  if (at < 0) return 1;
  const [, value] = args.splice(at, 2);
  if (value !== '1' && value !== '3') throw new Error(`${name} is 1 or 3\n${usage}`);
  return Number(value);
}

async function run(options: Options, nodes: number, replicas: number): Promise<void> {
  const progress = new Progress(process.stderr);
  const rounds: Measured['rounds'][number][] = [];
  const ended: Record<string, string> = {};
  const shape = [`n=${options.partitions}`, ...(nodes === 1 ? [] : [`nodes=${nodes}`, `replicas=${replicas}`])];
  for (const name of ['ours', 'peer'] as const) {
    if (!options[name] || (name === 'peer' && nodes > 1)) continue;
    const said = (step: string): void => progress.note(`${name}: ${step}`);
    const life = await (nodes === 1 ? liveWith(name, options, said) : liveInCluster(options, replicas, said));
    rounds.push({ target: name, figures: life.figures });
    if (life.ended !== undefined) ended[name] = life.ended;
    const chart = join(dirname(options.results), `partitions-${name}-${shape.join('-').replaceAll('=', '')}.svg`);
    mkdirSync(dirname(chart), { recursive: true });
    writeFileSync(chart, timelineChart(`${targetNames[name]}: partitions ${shape.join(' ')}`, life.timeline));
    progress.note(`the timeline of the run: ${chart}`);
  }
  const result: RunResult = { workload: `partitions ${shape.join(' ')}`, rounds, details: { ended } };
  const line = lineOf(result, options, new Date().toISOString());
  record(line, options.results);
  process.stdout.write(options.json ? `${JSON.stringify(line)}\n` : tableOf(result));
  for (const [name, why] of Object.entries(ended)) process.stdout.write(`${name} ended early: ${why}\n`);
  if (ended.ours !== undefined) process.exitCode = 1;
}

const args = process.argv.slice(2);
const nodes = take(args, '--nodes');
const replicas = take(args, '--replicas');
const options = readOptions(['--partitions', '2000000', ...args], hostname());
if (options === null) process.stdout.write(usage);
else {
  exitOnSignals();
  await run(options, nodes, replicas);
}
