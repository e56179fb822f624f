/** The benchmarks of a checkout: `npm run bench -- --help`. */
import { hostname } from 'node:os';
import { againstCommand } from './against.ts';
import { clusterCommand } from './cluster/command.ts';
import { hostsCommand } from './hosts/command.ts';
import { readOptions, usage } from './options.ts';
import { figuresCommand } from './published/renew.ts';
import { runMain } from './run-main.ts';
import { shardsCommand } from './shards/command.ts';
import { runSteps } from './steps.ts';
import { compareCommand, reportCommand } from './stored.ts';
import { planOf } from './suite.ts';

const commands = new Map<string, (args: readonly string[]) => unknown>([
  ['against', againstCommand],
  ['cluster', clusterCommand],
  ['compare', compareCommand],
  ['figures', figuresCommand],
  ['hosts', hostsCommand],
  ['report', reportCommand],
  ['shards', shardsCommand],
]);

/** These are programs of their own, which read `process.argv` when they are loaded. */
const programs = new Map<string, () => Promise<unknown>>([
  ['claims', () => import('./claims/main.ts')],
  ['everyday', () => import('./everyday/main.ts')],
  ['micro', () => import('./micro/main.ts')],
  ['mirror', () => import('./mirror/main.ts')],
  ['partitions', () => import('./partitions.ts')],
  ['queue', () => import('./queue/main.ts')],
  ['scaling', () => import('./scaling/main.ts')],
  ['soak', () => import('./soak/main.ts')],
]);

await runMain(async () => {
  const args = process.argv.slice(2);
  const command = commands.get(args[0]);
  if (command !== undefined) return void (await command(args.slice(1)));
  const program = programs.get(args[0]);
  if (program !== undefined) {
    process.argv.splice(2, 1);
    return void (await program());
  }
  if (args.length > 0 && !args[0].startsWith('-')) {
    const names = [...commands.keys(), ...programs.keys()].sort().join(', ');
    throw new Error(`there is no benchmark ${args[0]}: choose one of ${names}, or a --workload`);
  }
  const options = readOptions(args, hostname());
  if (options === null) process.stdout.write(usage);
  else await runSteps(planOf(options));
});
