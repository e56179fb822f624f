import type { Clock } from '../../base/clock.ts';
import { transactionLimits as limits } from '../../base/coordinator-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { repeat } from '../../base/repeat.ts';
import type { MarkerItem } from '../../broker/transaction-requests.ts';
import type { ProducerKey } from '../../log/producers/producer-key.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { type CoordinatedPartitions, partitionName, type TransactionSearch } from './transaction-search.ts';

export interface HangingTransactionsOptions {
  readonly replicas: ShardReplicas;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly search: Pick<TransactionSearch, 'search'>;
  /** `transaction.max.timeout.ms`: no coordinator lets a transaction be open for longer. */
  longestMs(): number;
  /** Writes markers into partitions of this shard. */
  write(items: readonly MarkerItem[], onResponse: (codes: readonly number[]) => void): void;
}

/** An open transaction in a partition that this node leads. */
interface OpenTransaction {
  readonly partition: Partition;
  readonly producerId: ProducerKey;
  readonly firstOffset: number;
  /** The monotonic time at which the transaction was first seen here. */
  readonly sinceMs: number;
  /** The transaction was unknown to its coordinator at the last search. */
  isSuspect: boolean;
}

/**
 * Finds hanging transactions, which no coordinator will end. They are open in a partition, but the producer's
 * coordinator does not have the partition in any transaction. They block all read_committed consumers. Such a
 * transaction is aborted when it has been open here for longer than the maximum transaction timeout, and all
 * coordinators of the cluster have twice reported that they do not know it.
 *
 * Apache Kafka leaves such transactions to an administrator (`kafka-transactions.sh find-hanging`, KIP-664).
 */
export class HangingTransactions {
  private readonly options: HangingTransactionsOptions;
  private open = new Map<string, OpenTransaction>();
  private nextCheckMs: number;
  private isSearching = false;

  constructor(options: HangingTransactionsOptions) {
    this.options = options;
    this.nextCheckMs = options.clock.monotonicMs() + limits.hangingCheckIntervalMs;
  }

  tick(): void {
    const nowMs = this.options.clock.monotonicMs();
    if (nowMs < this.nextCheckMs || this.isSearching) return;
    this.nextCheckMs = nowMs + limits.hangingCheckIntervalMs;
    this.scan(nowMs);
    const beforeMs = nowMs - this.options.longestMs() - limits.hangingMarginMs;
    const late = [...this.open.values()].filter(({ sinceMs }) => sinceMs <= beforeMs);
    repeat((again) => {
      const some = late.splice(0, limits.hangingAtOnce);
      this.isSearching = some.length > 0;
      if (!this.isSearching) return;
      const producerIds = new Set(some.map(({ producerId }) => BigInt(producerId)));
      this.options.search.search([...producerIds], (found) => {
        this.isSearching = false;
        if (found === null) return;
        this.detectHanging(some, found);
        again();
      });
    });
  }

  /** Notes the open transactions, and forgets those that have ended. */
  private scan(nowMs: number): void {
    const open = new Map<string, OpenTransaction>();
    for (const partition of this.options.replicas.table.live()) {
      if (!isLed(partition) || !partition.log.producers.hasOpenTransaction) continue;
      const { row, topicGeneration } = partition.identity;
      for (const { producerId, firstOffset } of partition.log.producers.openTransactions) {
        const name = `${row} ${topicGeneration} ${producerId} ${firstOffset}`;
        const known = this.open.get(name);
        const isSame = known?.partition === partition;
        open.set(name, isSame ? known : { partition, producerId, firstOffset, sinceMs: nowMs, isSuspect: false });
      }
    }
    this.open = open;
  }

  private detectHanging(late: readonly OpenTransaction[], found: CoordinatedPartitions): void {
    const hanging = late.filter((open) => {
      const { topic, partition } = open.partition.identity;
      const isKnown = found.get(BigInt(open.producerId))?.has(partitionName(topic, partition)) === true;
      const wasSuspect = open.isSuspect;
      open.isSuspect = !isKnown;
      return wasSuspect && !isKnown;
    });
    for (const open of hanging) this.abort(open);
  }

  private abort({ partition, producerId, firstOffset, sinceMs }: OpenTransaction): void {
    const { clock, logger, write } = this.options;
    const entry = isLed(partition) ? partition.log.producers.entryOf(producerId) : undefined;
    if (entry?.currentTxnFirstOffset !== firstOffset) return;
    const { row, topicGeneration } = partition.identity;
    const openForMs = Math.round(clock.monotonicMs() - sinceMs);
    const fields = { partition: partition.name, producerId: String(producerId), epoch: entry.epoch, firstOffset };
    logger.warn({ ...fields, openForMs }, 'aborting a hanging transaction that is unknown to the coordinators');
    const marker: MarkerItem = {
      row,
      topicGeneration,
      producerId: BigInt(producerId),
      // Keep the epoch, since bumping it would fence the producer's next transaction.
      producerEpoch: entry.epoch,
      isCommit: false,
      coordinatorEpoch: Math.max(entry.coordinatorEpoch, 0),
      transactionVersion: 0,
    };
    write([marker], ([code]) => {
      if (code !== 0) logger.warn({ ...fields, code }, 'a hanging transaction could not be aborted');
    });
  }
}

/** The coordinators of mirrored transactions are in another cluster. */
function isLed(partition: Partition): boolean {
  return partition.isOnline && partition.isOpen && partition.role === 'leader' && partition.mirror === undefined;
}
