import { type CompressionCodec, compressionCodec } from '../../base/codec.ts';
import { transactionTopic } from '../../broker/transaction-requests.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type {
  TransactionApi,
  TransactionCall,
  TransactionMarkers,
  TransactionReplies,
} from '../../protocol/transaction-calls.ts';
import { TransactionMachine } from '../../transactions/machine.ts';
import {
  decodeTransactionRecord,
  encodeTransactionRecord,
  type TransactionRecord,
} from '../../transactions/transaction-records.ts';
import type { ShardConfig } from '../shard-config.ts';
import { TopicMachines, type TopicMachinesOptions } from '../topic-machines/topic-machines.ts';
import type { MarkerWriter } from './marker-writer.ts';

/** Transactional ids, in the partitions of `__transaction_state`. */
export type TransactionMachines = TopicMachines<
  TransactionCall,
  TransactionReplies[TransactionApi],
  TransactionRecord,
  TransactionMarkers,
  TransactionMachine
>;

export interface TransactionMachinesOptions extends TopicMachinesOptions {
  readonly markers: MarkerWriter;
  cluster(): ClusterView;
}

/** The first `transaction.version` whose records have tagged fields. */
const flexibleRecords = 1;

export function createTransactionMachines(options: TransactionMachinesOptions): TransactionMachines {
  const { logger, config, markers, cluster } = options;
  const clusterVersion = (): number => transactionVersion(cluster());
  return new TopicMachines(
    {
      topic: transactionTopic,
      subject: 'transactions',
      createMachine: () => new TransactionMachine({ logger, config: () => configOf(config, clusterVersion()) }),
      encode: (record) => encodeTransactionRecord(record, clusterVersion() >= flexibleRecords),
      decode: decodeTransactionRecord,
      codec: (): CompressionCodec => compressionCodec.none,
      loadBufferBytes: () => config.number('transaction.state.log.load.buffer.size'),
      send: (message, source) => markers.write(message, source),
      sizeOf: ({ entries }) => entries.size,
    },
    options,
  );
}

/** The cluster's `transaction.version`; 0 if it has none. */
function transactionVersion({ features }: ClusterView): number {
  return features.find(({ name }) => name === 'transaction.version')?.level ?? 0;
}

function configOf(config: ShardConfig, clusterVersion: number) {
  return {
    idExpirationMs: config.number('transactional.id.expiration.ms'),
    idExpirationIntervalMs: config.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
    abortIntervalMs: config.number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    clusterVersion,
  };
}
