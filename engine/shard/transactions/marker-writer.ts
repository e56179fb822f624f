import type { NodeId, PartitionRow, ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { transactionLimits } from '../../base/coordinator-limits.ts';
import type { MarkerItem } from '../../broker/transaction-requests.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../protocol/errors.ts';
import { apiKey, encode, highestVersion, lowestVersion } from '../../protocol/generated/write-txn-markers-request.js';
import { decode, type WriteTxnMarkersResponse } from '../../protocol/generated/write-txn-markers-response.js';
import type { TransactionCall, TransactionMarkers } from '../../protocol/transaction-calls.ts';
import { versionWithEpochs } from '../../transactions/transaction.ts';
import { type BrokerCalls, requestTimeoutMs } from '../broker-calls.ts';
import type { MessageSource } from '../topic-machines/machine-kind.ts';

export interface MarkerWriterOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  /** Defers an action until after the pending events. A timer would add a millisecond. */
  readonly defer: (run: () => void) => void;
  readonly metadata: SharedMetadata;
  /** Undefined on a single node. */
  readonly calls: BrokerCalls | undefined;
  /** The shard replaces one that died. */
  readonly isRestarted?: boolean | undefined;
  writeHere(owner: ThreadIndex, items: readonly MarkerItem[], onResponse: (codes: readonly number[]) => void): void;
}

/** A marker that a partition does not have yet. */
interface PendingMarker {
  readonly end: EndingTransaction;
  readonly topic: string;
  readonly partition: number;
}

/** The markers of one transaction. */
interface EndingTransaction {
  readonly markers: TransactionMarkers;
  readonly source: MessageSource<TransactionCall>;
  /** The number of markers that are missing, plus superseded ones that may still be written. */
  left: number;
}

/** Markers that were sent to another broker in one request, which has no response yet. */
interface PendingRequest {
  readonly leader: NodeId;
  markers: readonly PendingMarker[];
  /** Markers whose partitions have a new leader, to which they are sent as well. */
  readonly overtaken: PendingMarker[];
}

const codecs = { apiKey, lowestVersion, highestVersion, encode, decode };

/** These errors mean that another coordinator has completed the transaction, or is about to. */
const isOutdated: ReadonlySet<number> = new Set([
  errorCode.INVALID_PRODUCER_EPOCH,
  errorCode.TRANSACTION_COORDINATOR_FENCED,
]);

/**
 * Sends transaction markers to the leaders of all partitions of a transaction, and retries until each partition has its
 * marker. Markers of one turn for the same thread or broker are batched.
 */
export class MarkerWriter {
  private readonly options: MarkerWriterOptions;
  private toSend: PendingMarker[] = [];
  private toRetry: PendingMarker[] = [];
  private readonly pending = new Set<PendingRequest>();
  /** Until this monotonic time, a request of the shard that died may still arrive. */
  private readonly predecessorEndMs: number;

  constructor(options: MarkerWriterOptions) {
    this.options = options;
    this.predecessorEndMs = options.isRestarted
      ? options.clock.monotonicMs() + requestTimeoutMs
      : Number.NEGATIVE_INFINITY;
  }

  write(markers: TransactionMarkers, source: MessageSource<TransactionCall>): void {
    const end: EndingTransaction = { markers, source, left: 0 };
    if (markers.isResumed && markers.transactionVersion < versionWithEpochs) this.awaitPredecessor(end);
    for (const { topic, partitions } of markers.topics) {
      for (const partition of partitions) {
        end.left += 1;
        this.send({ end, topic, partition });
      }
    }
  }

  /**
   * Called for each new metadata image. A dead broker may never respond, so markers whose partitions have a new leader
   * are resent there, and a late response for them is ignored.
   *
   * If the old broker regains leadership before its marker arrives, the marker could end the producer's next
   * transaction in the same epoch. A producer that keeps its epoch therefore cannot start another transaction until the
   * request completes.
   */
  leadersChanged(): void {
    for (const request of this.pending) {
      const stays = (missing: PendingMarker): boolean => {
        const leader = this.leaderOf(missing);
        return leader === request.leader || (leader !== null && leader < 0);
      };
      const left = request.markers.filter((missing) => !stays(missing));
      if (left.length === 0) continue;
      request.markers = request.markers.filter(stays);
      for (const missing of left) {
        if (missing.end.markers.transactionVersion < versionWithEpochs) {
          missing.end.left += 1;
          request.overtaken.push(missing);
        }
        this.send(missing);
      }
    }
  }

  /**
   * A restarted shard has the coordinator epoch of its predecessor, so nothing fences a marker which that one has sent
   * to another broker. The producer's next transaction waits until such a request has timed out, or the marker could end
   * it. Markers for this broker need no wait, because a shard takes no more from the predecessor's ring.
   */
  private awaitPredecessor(end: EndingTransaction): void {
    const { clock, metadata, nodeId } = this.options;
    const waitMs = this.predecessorEndMs - clock.monotonicMs();
    if (waitMs <= 0) return;
    const rows = end.markers.topics.flatMap(({ topic, partitions }) => partitions.map((at) => this.rowOf(topic, at)));
    if (rows.every((row) => row < 0 || metadata.partitions.replicas(row).every((id) => id === nodeId))) return;
    end.left += 1;
    clock.schedule(waitMs, () => this.written({ end }));
  }

  private send(missing: PendingMarker): void {
    if (this.toSend.push(missing) === 1) this.options.defer(() => this.flush());
  }

  private flush(): void {
    const all = this.toSend;
    this.toSend = [];
    const here: { readonly missing: PendingMarker; readonly owner: ThreadIndex; readonly item: MarkerItem }[] = [];
    const elsewhere: { readonly missing: PendingMarker; readonly leader: NodeId }[] = [];
    for (const missing of all) {
      if (missing.end.source.isOver()) continue;
      const leader = this.leaderOf(missing);
      if (leader === null) this.written(missing);
      else if (leader < 0) this.retry(missing);
      else if (leader === this.options.nodeId) here.push({ missing, ...this.itemOf(missing) });
      else elsewhere.push({ missing, leader });
    }
    for (const [owner, markers] of Map.groupBy(here, (marker) => marker.owner)) {
      const items = markers.map(({ item }) => item);
      this.options.writeHere(owner, items, (codes) => {
        for (const [index, { missing }] of markers.entries()) this.onResponse(missing, codes[index]);
      });
    }
    for (const [leader, markers] of Map.groupBy(elsewhere, (marker) => marker.leader)) {
      this.sendTo(
        leader,
        markers.map(({ missing }) => missing),
      );
    }
  }

  /** Null: the topic was deleted, and the marker is not needed. */
  private leaderOf({ topic, partition }: PendingMarker): NodeId | null {
    const row = this.rowOf(topic, partition);
    return row < 0 ? null : this.options.metadata.partitions.leader(row);
  }

  private rowOf(topic: string, partition: number): PartitionRow {
    const { topics } = this.options.metadata;
    const topicRow = topics.findByNameString(topic);
    return topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  }

  private itemOf({ end, topic, partition }: PendingMarker): { readonly owner: ThreadIndex; readonly item: MarkerItem } {
    const { topics, placement } = this.options.metadata;
    const topicRow = topics.findByNameString(topic);
    const { producerId, epoch, isCommit, transactionVersion } = end.markers;
    const item: MarkerItem = {
      row: this.rowOf(topic, partition),
      topicGeneration: topics.generationOf(topicRow),
      producerId,
      producerEpoch: epoch,
      isCommit,
      coordinatorEpoch: end.source.leaderEpoch,
      transactionVersion,
    };
    return { owner: placement.shardOf(topics.nameHashOf(topicRow), partition), item };
  }

  private sendTo(leader: NodeId, markers: readonly PendingMarker[]): void {
    const { calls } = this.options;
    const byEnd = Map.groupBy(markers, ({ end }) => end);
    const request = {
      markers: Array.from(byEnd, ([{ markers: of, source }, own]) => ({
        producerId: of.producerId,
        producerEpoch: of.epoch,
        transactionResult: of.isCommit,
        coordinatorEpoch: source.leaderEpoch,
        transactionVersion: of.transactionVersion,
        topics: Array.from(
          Map.groupBy(own, ({ topic }) => topic),
          ([name, partitions]) => ({
            name,
            partitionIndexes: partitions.map(({ partition }) => partition),
          }),
        ),
      })),
    };
    const pending: PendingRequest = { leader, markers, overtaken: [] };
    this.pending.add(pending);
    const onResponse = (response: WriteTxnMarkersResponse | null): void => {
      this.pending.delete(pending);
      for (const missing of pending.overtaken) this.written(missing);
      const codes = codesOf(response);
      for (const missing of pending.markers) {
        const { end, topic, partition } = missing;
        const code = codes.get(`${end.markers.producerId} ${partition} ${topic}`) ?? errorCode.REQUEST_TIMED_OUT;
        this.onResponse(missing, code);
      }
    };
    if (calls === undefined) onResponse(null);
    else calls.call(leader, codecs, request, onResponse);
  }

  private onResponse(missing: PendingMarker, code: number): void {
    if (code === 0 || code === errorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT) this.written(missing);
    // The transaction stays as recorded. The current coordinator has already written the markers.
    else if (!isOutdated.has(code)) this.retry(missing);
  }

  /** The marker is written, or a superseded one can no longer arrive late. */
  private written({ end }: Pick<PendingMarker, 'end'>): void {
    end.left -= 1;
    if (end.left > 0) return;
    const { transactionalId, producerId, epoch } = end.markers;
    end.source.call({ api: 'markersWritten', transactionalId, producerId, epoch });
  }

  private retry(missing: PendingMarker): void {
    if (this.toRetry.push(missing) > 1) return;
    this.options.clock.schedule(transactionLimits.lookAgainMs, () => {
      const again = this.toRetry;
      this.toRetry = [];
      for (const each of again) this.send(each);
    });
  }
}

/** By producer, partition and topic. */
function codesOf(response: WriteTxnMarkersResponse | null): ReadonlyMap<string, number> {
  const codes = new Map<string, number>();
  for (const { producerId, topics } of response?.markers ?? []) {
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, errorCode: code } of partitions) {
        codes.set(`${producerId} ${partitionIndex} ${name}`, code);
      }
    }
  }
  return codes;
}
