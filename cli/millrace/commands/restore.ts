import { type Command, InvalidArgumentError, Option } from 'commander';
import { type Context, wholeNumber } from '../context.ts';
import { keyFileOption, parseTopics } from './backup-commands.ts';

function parseName(text: string): string {
  if (/^[\w.-]{1,249}$/.test(text.trim())) return text.trim();
  throw new InvalidArgumentError(`"${text}" is not a valid topic name.`);
}

export function addRestore(backup: Command, context: Context): void {
  const from = new Option('--from <location>', 's3://BUCKET/PREFIX or a directory').env('MILLRACE_BACKUPS');
  backup
    .command('restore')
    .description('restore topics or a whole cluster; run it again to resume after an interruption')
    .addOption(from.makeOptionMandatory())
    .addOption(keyFileOption())
    .option('--config <file>', "a broker's properties, for the S3 endpoint and credentials")
    .option('--at <time>', 'restore to this point in time, such as 2026-12-24T10:15 (local) or 2026-12-24T09:15Z')
    .option(
      '--topics <a,b>',
      "only these topics, including deleted ones, and their groups' offsets; * is a wildcard",
      parseTopics,
    )
    .option('--as <name>', 'restore one topic under this name', parseName)
    .option('--cluster <id>', 'use only the backups of this cluster, if several clusters share the location')
    .option('--backup <id>', 'use only this backup')
    .option('--replication-factor <count>', "override the backup's replication factor", wholeNumber(1, 0x7fff))
    .option('--accept-differences', 'proceed even if the result may not match any state that the cluster was in')
    .option('--verify', 'verify the checksums of all segments before writing anything')
    .option('--dry-run', 'show the plan without restoring')
    .option('--copy', 'copy the records, even if the cluster could serve them from the backup')
    .option('--skip-existing', 'skip topics that already exist')
    .option('--skip-active-groups', 'skip groups that have active members')
    .option('--keep-retention', 'do not raise retention limits that would delete restored records')
    .action(async (_options: object, command: Command) => {
      await (await import('../backup/restore-command.ts')).restore(command, context);
    });
}
