import type { ProducePort } from '../../broker/ports.ts';
import type { BrokerServices } from '../../broker/services.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { BrokerCalls, OpenBrokerCalls } from '../broker-calls.ts';
import type { GroupMachines } from '../groups/group-machines.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';
import type { TopicMachinesOptions } from '../topic-machines/topic-machines.ts';
import { HangingTransactions } from './hanging-transactions.ts';
import { MarkerAppender } from './marker-appender.ts';
import { MarkerCall } from './marker-call.ts';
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
  readonly produce: () => ProducePort;
  cluster(): ClusterView;
}

/** A shard's transaction support: it coordinates transactional IDs, and writes markers for any node's coordinators. */
export class ShardTransactions {
  readonly machines: TransactionMachines;
  /** Undefined on a single node. */
  readonly calls: BrokerCalls | undefined;
  readonly appender: MarkerAppender;
  readonly writeMarkers: BrokerServices['writeMarkers'];
  private readonly markers: MarkerWriter;
  private readonly hanging: HangingTransactions;

  constructor(options: ShardTransactionsOptions) {
    const { machines, start, environment, metadata, openBrokerCalls, groups, requests, cluster } = options;
    const { clock, defer, checksum, sharedMs } = environment;
    const { nodeId } = start;
    this.calls = openBrokerCalls('txn');
    this.writeMarkers = (owner, items, onResponse) => {
      const call = new MarkerCall(owner, items, environment, onResponse);
      const send = (): void => void options.produce().start(call, send);
      send();
    };
    this.markers = new MarkerWriter({
      nodeId,
      clock,
      defer,
      metadata,
      calls: this.calls,
      isRestarted: start.isRestarted,
      writeHere: this.writeMarkers,
    });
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
