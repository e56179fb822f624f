/** Reads the replicas for `millrace scrub run --compare-replicas`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { byTopic, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { specialTimestamps } from '#client/list-offsets.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { failureText } from '#features/health/scrub-texts.ts';
import { fetchReplicas } from '../../kit/fetch-replicas.ts';
import type { Context } from '../context.ts';
import { reportComparisons } from './comparison-report.ts';
import { ConsumerResults, maxTrackedRecords } from './consumer-results.ts';
import { errorText, ReplicaComparison } from './replica-comparison.ts';
import { progressMs, type ScrubOptions } from './run.ts';

/** Together, these limit the memory for responses to about 32 MiB times the replication factor. */
const partitionsPerFetch = 32;
const fetchSettings = { maxWaitMs: 100, maxBytes: 1024 * 1024 };
/** A replica that lags or fails is given up after this many passes in which no partition has advanced. */
const maxIdlePasses = 5;
const pauseMs = 1000;
const omitted = 'Its response omits the partition.';

export async function compareReplicas(client: Client, options: ScrubOptions, context: Context): Promise<void> {
  const comparisons = await chosenPartitions(client, options);
  await new ReplicaReader(client, options, context).compareAll(comparisons);
  reportComparisons(comparisons, options.format, context);
}

async function chosenPartitions(client: Client, { topic, broker }: ScrubOptions): Promise<ReplicaComparison[]> {
  const named = topic === undefined ? null : [...new Set(topic)].map((name) => ({ name }));
  const { topics, brokers } = await client.call(apiKey.Metadata, { topics: named, allowAutoTopicCreation: false });
  const running = new Set(brokers.map(({ nodeId }) => nodeId));
  const uncompacted = await uncompactedTopics(
    client,
    topics.flatMap(({ errorCode, name }) => (errorCode === 0 ? [name!] : [])),
  );
  const budget = { left: maxTrackedRecords };
  const comparisons: ReplicaComparison[] = [];
  for (const { errorCode, name, topicId, partitions } of topics) {
    throwIfError(errorCode, `topic ${name}`);
    for (const { partitionIndex: partition, leaderId: leader, replicaNodes: replicas, isrNodes: isr } of partitions) {
      if (replicas.length < 2 || (broker !== undefined && !replicas.includes(broker))) continue;
      const results = uncompacted.has(name!) ? undefined : new ConsumerResults(budget);
      const comparison = new ReplicaComparison({ topic: name!, topicId, partition, leader, replicas, isr }, results);
      for (const id of replicas) if (!running.has(id)) comparison.giveUp(id, 'It is down.');
      comparisons.push(comparison);
    }
  }
  if (comparisons.length > 0) return comparisons;
  throw new CommandError('Nothing was compared, because no selected partition that you may describe has two replicas.');
}

/** A topic whose configs this user may not describe is taken for a compacted one. */
async function uncompactedTopics(client: Client, names: readonly string[]): Promise<Set<string>> {
  const resources = names.map((resourceName) => ({
    resourceType: resourceType.topic,
    resourceName,
    configurationKeys: ['cleanup.policy'],
  }));
  const { results } = await client.call(apiKey.DescribeConfigs, { resources });
  const uncompacted = results.filter(({ configs }) =>
    configs.some(({ value }) => value?.includes('compact') === false),
  );
  return new Set(uncompacted.map(({ resourceName }) => resourceName));
}

class ReplicaReader {
  private readonly client: Client;
  private readonly bytesPerSecond: number | undefined;
  private readonly context: Context;
  /** The client has already retried these brokers, so they are not asked again for each partition. */
  private readonly failures = new Map<number, string>();
  private readBytes = 0;
  private shownMs = performance.now();

  constructor(client: Client, { throttle }: ScrubOptions, context: Context) {
    this.client = client;
    this.bytesPerSecond = throttle;
    this.context = context;
  }

  async compareAll(comparisons: readonly ReplicaComparison[]): Promise<void> {
    let idlePasses = 0;
    for (let pending = comparisons; pending.length > 0; pending = pending.filter(({ isDone }) => !isDone)) {
      if (idlePasses > 0) await sleep(pauseMs);
      const before = pending.map(({ offset }) => offset);
      for (let at = 0; at < pending.length; at += partitionsPerFetch) {
        await this.advance(pending.slice(at, at + partitionsPerFetch));
      }
      for (const each of pending) if (each.mayNeedOwnFetch) await this.advance([each]);
      idlePasses = pending.some(({ offset }, at) => offset > before[at]) ? 0 : idlePasses + 1;
      if (idlePasses < maxIdlePasses) continue;
      for (const each of pending) each.giveUpObstacles();
      for (const each of pending) each.finishIfDone();
      idlePasses = 0;
    }
  }

  /** Compares as far as possible. It looks up the offsets each time, because retention may have passed a comparison. */
  private async advance(group: readonly ReplicaComparison[]): Promise<void> {
    const logOf = await this.askBrokers(group, 'brokers', (broker, own) => this.localLogs(broker, own));
    for (const each of group) each.onOffsets((broker) => logOf(broker, each));
    for (;;) {
      const ready = group.filter(({ sources }) => sources.length > 0);
      for (const each of group) each.finishIfDone();
      if (ready.length === 0) return;
      const responseOf = await this.askBrokers(ready, 'sources', (broker, own) => this.fetch(broker, own));
      for (const each of ready) {
        try {
          each.onFetched((broker) => responseOf(broker, each));
        } catch (error) {
          for (const broker of each.brokers) each.giveUp(broker, failureText(error));
        }
      }
      if (performance.now() - this.shownMs < progressMs) continue;
      this.shownMs = performance.now();
      this.context.streams.stderr.write(`Read ${sizeText(this.readBytes)}, now in ${partitionName(ready[0].place)}.\n`);
    }
  }

  /** `ask` returns a result for each of a broker's partitions. Resolves to a lookup of the results and failures. */
  private async askBrokers<Result>(
    group: readonly ReplicaComparison[],
    which: 'brokers' | 'sources',
    ask: (broker: number, own: readonly ReplicaComparison[]) => Promise<(Result | undefined)[]>,
  ): Promise<(broker: number, comparison: ReplicaComparison) => Result | string> {
    const results = new Map<number, Map<ReplicaComparison, Result | undefined>>();
    const brokers = new Set(group.flatMap((each) => each[which]).filter((broker) => !this.failures.has(broker)));
    const asked = [...brokers].map((broker) => {
      const own = group.filter((each) => each[which].includes(broker));
      return ask(broker, own).then(
        (found) => results.set(broker, new Map(own.map((each, at) => [each, found[at]]))),
        (error: unknown) => this.failures.set(broker, failureText(error)),
      );
    });
    await Promise.all(asked);
    return (broker, comparison) => results.get(broker)?.get(comparison) ?? this.failures.get(broker) ?? omitted;
  }

  private async localLogs(node: number, own: readonly ReplicaComparison[]) {
    const places = own.map(({ place }) => place);
    const lookUp = async (timestamp: number) => {
      const topics = [...byTopic(places)].map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, timestamp: BigInt(timestamp) })),
      }));
      const response = await this.client.call(apiKey.ListOffsets, { replicaId: readerId.comparer, topics }, { node });
      return places.map(({ topic, partition }) =>
        response.topics
          .find(({ name }) => name === topic)
          ?.partitions.find((each) => each.partitionIndex === partition),
      );
    };
    const starts = await lookUp(specialTimestamps['earliest-local']);
    return (await lookUp(specialTimestamps.latest)).map((end, at) => {
      const start = starts[at];
      if (start === undefined || end === undefined) return undefined;
      const code = start.errorCode || end.errorCode;
      return code === 0 ? { startOffset: Number(start.offset), endOffset: Number(end.offset) } : errorText(code);
    });
  }

  private async fetch(broker: number, own: readonly ReplicaComparison[]) {
    const positions = own.map(({ place, offset }) => ({ ...place, offset }));
    const found = await fetchReplicas(this.client, broker, positions, fetchSettings);
    const bytes = found.values().reduce((sum, { records }) => sum + records.length, 0);
    this.readBytes += bytes;
    if (this.bytesPerSecond !== undefined) await sleep((1000 * bytes) / this.bytesPerSecond);
    return positions.map((position) => found.get(position));
  }
}
