/** Shows topics with their partitions and configs. */

import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import type { DescribedPartition, DescribedTopic } from '#client/describe-topics.ts';
import { describeTopicById, describeTopics } from '#client/describe-topics.ts';
import { listReassignments, type OngoingReassignment } from '#client/reassignments.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import { isUuid } from '#engine/protocol/uuid.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { matchingTopics } from './matching-topics.ts';

/** The number of topics per DescribeConfigs request. */
const batchSize = 500;

type PartitionPredicate = (
  partition: DescribedPartition,
  move: OngoingReassignment | undefined,
  minInSyncReplicas: number,
) => boolean;

/** Options that show only the partitions with a given problem. */
const reports: Readonly<Record<string, PartitionPredicate>> = {
  'under-replicated-partitions': (partition, move) =>
    replicationFactor(partition, move) > partition.inSyncReplicas.length,
  'unavailable-partitions': ({ leader }) => leader < 0,
  'under-min-isr-partitions': ({ leader, inSyncReplicas }, _, min) => leader < 0 || inSyncReplicas.length < min,
  'at-min-isr-partitions': ({ inSyncReplicas }, _, min) => inSyncReplicas.length === min,
};

/** Throws CommandError or KafkaError. */
export async function describe(client: Client, options: ParsedOptions, write: (text: string) => void): Promise<void> {
  const tests = Object.entries(reports).flatMap(([name, test]) => (options.has(name) ? [test] : []));
  const moves = await listReassignments(client);
  let batch: DescribedTopic[] = [];
  const writeBatch = async (): Promise<void> => {
    const resources = batch.map(({ name }) => ({ type: resourceType.topic, name }));
    const configs = await describeConfigs(client, resources);
    write(batch.map((topic, index) => describeTopic(topic, configs[index]!, moves, tests, options)).join(''));
    batch = [];
  };
  for await (const topic of chosenTopics(client, options)) {
    batch.push(topic);
    if (batch.length === batchSize) await writeBatch();
  }
  await writeBatch();
}

async function* chosenTopics(client: Client, options: ParsedOptions): AsyncGenerator<DescribedTopic> {
  const id = options.value('topic-id');
  if (id !== undefined && !isUuid(id)) throw new CommandError(`'${id}' is not a topic id`);
  const pageSize = options.integer('partition-size-limit-per-response');
  if (id === undefined || id === zeroUuid) {
    const names = (await matchingTopics(client, options)).map(({ name }) => name);
    yield* describeTopics(client, names, pageSize);
    return;
  }
  const topic = await describeTopicById(client, id);
  if (topic !== null) yield topic;
  else if (!options.has('if-exists')) throw new CommandError(`TopicId '${id}' does not exist as expected`);
}

function describeTopic(
  { name, id, partitions }: DescribedTopic,
  configs: readonly DescribeConfigsResourceResult[],
  moves: ReadonlyMap<string, OngoingReassignment>,
  tests: readonly PartitionPredicate[],
  options: ParsedOptions,
): string {
  const moveOf = ({ partition }: DescribedPartition) => moves.get(`${name}-${partition}`);
  const own = configs
    .filter((config) => config.configSource !== configSource.default)
    .map((config) => `${config.name}=${config.value}`)
    .sort();
  const lines: string[] = [];
  if (tests.length === 0 && (own.length > 0 || !options.has('topics-with-overrides'))) {
    const factor = replicationFactor(partitions[0]!, moveOf(partitions[0]!));
    const counts = `PartitionCount: ${partitions.length}\tReplicationFactor: ${factor}`;
    lines.push(`Topic: ${name}\tTopicId: ${id}\t${counts}\tConfigs: ${own.join(',')}\n`);
  }
  if (options.has('topics-with-overrides')) return lines.join('');
  const minInSyncReplicas = Number(configs.find((config) => config.name === 'min.insync.replicas')?.value ?? 1);
  for (const partition of partitions) {
    const move = moveOf(partition);
    if (tests.length > 0 && !tests.some((test) => test(partition, move, minInSyncReplicas))) continue;
    lines.push(describePartition(name, partition, move));
  }
  return lines.join('');
}

/** Excludes the replicas that a reassignment is adding. */
function replicationFactor({ replicas }: DescribedPartition, move: OngoingReassignment | undefined): number {
  return move === undefined ? replicas.length : move.replicas.length - move.adding.length;
}

function describePartition(
  topic: string,
  described: DescribedPartition,
  move: OngoingReassignment | undefined,
): string {
  const { partition, leader, replicas, inSyncReplicas, eligibleLeaders, lastEligibleLeaders } = described;
  const fields = [
    `Topic: ${topic}`,
    `Partition: ${partition}`,
    `Leader: ${leader < 0 ? 'none' : leader}`,
    `Replicas: ${replicas.join(',')}`,
    `Isr: ${inSyncReplicas.join(',')}`,
    ...(move === undefined ? [] : [`Adding Replicas: ${move.adding.join(',')}`]),
    ...(move === undefined ? [] : [`Removing Replicas: ${move.removing.join(',')}`]),
    `Elr: ${eligibleLeaders?.join(',') ?? 'N/A'}`,
    `LastKnownElr: ${lastEligibleLeaders?.join(',') ?? 'N/A'}`,
  ];
  return `\t${fields.join('\t')}\n`;
}
