/** `--describe`: lag, members, state or topology of streams groups. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { findCoordinator, groupOffsets } from '#client/groups.ts';
import { describeStreamsGroup, partitionsOfTasks } from '#client/streams-groups.ts';
import type { Assignment, DescribedGroup, Member } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Output } from '#features/common/print-line.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { type Column, tableOf } from '../share-groups/describe.ts';
import { topologyText } from './topology-text.ts';

/** Returns the exit status. Throws KafkaError. */
export async function describeStreamsGroups(
  client: Client,
  names: readonly string[],
  parsed: ParsedOptions,
  { say }: Output,
): Promise<number> {
  const isVerbose = parsed.has('verbose');
  let status = 0;
  for (const name of names) {
    const group = await describeStreamsGroup(client, name, { withDescription: parsed.has('topology') });
    if (parsed.has('topology')) {
      const { topologyDescription: description } = group;
      if (description === null) status = 1;
      say(
        description
          ? topologyText(description)
          : `\nError: No topology description is stored for streams group '${name}'.`,
      );
    } else if (parsed.has('state')) {
      if (group.groupState === 'Empty') say(`\nError: Streams group '${name}' has no active members.`);
      say(await stateTable(client, group, isVerbose));
    } else if (group.members.length > 0) {
      say(parsed.has('members') ? membersTable(group, isVerbose) : await lagTable(client, group, isVerbose));
    }
  }
  return status;
}

const groupColumn = ({ groupId }: DescribedGroup): Column<unknown> => ['GROUP', 15, () => groupId, true];
const columnsIf = <Row>(isShown: boolean, ...columns: Column<Row>[]): Column<Row>[] => (isShown ? columns : []);

async function stateTable(client: Client, group: DescribedGroup, isVerbose: boolean): Promise<string> {
  const { host, port, nodeId } = await findCoordinator(client, group.groupId);
  const columns: Column<unknown>[] = [
    groupColumn(group),
    ['COORDINATOR (ID)', 25, () => `${host}:${port} (${nodeId})`, true],
    ['ASSIGNOR', 15, () => group.assignorName ?? '', true],
    ['STATE', 25, () => group.groupState],
    ...columnsIf(isVerbose, ['GROUP-EPOCH', 15, () => group.groupEpoch], targetEpochColumn(group)),
    ['#MEMBERS', 0, () => group.members.length],
  ];
  return tableOf(columns, [group]);
}

const targetEpochColumn = (group: DescribedGroup): Column<unknown> => [
  'TARGET-ASSIGNMENT-EPOCH',
  25,
  () => group.assignmentEpoch,
];

function membersTable(group: DescribedGroup, isVerbose: boolean): string {
  const columns: Column<Member>[] = [
    groupColumn(group),
    // Apache Kafka's command puts no space after this column.
    ...columnsIf(isVerbose, targetEpochColumn(group), ['TOPOLOGY-EPOCH', 14, () => group.topology?.epoch ?? null]),
    ['MEMBER', 15, ({ memberId }) => memberId, true],
    ...columnsIf<Member>(
      isVerbose,
      ['MEMBER-PROTOCOL', 15, ({ isClassic }) => (isClassic ? 'classic' : 'streams')],
      ['MEMBER-EPOCH', 15, ({ memberEpoch }) => memberEpoch],
    ),
    ['PROCESS', 15, ({ processId }) => processId, true],
    ['CLIENT-ID', 15, ({ clientId }) => clientId, true],
    [
      'ASSIGNMENTS',
      0,
      (each) => tasksText(each.assignment, '') + (isVerbose ? tasksText(each.targetAssignment, 'TARGET-') : ''),
    ],
  ];
  return tableOf(columns, group.members);
}

function tasksText({ activeTasks: ACTIVE, standbyTasks: STANDBY, warmupTasks: WARMUP }: Assignment, prefix: string) {
  return Object.entries({ ACTIVE, STANDBY, WARMUP })
    .filter(([, tasks]) => tasks.length > 0)
    .map(
      ([role, tasks]) =>
        `${prefix}${role}: ${tasks.map((each) => `${each.subtopologyId}:[${each.partitions}]; `).join('')}`,
    )
    .join('');
}

/** The lag of the active tasks' partitions. Without a committed offset, all of a partition's records count as lag. */
async function lagTable(client: Client, group: DescribedGroup, isVerbose: boolean): Promise<string> {
  const partitions = group.members
    .flatMap(({ assignment }) => partitionsOfTasks(group, assignment.activeTasks))
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  // Topics of one subtopology may have different numbers of partitions.
  const sizes = new Map(
    (await client.admin.listTopics()).visible.map((topic) => [topic.name, topic.partitions.length]),
  );
  const read = partitions.filter(({ topic, partition }) => partition < (sizes.get(topic) ?? 0));
  const at = (place: 'earliest' | 'latest') => client.admin.offsets(read.map((each) => ({ ...each, at: place })));
  const [starts, ends, offsets] = await Promise.all([
    at('earliest'),
    at('latest'),
    groupOffsets(client, group.groupId),
  ]);
  const byName = new Map(offsets.map((each) => [partitionName(each), each]));
  const rows = read.map((each, index) => {
    return {
      ...each,
      start: starts[index]!.offset,
      end: ends[index]!.offset,
      committed: byName.get(partitionName(each)),
    };
  });
  const columns: Column<(typeof rows)[number]>[] = [
    groupColumn(group),
    ['TOPIC', 15, ({ topic }) => topic, true],
    ['PARTITION', 10, ({ partition }) => partition],
    ...columnsIf<(typeof rows)[number]>(
      isVerbose,
      ['CURRENT-OFFSET', 15, ({ committed }) => committed?.offset ?? null],
      ['LEADER-EPOCH', 15, ({ committed }) => committed?.leaderEpoch ?? null],
      ['LOG-END-OFFSET', 15, ({ end }) => end],
    ),
    ['OFFSET-LAG', isVerbose ? 15 : 0, ({ start, end, committed }) => end - (committed?.offset ?? start)],
  ];
  return tableOf(columns, rows);
}
