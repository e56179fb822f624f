import type { Command } from 'commander';
import { type Context, collect, wholeNumber } from '../context.ts';
import type { CheckOptions } from '../remote/check.ts';
import type { RebuildOptions } from '../remote/rebuild.ts';

export function addRemote(program: Command, context: Context): void {
  const remote = program.command('remote').description('tiered storage');
  remote
    .command('check <server.properties>')
    .description("compare the cluster's list of tiered segments with the bucket that a broker's configuration names")
    .option('--repair', 'remove orphans and abandoned uploads')
    .option('--older-than <minutes>', 'younger objects are never orphans', wholeNumber(0), 60)
    .option('--claim <topic-id>', "take this topic's objects for this cluster's own, whatever wrote them", collect)
    .option('--override <key=value>', 'a key of the broker that the file does not have', collect)
    .action(async (file: string, options: CheckOptions, command: Command) => {
      const { check } = await import('../remote/check.ts');
      await context.withClient(command, (client, { format }) => check(client, file, { ...options, format }, context));
    });
  remote
    .command('rebuild <server.properties>')
    .description('list again the tiered segments that __remote_log_metadata has lost, from their objects in the bucket')
    .option('--dry-run', 'show what would be listed, and write nothing')
    .option('--claim <topic-id>', "take this topic's objects for this cluster's own, whatever wrote them", collect)
    .option('--override <key=value>', 'a key of the broker that the file does not have', collect)
    .action(async (file: string, options: RebuildOptions, command: Command) => {
      const { rebuild } = await import('../remote/rebuild.ts');
      await context.withClient(command, (client) => rebuild(client, file, options, context));
    });
}
