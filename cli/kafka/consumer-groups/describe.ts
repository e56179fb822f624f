/** `--describe`: offsets and lag, members, or state and coordinator of groups. */
import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { describeGroup, type GroupDescription, type GroupOffset, groupOffsets } from '#client/groups.ts';
import type { Output } from '#features/common/print-line.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { membersTable } from './members-table.ts';
import { absent, columnWidth, tableRow } from './table.ts';

/** The number of groups described concurrently. */
const groupsAtOnce = 16;

/** Throws KafkaError. */
export async function describeGroups(
  client: Client,
  groups: readonly string[],
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  const isVerbose = parsed.has('verbose');
  const names = [...new Set(groups)].sort();
  const tables: (() => void)[] = [];
  for (let at = 0; at < names.length; at += groupsAtOnce) {
    const some = names.slice(at, at + groupsAtOnce).map(async (name) => {
      const group = await describeGroup(client, name);
      if (parsed.has('members')) return () => showMembers(group, isVerbose, output);
      if (parsed.has('state')) return () => showState(group, isVerbose, output);
      const rows = await offsetRows(client, group);
      return () => showOffsets(group, rows, isVerbose, output);
    });
    tables.push(...(await Promise.all(some)));
  }
  for (const show of tables) show();
}

/** Prints a note about the group's state. Returns false if the group no longer exists. */
function reportState({ group, state }: GroupDescription, { say, warn }: Output): boolean {
  if (state === 'Dead') say(`\nError: Consumer group '${group}' does not exist.`);
  else if (state === 'Empty') warn(`\nConsumer group '${group}' has no active members.`);
  else if (state !== 'Stable') warn(`\nWarning: Consumer group '${group}' is rebalancing.`);
  return state !== 'Dead';
}

function showMembers(group: GroupDescription, isVerbose: boolean, output: Output): void {
  reportState(group, output);
  output.say(`\n${membersTable(group, isVerbose).join('\n')}`);
}

function showState(group: GroupDescription, isVerbose: boolean, output: Output): void {
  if (!reportState(group, output)) return;
  const { coordinator, epoch, targetEpoch, members } = group;
  const address = `${coordinator.host}:${coordinator.port}  (${coordinator.nodeId})`;
  const epochs = isVerbose ? { 'GROUP-EPOCH': epoch ?? absent, 'TARGET-ASSIGNMENT-EPOCH': targetEpoch ?? absent } : {};
  const cells = {
    GROUP: group.group,
    'COORDINATOR (ID)': address,
    'ASSIGNMENT-STRATEGY': group.assignor || absent,
    STATE: group.state,
    ...epochs,
    '#MEMBERS': members.length,
  };
  const widths = [columnWidth([group.group]), columnWidth([address], 25), 20, 20, ...(isVerbose ? [15, 25] : [])];
  output.say(`\n${tableRow(Object.keys(cells), widths)}\n${tableRow(Object.values(cells), widths)}`);
}

interface OffsetRow extends TopicPartition {
  readonly leaderEpoch: number | null;
  readonly offset: number | null;
  readonly logEnd: number | null;
  readonly member: { readonly memberId: string; readonly clientHost: string; readonly clientId: string };
}

const nobody: OffsetRow['member'] = { memberId: absent, clientHost: absent, clientId: absent };

/** Partitions by member, largest assignment first, followed by unassigned partitions with committed offsets. */
async function offsetRows(client: Client, { group, members }: GroupDescription): Promise<OffsetRow[]> {
  const committed = new Map((await groupOffsets(client, group)).map((each) => [partitionName(each), each]));
  const owned = members
    .filter(({ assignment }) => assignment.length > 0)
    .toSorted((a, b) => b.assignment.length - a.assignment.length)
    .flatMap((member) => member.assignment.toSorted(byName).map((partition) => ({ partition, member })));
  const assigned = new Set(owned.map(({ partition }) => partitionName(partition)));
  const left = [...committed.values()].filter((each) => !assigned.has(partitionName(each)));
  const all = [...owned, ...left.map((partition: TopicPartition) => ({ partition, member: nobody }))];
  const ends = await client.admin.tryOffsets(
    all.map(({ partition: { topic, partition } }) => ({ topic, partition, at: 'latest' })),
  );
  return all.map(({ partition: { topic, partition }, member }, index) => {
    const end = ends[index]!;
    const own: GroupOffset | undefined = committed.get(partitionName({ topic, partition }));
    return {
      topic,
      partition,
      member,
      leaderEpoch: own?.leaderEpoch ?? null,
      offset: own?.offset ?? null,
      logEnd: isError(end) ? null : end.offset,
    };
  });
}

function byName(a: TopicPartition, b: TopicPartition): number {
  if (a.topic === b.topic) return a.partition - b.partition;
  return a.topic < b.topic ? -1 : 1;
}

function showOffsets(group: GroupDescription, rows: readonly OffsetRow[], isVerbose: boolean, output: Output): void {
  if (!reportState(group, output) || rows.length === 0) return;
  const epoch = (cell: string | number): (string | number)[] => (isVerbose ? [cell] : []);
  const widths = [
    columnWidth([group.group]),
    columnWidth(rows.map(({ topic }) => topic)),
    10,
    ...(isVerbose ? [15] : []),
    ...[15, 15, 15],
    columnWidth(rows.map(({ member }) => member.memberId)),
    columnWidth(rows.map(({ member }) => member.clientHost)),
  ];
  const titles = ['GROUP', 'TOPIC', 'PARTITION', ...epoch('LEADER-EPOCH'), 'CURRENT-OFFSET', 'LOG-END-OFFSET', 'LAG'];
  const lines = rows.map(({ topic, partition, leaderEpoch, offset, logEnd, member }) => [
    ...[group.group, topic, partition, ...epoch(leaderEpoch ?? absent), offset ?? absent, logEnd ?? absent],
    offset === null || logEnd === null ? absent : logEnd - offset,
    ...[member.memberId, member.clientHost, member.clientId],
  ]);
  const table = [[...titles, 'CONSUMER-ID', 'HOST', 'CLIENT-ID'], ...lines];
  output.say(`\n${table.map((cells) => tableRow(cells, widths)).join('\n')}`);
}
