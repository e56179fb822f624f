import type { NodeId, TopicId } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { TopicPartitionMap } from '../base/topic-partition-map.ts';
import { errorCode } from '../protocol/errors.ts';
import {
  type AlterPartitionRequest,
  encodeAlterPartitionRequest,
  type PartitionData,
} from '../protocol/generated/alter-partition-request.js';
import {
  type AlterPartitionResponse,
  decodeAlterPartitionResponse,
} from '../protocol/generated/alter-partition-response.js';
import { nullIfMalformed } from '../protocol/null-if-malformed.ts';
import { Reader } from '../protocol/reader.ts';
import type { Init } from '../protocol/types.ts';
import { Writer } from '../protocol/writer.ts';
import type { IsrChange } from './host.ts';
import type { AlterPartitionResult } from './leadership.ts';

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
  readonly isExpansion: boolean;
}

const alterPartitionVersion = 3;
const retryMs = 50;
/**
 * How long after a request the next one waits, if it only expands ISRs and is not full. Each costs every node a commit of the metadata log, which would otherwise take
 * most of the CPU time while thousands of replicas catch up one after the other.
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
  private pendingChanges: PendingIsrChange[] = [];
  private isBusy = false;
  private timer: Timer | undefined = undefined;
  private dueMs = Number.POSITIVE_INFINITY;
  private isUrgent = false;
  private sentMs = Number.NEGATIVE_INFINITY;
  private retryAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: IsrChangesOptions) {
    this.options = options;
  }

  /** Writes may wait for any change but an expansion, so the others are sent at once. */
  ask(current: PendingIsrChange['current'], done: PendingIsrChange['done'], isExpansion = false): void {
    this.pendingChanges.push({ current, done, isExpansion });
    this.isUrgent ||= !isExpansion;
    this.schedule();
  }

  /** The request is deferred, because the event that caused this change may cause more. */
  private schedule(): void {
    if (this.isBusy) return;
    const { clock } = this.options;
    const nowMs = clock.monotonicMs();
    const mayWait = !this.isUrgent && this.pendingChanges.length < maxConcurrent;
    const dueMs = Math.max(nowMs, this.retryAtMs, mayWait ? this.sentMs + intervalMs : nowMs);
    if (dueMs >= this.dueMs) return;
    this.dueMs = dueMs;
    this.timer?.cancel();
    this.timer = clock.schedule(dueMs - nowMs, () => {
      this.dueMs = Number.POSITIVE_INFINITY;
      this.timer = undefined;
      this.send();
    });
  }

  private send(): void {
    const asked: { readonly wish: PendingIsrChange; readonly change: IsrChange }[] = [];
    let next = 0;
    for (; next < this.pendingChanges.length && asked.length < maxConcurrent; next++) {
      const pendingChange = this.pendingChanges[next]!;
      const change = pendingChange.current();
      if (change !== null) asked.push({ wish: pendingChange, change });
    }
    this.pendingChanges = this.pendingChanges.slice(next);
    this.isUrgent = this.pendingChanges.some(({ isExpansion }) => !isExpansion);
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
      for (const { wish: pendingChange, change } of asked) {
        const result = results?.get(change.topicId, change.partition);
        if (result !== undefined && finalCodes.has(result.errorCode)) {
          pendingChange.done(change, result);
        } else {
          this.retryAtMs = this.options.clock.monotonicMs() + retryMs;
          this.isUrgent ||= !pendingChange.isExpansion;
          this.pendingChanges.push(pendingChange);
        }
      }
      if (this.pendingChanges.length > 0) this.schedule();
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
