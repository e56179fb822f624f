import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ListTransactionsResponse } from '../../protocol/generated/list-transactions-response.js';
import { transactionStates } from '../../protocol/transaction-calls.ts';
import type { Init } from '../../protocol/types.ts';
import { callTransactionPartition } from '../ask-transactions.ts';
import type { HandlerOf } from '../handler.ts';
import { transactionTopic } from '../transaction-requests.ts';

/**
 * ListTransactions, versions 0 to 2: the transactions that this broker coordinates, filtered by state and producer, by
 * duration from version 1, and by a pattern of ids from version 2.
 */
const known: ReadonlySet<string> = new Set(transactionStates);

type Listed = NonNullable<Init<ListTransactionsResponse>['transactionStates']>[number];

/** `holdCommitsMs` is for HoldCommits, which has the same response. */
export const listTransactions =
  (holdCommitsMs?: number): HandlerOf<'ListTransactions'> =>
  (request, context, services, respond) => {
    const { stateFilters, producerIdFilters: producerIds, durationFilter, transactionalIdPattern } = request;
    const unknownStateFilters = stateFilters.filter((state) => !known.has(state));
    const states = stateFilters.filter((state) => known.has(state));
    const pattern = transactionalIdPattern ?? '';
    const fail = (error: unknown): void => services.fail(context, error);
    const faultInPattern = pattern === '' ? Promise.resolve(null) : services.patterns.faultIn(pattern);
    faultInPattern.then((fault) => {
      if (fault !== null) respond({ errorCode: errorCode.INVALID_REGULAR_EXPRESSION });
      else if (states.length === 0 && stateFilters.length > 0) respond({ unknownStateFilters });
      else list();
    }, fail);

    function list(): void {
      const topicRow = services.topics.findByNameString(transactionTopic);
      const count = topicRow < 0 ? 0 : services.topics.partitionCountOf(topicRow);
      const { nodeId, topics, partitions } = services;
      // Other brokers coordinate the transactions of the other partitions.
      const own = Array.from({ length: count }, (_, partition) => partition).filter((partition) => {
        return partitions.leader(topics.partitionRow(topicRow, partition)) === nodeId;
      });
      const found: Listed[] = [];
      const call = {
        api: 'listTransactions',
        states,
        producerIds,
        longerThanMs: Number(durationFilter),
        holdCommitsMs,
      } as const;
      let failure = 0;
      const one = countdown(own.length, () => {
        if (failure !== 0) respond({ errorCode: failure });
        else matching(found).then((transactionStates) => respond({ unknownStateFilters, transactionStates }), fail);
      });
      for (const partition of own) {
        callTransactionPartition(services, context, partition, call, (code, reply) => {
          for (const each of reply ?? []) found.push(each);
          // The partition could not be loaded, or its leadership has just moved. Transactions missing from the response
          // would appear to be hanging.
          failure ||= code === errorCode.NOT_COORDINATOR ? errorCode.COORDINATOR_LOAD_IN_PROGRESS : code;
          one();
        });
      }
    }

    async function matching(listed: readonly Listed[]): Promise<readonly Listed[]> {
      if (pattern === '') return listed;
      const ids = listed.map(({ transactionalId = '' }) => transactionalId);
      const matches = new Set((await services.patterns.match([pattern], ids))[0]);
      return listed.filter(({ transactionalId = '' }) => matches.has(transactionalId));
    }
  };
