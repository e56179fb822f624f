/** Reassignment plan files. */
import * as v from 'valibot';
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { CommandError } from '#features/common/command-error.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import { integer, list, object, parseJson, string, version } from '../../kit/json-fields.ts';

export interface PartitionAssignment extends TopicPartition {
  /** Node ids, the preferred leader first. */
  readonly replicas: readonly number[];
  /** The log directory of each replica; `any` leaves it to the broker. */
  readonly directories: readonly string[];
}

export const anyDirectory = 'any';

const plannedPartition = object({
  replicas: list(integer),
  log_dirs: v.optional(list(string)),
  topic: string,
  partition: integer,
});
const planFile = object({ version, partitions: v.optional(list(plannedPartition), []) });
const topicsFile = object({ version, topics: v.optional(list(object({ topic: string })), []) });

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
  return parseJson(planFile, text).partitions.map(readPartition);
}

function readPartition({
  topic,
  partition,
  replicas,
  log_dirs,
}: v.InferOutput<typeof plannedPartition>): PartitionAssignment {
  const directories = log_dirs ?? replicas.map(() => anyDirectory);
  const placed = { topic, partition, replicas, directories };
  if (replicas.length === directories.length) return placed;
  const both = `replicas list [${replicas.join(', ')}] is different from size of log dirs list [${directories.join(', ')}]`;
  throw new CommandError(`Size of ${both} for partition ${partitionName(placed)}`);
}

/** Names of the topics to move. Throws CommandError. */
export function parseTopics(text: string): string[] {
  const topics = parseJson(topicsFile, text).topics.map(({ topic }) => topic);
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
