/** Creates, alters and deletes topics. */

import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { matchingTopics } from './matching-topics.ts';

/** The request timeout for topic changes. */
const waitMs = 30_000;
const highestReplicationFactor = 32_767;
const controller = { controller: true } as const;

/** Throws CommandError or KafkaError. */
export async function createTopic(client: Client, options: ParsedOptions, say: PrintLine): Promise<void> {
  const name = options.value('topic')!;
  const configs = parseConfigs(options.values('config'));
  if (/[._]/.test(name)) {
    say(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.",
    );
  }
  const partitions = options.integer('partitions');
  const replicationFactor = options.integer('replication-factor');
  if (partitions !== undefined && partitions < 1) throw new CommandError('The partitions must be greater than 0');
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > highestReplicationFactor)) {
    throw new CommandError(`The replication factor must be between 1 and ${highestReplicationFactor} inclusive`);
  }
  const assignment = options.value('replica-assignment');
  const placement =
    assignment === undefined
      ? { numPartitions: partitions ?? -1, replicationFactor: replicationFactor ?? -1 }
      : { numPartitions: -1, replicationFactor: -1, assignments: toAssignments(parseAssignment(assignment)) };
  const request = { topics: [{ name, configs, ...placement }], timeoutMs: waitMs };
  const { topics } = await client.call(apiKey.CreateTopics, request, controller);
  const [response] = topics;
  if (response?.errorCode === errorCode.TOPIC_ALREADY_EXISTS && options.has('if-not-exists')) return;
  for (const each of topics) throwIfError(each.errorCode, `topic ${name}`, each.errorMessage);
  say(`Created topic ${name}.`);
}

function toAssignments(assignment: readonly (readonly number[])[]) {
  return assignment.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] }));
}

function parseConfigs(texts: readonly string[]): { name: string; value: string }[] {
  const configs = new Map<string, string>();
  for (const text of texts) {
    const [name, value, ...more] = text.split('=');
    if (value === undefined || value === '' || more.length > 0) {
      throw new CommandError(
        'requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".',
      );
    }
    configs.set(name!.trim(), value.trim());
  }
  return [...configs].map(([name, value]) => ({ name, value }));
}

/** Adds partitions. Throws CommandError or KafkaError. */
export async function alterTopics(client: Client, options: ParsedOptions): Promise<void> {
  const count = options.integer('partitions')!;
  const assignment = options.value('replica-assignment');
  const matching = await matchingTopics(client, options);
  if (matching.length === 0) return;
  const all = assignment === undefined ? null : parseAssignment(assignment);
  const topics = matching.map(({ name, partitions }) => {
    const added = all?.slice(partitions.length).map((brokerIds) => ({ brokerIds: [...brokerIds] }));
    return { name, count, assignments: added ?? null };
  });
  const { results } = await client.call(apiKey.CreatePartitions, { topics, timeoutMs: waitMs }, controller);
  throwFirstError(results);
}

/** Throws CommandError or KafkaError. */
export async function deleteTopics(client: Client, options: ParsedOptions): Promise<void> {
  const topics = (await matchingTopics(client, options)).map(({ name }) => ({ name }));
  if (topics.length === 0) return;
  const { responses } = await client.call(apiKey.DeleteTopics, { topics, timeoutMs: waitMs }, controller);
  throwFirstError(responses);
}

interface TopicResult {
  readonly name: string | null;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

function throwFirstError(results: readonly TopicResult[]): void {
  const refused = results.find((each) => each.errorCode !== 0);
  if (refused !== undefined) throw new KafkaError(refused.errorCode, `topic ${refused.name}`, refused.errorMessage);
}

/** Reads `1:2,2:3`: the brokers of partition 0, of partition 1 and so on. Throws CommandError. */
function parseAssignment(text: string): number[][] {
  const partitions = text.split(',').map((brokers) => brokers.split(':').map(parseId));
  for (const [partition, brokers] of partitions.entries()) {
    const twice = duplicatesOf(brokers);
    if (twice.length > 0) {
      throw new CommandError(`Partition replica lists may not contain duplicate entries: ${twice.join(',')}`);
    }
    if (brokers.length !== partitions[0]!.length) {
      throw new CommandError(`Partition ${partition} has different replication factor: [${brokers.join(', ')}]`);
    }
  }
  return partitions;
}

function parseId(text: string): number {
  const trimmed = text.trim();
  if (!/^[+-]?\d{1,9}$/.test(trimmed)) throw new CommandError(`For input string: "${trimmed}"`);
  return Number(trimmed);
}
