/** Each function describes a node's pending work, or returns undefined if there is none. */
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';

/** A transaction that had timed out at `wallMs`, and is still in one of these states. */
export async function pendingAbort(
  client: Client,
  node: number,
  wallMs: number,
  stateFilters: readonly string[],
): Promise<string | undefined> {
  const listed = await client.call(apiKey.ListTransactions, { stateFilters }, { node });
  if (listed.errorCode === errorCode.COORDINATOR_LOAD_IN_PROGRESS) return `node ${node} is loading its transactions`;
  const transactionalIds = listed.transactionStates.map(({ transactionalId }) => transactionalId);
  if (transactionalIds.length === 0) return undefined;
  const { transactionStates } = await client.call(apiKey.DescribeTransactions, { transactionalIds }, { node });
  const late = transactionStates.find(
    (each) => Number(each.transactionStartTimeMs) + each.transactionTimeoutMs < wallMs,
  );
  return late && `the transaction of ${late.transactionalId} has timed out, but is not aborted`;
}

/** A replica on one of the running nodes that has not rejoined its ISR. */
export async function pendingIsrExpansion(
  client: Client,
  node: number,
  running: readonly number[],
  onlyTopic?: string,
): Promise<string | undefined> {
  const { topics } = await client.call(apiKey.Metadata, { topics: null }, { node });
  for (const { name, partitions } of topics.filter((each) => each.name === (onlyTopic ?? each.name))) {
    for (const { partitionIndex, leaderId, replicaNodes, isrNodes } of partitions) {
      // Skip a partition whose leader may be on a stopped node.
      if (!running.includes(leaderId) && !replicaNodes.every((id) => running.includes(id))) continue;
      const missing = replicaNodes.find((id) => running.includes(id) && !isrNodes.includes(id));
      if (missing !== undefined) return `node ${missing} is not in the ISR of ${name}-${partitionIndex}`;
    }
  }
  return undefined;
}
