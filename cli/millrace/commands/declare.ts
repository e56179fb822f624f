import { type Command, Option } from 'commander';
import { CommandError } from '#features/common/command-error.ts';
import { clusterLease } from '#features/common/lease/cluster-lease.ts';
import { thisProcess } from '#features/common/lease/holder.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { type Context, collect } from '../context.ts';
import type { ApplyOptions } from './apply.ts';

/** Every user of the machine can read a command's arguments, but not its environment. */
function rejectPasswordArgument(command: Command): void {
  const url = command.getOptionValueSource('registry') === 'cli' ? URL.parse(command.getOptionValue('registry')) : null;
  if (url === null || url.username + url.password === '') return;
  throw new CommandError(
    '--registry must not contain credentials, because the process list shows them. Set MILLRACE_REGISTRY to this URL instead',
  );
}

export function addDeclare(program: Command, context: Context): void {
  const registry = new Option('--registry <url>', 'the URL of the schema registry').env('MILLRACE_REGISTRY');

  program
    .command('apply <files...>')
    .description('apply the topics, configs, ACLs, users, quotas and schemas declared in files')
    .option('--dry-run', 'show the changes and have the cluster validate them, without applying them')
    .option('--prune', 'also delete resources that the files do not declare, after confirmation')
    .option(
      '--prune-protected',
      "with --prune, also remove this command's own user, super users and the brokers' users",
    )
    .option('-y, --yes', 'delete without confirmation')
    .option('--set-secrets', 'write passwords and sensitive configs even if they are already set')
    .option('--secrets <folder>', "passwords of Strimzi's KafkaUser resources, as FOLDER/SECRET/KEY")
    .addOption(registry)
    .action(async (files: string[], { secrets }: { secrets?: string }, command: Command) => {
      rejectPasswordArgument(command);
      const { readFiles } = await import('#features/declare/read-files.ts');
      const { apply } = await import('./apply.ts');
      const declared = readFiles(files, secrets);
      const request = {
        holder: thisProcess('apply'),
        waitMs: null,
        signal: new AbortController().signal,
        say: linePrinter(context.streams.stderr),
      };
      await context.withClient(command, (client, options) =>
        apply(declared, client, options as ApplyOptions, context, clusterLease(client, request)),
      );
    });

  program
    .command('export')
    .description('print the current state of the cluster as a file for `apply`')
    .option(
      '--only <sections>',
      'a comma-separated choice of brokers, topics, mirrors, groups, schemas, quotas, users and acls',
      collect,
    )
    .addOption(registry)
    .action(async (own: { registry?: string; only?: string[] }, command: Command) => {
      rejectPasswordArgument(command);
      const { sourcesOf } = await import('./apply.ts');
      const { exportText, parseKinds } = await import('#features/declare/kinds.ts');
      const only = own.only && parseKinds(own.only);
      await context.withClient(command, async (client, { format }) => {
        const { openRegistry } = await import('#features/declare/open-registry.ts');
        const opened = await openRegistry(client, { ...command.optsWithGlobals<{ server: string }>(), ...own });
        const omissions: string[] = [];
        const sources = { ...sourcesOf(client, opened, context), omitted: (text: string) => void omissions.push(text) };
        context.streams.stdout.write(await exportText(sources, format === 'json', only));
        if (omissions.length === 0) return;
        throw new CommandError(`The export is incomplete: ${omissions.join('; ')}. --only exports the other sections`);
      });
    });
}
