/** `npm run bench -- partitions`: runs `millrace bench partitions` with the suite's flags and records the result. */

import { hostname, totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { benchBoth } from './against.ts';
import { readReport } from './harness/results/read-report.ts';
import type { SideRound } from './harness/results/suite-lines.ts';
import { readCount, readOptions, takeOptions } from './options.ts';
import { lineOf, record } from './report.ts';
import { runMain } from './run-main.ts';

const usage = `usage: npm run bench -- partitions [options]   an alias of \`millrace bench partitions\`
  --partitions N      (2000000)
  --nodes N           (1); from three on, one is killed, and 100,000 replicas are reassigned to a further one
  --replicas N        (1)
  --no-ours --no-peer leave one out; with several nodes there is no peer
  and --log-root --property --results --json as in \`npm run bench\`
`;

/** The names that these figures have in results/. */
const storedNames: readonly (readonly [RegExp, string])[] = [
  [/^memory of all nodes/, 'idle MB'],
  [/^first records in all/, 'produce s'],
  [/^kill -9 of a node, until its/, 'node lost s'],
  [/^its restart, until it leads/, 'node back s'],
  [/^reassigning/, 'move s'],
  [/^controlled shutdown/, 'stop s'],
  [/^restart, until all/, 'start s'],
  [/^recovery after kill -9, until all/, 'start after kill s'],
  [/^recovery after kill -9, until the/, 'produce after kill s'],
];

await runMain(async () => {
  const { values, rest } = takeOptions(process.argv.slice(2), ['nodes', 'replicas']);
  const [nodes, replicas] = ['nodes', 'replicas'].map((name) => readCount(`--${name}`, values[name] ?? '1'));
  const options = readOptions(['--partitions', '2000000', ...rest], hostname());
  if (options === null) return void process.stdout.write(usage);
  const shape = [`n=${options.partitions}`, ...(nodes === 1 ? [] : [`nodes=${nodes}`, `replicas=${replicas}`])];
  const out = join(dirname(options.results), `partitions-${shape.join('-').replaceAll('=', '')}`);
  const words = [
    'partitions',
    `${options.partitions}`,
    '--replicas',
    `${replicas}`,
    '--max-latency',
    '300s',
    '--out',
    out,
  ];
  if (nodes > 1) words.push('--reassign', '100000');
  if (options.json) words.push('--format', 'json');
  const javaMemory = [`-Xmx${Math.floor(totalmem() / 4 / 2 ** 20)}M`, '-Xms1G'];
  process.exitCode = await benchBoth([words], nodes, { ...options, peer: options.peer && nodes === 1, javaMemory });
  if (process.exitCode !== 0) return;
  const measured = readReport(`${out}.json`).measurements.filter(({ name }) => name.startsWith('Life cycle'));
  const rounds = measured.map(({ cluster, rounds: [{ figures }] }): SideRound => {
    const renamed = Object.entries(figures).map(([name, value]) => {
      return [storedNames.find(([pattern]) => pattern.test(name))?.[1] ?? name, value];
    });
    return { target: cluster === 'Millrace' ? 'ours' : 'peer', figures: Object.fromEntries(renamed) };
  });
  const result = { workload: `partitions ${shape.join(' ')}`, rounds, details: {} };
  record(lineOf(result, options, new Date().toISOString()), options.results);
});
