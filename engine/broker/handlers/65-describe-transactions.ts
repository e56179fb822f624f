import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { DescribeTransactionsRequest } from '../../protocol/generated/describe-transactions-request.js';
import type { DescribeTransactionsResponse } from '../../protocol/generated/describe-transactions-response.js';
import type { Init } from '../../protocol/types.ts';
import { callTransactionPartition, partitionOfTransaction } from '../ask-transactions.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/** DescribeTransactions, version 0 (KIP-664). */
export function handleDescribeTransactions(
  { transactionalIds }: DescribeTransactionsRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<DescribeTransactionsResponse>) => void,
): void {
  const transactionStates: NonNullable<Init<DescribeTransactionsResponse>['transactionStates']>[number][] = [];
  const [empty, ids] = [transactionalIds.filter((id) => id === ''), transactionalIds.filter((id) => id !== '')];
  for (const transactionalId of empty)
    transactionStates.push({ transactionalId, errorCode: errorCode.INVALID_REQUEST });
  const byPartition = Map.groupBy(ids, (id) => partitionOfTransaction(services, id));
  const one = countdown(byPartition.size, () => respond({ transactionStates }));
  for (const [partition, own] of byPartition) {
    const call = { api: 'describeTransactions', transactionalIds: own } as const;
    callTransactionPartition(services, context, partition, call, (code, reply) => {
      if (reply !== null) transactionStates.push(...reply);
      else transactionStates.push(...own.map((transactionalId) => ({ transactionalId, errorCode: code })));
      one();
    });
  }
}
