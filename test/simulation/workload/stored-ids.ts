import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { encodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import { newTransaction } from '#engine/transactions/transitions.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { lastEpoch } from '../../support/samples/stored-epochs.ts';
import { keyTypes } from './process-connections.ts';
import type { ClientAccess } from './transaction-world.ts';

const nowMs = 1_700_000_000_000;
const versions = { initProducerId: 4, produce: 12 } as const;

/** The record of a transactional id that has nearly used up the epochs of its producer id. */
export function storedId(
  transactionalId: string,
  producerId: bigint,
  random: SeededRandom,
  baseOffset = 0,
): Uint8Array {
  const value = { ...newTransaction(producerId, 1_000, nowMs), epoch: lastEpoch - random.below(6) };
  const record = encodeTransactionRecord({ transactionalId, value }, true);
  return new BatchBuilder({ baseOffset }).append(nowMs, record.key, record.value).build(checksum);
}

/**
 * Writes a `storedId` record before the ID is used, for the next coordinator to load.
 *
 * @returns false if the outcome is unknown. The record may then still arrive, so the ID must not be used.
 */
export async function storeId(
  { connections }: Pick<ClientAccess, 'connections'>,
  random: SeededRandom,
  transactionalId: string,
  partitionCount: number,
): Promise<boolean> {
  for (;;) {
    const coordinator = await connections.findCoordinator(keyTypes.transaction, transactionalId);
    const begin = { transactionalId: null, transactionTimeoutMs: 1_000 };
    const begun = await connections.send<InitProducerIdResponse>(
      coordinator,
      apiKey.InitProducerId,
      versions.initProducerId,
      begin,
    );
    if (begun === null || begun.errorCode !== 0) continue;
    const records = storedId(transactionalId, begun.producerId, random);
    const partitionData = [{ index: partitionOfGroup(transactionalId, partitionCount), records }];
    const message = { acks: -1, timeoutMs: 2_000, topicData: [{ name: transactionTopic, partitionData }] };
    const response = await connections.send<ProduceResponse>(coordinator, apiKey.Produce, versions.produce, message);
    const code = response?.responses[0]?.partitionResponses[0]?.errorCode;
    if (code !== errorCode.NOT_LEADER_OR_FOLLOWER && code !== errorCode.NOT_ENOUGH_REPLICAS) return code === 0;
  }
}
