import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { countUnderReplicated } from '#client/under-replicated.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { keyAndValue } from '#features/common/text/key-and-value.ts';
import { deadLetterWarnings } from '#features/dead-letters/topics.ts';
import { type Context, collect, type Row, wholeNumber } from '../context.ts';
import { addReplicasCommand } from './add-replicas.ts';

interface CreateOptions {
  readonly partitions?: number;
  readonly replicas?: number;
  readonly config?: readonly string[];
}

const requestWaitMs = 30_000;

export function addTopic(program: Command, context: Context): void {
  const topic = program.command('topic').description('manage topics');

  topic
    .command('list')
    .description('list topics')
    .option('--internal', 'include internal topics')
    .action(async ({ internal = false }: { internal?: boolean }, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        const { visible: topics, gaps } = await client.admin.listTopics();
        context.reportGaps(await gaps());
        const shown = topics.filter(({ isInternal }) => internal || !isInternal);
        const underReplicated = await countUnderReplicated(client, shown);
        context.print(
          shown.map((each) => topicRow(each, underReplicated.get(each.name)!)),
          format,
        );
      });
    });

  topic
    .command('create <name>')
    .description('create a topic')
    .option('-p, --partitions <count>', 'the partition count (default: num.partitions)', wholeNumber(1))
    .option('-r, --replicas <count>', 'the replication factor (default: up to three)', wholeNumber(1, 0x7fff))
    .option('-c, --config <key=value>', 'a topic config; repeatable', collect)
    .action(async (name: string, options: CreateOptions, command: Command) => {
      const configs = Object.fromEntries((options.config ?? []).map(keyAndValue));
      await context.withClient(command, async (client) => {
        await client.admin.createTopic({
          name,
          configs,
          ...(options.partitions === undefined ? {} : { partitions: options.partitions }),
          ...(options.replicas === undefined ? {} : { replicationFactor: options.replicas }),
        });
      });
      context.say(`created ${name}`);
    });

  topic
    .command('describe <name>')
    .description('show the leader, replicas, ISR and offsets of each partition')
    .action(async (name: string, _options: object, command: Command) => {
      await context.withClient(command, async (client, { format }) => {
        context.print(await partitionRows(client, await client.admin.topic(name)), format);
      });
    });

  addPartitionsCommand(topic, context);
  addReplicasCommand(topic, context);

  topic
    .command('delete <names...>')
    .description('delete topics and all their records')
    .action(async (names: string[], _options: object, command: Command) => {
      await context.withClient(command, async (client) => {
        for (const name of names) {
          await client.admin.deleteTopic(name);
          context.say(`deleted ${name}`);
        }
        for (const text of await deadLetterWarnings(client, names)) context.streams.stderr.write(`warning: ${text}\n`);
      });
    });
}

function addPartitionsCommand(topic: Command, context: Context): void {
  topic
    .command('add-partitions <name>')
    .description('increase the partition count; keys may then map to different partitions')
    .requiredOption('-p, --partitions <count>', 'the new total partition count', wholeNumber(1))
    .action(async (name: string, { partitions: count }: { partitions: number }, command: Command) => {
      await context.withClient(command, async (client) => {
        const request = { topics: [{ name, count, assignments: null }], timeoutMs: requestWaitMs, validateOnly: false };
        const { results } = await client.call(apiKey.CreatePartitions, request, { controller: true });
        for (const each of results) throwIfError(each.errorCode, `topic ${name}`, each.errorMessage);
      });
      context.say(`${name} has ${count} partitions`);
    });
}

function topicRow({ name, partitions }: KnownTopic, underReplicated: number): Row {
  return {
    topic: name,
    partitions: partitions.length,
    replicas: partitions.reduce((max, { replicas }) => Math.max(max, replicas.length), 0),
    underReplicated,
    offline: partitions.filter(({ leader }) => leader < 0).length,
  };
}

async function partitionRows(client: Client, { name, partitions }: KnownTopic): Promise<Row[]> {
  const led = partitions.filter(({ leader }) => leader >= 0);
  const places = (['earliest', 'latest'] as const).map((at) =>
    client.admin.offsets(led.map(({ partition }) => ({ topic: name, partition, at }))),
  );
  const [first, end] = (await Promise.all(places)).map((found) => {
    return new Map(found.map(({ partition, offset }) => [partition, offset]));
  });
  return partitions.map(({ partition, leader, replicas, inSyncReplicas }) => ({
    partition,
    leader: leader < 0 ? null : leader,
    replicas,
    inSync: inSyncReplicas,
    firstOffset: first!.get(partition) ?? null,
    endOffset: end!.get(partition) ?? null,
  }));
}
