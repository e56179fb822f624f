/** `--list` and `--describe`. */
import type { Client } from '#client/client.ts';
import type { GroupDescription } from '#client/groups.ts';
import { describeShareGroup, type ShareOffset, shareGroupOffsets } from '#client/share-groups.ts';
import type { Output } from '#features/common/print-line.ts';
import { OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { assignmentText } from '../consumer-groups/members-table.ts';
import { absent, columnWidth, tableRow } from '../consumer-groups/table.ts';

/** A title, a minimum width and a cell getter. With `grows`, the column widens to fit its cells. */
export type Column<Row> = readonly [
  title: string,
  width: number,
  cell: (row: Row) => string | number | null,
  grows?: true,
];

const shareGroups = { type: 'share', states: ['Stable', 'Dead', 'Empty'] };

export function tableOf<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string {
  const cells = rows.map((row) => columns.map(([, , cell]) => String(cell(row) ?? absent)));
  const widths = columns.map(([, width, , grows], index) =>
    columnWidth(grows ? cells.map((row) => row[index]!) : [], width),
  );
  return [columns.map(([title]) => title), ...cells].map((row) => tableRow(row, widths)).join('\n');
}

/** The state of each group of a type, by name. */
export async function groupStates(client: Client, type = 'share'): Promise<Map<string, string>> {
  const groups = (await client.admin.listGroups()).visible.filter(({ groupType }) => groupType.toLowerCase() === type);
  return new Map(
    groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1)).map((each) => [each.groupId, each.groupState]),
  );
}

/** Throws OptionError for unknown states. */
export async function listGroupsInStates(
  client: Client,
  parsed: ParsedOptions,
  { say }: Output,
  { type, states } = shareGroups,
): Promise<void> {
  const text = parsed.value('state') ?? '';
  const asked = text === '' ? null : text.split(',').map((each) => each.trim().toLowerCase());
  if (asked?.some((each) => !states.some((state) => state.toLowerCase() === each))) {
    throw new OptionError(`Invalid state list '${text}'. Valid states are: ${states.join(', ')}`);
  }
  const groups = [...(await groupStates(client, type))].filter(
    ([, state]) => asked?.includes(state.toLowerCase()) ?? true,
  );
  const columns: Column<[string, string]>[] = [
    ['GROUP', 15, ([group]) => group, true],
    ['STATE', 0, ([, state]) => state],
  ];
  if (parsed.has('state')) say(tableOf(columns, groups));
  else for (const [group] of groups) say(group);
}

/** Nothing is printed unless all groups exist. Throws KafkaError. */
export async function describeShareGroups(
  client: Client,
  names: readonly string[],
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  const groups: GroupDescription[] = [];
  for (const name of names) groups.push(await describeShareGroup(client, name));
  const verbose = <Row>(...columns: Column<Row>[]): Column<Row>[] => (parsed.has('verbose') ? columns : []);
  for (const group of groups) {
    if (parsed.has('members') || parsed.has('state')) reportState(group, output);
    if (parsed.has('state')) output.say(`\n${stateTable(group, verbose)}`);
    else if (!parsed.has('members')) {
      output.say(`\n${offsetsTable(group.group, await shareGroupOffsets(client, group.group), verbose)}`);
    } else if (group.members.length > 0) output.say(`\n${shareMembersTable(group, verbose)}`);
  }
}

type Verbose = <Row>(...columns: Column<Row>[]) => Column<Row>[];

function reportState({ group, state }: GroupDescription, { say, warn }: Output): void {
  if (state === 'Dead') say(`\nError: Share group '${group}' does not exist.`);
  if (state === 'Empty') warn(`\nShare group '${group}' has no active members.`);
}

function stateTable(group: GroupDescription, verbose: Verbose): string {
  const { host, port, nodeId } = group.coordinator;
  const columns: Column<null>[] = [
    ['GROUP', 15, () => group.group, true],
    ['COORDINATOR (ID)', 25, () => `${host}:${port}  (${nodeId})`, true],
    ['STATE', 15, () => group.state],
    ...verbose(['GROUP-EPOCH', 12, () => group.epoch], ['ASSIGNMENT-EPOCH', 17, () => group.targetEpoch]),
    ['#MEMBERS', 0, () => group.members.length],
  ];
  return tableOf(columns, [null]);
}

function offsetsTable(group: string, offsets: readonly ShareOffset[], verbose: Verbose): string {
  if (offsets.length === 0) return `Share group '${group}' has no offset information.`;
  const columns: Column<ShareOffset>[] = [
    ['GROUP', 15, () => group, true],
    ['TOPIC', 15, ({ topic }) => topic, true],
    ['PARTITION', 10, ({ partition }) => partition],
    ...verbose<ShareOffset>(['LEADER-EPOCH', 13, ({ leaderEpoch }) => leaderEpoch]),
    ['START-OFFSET', 13, ({ startOffset }) => startOffset],
    ['LAG', 0, ({ lag }) => lag],
  ];
  return tableOf(columns, offsets);
}

function shareMembersTable({ group, members }: GroupDescription, verbose: Verbose): string {
  type Member = (typeof members)[number];
  const columns: Column<Member>[] = [
    ['GROUP', 15, () => group, true],
    ['CONSUMER-ID', 15, ({ memberId }) => memberId, true],
    ['HOST', 15, ({ clientHost }) => clientHost, true],
    ['CLIENT-ID', 15, ({ clientId }) => clientId, true],
    ['#PARTITIONS', 12, ({ assignment }) => assignment.length],
    ...verbose<Member>(['MEMBER-EPOCH', 13, ({ epoch }) => epoch]),
    ['ASSIGNMENT', 0, ({ assignment }) => (assignment.length === 0 ? '' : assignmentText(assignment))],
  ];
  return tableOf(
    columns,
    members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1)),
  );
}
