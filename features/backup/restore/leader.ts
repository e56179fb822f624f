/** The steps of a restore, sent to the leader of a partition. */
import { partitionName } from '#client/call-leaders.ts';
import type { CallOptions, Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { RestoreBatchesRequest } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { RestoreBatchesResponse } from '#engine/protocol/generated/write-txn-markers-response.js';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { CommandError } from '../../common/command-error.ts';

export type StepTarget = Pick<RestoreBatchesRequest, 'topic' | 'partition' | 'source'>;

/** With these defaults, a step only queries the log end offset. */
const request = { afterOffset: -1, beginOffset: 0, tiered: null, timeoutMs: 10_000, batches: emptyBytes };

/** Throws CommandError for brokers without restore support, which see a request without markers and ignore it. */
export async function sendStep(client: Client, step: StepTarget & Partial<RestoreBatchesRequest>, to: CallOptions) {
  const restoreBatches = { ...request, ...step };
  const response = await client.call(privateApiKey.RestoreBatches, { restoreBatches }, { ...to, isRepeatable: true });
  if (response.restoreResult !== undefined) return response.restoreResult;
  const broker = to.node === undefined ? `The leader of ${partitionName(step)}` : `Broker ${to.node}`;
  throw new CommandError(`${broker} cannot restore records: it is Apache Kafka, or a proxy hides Millrace's APIs`);
}

/** Throws CommandError unless all these brokers would accept a restore from this client. Nothing is written. */
export async function checkBrokers(client: Client, nodes: readonly number[]): Promise<void> {
  for (const node of nodes) {
    const response = await sendStep(client, { topic: '', partition: 0, source: '' }, { node });
    if (response.errorCode === errorCode.CLUSTER_AUTHORIZATION_FAILED) {
      throw new CommandError('A restore needs the permission Alter on the cluster, and this user does not have it');
    }
  }
}

/** Retries across leader changes, which is safe because steps are idempotent. Throws KafkaError. */
export function sendToLeader(
  client: Client,
  step: StepTarget & Partial<RestoreBatchesRequest>,
): Promise<RestoreBatchesResponse> {
  return withRetries(
    async (isRetry) => {
      if (isRetry) await client.admin.topic(step.topic);
      const response = await sendStep(client, step, { leaderOf: step });
      throwIfError(response.errorCode, `partition ${partitionName(step)}`, response.errorMessage);
      return response;
    },
    { fatalCodes: [errorCode.CORRUPT_MESSAGE] },
  );
}
