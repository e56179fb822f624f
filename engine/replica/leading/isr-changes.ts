import type { NodeId, TopicId } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { Fifo } from '../../base/fifo.ts';
import { TopicPartitionMap } from '../../base/topic-partition-map.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  type AlterPartitionRequest,
  encodeAlterPartitionRequest,
  type PartitionData,
} from '../../protocol/generated/alter-partition-request.js';
import {
  type AlterPartitionResponse,
  decodeAlterPartitionResponse,
} from '../../protocol/generated/alter-partition-response.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import type { Init } from '../../protocol/types.ts';
import { Writer } from '../../protocol/writer.ts';
import type { AlterPartitionResult, IsrChange } from '../common/isr-change.ts';

export interface IsrChangesOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  brokerEpoch(): number;
  /** Sends an AlterPartition to the active controller; null: there was no response. */
  send(version: number, body: Uint8Array, onResponse: (response: Uint8Array | null) => void): void;
}

interface PendingIsrChange {
  readonly current: () => IsrChange | null;
  readonly done: (asked: IsrChange, result: AlterPartitionResult) => void;
}

interface AskedIsrChange {
  readonly pending: PendingIsrChange;
  readonly change: IsrChange;
  /** Where it waits again if it must be retried. */
  readonly queue: Fifo<PendingIsrChange>;
}

const alterPartitionVersion = 3;
const retryMs = 50;
/**
 * How long after a request the next one waits, if it only expands ISRs and is not full. Each costs every node a commit of
 * the metadata log, which would otherwise take most of the CPU time while thousands of replicas catch up one after the
 * other.
 */
const intervalMs = 100;
/**
 * The maximum number of partitions in one request: each takes some 30 bytes, and a request must fit a chunk between
 * threads.
 */
const maxConcurrent = 4096;

/** After these codes the controller's decision is final; after any other the change is retried. */
const finalCodes: ReadonlySet<number> = new Set([
  0,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.NEW_LEADER_ELECTED,
  errorCode.INVALID_UPDATE_VERSION,
  errorCode.INVALID_REQUEST,
  errorCode.INELIGIBLE_REPLICA,
  errorCode.OPERATION_NOT_ATTEMPTED,
]);

/** Batches this thread's ISR changes into AlterPartition requests, with one in flight at a time. */
export class IsrChanges {
  private readonly options: IsrChangesOptions;
  /** Writes may wait for any change but an expansion, so these are sent at once. */
  private readonly urgent = new Fifo<PendingIsrChange>();
  private readonly expansions = new Fifo<PendingIsrChange>();
  private isBusy = false;
  private scheduled: { readonly timer: Timer; readonly dueMs: number } | undefined = undefined;
  private sentMs = Number.NEGATIVE_INFINITY;
  private retryAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: IsrChangesOptions) {
    this.options = options;
  }

  ask(current: PendingIsrChange['current'], done: PendingIsrChange['done'], isExpansion = false): void {
    (isExpansion ? this.expansions : this.urgent).push({ current, done });
    this.schedule();
  }

  /** The request is deferred, because the event that caused this change may cause more. */
  private schedule(): void {
    const { urgent, expansions, scheduled } = this;
    if (this.isBusy || urgent.length + expansions.length === 0) return;
    const { clock } = this.options;
    const nowMs = clock.monotonicMs();
    const mayWait = urgent.length === 0 && expansions.length < maxConcurrent;
    const dueMs = Math.max(nowMs, this.retryAtMs, mayWait ? this.sentMs + intervalMs : nowMs);
    if (scheduled !== undefined && scheduled.dueMs <= dueMs) return;
    scheduled?.timer.cancel();
    this.scheduled = { dueMs, timer: clock.schedule(dueMs - nowMs, () => this.send()) };
  }

  private send(): void {
    this.scheduled = undefined;
    const asked: AskedIsrChange[] = [];
    for (const queue of [this.urgent, this.expansions]) {
      while (queue.length > 0 && asked.length < maxConcurrent) {
        const pending = queue.shift()!;
        const change = pending.current();
        if (change !== null) asked.push({ pending, change, queue });
      }
    }
    if (asked.length === 0) return;
    this.isBusy = true;
    this.sentMs = this.options.clock.monotonicMs();
    const writer = new Writer();
    encodeAlterPartitionRequest(writer, this.requestOf(asked.map(({ change }) => change)), alterPartitionVersion);
    this.options.send(alterPartitionVersion, writer.toBytes(), (result) => {
      this.isBusy = false;
      // A malformed response is treated as a lost one: the changes are retried.
      const response =
        result === null
          ? null
          : nullIfMalformed(() => decodeAlterPartitionResponse(new Reader(result), alterPartitionVersion));
      const results = response === null || response.errorCode !== 0 ? undefined : resultsOf(response);
      for (const { pending, change, queue } of asked) {
        const result = results?.get(change.topicId, change.partition);
        if (result !== undefined && finalCodes.has(result.errorCode)) {
          pending.done(change, result);
        } else {
          this.retryAtMs = this.options.clock.monotonicMs() + retryMs;
          queue.push(pending);
        }
      }
      this.schedule();
    });
  }

  private requestOf(changes: readonly IsrChange[]): Init<AlterPartitionRequest> {
    const topics = new Map<TopicId, Init<PartitionData>[]>();
    for (const { topicId, partition, leaderEpoch, partitionEpoch, isr, logEpoch } of changes) {
      const partitions = topics.get(topicId) ?? [];
      if (partitions.length === 0) topics.set(topicId, partitions);
      partitions.push({
        partitionIndex: partition,
        leaderEpoch,
        newIsrWithEpochs: isr.map(({ brokerId, brokerEpoch }) => ({ brokerId, brokerEpoch: BigInt(brokerEpoch) })),
        leaderRecoveryState: 0,
        partitionEpoch,
        ...(logEpoch !== undefined && { logEpoch }),
      });
    }
    return {
      brokerId: this.options.nodeId,
      brokerEpoch: BigInt(this.options.brokerEpoch()),
      topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
    };
  }
}

function resultsOf(response: AlterPartitionResponse): TopicPartitionMap<AlterPartitionResult> {
  const results = new TopicPartitionMap<AlterPartitionResult>();
  for (const { topicId, partitions } of response.topics) {
    for (const { partitionIndex, errorCode: code, isr, leaderEpoch, partitionEpoch } of partitions) {
      results.set(topicId, partitionIndex, { errorCode: code, isr, leaderEpoch, partitionEpoch });
    }
  }
  return results;
}
