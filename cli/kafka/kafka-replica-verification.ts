/** `bin/kafka-replica-verification.sh`: compares the replicas of partitions until it is stopped. */
import type { Client } from '#client/client.ts';
import { NoResponse } from '#client/errors.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { fetchReplicas, type ReplicaFetchSettings } from '../kit/fetch-replicas.ts';
import { namePattern } from '../kit/name-pattern.ts';
import { type ParsedOptions, requireOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { withClient } from '../kit/with-client.ts';
import { OffsetMismatch, PartitionReplicas } from './replica-verification/partition-replicas.ts';

const program: OptionProgram = {
  summary: 'Compare the replicas of partitions, from now on or from an earlier time, until stopped.',
  options: [
    { name: 'broker-list', value: 'host:port', help: 'Brokers to connect to, separated by commas. Required.' },
    { name: 'topics-include', value: 'regex', help: 'The topics; all of them unless given.' },
    { name: 'time', value: 'ms', help: 'Where to begin: a time, -1 for now (the default) or -2 for the first record.' },
    { name: 'report-interval-ms', value: 'ms', help: 'The interval between progress reports (default: 30000).' },
    { name: 'fetch-size', value: 'bytes', help: 'The fetch size per partition (default: 1048576).' },
    { name: 'max-wait-ms', value: 'ms', help: 'How long a broker may wait for new records (default: 1000).' },
  ],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  requireOptions(options, 'broker-list');
  const settings = {
    maxWaitMs: options.integer('max-wait-ms') ?? 1000,
    maxBytes: options.integer('fetch-size') ?? 1_048_576,
    reportMs: options.integer('report-interval-ms') ?? 30_000,
  };
  const say = (text: string): void => {
    stdout.write(`${timeText(new Date())}: ${text}\n`);
  };
  return withClient({ bootstrap: options.value('broker-list') }, undefined, { stderr }, async (client) => {
    const partitions = await chosenPartitions(client, options);
    say('verification process is started');
    try {
      return await verify(client, partitions, settings, say);
    } catch (error) {
      if (!(error instanceof OffsetMismatch)) throw error;
      say(error.message);
      return 1;
    }
  });
};

/** Throws CommandError if no topic matches. */
async function chosenPartitions(client: Client, options: ParsedOptions): Promise<PartitionReplicas[]> {
  const pattern = namePattern(options.value('topics-include') ?? '.*');
  const { topics } = await client.call(apiKey.Metadata, { topics: null });
  const chosen = topics.filter(({ name, isInternal }) => !isInternal && name !== null && pattern.test(name));
  if (chosen.length === 0)
    throw new CommandError('No topics found. Either there are none, or --topics-include matches none.');
  const places = chosen.flatMap(({ name, topicId, partitions }) =>
    partitions.map(({ partitionIndex: partition, replicaNodes: replicas }) => {
      return { topic: name!, topicId, partition, replicas };
    }),
  );
  const at = offsetSpecOf(options.integer('time') ?? -1);
  const offsets = await client.admin.offsets(places.map(({ topic, partition }) => ({ topic, partition, at })));
  return places.map((place, index) => new PartitionReplicas({ ...place, offset: Math.max(0, offsets[index]!.offset) }));
}

function offsetSpecOf(time: number): OffsetSpec {
  if (time === -1) return 'latest';
  return time === -2 ? 'earliest' : { timestampMs: time };
}

/** Runs until interrupted. Throws OffsetMismatch or KafkaError. */
async function verify(
  client: Client,
  partitions: readonly PartitionReplicas[],
  settings: ReplicaFetchSettings & { readonly reportMs: number },
  say: (text: string) => void,
): Promise<never> {
  const brokers = [...new Set(partitions.flatMap(({ replicas }) => replicas))];
  let reportedAtMs = performance.now();
  for (;;) {
    const responses = await Promise.all(
      brokers.map((node) => {
        const own = partitions.filter(({ replicas }) => replicas.includes(node));
        return fetchReplicas(client, node, own, settings).catch((error: unknown) => {
          // The lag shows a broker that does not respond.
          if (error instanceof NoResponse) return null;
          throw error;
        });
      }),
    );
    for (const partition of partitions) {
      partition.compare(responses.flatMap((each) => each?.get(partition) ?? [])).forEach(say);
    }
    if (performance.now() - reportedAtMs <= settings.reportMs) continue;
    reportedAtMs = performance.now();
    const { lag, name, offset } = partitions.reduce((max, each) => (each.lag > max.lag ? each : max));
    say(`max lag is ${lag} for partition ${name} at offset ${offset} among ${partitions.length} partitions`);
  }
}

/** Formats a time in the local time zone: `2026-12-23 15:04:12,251`. */
function timeText(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000);
  return local.toISOString().replace('T', ' ').replace('.', ',').replace('Z', '');
}
