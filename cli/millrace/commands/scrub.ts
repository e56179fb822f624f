import { type Command, InvalidArgumentError, Option } from 'commander';
import { isStrayLogName } from '#engine/protocol/stray-report.ts';
import { durationMs, parseRate } from '#features/common/text/units.ts';
import { type Context, collect, wholeNumber } from '../context.ts';
import type { RemoveStraysOptions } from '../scrub/remove-strays.ts';
import type { ScrubOptions } from '../scrub/run.ts';

interface AcceptFlags {
  readonly partition?: number;
  readonly offsets?: readonly [number, number];
  readonly all?: true;
}

export function addScrub(program: Command, context: Context): void {
  const scrub = program.command('scrub').description('find and repair corrupt records');
  scrub
    .command('run', { isDefault: true })
    .description('verify the logs now, and repair them from other replicas')
    .option('--topic <name>', 'only this topic; can be repeated', collect)
    .option('--broker <id>', 'only this broker', wholeNumber(0))
    .option('--throttle <bytes>', 'the maximum read rate per second of each broker, such as 50MB', parseRate)
    .option('--compare-replicas', 'instead, find replicas with different records at the same offset; changes nothing')
    .action(async (options: ScrubOptions & { readonly compareReplicas?: true }, command: Command) => {
      const run = options.compareReplicas
        ? (await import('../scrub/compare-replicas.ts')).compareReplicas
        : (await import('../scrub/run.ts')).runScrub;
      await context.withClient(command, (client, { format }) => run(client, { ...options, format }, context));
    });
  scrub
    .command('status')
    .description('show the progress of each broker, and the corruption that it has found')
    .action(async (_options: object, command: Command) => {
      const { showScrubs } = await import('../scrub/run.ts');
      await context.withClient(command, (client, { format }) => showScrubs(client, { format }, context));
    });
  scrub
    .command('accept-loss [topic]')
    .description('discard corrupt records that no replica has, so that consumers and followers can continue')
    .option('--partition <number>', 'the partition', wholeNumber(0))
    .option('--offsets <first-last>', 'the lost offsets; intact records among them are kept', parseOffsets)
    .addOption(
      new Option('--all', 'discard every lost range, and end every wait for an absent replica').conflicts([
        'partition',
        'offsets',
      ]),
    )
    .action(async (topic: string | undefined, { partition, offsets, all }: AcceptFlags, command: Command) => {
      const { acceptAllLosses, acceptLoss } = await import('../scrub/accept-loss.ts');
      if (all && topic === undefined) {
        return context.withClient(command, (client, { format }) => acceptAllLosses(client, format, context));
      }
      if (topic === undefined || partition === undefined || offsets === undefined) {
        return command.error('error: give either a topic with --partition and --offsets, or --all');
      }
      const range = { topic, partition, firstOffset: offsets[0], lastOffset: offsets[1] };
      return context.withClient(command, (client, { format }) => acceptLoss(client, range, format, context));
    });
  addRemoveStrays(scrub, context);
}

function addRemoveStrays(scrub: Command, context: Context): void {
  scrub
    .command('remove-strays [names...]')
    .description('delete stray logs that no replica needs; this cannot be undone')
    .option('--broker <id>', 'only on this broker', wholeNumber(0))
    .option('--topic <name>', 'only of this topic; can be repeated', collect)
    .option('--older-than <duration>', 'only those that have been stray for this long, such as 7d', durationMs(null, 0))
    .option('--dry-run', 'list them, and delete nothing')
    .option('--yes', 'do not ask for confirmation')
    .action(async (names: string[], flags: Omit<RemoveStraysOptions, 'names' | 'format'>, command: Command) => {
      const wrong = names.find((name) => !isStrayLogName(name));
      if (wrong !== undefined) {
        return command.error(
          `error: ${JSON.stringify(wrong)} is not the name of a stray log, which is TOPIC-N.ID-stray`,
        );
      }
      // An empty variable in a script must not select every stray log of the cluster.
      if (names.length === 0 && (flags.broker ?? flags.topic ?? flags.olderThan ?? flags.dryRun) === undefined) {
        return command.error('error: give the name of a stray log, --broker, --topic or --older-than');
      }
      const { removeStrays } = await import('../scrub/remove-strays.ts');
      return context.withClient(command, (client, { format }) =>
        removeStrays(client, { ...flags, names, format }, context),
      );
    });
}

function parseOffsets(text: string): [number, number] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (Number.isSafeInteger(Number(last)) && Number(first) <= Number(last)) return [Number(first), Number(last)];
  throw new InvalidArgumentError('Expected an offset, or a range such as 1200-1249.');
}
