import { byTopic } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { GroupDescription, GroupMemberDescription } from '#client/groups.ts';
import { absent, columnWidth, tableRow } from './table.ts';

interface Column {
  readonly title: string;
  readonly min: number;
  readonly cell: (member: GroupMemberDescription) => string;
}

/** The lines of `--describe --members`. */
export function membersTable({ group, members, targetEpoch }: GroupDescription, isVerbose: boolean): string[] {
  const hasInstances = members.some(({ instanceId }) => instanceId !== null && instanceId !== '');
  // A group has members of both protocols while it migrates from classic to consumer.
  const isMixed = [true, false].every((kind) => members.some(({ isUpgraded }) => isUpgraded === kind));
  const columns: readonly Column[] = [
    { title: 'GROUP', min: 15, cell: () => group },
    { title: 'CONSUMER-ID', min: 15, cell: ({ memberId }) => memberId },
    ...(hasInstances ? [{ title: 'GROUP-INSTANCE-ID', min: 17, cell: instance }] : []),
    { title: 'HOST', min: 15, cell: ({ clientHost }) => clientHost },
    { title: 'CLIENT-ID', min: 15, cell: ({ clientId }) => clientId },
    { title: '#PARTITIONS', min: 15, cell: ({ assignment }) => String(assignment.length) },
    ...(isVerbose ? verboseColumns(targetEpoch) : []),
    ...(isVerbose && isMixed ? [upgradedColumn] : []),
  ];
  // As in Apache Kafka, a group's name affects the column widths only if it has members.
  const widths = columns.map((column) =>
    column === upgradedColumn ? 0 : columnWidth(members.map(column.cell), column.min),
  );
  const titles = columns.map(({ title }) => title);
  const lines = [titles, ...members.map((member) => columns.map(({ cell }) => cell(member)))];
  const end = isVerbose ? '' : ' ';
  return lines.map((cells) => tableRow(cells, widths) + end);
}

const instance: Column['cell'] = ({ instanceId }) => instanceId ?? '';

const verboseColumns = (targetEpoch: number | null): readonly Column[] => [
  { title: 'CURRENT-EPOCH', min: 15, cell: ({ epoch }) => String(epoch ?? absent) },
  { title: 'CURRENT-ASSIGNMENT', min: 20, cell: ({ assignment }) => assignmentText(assignment) },
  { title: 'TARGET-EPOCH', min: 15, cell: () => String(targetEpoch ?? absent) },
  { title: 'TARGET-ASSIGNMENT', min: 20, cell: ({ targetAssignment }) => assignmentText(targetAssignment) },
];
const upgradedColumn: Column = { title: 'UPGRADED', min: 0, cell: ({ isUpgraded }) => String(isUpgraded ?? absent) };

/** `orders:0,1;bills:2` */
export function assignmentText(partitions: readonly TopicPartition[]): string {
  if (partitions.length === 0) return absent;
  const numbers = (own: readonly TopicPartition[]) => own.map(({ partition }) => partition).sort((a, b) => a - b);
  const topics = [...byTopic(partitions)].sort(([a], [b]) => (a < b ? -1 : 1));
  return topics.map(([topic, own]) => `${topic}:${numbers(own).join(',')}`).join(';');
}
