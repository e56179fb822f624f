import { type Command, InvalidArgumentError, Option } from 'commander';
import { type Context, wholeNumber } from '../context.ts';
import { parseTopics } from './backup-commands.ts';

function parseName(text: string): string {
  if (/^[\w.-]{1,249}$/.test(text.trim())) return text.trim();
  throw new InvalidArgumentError(`"${text}" is not the name of a topic.`);
}

export function addRestore(backup: Command, context: Context): void {
  const from = new Option('--from <place>', 's3://BUCKET/PREFIX or a directory').env('MILLRACE_BACKUPS');
  backup
    .command('restore')
    .description('bring topics or a whole cluster back; run it again to go on after an interruption')
    .addOption(from.makeOptionMandatory())
    .option('--config <file>', "a broker's properties, for the endpoint and the keys of S3")
    .option('--at <time>', 'the state at this time, such as 2026-12-24T10:15 (local) or 2026-12-24T09:15Z')
    .option(
      '--topics <a,b>',
      "only these topics and their groups' offsets, also deleted ones; * stands for any text",
      parseTopics,
    )
    .option('--as <name>', 'restore one topic under this name', parseName)
    .option('--cluster <id>', 'use only the backups of this cluster, if the place has those of several')
    .option('--backup <id>', 'use only this backup')
    .option(
      '--replication-factor <count>',
      "replicas of each partition, in place of the backup's",
      wholeNumber(1, 0x7fff),
    )
    .option('--accept-differences', 'go on although the result may differ from every state that the cluster had')
    .option('--verify', 'read all segments and compare their checksums before anything is written')
    .option('--dry-run', 'only show the plan')
    .option('--copy', 'copy the records, even if the cluster could serve them from the backup')
    .option('--skip-existing', 'leave out topics that the cluster has')
    .option('--skip-active-groups', 'leave out groups that have members')
    .option('--keep-retention', 'do not raise limits of retention that would delete restored records')
    .action(async (_options: object, command: Command) => {
      await (await import('../restore/command.ts')).restore(command, context);
    });
}
