import type { ThreadIndex } from '../../base/brands.ts';
import type { MarkerRequest, TransactionRequest } from '../../broker/transaction-requests.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { BrokerCalls, OpenBrokerCalls } from '../broker-calls.ts';
import type { GroupMachines } from '../groups/group-machines.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import type { ShardResponse } from '../partitions/shard-requests.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';
import type { TopicMachinesOptions } from '../topic-machines/topic-machines.ts';
import { HangingTransactions } from './hanging-transactions.ts';
import { MarkerAppender } from './marker-appender.ts';
import { MarkerWriter } from './marker-writer.ts';
import { createTransactionMachines, type TransactionMachines } from './transaction-machines.ts';
import { TransactionSearch } from './transaction-search.ts';

export interface ShardTransactionsOptions {
  readonly machines: TopicMachinesOptions;
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly metadata: SharedMetadata;
  readonly openBrokerCalls: OpenBrokerCalls;
  readonly groups: GroupMachines;
  readonly requests: () => ShardRequests;
  cluster(): ClusterView;
}

/** A shard's transaction support: it coordinates transactional IDs, and writes markers for any node's coordinators. */
export class ShardTransactions {
  readonly machines: TransactionMachines;
  /** Undefined on a single node. */
  readonly calls: BrokerCalls | undefined;
  private readonly markers: MarkerWriter;
  private readonly appender: MarkerAppender;
  private readonly hanging: HangingTransactions;

  constructor(options: ShardTransactionsOptions) {
    const { machines, start, environment, metadata, openBrokerCalls, groups, requests, cluster } = options;
    const { clock, defer, checksum, sharedMs } = environment;
    const { nodeId } = start;
    this.calls = openBrokerCalls('txn');
    const ask = (
      owner: ThreadIndex,
      request: MarkerRequest,
      onResponse: (codes: readonly number[] | undefined) => void,
    ): void => {
      requests().ask(owner, request, onResponse);
    };
    this.markers = new MarkerWriter({ nodeId, clock, defer, metadata, calls: this.calls, ask });
    this.machines = createTransactionMachines({ ...machines, markers: this.markers, cluster });
    this.appender = new MarkerAppender({
      replicas: machines.replicas,
      clock,
      checksum,
      sharedMs,
      ended: (row, producerId, isCommit) => groups.endTransaction(row, producerId, isCommit),
    });
    this.hanging = new HangingTransactions({
      replicas: machines.replicas,
      clock,
      logger: machines.logger,
      search: new TransactionSearch({
        nodeId,
        metadata,
        calls: this.calls,
        ask: (owner, request, onResponse) => {
          requests().ask(owner, request, onResponse);
        },
      }),
      longestMs: () => machines.config.number('transaction.max.timeout.ms'),
      write: (items, onResponse) => this.appender.write(items, onResponse),
    });
  }

  respond(
    request: TransactionRequest | MarkerRequest,
    respond: (response: ShardResponse<TransactionRequest | MarkerRequest>) => void,
  ): (() => void) | undefined {
    if (request.kind === 'transactions') return this.machines.ask(request, respond);
    this.appender.write(request.items, respond);
    return undefined;
  }

  /** Call this after every published image. Partitions anywhere may have new leaders. */
  leadersChanged(): void {
    this.markers.leadersChanged();
  }

  /** Call this about once a second. */
  tick(): void {
    this.hanging.tick();
  }

  close(): void {
    this.machines.close();
    this.calls?.close();
  }
}
