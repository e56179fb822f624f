/** The benchmarks of a checkout: `npm run bench -- --help`. */
import { hostname } from 'node:os';
import { againstCommand } from './against.ts';
import { clusterCommand } from './cluster/command.ts';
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
  ['report', reportCommand],
  ['shards', shardsCommand],
]);

await runMain(async () => {
  const args = process.argv.slice(2);
  const command = commands.get(args[0]);
  if (command !== undefined) return void (await command(args.slice(1)));
  const options = readOptions(args, hostname());
  if (options === null) process.stdout.write(usage);
  else await runSteps(planOf(options));
});
