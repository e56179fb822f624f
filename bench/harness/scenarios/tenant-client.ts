/**
 * A neighbouring tenant's topics and connections. The tenant runs on the main thread, separately from the measured
 * load.
 */

import { KnownCluster } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { headerFor, type PrebuiltBatch, PrebuiltBatches } from '../load/batches.ts';
import { produce } from '../load/produce-request.ts';
import { defaultWorkload, type LoadPartition, type Workload } from '../load/workload.ts';
import type { RoundContext, RoundPlan } from './round.ts';
import { RoundTopics } from './round-topics.ts';

const notIdempotent = { producerId: -1, producerEpoch: -1, sequence: -1 };

export interface TenantRound {
  readonly context: RoundContext;
  readonly plan: RoundPlan;
  readonly intensity: number;
  /** The tenant's maximum amount of work in this round, in the unit of its rate. */
  readonly amount: number;
}

/** All methods throw CommandError, KafkaError or NoResponse. */
export class TenantClient implements AsyncDisposable {
  readonly target: BenchTarget;
  readonly settings: ConnectSettings;
  readonly cluster: KnownCluster;
  readonly topics: RoundTopics;
  readonly warnings = new Set<string>();

  constructor(target: BenchTarget) {
    this.target = target;
    this.settings = {
      ...clientSettings(target.properties),
      clientId: 'millrace-bench-neighbour',
      bootstrap: target.bootstrap,
    };
    this.cluster = new KnownCluster(this.settings);
    this.topics = new RoundTopics(target);
  }

  /** Makes sure that its topics exist and have room for these bytes. Returns a full batch of the workload. */
  async prepare({ context, plan }: TenantRound, shape: Partial<Workload>, bytes: number): Promise<PrebuiltBatch> {
    const workload = {
      ...defaultWorkload,
      partitions: 6,
      ...shape,
      replicas: shape.replicas ?? plan.workload.replicas,
    };
    if (bytes * workload.replicas > this.target.disk.roundBytes) {
      throw new CommandError(
        `a tenant writes ${sizeText(bytes * workload.replicas)} in a round. Raise --max-disk, or lower --intensity.`,
      );
    }
    await this.topics.prepare(context, { workload, seconds: plan.seconds }, bytes);
    return (await PrebuiltBatches.build(workload)).take(Number.POSITIVE_INFINITY);
  }

  /** Operations use the partitions in turn. */
  partitionOf(operation: number): LoadPartition {
    return this.topics.partitions[operation % this.topics.partitions.length];
  }

  async write(
    partition: LoadPartition,
    prebuilt: PrebuiltBatch,
    cluster = this.cluster,
    producer = notIdempotent,
  ): Promise<void> {
    const header = headerFor(prebuilt, { ...producer, timestampMs: Date.now() });
    this.topics.bytes += prebuilt.bytes.length;
    await withRetries(
      async (isRetry) => {
        const settings = { acks: -1, timeoutMs: cluster.settings.requestTimeoutMs };
        const { codes } = await produce(
          await leaderOf(cluster, partition, isRetry),
          [{ partition, prebuilt, header }],
          settings,
        );
        throwIfError(codes[0], `producing to ${partition.topic}-${partition.partition}`);
      },
      { signal: this.cluster.signal },
    );
  }

  /** Returns the first batch at or after the offset. */
  read(from: LoadPartition, offset: number): Promise<Uint8Array> {
    const { topic, topicId, partition } = from;
    const topics = [{ topic, topicId, partitions: [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 }] }];
    return withRetries(
      async (isRetry) => {
        const response = await (await leaderOf(this.cluster, from, isRetry)).call(apiKey.Fetch, { topics });
        const data = response.responses[0]?.partitions[0];
        // The response to a throttled fetch is empty.
        throwIfError(
          response.errorCode || (data?.errorCode ?? errorCode.REQUEST_TIMED_OUT),
          `fetching from ${topic}-${partition}`,
        );
        if (!data.records?.length) throw new CommandError(`${topic}-${partition} has no record at offset ${offset}`);
        return data.records;
      },
      { signal: this.cluster.signal },
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.close();
  }
}

async function leaderOf(cluster: KnownCluster, partition: LoadPartition, isRetry: boolean) {
  if (isRetry) cluster.forgetTopic(partition.topic);
  return cluster.connections.to(await cluster.addressOf(await cluster.leaderOf(partition)));
}
