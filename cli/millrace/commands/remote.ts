import type { Command } from 'commander';
import { durationIn } from '#features/common/text/units.ts';
import { type Context, collect } from '../context.ts';
import type { CheckOptions } from '../remote/check.ts';
import type { RebuildOptions } from '../remote/rebuild.ts';

export function addRemote(program: Command, context: Context): void {
  const remote = program.command('remote').description('check and repair tiered storage');
  remote
    .command('check <server.properties>')
    .description("compare the cluster's remote log metadata with the bucket in a broker's configuration")
    .option('--repair', 'remove orphans and abandoned uploads')
    .option('--older-than <minutes>', 'the minimum age of an object that counts as an orphan', durationIn('m'), 60)
    .option(
      '--claim <topic-id>',
      "treat this topic's objects as belonging to this cluster, whichever cluster wrote them",
      collect,
    )
    .option('--override <key=value>', 'a broker property that is missing from the file', collect)
    .action(async (file: string, options: CheckOptions, command: Command) => {
      const { check } = await import('../remote/check.ts');
      await context.withClient(command, (client, { format }) => check(client, file, { ...options, format }, context));
    });
  remote
    .command('rebuild <server.properties>')
    .description('rebuild lost entries of __remote_log_metadata from the objects in the bucket')
    .option('--dry-run', 'show the segments that would be added, without writing anything')
    .option(
      '--claim <topic-id>',
      "treat this topic's objects as belonging to this cluster, whichever cluster wrote them",
      collect,
    )
    .option('--override <key=value>', 'a broker property that is missing from the file', collect)
    .action(async (file: string, options: RebuildOptions, command: Command) => {
      const { rebuild } = await import('../remote/rebuild.ts');
      await context.withClient(command, (client) => rebuild(client, file, options, context));
    });
}
