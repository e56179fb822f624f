/** The part of scrubbing that runs on the shard that owns a replica. */

import { countdown } from '../base/countdown.ts';
import { DiskError } from '../base/disk.ts';
import { pause } from '../base/pause.ts';
import type { Slices } from '../base/slices.ts';
import type { PartitionItem } from '../broker/partition-requests.ts';
import { LogError } from '../log/common/log-error.ts';
import type { ScrubbedSegment, VerifySegment } from '../log/scrub/verification.ts';
import type { OffsetSpan } from '../log/segments/corrupt-ranges.ts';
import { readerId } from '../protocol/fetch-reader.ts';
import type { FetchRequest } from '../protocol/generated/fetch-request.js';
import type { FetchResponse } from '../protocol/generated/fetch-response.js';
import type { FetchStrayRequest } from '../protocol/generated/offset-for-leader-epoch-request.js';
import type { FetchStrayResponse } from '../protocol/generated/offset-for-leader-epoch-response.js';
import type { Init } from '../protocol/types.ts';
import { visitLogs } from '../replica/manager/log-visits.ts';
import type { ShardReplicas } from '../replica/manager/shard-replicas.ts';
import type { Partition } from '../replica/partition/partition.ts';
import { repairLog } from './repair/repair-log.ts';
import type { FetchedCopy } from './repair/replica-copies.ts';
import type { RepairOutcome } from './repair/segment-repair.ts';

export const segmentsPerResponse = 64;
const maxOutcomes = 200;
const fetchBytes = 1024 * 1024;

export interface DescribeSegmentsRequest extends PartitionItem {
  readonly kind: 'describeSegments';
  readonly fromOffset: number;
}

export interface RepairLogRequest extends PartitionItem {
  readonly kind: 'repairLog';
  /** Null: the whole log. */
  readonly offsets: readonly number[] | null;
  readonly usesPageCache: boolean;
  /** 0 means no limit. */
  readonly bytesPerSecond: number;
  readonly acceptedLoss: OffsetSpan | null;
}

export interface ListOwnStraysRequest extends PartitionItem {
  readonly kind: 'listOwnStrays';
}

export type ReplicaScrubRequest = DescribeSegmentsRequest | RepairLogRequest | ListOwnStraysRequest;
export type ReplicaScrubResponse<Request> = Request extends RepairLogRequest
  ? readonly RepairOutcome[]
  : Request extends ListOwnStraysRequest
    ? readonly string[]
    : readonly ScrubbedSegment[];

/** Sends a Fetch request to another broker. The response is null if the request fails, and is only valid in the callback. */
type SendFetch = (node: number, request: Init<FetchRequest>, done: (response: FetchResponse | null) => void) => void;

export interface ReplicaScrubsOptions {
  readonly replicas: ShardReplicas;
  readonly slices: Slices;
  readonly verify: VerifySegment;
  readonly sendFetch: SendFetch | undefined;
  /** Reads the stray logs of any broker, including this one. Undefined: it has not responded. */
  fetchStray(node: number, request: FetchStrayRequest): Promise<FetchStrayResponse | undefined>;
  repaired(row: number): void;
}

/** Results are null if the replica is offline, or has moved to another shard. */
export class ReplicaScrubs {
  private readonly options: ReplicaScrubsOptions;

  constructor(options: ReplicaScrubsOptions) {
    this.options = options;
  }

  describe(request: DescribeSegmentsRequest): Promise<ScrubbedSegment[] | null> {
    return this.visit(request, async (partition) => {
      const log = partition.log.repair;
      return log.segmentsFrom(request.fromOffset, segmentsPerResponse).map((segment) => log.describe(segment));
    });
  }

  /** The IDs of the stray logs that the replica deletes or gives up by itself. */
  listOwnStrays(request: ListOwnStraysRequest): Promise<string[] | null> {
    return this.visit(request, async ({ log }) => log.evidence.strays.map(({ id }) => id));
  }

  repair({
    offsets,
    usesPageCache,
    bytesPerSecond,
    acceptedLoss,
    ...item
  }: RepairLogRequest): Promise<RepairOutcome[] | null> {
    const { replicas, verify } = this.options;
    const { partitions, topics } = replicas.metadata;
    return this.visit(item, async (partition) => {
      const comparison = replicas.uncleanRecovery?.comparisonOf(partition);
      if (acceptedLoss !== null) comparison?.acceptLoss(acceptedLoss);
      if (comparison?.missingEnd != null) return [comparison.missingEnd];
      const pace = async (read: Uint8Array | undefined): Promise<void> => {
        const bytes = read?.length ?? 0;
        if (bytes > 0 && bytesPerSecond > 0) await pause(partition.host.clock, (1000 * bytes) / bytesPerSecond);
      };
      const options = {
        partition,
        log: partition.log.repair,
        verify,
        usesPageCache,
        bytesPerSecond,
        acceptedLoss,
        isInternal: topics.isInternal(partition.identity.topicRow),
        replicaSet: () => partitions.leaderAndIsrOf(item.row),
        fetch: async (node: number, offset: number) => {
          const copy = await this.fetch(partition, node, offset);
          await pace(copy?.records);
          return copy;
        },
        fetchStray: async (node: number, offset: number) => {
          const { topic, topicId, partition: index } = partition.identity;
          const leaderEpoch = partition.log.epochs.forOffset(offset);
          const copy = await this.options.fetchStray(node, { topic, topicId, partition: index, offset, leaderEpoch });
          await pace(copy?.batches);
          return copy;
        },
      };
      try {
        const outcomes = await repairLog(options, offsets);
        if (outcomes.some(({ state }) => state === 'repaired' || state === 'discarded'))
          this.options.repaired(item.row);
        const rank = ({ state }: RepairOutcome): number => Number(state !== 'pending' && state !== 'lost');
        return outcomes.sort((a, b) => rank(a) - rank(b)).slice(0, maxOutcomes);
      } catch (error) {
        if (!(error instanceof LogError || error instanceof DiskError)) throw error;
        partition.host.logger.info(
          { partition: partition.name, reason: error.message },
          'the verification of a log was interrupted',
        );
        return null;
      }
    });
  }

  /** A sleeping replica is opened for the work, without waking its partition. */
  private visit<T>({ row, topicGeneration }: PartitionItem, work: (partition: Partition) => Promise<T | null>) {
    const { replicas, slices } = this.options;
    return new Promise<T | null>((resolve) => {
      let result: Promise<T | null> | null = null;
      const isCurrent =
        replicas.table.hasStarted(row) && replicas.metadata.partitions.topicGeneration(row) === topicGeneration;
      const visit = (partition: Partition, next: () => void): void => {
        result = work(partition);
        result.then(next, next);
      };
      visitLogs(
        replicas,
        slices,
        isCurrent ? [row] : [],
        1,
        visit,
        countdown(replicas.directories.length, () => resolve(result)),
      );
    });
  }

  /**
   * Uses the replica ID of kafka-replica-verification.sh, which followers serve too, in all Millrace releases and in
   * Apache Kafka.
   */
  private fetch({ identity, isOnline }: Partition, node: number, offset: number): Promise<FetchedCopy | null> {
    const { sendFetch } = this.options;
    if (sendFetch === undefined || !isOnline) return Promise.resolve(null);
    const partitions = [{ partition: identity.partition, fetchOffset: BigInt(offset), partitionMaxBytes: fetchBytes }];
    const topics = [{ topicId: identity.topicId, partitions }];
    const request = { replicaId: readerId.comparer, maxWaitMs: 500, minBytes: 1, maxBytes: fetchBytes, topics };
    return new Promise((resolve) =>
      sendFetch(node, request, (response) => {
        const data = response?.responses[0]?.partitions[0];
        if (data === undefined) return resolve(null);
        const highWatermark = Number(data.highWatermark);
        const records = new Uint8Array(data.records ?? []);
        // A throttled broker, or one that is short of memory, returns nothing although it has the records.
        const isWithheld = data.errorCode === 0 && records.length === 0 && offset < highWatermark;
        resolve(isWithheld ? null : { errorCode: data.errorCode, highWatermark, records });
      }),
    );
  }
}
