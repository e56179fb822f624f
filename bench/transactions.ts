/** Measures transactions per second, with one record each and with 100 records across ten partitions. */
import { runOnEachBroker } from './brokers.ts';
import { createTopic, deleteTopic } from './load/topics.ts';
import { runTransactions, type TransactionLoad } from './load/transaction-client.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import type { Target } from './target.ts';

export type TransactionWorkload = 'transactions' | 'transactions-100';

const recordBytes = 100;
const topicPartitions = 10;
const usualProducers = 20;

const shapes: Readonly<Record<TransactionWorkload, Pick<TransactionLoad, 'batch' | 'partitions'>>> = {
  transactions: { batch: { recordBytes, records: 1 }, partitions: 1 },
  'transactions-100': { batch: { recordBytes, records: 10 }, partitions: 10 },
};

export function measureTransactions(
  workload: TransactionWorkload,
  options: Options,
  progress: Progress,
): Promise<Measured> {
  const details = { ...shapes[workload], producers: options.connections ?? usualProducers };
  return runOnEachBroker(details, {}, options, progress, (target, round) =>
    transactionRound(target, workload, `${workload}${round}`, options),
  );
}

async function transactionRound(
  target: Target,
  workload: TransactionWorkload,
  name: string,
  options: Options,
): Promise<Figures> {
  const topic = await createTopic(target.port, name, topicPartitions);
  try {
    const { p50, p99, ...result } = await runTransactions(target, topic, name, {
      ...shapes[workload],
      producers: options.connections ?? usualProducers,
      warmUpMs: options.warmUpSeconds * 1000,
      durationMs: options.seconds * 1000,
    });
    return {
      'transactions/s': result.transactions / result.seconds,
      'broker CPU us/transaction': (result.brokerCpuSeconds / result.allTransactions) * 1e6,
      'p50 us': p50,
      'p99 us': p99,
      'retries/transaction': result.retries / result.allTransactions,
    };
  } finally {
    await deleteTopic(target.port, topic);
  }
}
