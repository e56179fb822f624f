import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { unreadableTopics } from '#client/permitted.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { HttpError } from '../../common/http-error.ts';
import { abort } from '../../common/transactions/abort.ts';
import { describeTransaction, terminateTransaction } from '../../common/transactions/coordinated.ts';
import { hangingAmong } from '../../common/transactions/find-hanging.ts';
import { type Call, Reply, type Route } from '../http/route.ts';
import { chosenPartitions } from '../shared/chosen-partitions.ts';
import { requiredCount, requiredText } from './query.ts';
import type { ConsoleServices } from './services.ts';

const ended = new Set(['Empty', 'CompleteCommit', 'CompleteAbort', 'Dead']);
const path = '/console/api/transactions';
const minuteMs = 60_000;
const timeouts = { requestTimeoutMs: 30_000, callTimeoutMs: 30_000 };

/** Lists, finds and aborts transactions, like `kafka-transactions.sh`. */
export function transactionRoutes({ client }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path,
      summary: 'Transactions that are open or ending',
      handle: async () => transactions(await client()),
    },
    {
      method: 'DELETE',
      path,
      query: { id: 'string', startedAtMs: 'integer' },
      summary: 'Aborts the open transaction that began at this time, and fences its producer',
      handle: async (call) => terminate(await client(), requiredText(call, 'id'), requiredCount(call, 'startedAtMs')),
    },
    {
      method: 'GET',
      path: `${path}/hanging`,
      query: { minutes: 'integer', topic: 'string' },
      summary: 'Transactions that have been idle for the given number of minutes, and that no coordinator will end',
      handle: async (call) => listHanging(await client(), call),
    },
    {
      method: 'DELETE',
      path: `${path}/hanging`,
      query: { minutes: 'integer', topic: 'string', partition: 'integer', startOffset: 'integer' },
      summary: 'Aborts a transaction in one partition, if it is still hanging',
      handle: async (call) => abortHanging(await client(), call),
    },
  ];
}

/** A healthy producer may have begun its next transaction while the user read the confirmation. */
async function terminate(client: Client, id: string, startedAtMs: number): Promise<Reply> {
  const { transactionState, transactionStartTimeMs } = await describeTransaction(client, id);
  if (transactionState !== 'Ongoing' || Number(transactionStartTimeMs) !== startedAtMs)
    throw new HttpError(409, 'This transaction has already ended, so nothing was aborted.');
  await terminateTransaction(client, id, timeouts);
  return new Reply(204, null);
}

async function listHanging(client: Client, call: Call): Promise<object> {
  const maxTimeoutMs = requiredCount(call, 'minutes') * minuteMs;
  const name = call.text('topic') ?? '';
  const topics = name === '' ? (await client.admin.listTopics()).visible : [await client.admin.topic(name)];
  const all = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition, leader }) => ({ topic, partition, leader })),
  );
  const denied = new Set(await unreadableTopics(client, all));
  const readable = all.filter(({ topic }) => !denied.has(topic));
  const online = readable.filter(({ leader }) => leader >= 0);
  const found = await hangingAmong(client, online, { maxTimeoutMs });
  return {
    transactions: found
      .filter(({ doubts }) => doubts.length === 0)
      .map(({ topic, partition, producer }) => ({
        topic,
        partition,
        producerId: String(producer.producerId),
        startOffset: Number(producer.currentTxnStartOffset),
        lastWriteMs: Number(producer.lastTimestamp),
      })),
    undeterminedPartitions: [...new Set(found.filter(({ doubts }) => doubts.length > 0).map(partitionName))],
    deniedTopics: [...denied],
    unavailablePartitions: readable.filter(({ leader }) => leader < 0).map(partitionName),
  };
}

/**
 * Checks again that the transaction is hanging, because aborting one that its coordinator still tracks would break
 * atomicity.
 */
async function abortHanging(client: Client, call: Call): Promise<Reply> {
  const place = { topic: requiredText(call, 'topic'), partition: requiredCount(call, 'partition') };
  const startOffset = BigInt(requiredCount(call, 'startOffset'));
  const maxTimeoutMs = requiredCount(call, 'minutes') * minuteMs;
  chosenPartitions((await client.admin.topic(place.topic)).partitions, place.partition);
  const found = await hangingAmong(client, [place], { maxTimeoutMs });
  const chosen = found.find(({ producer }) => producer.currentTxnStartOffset === startOffset);
  if (chosen === undefined)
    throw new HttpError(
      409,
      `There is no hanging transaction at offset ${startOffset} of ${partitionName(place)}, so nothing was aborted.`,
    );
  if (chosen.doubts.length > 0)
    throw new HttpError(409, `This transaction may be live, so nothing was aborted. ${chosen.doubts.join(' ')}`);
  await abort(client, place, { startOffset });
  return new Reply(204, null);
}

async function transactions(client: Client): Promise<object[]> {
  const found = await Promise.all(
    (await client.admin.nodes()).map(async (node) => {
      const { errorCode, transactionStates } = await client.call(apiKey.ListTransactions, {}, { node });
      throwIfError(errorCode, `the transactions of node ${node}`);
      const open = transactionStates.filter(({ transactionState }) => !ended.has(transactionState));
      const ids = open.map(({ transactionalId }) => transactionalId);
      if (ids.length === 0) return [];
      const described = await client.call(apiKey.DescribeTransactions, { transactionalIds: ids }, { node });
      return described.transactionStates.map((each) => ({
        id: each.transactionalId,
        state: each.transactionState,
        coordinator: node,
        startedAtMs: Number(each.transactionStartTimeMs),
        timeoutMs: each.transactionTimeoutMs,
        partitions: each.topics.flatMap(({ topic, partitions }) =>
          partitions.map((partition) => `${topic}-${partition}`),
        ),
      }));
    }),
  );
  return found.flat();
}
