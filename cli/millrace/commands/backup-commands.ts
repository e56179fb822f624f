import { type Command, InvalidArgumentError, Option } from 'commander';
import { durationMs, parseRate, size, unitMs } from '#features/common/text/units.ts';
import type { DestinationFlags } from '../backup/destination-commands.ts';
import { type Context, wholeNumber } from '../context.ts';

/** Node's timers are limited to about 24 days. */
const longestIntervalMs = 24 * unitMs.d;
/** A unit is required, because reading `--keep-within 7` as seconds would delete the last week's backups. */
const parseRetention = durationMs(null, 1000);

export function parseTopics(text: string, earlier: readonly string[] = []): string[] {
  const names = text.split(',').map((name) => name.trim());
  const wrong = names.find((name) => !/^[\w.-]{0,249}(\*[\w.-]{0,249}){0,2}$/.test(name) || name === '');
  if (wrong === undefined) return [...new Set([...earlier, ...names])];
  throw new InvalidArgumentError(`"${wrong}" is not a valid topic name with at most two * wildcards.`);
}

function parseListener(text: string): { host: string; port: number } {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(text) ?? [];
  if (host === undefined) throw new InvalidArgumentError(`"${text}" is not of the form HOST:PORT.`);
  return { host, port: wholeNumber(1, 65_535)(port!) };
}

const parseList = (text: string, earlier: readonly string[] = []): string[] => [...earlier, ...text.split(',')];

export function keyFileOption(): Option {
  const description = 'the encryption key of the backups: 32 random bytes in base64 or hex';
  return new Option('--key-file <file>', description).env('MILLRACE_BACKUP_KEY_FILE');
}

function withDestination(command: Command, flag: '--to' | '--from'): Command {
  const place = new Option(`${flag} <location>`, 's3://BUCKET/PREFIX or a directory').env('MILLRACE_BACKUPS');
  return command
    .addOption(place.makeOptionMandatory())
    .addOption(keyFileOption())
    .option('--config <file>', "a broker's properties, for the S3 endpoint, credentials and tiered storage location");
}

export function addCreate(backup: Command, context: Context): void {
  const segmentSize = new Option(
    '--segment-size <bytes>',
    'the segment size; two segments are buffered for each partition in progress',
  );
  withDestination(backup.command('create'), '--to')
    .description('take an incremental backup of the running cluster')
    .option('--topics <a,b>', 'only these topics and their committed offsets; * is a wildcard', parseTopics)
    .option(
      '--every <duration>',
      'keep running, and take a backup at this interval, such as 15m or 1h',
      durationMs('s', 1000, longestIntervalMs),
    )
    .option('--full', 'take a full backup instead of an incremental one')
    .option('--throttle <bytes>', 'the maximum read rate per second, such as 50MB', parseRate)
    .option('--parallel <count>', 'the number of partitions to back up concurrently', wholeNumber(1, 256), 4)
    .addOption(segmentSize.argParser(size(1e3, 2 ** 30)).default(32 * 2 ** 20, '32MiB'))
    .option('--metrics <host:port>', 'serve /metrics for Prometheus', parseListener)
    .option('--metrics-file <file>', "write the metrics to a file, for node_exporter's textfile collector")
    .option(
      '--late-after <duration>',
      'the backup age at which the alert fires (default: three times --every, or 26h)',
      durationMs('s', 1000),
    )
    .action(async (_options: object, command: Command) => {
      await (await import('../backup/create-command.ts')).create(command, context);
    });
}

export function addMaintenance(backup: Command, context: Context): void {
  const load = () => import('../backup/destination-commands.ts');
  const flagsOf = (command: Command) => command.optsWithGlobals<DestinationFlags>();

  withDestination(backup.command('list [id]'), '--from')
    .description('list the backups in a location, or the topics in one backup')
    .action(async (id: string | undefined, _options: object, command: Command) => {
      await (await load()).list(id, flagsOf(command), context);
    });

  withDestination(backup.command('verify [id]'), '--from')
    .description('verify the checksums and offsets of a backup, by default the latest')
    .option('--all', 'verify every backup')
    .action(async (id: string | undefined, _options: object, command: Command) => {
      await (await load()).verify(id, flagsOf(command), context);
    });

  withDestination(backup.command('prune'), '--from')
    .description('delete backups that no --keep option retains, and leftovers of interrupted backups')
    .option('--keep-last <count>', 'keep this many of the latest backups', wholeNumber(1))
    .option('--keep-within <duration>', 'keep backups newer than this, such as 48h or 7d', parseRetention)
    .option('--keep-daily <count>', 'keep the last backup of each day, for this many days', wholeNumber(1))
    .option('--remove <ids>', 'delete these backups regardless of the --keep options', parseList)
    .option('--unpin <pins>', 'remove these pins, once no restored cluster reads from their backups', parseList)
    .option('--dry-run', 'show what would be deleted, without deleting it')
    .action(async (_options: object, command: Command) => {
      await (await load()).prune(flagsOf(command), context);
    });
}
