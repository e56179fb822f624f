/** Reassignment plan files. */
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { CommandError } from '#features/common/command-error.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import { JsonFields, parseJson } from '../../kit/json-fields.ts';

export interface PartitionAssignment extends TopicPartition {
  /** Node ids, the preferred leader first. */
  readonly replicas: readonly number[];
  /** The log directory of each replica; `any` leaves it to the broker. */
  readonly directories: readonly string[];
}

export const anyDirectory = 'any';

/** Sorted by topic and partition. The last entry of a duplicated partition wins. Throws CommandError. */
export function parsePlan(text: string): PartitionAssignment[] {
  const partitions = new Map(readPartitions(text).map((each) => [partitionName(each), each]));
  return [...partitions.values()].sort(comparePartitions);
}

/** Like `parsePlan`, but rejects plans that cannot be executed. Throws CommandError. */
export function parsePlanToExecute(text: string): PartitionAssignment[] {
  const partitions = readPartitions(text);
  if (partitions.length === 0) throw new CommandError('Partition reassignment list cannot be empty');
  if (partitions.some(({ replicas }) => replicas.length === 0)) {
    throw new CommandError('Partition replica list cannot be empty');
  }
  const twice = duplicatesOf(partitions.map(partitionName));
  if (twice.length > 0) {
    throw new CommandError(`Partition reassignment contains duplicate topic partitions: ${twice.join(',')}`);
  }
  const problems = partitions.flatMap((each) => {
    const brokers = duplicatesOf(each.replicas);
    return brokers.length === 0 ? [] : `${partitionName(each)} contains multiple entries for ${brokers.join(',')}`;
  });
  if (problems.length > 0) {
    throw new CommandError(`Partition replica lists may not contain duplicate entries: ${problems.join('. ')}`);
  }
  return partitions.sort(comparePartitions);
}

function readPartitions(text: string): PartitionAssignment[] {
  const file = readVersion1(text);
  return !file.has('partitions') ? [] : file.objects('partitions').map(readPartition);
}

function readPartition(fields: JsonFields): PartitionAssignment {
  const replicas = fields.integers('replicas');
  const directories = fields.has('log_dirs') ? fields.strings('log_dirs') : replicas.map(() => anyDirectory);
  const placed = { topic: fields.string('topic'), partition: fields.integer('partition'), replicas, directories };
  if (replicas.length === directories.length) return placed;
  const both = `replicas list [${replicas.join(', ')}] is different from size of log dirs list [${directories.join(', ')}]`;
  throw new CommandError(`Size of ${both} for partition ${partitionName(placed)}`);
}

function readVersion1(text: string): JsonFields {
  const file = new JsonFields(parseJson(text));
  const version = file.has('version') ? file.integer('version') : 1;
  if (version !== 1) throw new CommandError(`Not supported version field value ${version}`);
  return file;
}

/** Names of the topics to move. Throws CommandError. */
export function parseTopics(text: string): string[] {
  const file = readVersion1(text);
  const topics = !file.has('topics') ? [] : file.objects('topics').map((each) => each.string('topic'));
  const twice = duplicatesOf(topics);
  if (twice.length === 0) return topics.sort();
  throw new CommandError(`List of topics to reassign contains duplicate entries: [${twice.join(', ')}]`);
}

/** In the form that `--reassignment-json-file` takes. */
export function planText(partitions: readonly PartitionAssignment[]): string {
  const rows = partitions.map(({ topic, partition, replicas, directories }) => {
    return { topic, partition, replicas, log_dirs: directories };
  });
  return JSON.stringify({ version: 1, partitions: rows });
}

function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}
