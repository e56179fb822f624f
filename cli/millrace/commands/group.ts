import type { Command } from 'commander';
import { type AnyGroup, describeAnyGroup, setAnyGroupOffsets } from '#client/any-group.ts';
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { deleteGroup, groupOffsets, rebalancesOf } from '#client/groups.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { listingGaps } from '#client/listing.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Context, Row } from '../context.ts';
import { parseStartPosition } from './consume.ts';
import { addMembers, printQueues } from './group-members.ts';
import { explain, rebalanceRows } from './rebalances.ts';

interface ResetOptions {
  readonly topic: string;
  readonly to: string;
  readonly dryRun?: true;
}

export function addGroup(program: Command, context: Context): void {
  const group = program.command('group').description('manage consumer, share and streams groups, and show their lag');

  group
    .command('list')
    .description('list groups')
    .action(async (_options: object, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const { visible: groups, gaps } = await client.admin.listGroups();
        context.reportGaps(await gaps());
        const rows = groups.map(({ groupId, groupState, protocolType }) => {
          return { group: groupId, state: groupState, protocol: protocolType || null };
        });
        context.print(
          rows.sort((a, b) => (a.group < b.group ? -1 : 1)),
          format,
        );
      });
    });

  group
    .command('describe <name>')
    .description(
      'show committed offsets, consumer lag and assigned members; for a share group, its waiting and locked records',
    )
    .action(async (name: string, _options: object, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const found = await describeAnyGroup(client, name);
        context.reportGaps(await listingGaps(client, 'Topic'));
        if (found.type === 'share') await printQueues(client, name, context, format);
        else context.print(await lagRows(client, found), format);
      });
    });

  addMembers(group, context);

  group
    .command('rebalances <name>')
    .description('show the last 50 rebalances and their causes')
    .action(async (name: string, _options: object, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const rebalances = await rebalancesOf(client, name);
        if (rebalances === null) throw new CommandError(`the coordinator of ${name} has recorded no rebalances`);
        // An unknown group has no rebalances either, so describe it to get the error.
        if (rebalances.length === 0) await describeAnyGroup(client, name);
        if (format === 'table') for (const line of explain(name, rebalances)) context.say(line);
        context.print(rebalanceRows(rebalances, format), format);
      });
    });

  addMutatingCommands(group, context);
}

function addMutatingCommands(group: Command, context: Context): void {
  group
    .command('reset <name>')
    .description('reset the offsets of an empty group for a topic')
    .requiredOption('-t, --topic <topic>', 'the topic whose offsets to reset')
    .requiredOption('--to <position>', 'earliest, latest, an offset, or a time such as 2026-12-23T10:00:00Z')
    .option('--dry-run', 'show the new offsets without committing them')
    .action(async (name: string, options: ResetOptions, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const offsets = await resetTargets(client, options.topic, options.to);
        if (options.dryRun !== true) await setAnyGroupOffsets(client, name, offsets);
        context.print(offsets, format);
      });
    });

  group
    .command('delete <names...>')
    .description('delete empty groups and their offsets')
    .action(async (names: string[], _options: object, command: Command) => {
      await context.withClient(command, async (client) => {
        for (const name of names) {
          const refused = await deleteGroup(client, name);
          if (refused !== null) throw new CommandError(refused.message);
          context.say(`deleted ${name}`);
        }
      });
    });
}

async function lagRows(client: Client, { group, members }: AnyGroup): Promise<Row[]> {
  const offsets = await groupOffsets(client, group);
  const readers = new Map(
    members.flatMap(({ clientId, clientHost, assignment }) =>
      assignment.map((partition) => [partitionName(partition), `${clientId}${clientHost}`] as const),
    ),
  );
  const ends = await client.admin.offsets(offsets.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })));
  return offsets.map(({ topic, partition, offset }, index) => ({
    topic,
    partition,
    offset,
    end: ends[index]!.offset,
    lag: Math.max(0, ends[index]!.offset - offset),
    reader: readers.get(partitionName({ topic, partition })) ?? null,
  }));
}

async function resetTargets(client: Client, topic: string, to: string) {
  const { partitions } = await client.admin.topic(topic);
  const place = parseStartPosition(to);
  const find = (at: OffsetSpec) => client.admin.offsets(partitions.map(({ partition }) => ({ topic, partition, at })));
  if (typeof place === 'number') {
    const [first, end] = await Promise.all([find('earliest'), find('latest')]);
    // Clamp like kafka-consumer-groups.sh, because an out-of-range offset would trigger the consumers' offset reset.
    return first.map(({ partition, offset }, index) => {
      return { topic, partition, offset: Math.min(Math.max(place, offset), end[index]!.offset) };
    });
  }
  const found = await find(place);
  // Fall back to the end offset if no record is that recent.
  const ends = found.some(({ offset }) => offset < 0) ? await find('latest') : found;
  return found.map(({ partition, offset }, index) => {
    return { topic, partition, offset: offset < 0 ? ends[index]!.offset : offset };
  });
}
