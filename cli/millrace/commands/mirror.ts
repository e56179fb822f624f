import { type Command, InvalidArgumentError } from 'commander';
import { mirrorNamePattern } from '#engine/base/mirror.ts';
import { durationMs, parseRate } from '#features/common/text/units.ts';
import {
  parseLocalRetention,
  parseNames,
  parseNonEmptyPatterns,
  parsePatterns,
  parseRefreshInterval,
  parseServers,
  parseStartTime,
} from '#features/mirror/setup/options.ts';
import { type Context, wholeNumber } from '../context.ts';

function parseName(text: string): string {
  if (mirrorNamePattern.test(text)) return text;
  throw new InvalidArgumentError('A name has at most 64 letters, digits, - and _, and begins with a letter or digit.');
}

/** The options that define a mirror. */
function withOptions(command: Command, isNew: boolean): Command {
  const main = isNew ? 'requiredOption' : 'option';
  const defaultText = (text: string): string => (isNew ? ` (default: ${text})` : '');
  command[main]('--from <host:port>', 'the bootstrap servers of the source cluster', parseServers);
  command.option('--source-config <file>', 'client properties for the source; brokers store them as a secret');
  command[main]('--topics <patterns>', 'regular expressions for whole topic names, separated by commas', parsePatterns);
  return command
    .option('--exclude-topics <patterns>', 'topics that are not mirrored', parsePatterns)
    .option(
      '--groups <patterns>',
      `groups whose offsets are copied, or '' for none${defaultText('all')}`,
      parsePatterns,
    )
    .option('--exclude-groups <patterns>', 'groups whose offsets are not copied', parsePatterns)
    .option('--exclude-configs <patterns>', 'topic configs that are not copied', parsePatterns)
    .option('--acls', 'copy ACLs')
    .option('--schemas <url>', "copy the schemas of the source's schema registry")
    .option('--throttle <bytes>', 'the maximum fetch rate per second of each broker, such as 50MB', parseRate)
    .option('--replication-factor <count>', `of new topics${defaultText("the source's")}`, wholeNumber(1, 0x7fff))
    .option('--start-time <time>', 'copy only records from this time on, such as 2026-12-24T09:15Z', parseStartTime)
    .option(
      '--local-retention <bytes>',
      'tier new topics here, and keep this much of each partition on disk',
      parseLocalRetention,
    )
    .option(
      '--refresh-interval <duration>',
      `how often topics, configs, offsets, ACLs and schemas are copied${defaultText('10s')}`,
      parseRefreshInterval,
    );
}

const reverse = ['--reverse', 'a failback: continue the existing topics that the source was promoted from'] as const;
const timeout = ['--timeout <duration>', 'how long to wait (default: 5m)', durationMs('s', 0, 86_400_000)] as const;
const topics = ['--topics <patterns>', 'only these topics', parseNonEmptyPatterns] as const;
const waiveHidden = ['--waive-hidden', "accept that ACLs may hide topics or groups from the source's user"] as const;
const yes = ['-y, --yes', 'do not ask for confirmation'] as const;

function withAlterOptions(command: Command): Command {
  return withOptions(command, false)
    .option('--no-acls', 'stop copying ACLs')
    .option('--no-schemas', 'stop copying schemas')
    .option('--no-start-time', 'require all records of the source')
    .option('--no-local-retention', 'do not tier new topics')
    .option('--no-throttle', 'remove the throttle')
    .option('--no-replication-factor', "give new topics the source's replication factor")
    .option(...timeout);
}

export function addMirror(program: Command, context: Context): void {
  const mirror = program.command('mirror').description('mirror topics of another Kafka cluster, with the same offsets');
  const load = () => import('../mirror/commands.ts');
  type Commands = Awaited<ReturnType<typeof load>>;
  const add = (name: keyof Commands, description: string): Command =>
    mirror
      .command(name === 'remove' ? 'delete' : name)
      .description(description)
      .action(async function (this: Command) {
        await (await load())[name](this, context);
      });
  const addNamed = (name: keyof Commands, description: string): Command =>
    add(name, description).argument('<name>', 'the name of the mirror', parseName);

  const check = add('check', 'show what a mirror would copy and what it would not, without changing anything');
  withOptions(check, true).option(...reverse);
  withOptions(addNamed('create', 'start mirroring topics, which are read-only here until a cutover'), true)
    .option(...reverse)
    .option(...timeout);
  withAlterOptions(addNamed('alter', 'change options of a mirror, or replace its client properties'));
  add('status', 'show the states, lag and failures of mirrors, and what has moved').argument(
    '[name]',
    'only this mirror',
    parseName,
  );
  addNamed('pause', 'stop copying until the mirror is resumed');
  addNamed('resume', 'continue a paused mirror, or undo the cutover of some topics')
    .option('--topics <patterns>', 'make these promoted topics read-only, and mirror them again', parseNonEmptyPatterns)
    .option(...yes)
    .option(...timeout);
  addNamed('verify', "compare the records and offsets here with the source's, and name the first difference")
    .option('--source-config <file>', 'client properties for the source')
    .option(...topics)
    .option('--groups <patterns>', 'only these groups', parseNonEmptyPatterns)
    .option('--no-records', 'compare only the offsets of groups')
    .option(...waiveHidden)
    .option(
      '--timeout <duration>',
      'how long to wait for the mirror to catch up (default: 30s)',
      durationMs('s', 0, 86_400_000),
    );
  addNamed('promote', 'planned cutover: wait until everything is copied, then make the topics writable')
    .option(...topics)
    .option('--waive-topics <names>', 'topics that need not be complete', parseNames)
    .option('--waive-groups <names>', 'groups whose offsets need not be final', parseNames)
    .option('--waive-log-start <names>', 'topics that may lack their oldest records', parseNames)
    .option(...waiveHidden)
    .option('--fence', "first deny writes to the source's topics with ACLs")
    .option(
      '--quiet-period <duration>',
      "how long the source's end offsets and committed offsets must not have changed (default: 2s)",
      durationMs('s', 0, 600_000),
    )
    .option(...timeout);
  addNamed('failover', 'the source is lost: abort open transactions, and make the topics writable')
    .option(...topics)
    .option(...yes)
    .option(...timeout);
  addNamed('unfence', 'remove the ACLs with which a promotion has fenced the source')
    .option(...topics)
    .option('--from <host:port>', 'the bootstrap servers of the source, if the mirror was deleted', parseServers)
    .option('--source-config <file>', 'with --from: client properties for the source');
  addNamed('recover', 'continue failed partitions, after showing which records are lost')
    .option('--topics <patterns>', 'only these topics', parsePatterns)
    .option('--dry-run', 'show what would be lost, without changing anything')
    .option(...yes);
  addNamed('remove', 'delete a mirror and its client properties')
    .option('--delete-topics', 'also delete the topics that are still read-only')
    .option(...yes);
}
